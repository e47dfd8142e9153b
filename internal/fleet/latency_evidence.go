package fleet

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
)

// fewSyncs returns the recent disk syncs of members that had too few fsyncs or commits to compute a 99th
// percentile. It skips a member if it had no syncs or its metrics have not been fetched since the given time.
// The result is nil if no member qualifies.
func (r *metricWindows) fewSyncs(at time.Time) (syncsByMember map[cluster.ID]cluster.Syncs) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, w := range r.byMember {
		fsyncs, commits := w.last.walFsync.FewSince(w.base.walFsync), w.last.backendCommit.FewSince(w.base.backendCommit)
		if !w.last.at.After(at) || fsyncs.Count+commits.Count == 0 {
			continue
		}
		if syncsByMember == nil {
			syncsByMember = map[cluster.ID]cluster.Syncs{}
		}
		syncsByMember[id] = cluster.Syncs{From: w.base.at, To: w.last.at, Fsyncs: fsyncs, Commits: commits}
	}
	return syncsByMember
}

// linearizableReadLatencies returns the latency of linearizable reads, by member.
func linearizableReadLatencies(v *View) map[cluster.ID]cluster.Latency {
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
