package observe

import (
	"context"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// Kubernetes reports whether Kubernetes uses the cluster. It sends one or two requests to one
// member to look for well-known keys, without reading their values. The result is unknown if the
// member does not respond or denies the read.
func (o *Observer) Kubernetes(ctx context.Context) cluster.Opt[bool] {
	endpoints := o.clusterEndpoints()
	if len(endpoints) == 0 {
		return cluster.Opt[bool]{}
	}
	e := endpoints[max(slices.IndexFunc(endpoints, (*endpoint).Connected), 0)]

	ctx, cancel := context.WithTimeout(ctx, o.opts.LocalTimeout)
	defer cancel()

	began, failed := time.Now(), map[requestKey]cluster.Failure{}
	defer o.failures.replace(cluster.SubjectKubernetes, failed)
	for _, key := range kubernetes.WellKnownKeys {
		resp, err := etcd.Ask(ctx, e.Conn, e.KV.Range, &pb.RangeRequest{Key: []byte(key), CountOnly: true, Serializable: true})
		if err = etcd.Identified(resp, err); err != nil {
			failed[requestKey{subject: cluster.SubjectKubernetes, target: key}] = *e.Failure(err, began)
			return cluster.Opt[bool]{}
		}
		if resp.GetCount() > 0 {
			return cluster.Known(true)
		}
	}
	return cluster.Known(false)
}
