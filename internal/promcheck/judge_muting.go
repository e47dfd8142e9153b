package promcheck

import (
	"fmt"
	"slices"
	"strings"
	"time"

	match "github.com/prometheus/alertmanager/pkg/labels"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

const (
	// infoInhibitor is the kube-prometheus alert that fires alongside any info alert, unless a more severe
	// alert is firing in the same namespace.
	infoInhibitor = "InfoInhibitor"
	exemptAdvice  = "add the target matcher `origin !~ \"exporter|native|apiserver\"`"
)

// judgeMuting reports inhibition rules that mute alerts for reasons unrelated to their cluster. reported
// holds the indexes of the rules already reported for muting critical alerts, which are skipped.
func (j *judgement) judgeMuting(reported []int) {
	sources := filter(j.alerts, func(a possibleAlert) bool { return a.identifiesCluster && !a.dropped })
	constant := j.alwaysFiring()
	several := slices.ContainsFunc(sources, func(a possibleAlert) bool { return a.cluster != sources[0].cluster })
	separate := fmt.Sprintf("Add %s to `equal`, or %s.", strings.Join(j.site.Identity(), " and "), exemptAdvice)

	for n, i := range j.routing.value.Inhibitions {
		if slices.Contains(reported, n) {
			continue
		}
		wanted := i.targets()
		targets := filter(j.delivered, func(a possibleAlert) bool { return a.canMatch(wanted) && !i.exempts(a) })

		if muted := i.mutedBy(constant, targets, func(_, _ possibleAlert) bool { return true }); len(muted) > 0 {
			j.addFinding(Finding{
				Code: codeAlertsAlwaysMuted, Severity: highestSeverity(muted), Advice: "In each rule, " + exemptAdvice + ".",
				Text: "These alerts reach nobody, because an always-firing alert mutes them.",
			}, i.findingItem(n, alertNames(muted)))
			continue
		}

		var crossed []possibleAlert
		if several {
			crossed = i.mutedBy(sources, targets, i.crossesClusters)
		}
		if len(crossed) > 0 {
			j.addFinding(Finding{
				Code: codeInhibitionsCrossClusters, Severity: criticalIf(highestSeverity(crossed) == cluster.Critical), Advice: separate,
				Text: "Inhibition rules let an alert about one cluster mute alerts about another.",
			}, i.findingItem(n, alertNames(crossed)))
			continue
		}

		found := j.judgeForeignSources(n, i, targets)
		if found || several || slices.Contains(i.Equal, j.site.Label()) {
			continue
		}
		if muted := i.mutedBy(j.secondClusterAlerts(sources), targets, i.crossesClusters); len(muted) > 0 {
			j.addFinding(Finding{
				Code: codeInhibitionsCrossClusters, Severity: Info, Advice: separate,
				Text: "If you add a second cluster, one cluster's alerts could mute the other's.",
			}, i.findingItem(n, alertNames(muted)))
		}
	}
}

// mutedBy returns the target alerts that a source alert can mute under this inhibition rule. The counts
// function selects which source and target pairs are considered.
func (i inhibition) mutedBy(sources, targets []possibleAlert, counts func(source, target possibleAlert) bool) []possibleAlert {
	key := func(a possibleAlert) string {
		values := lists.Map(i.Equal, func(name string) string { return a.labels[name] })
		return strings.Join(values, "\xff")
	}

	wanted, alike := i.sources(), map[string][]possibleAlert{}
	for _, source := range sources {
		if source.canMatch(wanted) {
			alike[key(source)] = append(alike[key(source)], source)
		}
	}

	if len(alike) == 0 {
		return nil
	}
	return filter(targets, func(target possibleAlert) bool {
		return slices.ContainsFunc(alike[key(target)], func(s possibleAlert) bool { return counts(s, target) && i.allowsMuting(s, target) })
	})
}

// crossesClusters reports whether two alerts are known to be about different clusters.
func (i inhibition) crossesClusters(source, target possibleAlert) bool {
	if !target.identifiesCluster || source.cluster == target.cluster {
		return false
	}

	// Two cases do not count. Alerts from the same exporter may mute each other, because its problems affect
	// all its clusters. An API server alert cannot be compared with an etcd alert, because API servers do not
	// report which etcd cluster they use.
	sameExporter := slices.Contains(i.Equal, "instance") && target.labels["instance"] != ""
	return !sameExporter && (source.rule.Labels["origin"] == rules.APIServer) == (target.rule.Labels["origin"] == rules.APIServer)
}

// secondClusterAlerts returns copies of the alerts for a hypothetical second cluster.
func (j *judgement) secondClusterAlerts(first []possibleAlert) (second []possibleAlert) {
	for _, a := range first {
		a.cluster = "second"
		a.labels, a.dropped = j.outgoingLabels(mergeLabels(a.promLabels, labels{j.site.Label(): a.promLabels[j.site.Label()] + "-2"}))
		if !a.dropped {
			second = append(second, a)
		}
	}
	return second
}

// alwaysFiring returns the alerts that fire permanently as dead man's switches, including third-party ones.
func (j *judgement) alwaysFiring() (all []possibleAlert) {
	for _, l := range j.rules.value {
		if l.Type == "recording" || strings.TrimSpace(l.Query) != "vector(1)" {
			continue
		}
		if sent, dropped := j.outgoingLabels(mergeLabels(l.Labels, labels{"alertname": l.Name})); !dropped {
			all = append(all, possibleAlert{labels: sent})
		}
	}
	return all
}

// judgeForeignSources adds a finding and returns true if the inhibition rule lets alerts unrelated to etcd
// mute any of the targets.
func (j *judgement) judgeForeignSources(n int, i inhibition, targets []possibleAlert) bool {
	sources := i.sources()
	if slices.Contains(i.Equal, "alertname") || slices.ContainsFunc(sources, j.selectsBundledAlert) {
		return false
	}

	ofInfo := sources.selectsByName(infoInhibitor)
	// A rule with a specific source, such as a maintenance alert, is assumed to mute its targets on purpose.
	deliberate := !ofInfo && slices.ContainsFunc(sources, func(m *match.Matcher) bool { return m.Name != "severity" && !m.Matches("") })
	byCluster := slices.ContainsFunc(i.Equal, j.holdsClusterName)
	muted := filter(targets, func(a possibleAlert) bool {
		related := byCluster || slices.Contains(i.Equal, "instance") && a.labels["instance"] != ""
		return ofInfo || !related
	})
	if len(muted) == 0 {
		return false
	}

	f := Finding{
		Code: codeInhibitionsByOthers, Severity: highestSeverity(muted), Advice: "To receive these alerts anyway, " + exemptAdvice + ".",
		Text: "Inhibition rules let unrelated alerts mute etcd alerts.",
	}
	switch {
	case ofInfo && j.rules.err == nil && !slices.ContainsFunc(j.rules.value, func(l loadedRule) bool { return l.Name == infoInhibitor }):
		f.Severity, f.Text = Info, infoInhibitor+" would mute info alerts, but this server does not load it."
	case ofInfo:
		f.Text = infoInhibitor + " mutes info alerts unless a more severe alert is firing in their namespace."
		asked := func(a possibleAlert) bool { return j.routing.value.isRoutedByLabel(a.labels, "severity") }
		if slices.ContainsFunc(muted, asked) {
			f.Severity = cluster.Warning
		}
	case deliberate:
		f.Severity = Info
	}
	j.addFinding(f, i.findingItem(n, alertNames(muted)))
	return true
}

// holdsClusterName reports whether a label holds the cluster name, either originally or after relabelling.
func (j *judgement) holdsClusterName(label string) bool {
	return label == j.site.Label() || slices.ContainsFunc(j.alerts, func(a possibleAlert) bool {
		return a.promLabels[label] == "" && a.labels[label] != "" && a.labels[label] == a.promLabels[j.site.Label()]
	})
}

// selectsBundledAlert reports whether a matcher selects a bundled alert by its name, kind or origin.
func (j *judgement) selectsBundledAlert(m *match.Matcher) bool {
	if !slices.Contains([]string{"alertname", "kind", "origin"}, m.Name) || m.Matches("other") {
		return false
	}
	return slices.ContainsFunc(j.sets, func(set *setFacts) bool {
		return slices.ContainsFunc(set.writers[alertsMetric], func(r *rule) bool { return m.Matches(r.fixedLabels[m.Name]) })
	})
}

// highestSeverity returns the highest severity among the alerts.
func highestSeverity(all []possibleAlert) cluster.Severity {
	for _, severity := range []cluster.Severity{cluster.Critical, cluster.Warning} {
		if slices.ContainsFunc(all, func(a possibleAlert) bool { return a.severity() == severity }) {
			return severity
		}
	}
	return Info
}

// judgeSilences reports silences that match bundled alerts. Only a long silence on a critical alert is a
// warning, because silences are the usual way to acknowledge an alert.
func (j *judgement) judgeSilences() {
	if j.silences.err != nil {
		j.skipOptional(subjectRoutes, "silences", j.silences.err)
	}

	for _, s := range j.silences.value {
		silenced := filter(j.delivered, func(a possibleAlert) bool { return matchAll(s.Matchers, a.labels) })
		if len(silenced) == 0 {
			continue
		}

		f := Finding{
			Code: codeAlertsSilenced, Severity: Info, Text: "Some alerts are silenced.",
			Advice: "If that is no longer intended, run `amtool silence expire ID`.",
		}
		if highestSeverity(silenced) == cluster.Critical && s.EndsAt.Sub(j.now) > 2*day {
			f.Severity, f.Text = cluster.Warning, "Critical alerts are silenced for more than two days."
		}
		j.addFinding(f, fmt.Sprintf("%s, until %s: %s", sanitize(s.ID), s.EndsAt.UTC().Format(time.RFC3339), joinTruncated(alertNames(silenced))))
	}
}
