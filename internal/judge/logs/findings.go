package logs

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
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

	harmless       bool
	noSlowRequests bool // the cause is unknown and no request was slow
}

func newFinding(id check.ID, severity cluster.Severity, from, to time.Time) Finding {
	return Finding{ID: id, Severity: severity, Source: check.Log, Since: from, From: from, To: to}
}

// findings returns all findings in the logs, the most harmful first.
func (a *Analysis) findings() []Finding {
	if a.Process != nil {
		return a.liveFindings()
	}

	urgent, minor := a.reportProblems()
	named, unknown := a.reportCauses()
	forced, forcedEarlier := a.reportForcedStarts()

	explained := func(f Finding) bool { return a.explainedByCertificates(f) || explainedByStops(f, urgent) }
	return slices.Concat(
		urgent, forced, a.reportSeparateClusters(urgent), named, minor, slices.DeleteFunc(unknown, explained), forcedEarlier, a.reportClientErrors(),
	)
}

// explainedByStops reports whether the elections or waits in f can be explained by a member that had stopped.
func explainedByStops(f Finding, urgent []Finding) bool {
	return f.noSlowRequests && slices.ContainsFunc(urgent, func(stop Finding) bool {
		return stop.ID.Has(check.StopsMember) && !f.From.Before(stop.From.Add(-time.Minute))
	})
}

// evidence returns the results in a form that package check can combine with evidence from other sources.
func (a *Analysis) evidence(found []Finding) check.Logs {
	l := check.Logs{Voters: a.members.voters(), Repeated: a.repeatedErrors(), Fatal: a.FatalLines(), MissesPeers: a.hasUnreachablePeers()}
	for _, m := range a.members.distinct() {
		signal, signalledAt := a.lastSignal(m)
		l.Paths = append(l.Paths, m.file, m.paths[0], m.paths[1])
		l.Members = append(l.Members, check.LoggedMember{
			Label: m.label, ID: printable(m.id), Name: printable(m.name), ClusterID: printable(m.clusterID), Version: printable(m.version),
			PeerURLs: printable(m.peerURLs), LastLine: m.lastAt, Signal: signal, SignalledAt: signalledAt,
		})
	}
	for _, f := range found {
		l.Findings, l.LastSeen = append(l.Findings, f.Finding), append(l.LastSeen, f.To)
	}
	return l
}

// conclude returns the findings in verdict order with their steps, the remarks about the etcd versions, and
// the overall plan.
func conclude(found []Finding, l check.Logs, site platform.Site) (concluded []Finding, versions []check.Finding, plan []display.Step) {
	all := slices.Concat(check.Conclude(l.Findings[:len(found)]), check.Conclude(check.LoggedVersionFindings(l.Members)))
	all = check.Advise(all, check.Situation{Logs: l, LogAlone: true, Config: config.Cluster{Site: site}})
	faults, _ := check.SplitFaultsAndRemarks(all)
	plan = check.Plan(faults)

	concluded = []Finding{}
	for _, c := range all[:len(found)] {
		f := found[indexOf(found, c)]
		f.Finding, f.Next = c, check.NextStep(c, all)
		concluded = append(concluded, f)
	}
	return concluded, all[len(found):], plan
}

// indexOf returns the original index of a finding that check.Conclude has reordered.
func indexOf(found []Finding, c check.Finding) int {
	return slices.IndexFunc(found, func(f Finding) bool {
		return f.ID == c.ID && f.Member == c.Member && f.Text == c.Text && f.Since.Equal(c.Since)
	})
}
