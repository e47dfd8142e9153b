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

// Finding is a finding of the catalogue, with the fields that explain had before there was one.
type Finding struct {
	check.Finding

	Kind string       `json:"kind"` // a cause.Kind, that of a problemType, or client_error
	From time.Time    `json:"from,omitzero"`
	To   time.Time    `json:"to,omitzero"`
	Next display.Step `json:"next"` // the first of its steps, or of those of its cause

	harmless    bool
	onlyWaiting bool // for an unknown cause: no request was slow
}

func newFinding(id check.ID, kind string, severity cluster.Severity, from, to time.Time) Finding {
	return Finding{Finding: check.Finding{ID: id, Severity: severity, Source: check.Log, Since: from}, Kind: kind, From: from, To: to}
}

// findings returns all that the logs show, in the order of their harm.
func (a *Analysis) findings() []Finding {
	if a.Process != nil {
		return a.presentFindings()
	}

	urgent, minor := a.reportProblems()
	named, unknown := a.reportCauses()
	forced, forcedEarlier := a.reportForcedStarts()

	explained := func(f Finding) bool { return a.explainedByCertificates(f) || explainedByStops(f, urgent) }
	return slices.Concat(urgent, forced, named, minor, slices.DeleteFunc(unknown, explained), forcedEarlier, a.reportClientErrors())
}

// explainedByStops reports whether the elections or waits of f began when a member stopped.
func explainedByStops(f Finding, urgent []Finding) bool {
	return f.onlyWaiting && slices.ContainsFunc(urgent, func(stop Finding) bool {
		return stop.ID.Has(check.Stops) && !f.From.Before(stop.From.Add(-time.Minute))
	})
}

// evidence returns what other evidence can be combined with.
func (a *Analysis) evidence(found []Finding) check.Logs {
	l := check.Logs{Voters: a.members.voters(), Repeated: a.repeatedErrors(), Fatal: a.FatalLines(), MissesPeers: a.missesPeers()}
	for _, m := range a.members.distinct() {
		signal, signalledAt := a.lastSignal(m)
		l.Paths = append(l.Paths, m.file, m.paths[0], m.paths[1])
		l.Members = append(l.Members, check.LoggedMember{
			Label: m.label, ID: printable(m.id), Name: printable(m.name), ClusterID: printable(m.clusterID), Version: printable(m.version),
			LastLine: m.lastAt, Signal: signal, SignalledAt: signalledAt,
		})
	}
	for _, f := range found {
		l.Findings, l.LastSeen = append(l.Findings, f.Finding), append(l.LastSeen, f.To)
	}
	return l
}

// conclude returns the findings in the order of the verdict and with their steps, the remarks on the
// releases, and the plan.
func conclude(found []Finding, l check.Logs, site platform.Site) (concluded []Finding, versions []check.Finding, plan []display.Step) {
	all := slices.Concat(check.Conclude(l.Findings[:len(found)]), check.Conclude(check.OfLoggedReleases(l.Members)))
	all = check.Advise(all, check.Situation{Logs: l, LogAlone: true, Config: config.Cluster{Site: site}})
	faults, _ := check.Split(all)
	plan = check.Plan(faults)

	concluded = []Finding{}
	for _, c := range all[:len(found)] {
		f := found[indexOf(found, c)]
		f.Finding = c
		if steps := slices.Concat(c.Steps, plan); len(steps) > 0 {
			f.Next = steps[0].AsReleased()
		}
		concluded = append(concluded, f)
	}
	return concluded, all[len(found):], plan
}

// indexOf finds a finding again after the verdict has moved it.
func indexOf(found []Finding, c check.Finding) int {
	return slices.IndexFunc(found, func(f Finding) bool {
		return f.ID == c.ID && f.Member == c.Member && f.Text == c.Text && f.Since.Equal(c.Since)
	})
}
