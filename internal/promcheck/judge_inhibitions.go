package promcheck

import (
	"fmt"
	"maps"
	"slices"

	match "github.com/prometheus/alertmanager/pkg/labels"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// siblingAlert returns the alert that rule r would raise for the same cluster or member as a.
func (a possibleAlert) siblingAlert(r *rule) possibleAlert {
	other := possibleAlert{rule: r, labels: maps.Clone(a.labels), wildcardLabels: faultLabels}
	maps.Copy(other.labels, r.fixedLabels)
	if r.copiesFaultLabels() {
		other.wildcardLabels = append([]string{"kind", "fault_severity"}, faultLabels...)
	}
	return other
}

// judgeMutedCriticalAlerts reports the inhibition rules that can mute a critical alert, and returns their indexes.
func (j *judgement) judgeMutedCriticalAlerts() (found []int) {
	if j.foreignAlerts.err != nil {
		j.skipOptional(subjectRoutes, "alerts from other sources", j.foreignAlerts.err)
	}

	pages := filter(j.alerts, func(a possibleAlert) bool { return !a.dropped && a.severity() == cluster.Critical })
	var items []string
	for n, i := range j.routing.value.Inhibitions {
		var muted []string
		for _, page := range pages {
			if !slices.Contains(muted, page.rule.Alert) && j.canMute(i, page) {
				muted = append(muted, page.rule.Alert)
			}
		}
		if len(muted) > 0 {
			items = append(items, i.findingItem(n, unique(muted)))
			found = append(found, n)
		}
	}

	if len(items) > 0 {
		j.addFinding(Finding{
			Code: codeInhibitionsMutePages, Severity: cluster.Critical,
			Text: display.Count(len(items), "inhibition rule") + " can mute critical alerts. " +
				"Even a silenced alert inhibits others, so an outage may page nobody.",
			Advice: "Replace the `inhibit_rules` that came from etcd-monitor with those from `etcd-monitor render alertmanager`. " +
				"If you use the chart's receivers, upgrade the chart. For rules that you wrote yourself, " + exemptAdvice + ".",
		}, items...)
	}
	return found
}

// findingItem formats the inhibition rule and the alerts that it mutes as an item of a finding. position is the
// rule's zero-based index.
func (i inhibition) findingItem(position int, muted []string) string {
	return fmt.Sprintf("rule %2d, for %s: %s", position+1, joinTruncated(muted), sanitize(i.String()))
}

func (j *judgement) canBeMuted(a possibleAlert) bool {
	return slices.ContainsFunc(j.silences.value, func(s silence) bool { return matchAll(s.Matchers, a.labels) }) ||
		slices.ContainsFunc(j.routing.value.Inhibitions, func(i inhibition) bool { return j.canMute(i, a) })
}

func (j *judgement) canMute(i inhibition, page possibleAlert) bool {
	if !page.canMatch(i.targets()) || i.exempts(page) {
		return false
	}
	if slices.ContainsFunc(j.foreignAlerts.value, func(a receivedAlert) bool { return i.allowsMuting(possibleAlert{labels: a.Labels}, page) }) {
		return true
	}
	return i.foreignAlertCanMute(page) || slices.ContainsFunc(j.sets, func(set *setFacts) bool {
		return slices.ContainsFunc(set.writers[alertsMetric], func(r *rule) bool { return i.allowsMuting(page.siblingAlert(r), page) })
	})
}

// exempts reports whether target matches both sides of the inhibition rule, and so does every possible source.
// Alertmanager does not let such alerts mute each other. target must match the rule's target matchers.
func (i inhibition) exempts(target possibleAlert) bool {
	sources := i.sources()
	if !target.mustMatch(sources) {
		return false
	}

	// In these labels, every source has the same value as the target.
	shared := slices.Clone(i.Equal)
	for _, m := range sources {
		if m.Type == match.MatchEqual {
			shared = append(shared, m.Name)
		}
	}
	return !slices.ContainsFunc(i.targets(), func(m *match.Matcher) bool { return !slices.Contains(shared, m.Name) })
}

// allowsMuting reports whether the inhibition rule lets source mute target, assuming that target matches the rule's
// target matchers.
func (i inhibition) allowsMuting(source, target possibleAlert) bool {
	differs := func(name string) bool {
		return source.labels[name] != target.labels[name] && !slices.Contains(source.wildcardLabels, name)
	}
	if !source.canMatch(i.sources()) || slices.ContainsFunc(i.Equal, differs) {
		return false
	}
	// Alerts that match both sides do not mute each other.
	return !source.mustMatch(i.targets()) || !target.mustMatch(i.sources())
}

// foreignAlertCanMute reports whether a third-party alert could mute target. It requires target to have every
// label in the rule's `equal` list, assuming that the source alert has them. Without that assumption, a rule
// with `equal: [node]` would appear to mute every alert that has no node label.
func (i inhibition) foreignAlertCanMute(target possibleAlert) bool {
	unshared := func(name string) bool { return name == "alertname" || target.labels[name] == "" }
	shared := filter(i.sources(), func(m *match.Matcher) bool { return slices.Contains(i.Equal, m.Name) })
	return !slices.ContainsFunc(i.Equal, unshared) && target.canMatch(shared)
}

// judgeMissingInhibitions reports bundled inhibition rules that Alertmanager lacks. The finding is
// informational, because these rules only reduce the number of warnings and no alert depends on them.
func (j *judgement) judgeMissingInhibitions() {
	ours, theirs := lists.Map(j.inhibitions, inhibition.String), lists.Map(j.routing.value.Inhibitions, inhibition.String)
	missing := filter(ours, func(i string) bool { return !slices.Contains(theirs, i) })

	f := Finding{
		Code: codeInhibitionsMissing, Severity: Info,
		Text: fmt.Sprintf("Alertmanager lacks %d of the %d optional bundled inhibition rules.", len(missing), len(j.inhibitions)),
		Advice: "For fewer warnings, copy `inhibit_rules` from the output of `etcd-monitor render alertmanager`, " +
			"rendered with your configuration.",
	}
	switch len(missing) {
	case 0:
	case len(j.inhibitions):
		j.addFinding(f)
	default:
		j.addFinding(f, missing...)
	}
}
