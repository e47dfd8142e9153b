package fleet

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// kubernetesRefresh is how often a cluster is asked whether Kubernetes uses it.
const kubernetesRefresh = 5 * time.Minute

// askKubernetes finds out whether Kubernetes uses the cluster. Without an answer, the previous
// one holds.
func (m *monitor) askKubernetes(ctx context.Context) {
	m.askedKubernetes = time.Now()
	m.kubernetesDue.Store(false)
	is := m.observer.Kubernetes(ctx)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.kubernetes = newer(m.kubernetes, is)
}

// compaction returns how Kubernetes compacts the cluster. It is unknown if it is not Kubernetes
// that uses the cluster, or if nobody writes, so that there is nothing to compact.
func (v *View) compaction() cluster.Opt[cluster.Compaction] {
	if !cluster.IsTrue(v.Kubernetes) {
		return cluster.Opt[cluster.Compaction]{}
	}
	written := false
	for _, u := range v.Usage {
		written = written || slices.ContainsFunc(u.Methods, func(r Rate) bool { return r.Name == "KV/Txn" || r.Name == "KV/Put" })
	}
	if !written {
		return cluster.Opt[cluster.Compaction]{}
	}
	digests := make([]cluster.Digest, len(v.Digests))
	for i := range v.Digests {
		digests[i] = v.Digests[i].Digest
	}
	return cluster.CompactionOf(digests)
}
