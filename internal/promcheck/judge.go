package promcheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// judgement holds the working state while the facts are evaluated to build a Report.
type judgement struct {
	*facts

	report         Report
	allowUnchecked []string
	// loadedCopies maps each bundled rule to its copies that are loaded in Prometheus.
	loadedCopies map[*rule][]loadedCopy
	// brokenRules is the set of rules that are missing or failing.
	brokenRules map[*rule]bool
	// clusters lists the clusters found by the rule sets that are in use.
	clusters []*scrapedCluster

	// destRelabelling holds the relabelling steps specific to the Alertmanager being checked, or nil if there are none.
	destRelabelling *promql.Relabelling
	// alerts lists every alert that can fire. delivered lists the non-helper alerts whose route leads to a
	// notification channel.
	alerts, delivered []possibleAlert
	// turnedOff lists the alerts that reach nobody only because of their names.
	turnedOff []possibleAlert
	// coverages caches the results of coverageOf.
	coverages map[string]coverage
}

// judge builds a report from the facts. It makes no requests and does not read the clock.
func judge(f *facts, allowUnchecked []string) Report { return runJudgement(f, allowUnchecked).report }

func runJudgement(f *facts, allowUnchecked []string) *judgement {
	j := &judgement{facts: f, allowUnchecked: allowUnchecked, loadedCopies: map[*rule][]loadedCopy{}, brokenRules: map[*rule]bool{}}
	j.report = Report{
		Findings: []Finding{}, NotChecked: []Unchecked{}, Targets: []Target{},
		Rules: []RuleCount{}, Clusters: []Cluster{}, Routes: []Route{}, OtherRoutes: []Route{},
	}

	// Check causes before their consequences, because findings of the same severity are reported in this order.
	j.judgeServers()
	j.judgeIntervals()
	j.judgeTargets()
	used := j.judgeRules()
	for _, set := range used {
		j.judgeSeries(set)
	}
	j.judgeConfiguredClusters(used)
	j.judgeVolumes()
	j.judgeCoverage()
	j.judgeLabels()
	j.judgeClusterNames()
	j.judgeForeignRules()
	j.judgeDelivery()

	j.report.finalise()
	return j
}

// addFinding adds a finding about the given items. Findings with the same text and severity are merged, so that the
// report for a large fleet fits on a screen.
func (j *judgement) addFinding(f Finding, items ...string) {
	all := &j.report.Findings
	i := slices.IndexFunc(*all, func(other Finding) bool { return other.Text == f.Text && other.Severity == f.Severity })
	if i < 0 {
		i, *all = len(*all), append(*all, f)
	}
	(*all)[i].Items = append((*all)[i].Items, items...)
}

func (j *judgement) reportUnchecked(subject, format string, args ...any) {
	j.addUnchecked(Unchecked{Subject: subject, Reason: fmt.Sprintf(format, args...)})
}

func (j *judgement) addUnchecked(u Unchecked) {
	u.Reason = sanitize(u.Reason)
	u.Allowed = u.Allowed || slices.Contains(j.allowUnchecked, u.Subject)
	j.report.NotChecked = lists.AppendNew(j.report.NotChecked, u)
}

func criticalIf(condition bool) cluster.Severity {
	if condition {
		return cluster.Critical
	}
	return cluster.Warning
}

// finalise orders the findings, and sets the health and the summary.
func (r *Report) finalise() {
	for i, f := range r.Findings {
		r.Findings[i].Items = unique(f.Items)
	}
	critical, warnings := r.findings(cluster.Critical), r.findings(cluster.Warning)
	r.Findings = append(append(critical, warnings...), r.findings(Info)...)

	switch {
	case len(critical) > 0:
		r.Health = cluster.Unhealthy
	case slices.ContainsFunc(r.NotChecked, func(u Unchecked) bool { return !u.Allowed }):
		r.Health = cluster.HealthUnknown
	case len(warnings) > 0:
		r.Health = cluster.Degraded
	default:
		r.Health = cluster.Healthy
	}

	r.Summary = "No problem found."
	if n := len(critical) + len(warnings); n > 0 {
		r.Summary = fmt.Sprintf("%s found, %d critical.", display.Count(n, "problem"), len(critical))
	}
	subjects := lists.Map(r.NotChecked, func(u Unchecked) string { return u.Subject })
	if len(subjects) > 0 {
		r.Summary += " Not checked: " + strings.Join(unique(subjects), ", ") + "."
	}
}

func (r *Report) findings(severity cluster.Severity) []Finding {
	return filter(r.Findings, func(f Finding) bool { return f.Severity == severity })
}
