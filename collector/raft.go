package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var (
	raftIndex = gauge("etcd_monitor_member_raft_index",
		"Highest raft index that the member knows to be committed.", "cluster", "member")
	raftApplied = gauge("etcd_monitor_member_raft_applied_index",
		"Highest raft index that the member has applied.", "cluster", "member")
	raftTerm = gauge("etcd_monitor_member_raft_term",
		"Raft term of the last entry that the member has applied. A new leader still reports the old term for a moment.", "cluster", "member")
	raftLag = gauge("etcd_monitor_member_raft_lag_entries",
		"Entries that the member still has to apply, up to the highest raft index known to any member. "+
			"At 5000, etcd rejects proposals.", "cluster", "member")
	revision = gauge("etcd_monitor_member_revision",
		"Revision of the member's keyspace.", "cluster", "member")
	compactRevision = gauge("etcd_monitor_member_compact_revision",
		"Revision up to which the member's keyspace has been compacted; 0 if it has never been compacted. "+
			"Taken from the digest if available, otherwise from the hash collector.", "cluster", "member")
)

var raftFamilies = []*family{raftIndex, raftApplied, raftTerm, raftLag, revision, compactRevision, revisionHighWaterMark, revisionWentBack, dataDiffers}

func collectRaft(s *sink, view *fleet.View) {
	for m := range view.Verdict.EachMember {
		addOptionalNumber(s, raftLag, m.Lag, m.Label)
		if m.Status == nil {
			continue
		}
		addOptionalNumber(s, raftIndex, m.Status.RaftIndex, m.Label)
		addOptionalNumber(s, raftApplied, m.Status.Applied, m.Label)
		s.add(raftTerm, float64(m.Status.Term), m.Label)
		addOptionalNumber(s, revision, m.Status.Revision, m.Label)
	}
	collectCompactRevisions(s, view)
	collectRevisionChecks(s, view)
}

// collectCompactRevisions exports each member's compaction revision. It prefers the value from the member's
// own metrics, which is more recent, and falls back to the last hash comparison. The sink keeps the first value.
func collectCompactRevisions(s *sink, view *fleet.View) {
	for i := range view.Digests {
		for _, v := range view.Digests[i].Values {
			if v.Name == cluster.DigestCompactRevision {
				s.add(compactRevision, v.Value, view.Digests[i].Member)
			}
		}
	}
	if view.Hash == nil {
		return
	}
	for _, h := range view.Hash.Hashes {
		s.add(compactRevision, float64(max(h.CompactRevision, 0)), h.Label) // etcd reports -1 before the first compaction.
	}
}
