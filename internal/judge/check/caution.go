package check

import (
	"cmp"
	"fmt"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// cautionFor returns a caveat to show next to the cluster's health state, or "" if there is none. It points out
// evidence that casts doubt on "healthy", but is too old or too weak to change it.
func cautionFor(h Health, e *Evidence) string {
	if h.State != cluster.Healthy {
		return h.Caution()
	}
	return cmp.Or(h.Caution(), firstWarning(h.Findings, e.Now), recentIncident(h.Findings, e.Now), e.recentRestarts(), e.speedCaveat())
}

// firstWarning returns the text of the first ongoing finding that calls for caution, or "". It skips
// non-critical known defects, which nearly every etcd release has.
func firstWarning(findings []Finding, now time.Time) string {
	for _, f := range findings {
		warns := f.Severity == cluster.Critical || (f.Severity == cluster.Warning && f.ID != KnownDefect)
		if (warns || f.needsCaution) && !f.hasEnded() {
			return f.Sentence(now)
		}
	}
	return ""
}

// recentIncident describes a recent stall or crash even if it has ended, or returns "". An observation of a
// few seconds can easily fall between two incidents.
func recentIncident(findings []Finding, now time.Time) string {
	for _, f := range findings {
		disturbed := f.ID.Check().Subject == Causes || f.ID.Has(StopsMember)
		if f.ID == DiskWasSlow || (disturbed && now.Sub(f.Ended) < maxLogAge) {
			return f.Sentence(now)
		}
	}
	return ""
}

// crashLoopTerm is the lowest raft term at which a cluster may be in a crash loop. The crash loop alert fires
// after four outages, each outage ends with an election, and a new cluster begins at term 2.
const crashLoopTerm = 6

// recentRestarts returns a warning if so many members started recently that the quorum may have been lost,
// and otherwise "". Between two crashes, this is the only sign of a crash loop that a newly started
// etcd-monitor can see.
func (e *Evidence) recentRestarts() string {
	v := &e.Verdict
	restarted := e.labels(func(m *cluster.Member) bool {
		start, known := e.Digests[m.ID].Value(cluster.DigestStartTime).Get()
		return known && !m.Learner && e.Now.Sub(time.Unix(int64(start), 0)).Abs() < maxLogAge
	})

	if len(restarted) <= v.FailureTolerance.Or(0) || v.Term.Or(0) < crashLoopTerm {
		return ""
	}
	return "etcd was started on " + display.List(restarted) + " within the last ten minutes. " +
		"If nobody restarted it on purpose, it may be in a crash loop: run diagnose on its host."
}

// speedCaveat explains why the members cannot be assumed to be fast even though no finding reports them
// as slow. It returns "" if they were measured to be fast.
func (e *Evidence) speedCaveat() string {
	var unmeasured []string
	for i := range e.Verdict.Members {
		m := &e.Verdict.Members[i]
		if sign := e.slownessHint(m); sign != "" {
			return sign
		}
		if _, measured := cluster.RecentLatency(e.Reads[m.ID]).Quantiles[0.5]; !measured && !m.Learner {
			unmeasured = append(unmeasured, m.Label)
		}
	}

	if len(unmeasured) == 0 {
		return ""
	}
	return "The speed of " + display.List(unmeasured) + " was not measured: too few of our reads were answered."
}

// slownessHint describes a measurement that suggests a slow member but is not enough for a finding. It
// returns "" if there is none.
func (e *Evidence) slownessHint(m *cluster.Member) string {
	if stalls := e.Stalls[m.ID]; len(stalls) > 0 {
		if last := stalls[len(stalls)-1]; e.Now.Sub(last.Ended) < maxLogAge {
			return fmt.Sprintf("Member %s recently stalled for about %.1f s. %s", m.Label, last.Length.Seconds(), last.Why())
		}
	}

	if median := cluster.RecentLatency(e.Reads[m.ID]).Quantiles[0.5]; e.exceeds(median, config.ThresholdMaxLatency) {
		return fmt.Sprintf("Linearizable reads through member %s are slow: at least half took %s or longer.", m.Label, display.Seconds(median))
	}

	return e.longSyncsSinceStart(m)
}

// longSyncsSinceStart returns a sentence if a member has had enough long syncs to raise the alert about stalls.
func (e *Evidence) longSyncsSinceStart(m *cluster.Member) string {
	if long := cluster.LongSyncs(e.Digests[m.ID]); long >= minRepeatedStalls {
		return DescribeLongSyncs(m.Label, long)
	}
	return ""
}

// DescribeLongSyncs formats a count from cluster.LongSyncs as a message about the member.
func DescribeLongSyncs(member string, count int) string {
	return fmt.Sprintf("Member %s has had %s since it started, of unknown age. Each such sync took longer than 1 s.",
		member, display.Count(count, "long disk sync"))
}
