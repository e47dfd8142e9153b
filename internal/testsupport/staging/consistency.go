package staging

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// Inconsistencies lists the ways in which a report contradicts itself, or contradicts the findings of the
// explain command for the same log. It inspects only structured fields, so it does not depend on the injected
// fault or on the report's wording.
func Inconsistencies(r diagnose.Report, explained ...check.Finding) []string {
	return slices.Concat(hiddenProblems(r), unknownButMeasured(r), omittedCause(r, explained))
}

// hiddenProblems lists the problems that a reader would miss because the report's first line says "healthy"
// and no warning line follows it.
func hiddenProblems(r diagnose.Report) (wrong []string) {
	if r.Health != cluster.Healthy || r.Caution != "" {
		return nil
	}

	for _, f := range r.Findings {
		usualDefect := f.ID == check.KnownDefect && f.Severity == cluster.Warning
		stalledLately := f.ID.Check().Subject == check.Causes && r.Time.Sub(f.Ended) < 5*time.Minute
		if (isActiveWarning(f) && !usualDefect) || stalledLately {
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

// unknownButMeasured lists the members that are reported as unknown despite having a measured latency. It
// accepts that combination if the report shows a failure, a proxy or a response from another cluster.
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

// omittedCause detects a report that gives no cause for a stopped member although the explain command found one.
// It returns explain's first warning, unless the report includes that finding or quotes its log line.
func omittedCause(r diagnose.Report, explained []check.Finding) []string {
	withoutCause := slices.ContainsFunc(r.Findings, func(f check.Finding) bool { return f.ID == check.MemberStopped && f.ExplainedBy == "" })
	i := slices.IndexFunc(explained, isActiveWarning)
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

func isActiveWarning(f check.Finding) bool {
	return f.Ended.IsZero() && (f.Severity == cluster.Warning || f.Severity == cluster.Critical)
}
