package logs

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Finding is a check.Finding with the additional fields of the explain command's JSON output.
type Finding struct {
	check.Finding

	From time.Time    `json:"from,omitzero"`
	To   time.Time    `json:"to,omitzero"`
	Next display.Step `json:"next"` // the first step for this finding or for its cause
}

func newFinding(id check.ID, severity cluster.Severity, from, to time.Time) check.Finding {
	return check.Finding{ID: id, Severity: severity, Source: check.Log, Since: from, LastLogged: to}
}

// findings returns all findings in the logs, the most harmful first.
func (a *Analysis) findings() []check.Finding {
	if a.Process != nil {
		return a.liveFindings()
	}

	urgent, minor := a.reportProblems()
	named, rest := a.reportCauses()
	forced, forcedEarlier := a.reportForcedStarts()

	var unknown []check.Finding
	if rest != nil && !a.explainedByProblems(rest.symptoms.total(), urgent) {
		unknown = append(unknown, a.findingForCause(rest))
	}
	return slices.Concat(urgent, forced, a.reportSeparateClusters(urgent), named, minor, unknown, forcedEarlier, a.reportClientErrors())
}

// explainedByProblems reports whether the symptoms are only elections or waits, for which rejected certificates or a
// member that had stopped can account.
func (a *Analysis) explainedByProblems(s *symptoms, urgent []check.Finding) bool {
	stoppedBefore := func(f check.Finding) bool {
		return f.ID.Has(check.StopsMember) && !s.from.Before(f.Since.Add(-time.Minute))
	}
	return s.slowRequests.n == 0 && (a.explainedByCertificates(s) || slices.ContainsFunc(urgent, stoppedBefore))
}

// evidence returns the results in a form that package check can combine with evidence from other sources.
func (a *Analysis) evidence(found []check.Finding) check.Logs {
	l := check.Logs{Findings: found, Voters: a.members.voters(), Repeated: a.repeatedErrors(), Fatal: a.FatalLines(), MissesPeers: a.hasUnreachablePeers()}
	for _, m := range a.members.distinct() {
		signal, signalledAt := a.lastSignal(m)
		l.Paths = append(l.Paths, m.file, m.paths[0], m.paths[1])
		l.Members = append(l.Members, check.LoggedMember{
			Label: m.label, ID: printable(m.id), Name: printable(m.name), ClusterID: printable(m.clusterID), Version: printable(m.version),
			PeerURLs: printable(m.peerURLs), LastLine: m.lastAt, Signal: signal, SignalledAt: signalledAt,
		})
	}
	return l
}

// conclude returns the findings in verdict order with their steps, the remarks about the etcd versions, and
// the overall plan.
func conclude(found []check.Finding, l check.Logs, site platform.Site) (concluded []Finding, versions []check.Finding, plan []display.Step) {
	all := slices.Concat(check.Conclude(found), check.Conclude(check.LoggedVersionFindings(l.Members)))
	all = check.Advise(all, check.Situation{Logs: l, LogAlone: true, Config: config.Cluster{Site: site}})
	faults, _ := check.SplitFaultsAndRemarks(all)

	concluded = lists.MapNonNil(all[:len(found)], func(f check.Finding) Finding {
		return Finding{Finding: f, From: f.Since, To: f.LastLogged, Next: check.NextStep(f, all)}
	})
	return concluded, all[len(found):], check.Plan(faults)
}
