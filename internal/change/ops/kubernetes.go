package ops

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// findKubernetes reports whether Kubernetes uses the cluster. The result is unknown if no member
// answers.
func (c *Cluster) findKubernetes(ctx context.Context) cluster.Opt[bool] {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	found := false
	for _, key := range kubernetes.WellKnownKeys {
		resp, err := c.read(ctx, &pb.RangeRequest{Key: []byte(key), CountOnly: true})
		if err != nil {
			return cluster.Opt[bool]{}
		}
		if resp.GetCount() > 0 {
			found = true
			break
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.kubernetes = cluster.Known(found)
	return c.kubernetes
}
