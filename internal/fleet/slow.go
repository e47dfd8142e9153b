package fleet

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
)

// fewSyncs returns the recent syncs of the members that had some, but too few of one kind for a 99th
// percentile, and whose last reading is newer than at. It is nil if there are none.
func (r *readings) fewSyncs(at time.Time) (few map[cluster.ID]cluster.Syncs) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, w := range r.byMember {
		fsyncs, commits := w.last.walFsync.FewSince(w.base.walFsync), w.last.backendCommit.FewSince(w.base.backendCommit)
		if !w.last.at.After(at) || fsyncs.Count+commits.Count == 0 {
			continue
		}
		if few == nil {
			few = map[cluster.ID]cluster.Syncs{}
		}
		few[id] = cluster.Syncs{From: w.base.at, To: w.last.at, Fsyncs: fsyncs, Commits: commits}
	}
	return few
}

// readsOf returns the latency of linearizable reads, by member.
func readsOf(v *View) map[cluster.ID]cluster.Latency {
	reads := make(map[cluster.ID]cluster.Latency, len(v.Verdict.Members))
	for _, l := range v.Latency {
		if l.Op != observe.OpReadLinearizable {
			continue
		}
		for i := range v.Verdict.Members {
			if m := &v.Verdict.Members[i]; m.Label == l.Member {
				reads[m.ID] = l.Latency
			}
		}
	}
	return reads
}
