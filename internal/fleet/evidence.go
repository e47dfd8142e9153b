package fleet

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Evidence returns the view as the catalogue of checks reads it.
func (v *View) Evidence(now time.Time) *check.Evidence {
	e := &check.Evidence{
		Now: now, Verdict: v.Verdict, BlindSpots: v.BlindSpots, Thresholds: v.Thresholds,
		Configured: v.Configured, Endpoints: v.Endpoints, PeerPorts: v.PeerPorts, NewConnections: v.NewConnections,
		Digests: v.currentDigests(), Quotas: v.Quotas, Growth: v.Growth,
		Disks: v.Disks, FewSyncs: v.FewSyncs, Reads: readsOf(v), LastReads: v.lastReads,
		Stalls: recentStalls(v.Stalls), Mark: v.Mark,
		Clients: map[cluster.ID][]cluster.Rate{}, SlowWatchers: map[cluster.ID]float64{},
		Kubernetes: v.Kubernetes, Compaction: v.compaction(),
		Certificates: v.Certificates, Backups: v.Backups.evidence(),
	}

	for id, u := range v.Usage {
		if u.Requests.OK {
			e.Clients[id] = u.Versions
		}
		if slow, known := u.SlowWatchers.Get(); known && slow > 0 {
			e.SlowWatchers[id] = slow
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

// Findings returns what was found, with the steps for a reader who connects with that configuration
// and that start of a command line of ctl.
func (v *View) Findings(cfg config.Cluster, ctl string, now time.Time) []check.Finding {
	return check.Advise(v.Health.Findings, check.Situation{Evidence: *v.Evidence(now), Config: cfg, Ctl: ctl})
}

// Explanations returns what the findings add to the alerts.
func (v *View) Explanations() []check.Explanation {
	if !v.Health.HasExplanations() {
		return nil
	}
	return check.Explain(v.Health.Findings, check.Situation{Evidence: *v.Evidence(v.Verdict.Start.Add(v.SnapshotAge)), Config: v.Config})
}

// currentDigests leaves out the metrics of a member that is down, or whose last reading has failed.
func (v *View) currentDigests() map[cluster.ID]cluster.Digest {
	digests := make(map[cluster.ID]cluster.Digest, len(v.Digests))
	for i := range v.Verdict.Members {
		m := &v.Verdict.Members[i]
		for j := range v.Digests {
			if d := &v.Digests[j]; d.Member == m.Label && d.Failure == "" && !d.At.IsZero() && !cluster.IsFalse(m.Up) {
				digests[m.ID] = d.Digest
			}
		}
	}
	return digests
}

// evidence is unknown if b is nil.
func (b *Backups) evidence() cluster.Opt[check.Backups] {
	if b == nil {
		return cluster.Opt[check.Backups]{}
	}

	found := check.Backups{Failure: b.Failure, Newest: b.Last}
	for _, h := range b.Hazards {
		found.Hazards = append(found.Hazards, check.Hazard{Text: h.Text, Backups: h.Backups})
	}
	return cluster.Known(found)
}
