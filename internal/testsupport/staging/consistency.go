package staging

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// Inconsistencies returns where a report contradicts itself, or the findings that explain has for the same log.
// It reads fields, so it holds whatever was staged, and however the sentences are worded.
func Inconsistencies(r diagnose.Report, explained ...check.Finding) []string {
	return slices.Concat(hiddenByHealthy(r), unknownButMeasured(r), withheld(r, explained))
}

// hiddenByHealthy returns what a reader misses who stops at a first line that has no caution below it.
func hiddenByHealthy(r diagnose.Report) (wrong []string) {
	if r.Health != cluster.Healthy || r.Caution != "" {
		return nil
	}

	for _, f := range r.Findings {
		usualDefect := f.ID == check.KnownDefect && f.Severity == cluster.Warning
		stalledLately := f.ID.Check().Subject == check.Causes && r.Time.Sub(f.Ended) < 5*time.Minute
		if (warns(f) && !usualDefect) || stalledLately {
			wrong = append(wrong, fmt.Sprintf("plainly healthy above %s: %s", f.ID, f.Text))
		}
	}

	for _, m := range r.Members {
		if m.Role != "learner" && m.ReadMedian == nil {
			wrong = append(wrong, "plainly healthy without the latency of "+m.Name)
		}
	}
	return wrong
}

// unknownButMeasured returns the members that have a latency, and are called unknown without a failure or an
// answer of another cluster to show for it.
func unknownButMeasured(r diagnose.Report) (wrong []string) {
	showsWhoAnswered := slices.ContainsFunc(r.Findings, func(f check.Finding) bool {
		return f.ID == check.ClusterIDMismatch && f.Source == check.ClientAPI && len(f.Figures) > 0
	})
	behindProxy := slices.ContainsFunc(r.BlindSpots, func(b diagnose.BlindSpot) bool { return b.Reason == cluster.ReasonProxy })
	if showsWhoAnswered || behindProxy {
		return nil
	}

	for _, m := range r.Members {
		unknown := slices.ContainsFunc(r.Findings, func(f check.Finding) bool { return f.ID == check.MemberUnknown && f.Member == m.Name })
		failed := slices.ContainsFunc(r.Unreachable, func(u diagnose.Unreachable) bool { return u.Member == m.Name })
		if unknown && !failed && m.ReadMedian != nil {
			wrong = append(wrong, m.Name+" has a latency, and is unknown without evidence")
		}
	}
	return wrong
}

// withheld returns the first warning of explain if a member has stopped without a cause, and the report
// neither has that finding nor quotes its line.
func withheld(r diagnose.Report, explained []check.Finding) []string {
	withoutCause := slices.ContainsFunc(r.Findings, func(f check.Finding) bool { return f.ID == check.MemberStopped && f.ExplainedBy == "" })
	i := slices.IndexFunc(explained, warns)
	if !withoutCause || i < 0 || explained[i].ID == check.CauseUnknown {
		return nil
	}

	first := explained[i]
	for _, f := range r.Findings {
		quotes := len(first.Figures) > 0 && slices.Contains(f.Figures, first.Figures[0])
		if f.ID == first.ID || quotes {
			return nil
		}
	}
	return []string{fmt.Sprintf("no cause is given, but explain finds %s: %q", first.ID, first.Figures)}
}

func warns(f check.Finding) bool {
	return f.Ended.IsZero() && (f.Severity == cluster.Warning || f.Severity == cluster.Critical)
}
