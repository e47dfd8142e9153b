package fleet

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// kubernetesRefresh is the interval between checks of whether Kubernetes uses the cluster.
const kubernetesRefresh = 5 * time.Minute

// detectKubernetes checks whether Kubernetes uses the cluster. If the check fails, the previous
// result is kept.
func (m *monitor) detectKubernetes(ctx context.Context) {
	m.kubernetesCheckedAt = time.Now()
	m.kubernetesDue.Store(false)
	detected := m.observer.Kubernetes(ctx)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.kubernetes = cmp.Or(detected, m.kubernetes)
}

// compaction returns the compaction activity of a cluster that Kubernetes uses. The result is
// unknown for other clusters, and for clusters without writes, which have nothing to compact.
func (v *View) compaction() cluster.Opt[cluster.Compaction] {
	if !cluster.IsTrue(v.Kubernetes) {
		return cluster.Opt[cluster.Compaction]{}
	}
	hasWrites := false
	for _, u := range v.Usage {
		hasWrites = hasWrites || slices.ContainsFunc(u.Methods, func(r cluster.Rate) bool { return r.Name == "KV/Txn" || r.Name == "KV/Put" })
	}
	if !hasWrites {
		return cluster.Opt[cluster.Compaction]{}
	}
	return cluster.CompactionOf(lists.Map(v.Digests, func(d Digest) cluster.Digest { return d.Digest }))
}
