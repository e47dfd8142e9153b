package check

import (
	"cmp"
	"fmt"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// CautionFor returns what a reader must know beside the state of the cluster; "" if there is nothing.
// Few findings decide that state, so the word healthy stands alone only if the rest of the evidence agrees.
func CautionFor(h Health, e *Evidence) string {
	if h.State != cluster.Healthy {
		return h.Caution()
	}
	return cmp.Or(h.Caution(), firstWarning(h.Findings, e.Now), recentTrouble(h.Findings, e.Now), e.recentRestarts(), e.doubtAboutSpeed())
}

// firstWarning leaves out the lesser known defects, which nearly every release of etcd has.
func firstWarning(findings []Finding, now time.Time) string {
	for _, f := range findings {
		warns := f.Severity == cluster.Critical || (f.Severity == cluster.Warning && f.ID != KnownDefect)
		if warns && !f.over() {
			return f.Sentence(now)
		}
	}
	return ""
}

// recentTrouble returns a stall or crash that has ended, because an observation of seconds easily falls between two.
func recentTrouble(findings []Finding, now time.Time) string {
	for _, f := range findings {
		disturbed := f.ID.Check().Subject == Causes || f.ID.Has(Stops)
		if f.ID == DiskWasSlow || (disturbed && now.Sub(f.Ended) < logLasts) {
			return f.Sentence(now)
		}
	}
	return ""
}

// crashLoopTerm is the lowest raft term after the four outages that page as a crash loop: a new
// cluster begins at term 2, and each outage ends with an election.
const crashLoopTerm = 6

// recentRestarts reports if so many members have just started that the quorum may have been lost.
// Between two crashes, nothing else shows a crash loop to a new process.
func (e *Evidence) recentRestarts() string {
	v := &e.Verdict
	var restarted []string
	for _, m := range v.Members {
		start, known := e.Digests[m.ID].Value(cluster.DigestStartTime).Get()
		if known && !m.Learner && e.Now.Sub(time.Unix(int64(start), 0)).Abs() < logLasts {
			restarted = append(restarted, m.Label)
		}
	}

	if len(restarted) <= v.FailureTolerance.Or(0) || v.Term.Or(0) < crashLoopTerm {
		return ""
	}
	return "etcd was started on " + display.List(restarted) + " within the last ten minutes. " +
		"If nobody restarted it on purpose, it may be in a crash loop: run diagnose on its host."
}

// doubtAboutSpeed returns why the members are not known to be fast, although no finding calls them slow.
func (e *Evidence) doubtAboutSpeed() string {
	var unmeasured []string
	for i := range e.Verdict.Members {
		m := &e.Verdict.Members[i]
		if sign := e.signOfSlowness(m); sign != "" {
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

// signOfSlowness returns a measurement that is bad, but not enough for a finding.
func (e *Evidence) signOfSlowness(m *cluster.Member) string {
	if stalls := e.Stalls[m.ID]; len(stalls) > 0 {
		if last := stalls[len(stalls)-1]; e.Now.Sub(last.Ended) < logLasts {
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
	if long := cluster.LongSyncs(e.Digests[m.ID]); long >= repeatedStalls {
		return DescribeLongSyncs(m.Label, long)
	}
	return ""
}

// DescribeLongSyncs returns the sentence for a result of cluster.LongSyncs.
func DescribeLongSyncs(member string, count int) string {
	return fmt.Sprintf("Member %s has had %s since it started, of unknown age. Each such sync took longer than 1 s.",
		member, display.Count(count, "long disk sync"))
}
