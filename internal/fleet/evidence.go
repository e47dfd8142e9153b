package fleet

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Evidence converts the view to the input of the health checks.
func (v *View) Evidence(now time.Time) *check.Evidence {
	e := &check.Evidence{
		Now: now, Verdict: v.Verdict, BlindSpots: v.BlindSpots, Thresholds: v.Thresholds,
		Configured: v.Configured, Endpoints: v.Endpoints, PeerPorts: v.PeerPorts, NewConnections: v.NewConnections,
		Digests: v.currentDigests(), Quotas: v.Quotas, Growth: v.Growth, Defragmenting: v.Defragmenting,
		Disks: v.Disks, FewSyncs: v.FewSyncs, Reads: linearizableReadLatencies(v), LastReads: v.lastReads,
		Stalls: map[cluster.ID][]cluster.Stall{}, Restarts: v.Restarts, Mark: v.Mark,
		Clients: map[cluster.ID][]cluster.Rate{}, SlowWatchers: map[cluster.ID]float64{},
		Leases: v.Leases, Kubernetes: v.Kubernetes, Compaction: v.compaction(),
		Certificates: v.Certificates, Backups: v.Backups.evidence(),
	}

	for id, s := range v.Stalls {
		if len(s.Recent) > 0 {
			e.Stalls[id] = s.Recent
		}
	}
	for id, u := range v.Usage {
		e.SetRequestLatencies(id, u.RequestLatencies)
		if u.Requests.OK {
			e.Clients[id] = u.Versions
		}
		if slowWatchers, known := u.SlowWatchers.Get(); known && slowWatchers > 0 {
			e.SlowWatchers[id] = slowWatchers
		}
	}
	if v.anyGrowth != nil {
		e.Growth = v.anyGrowth
	}
	if v.Hash != nil {
		e.Diverged = v.Hash.Mismatch
	}
	return e
}

// Findings returns the findings with their suggested steps. The commands in the steps use the
// connection settings in cfg, and ctl is as in [check.Situation].
func (v *View) Findings(cfg config.Cluster, ctl func(endpoints ...string) string, now time.Time) []check.Finding {
	return check.Advise(v.Health.Findings, check.Situation{Evidence: *v.Evidence(now), Config: cfg, Ctl: ctl})
}

// Explanations returns explanations of the current findings, for use in alert notifications.
func (v *View) Explanations() []check.Explanation {
	if !v.Health.HasExplanations() {
		return nil
	}
	return check.Explain(v.Health.Findings, check.Situation{Evidence: *v.Evidence(v.Verdict.Start.Add(v.SnapshotAge)), Config: v.Config})
}

// currentDigests returns the digests by member ID. It skips members that are down or whose last
// metrics fetch failed.
func (v *View) currentDigests() map[cluster.ID]cluster.Digest {
	digests := make(map[cluster.ID]cluster.Digest, len(v.Digests))
	for m := range v.Verdict.EachMember {
		for j := range v.Digests {
			if d := &v.Digests[j]; d.Member == m.Label && d.Failure == "" && !d.At.IsZero() && !cluster.IsFalse(m.Up) {
				digests[m.ID] = d.Digest
			}
		}
	}
	return digests
}

// evidence converts b to the input of the backup checks. The result is unknown if b is nil.
func (b *Backups) evidence() cluster.Opt[check.Backups] {
	if b == nil {
		return cluster.Opt[check.Backups]{}
	}

	found := check.Backups{Failure: b.Failure, Denied: b.Denied, Newest: b.Last, HasNewerCopy: len(b.NewerCopies) > 0}
	for _, h := range b.Hazards {
		found.Hazards = append(found.Hazards, check.Hazard{Text: h.Text, Backups: h.Backups})
	}
	return cluster.Known(found)
}

// linearizableReadLatencies returns the latency of linearizable reads, by member.
func linearizableReadLatencies(v *View) map[cluster.ID]cluster.Latency {
	reads := make(map[cluster.ID]cluster.Latency, len(v.Verdict.Members))
	for _, l := range v.Latency {
		if l.Op != observe.OpReadLinearizable {
			continue
		}
		for m := range v.Verdict.EachMember {
			if m.Label == l.Member {
				reads[m.ID] = l.Latency
			}
		}
	}
	return reads
}
