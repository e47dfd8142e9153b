package promcheck

import (
	"fmt"
	"slices"
	"strings"
)

// outageKinds lists the kinds of critical alert that must be delivered. These alerts inhibit others even if
// they are routed to no receiver, so routing one of them nowhere can hide an outage.
var outageKinds = []string{"alarm_active", "cluster_unreachable", "monitor_down", "quorum_lost", "quorum_unknown", "split_brain"}

// setAsideTurnedOff examines undelivered alerts of one severity. It records those that the site has deliberately
// turned off by name, and returns the rest.
func (j *judgement) setAsideTurnedOff(undelivered []possibleAlert) (lost []possibleAlert) {
	// Find the clusters for which some alert of this severity is still delivered. If none is, the alerts
	// count as lost, even if each was turned off by name.
	notified := map[string]bool{}
	for _, a := range j.alerts {
		sameSeverity := a.rule.severity() == undelivered[0].rule.severity()
		if sameSeverity && !notified[a.cluster] {
			notified[a.cluster] = j.isDelivered(a)
		}
	}

	for _, a := range undelivered {
		required := a.rule.isCritical() && slices.Contains(outageKinds, a.rule.Labels["kind"])
		if !required && notified[a.cluster] && j.isDelivered(j.withUnmatchedName(a)) {
			j.turnedOff = append(j.turnedOff, a)
		} else {
			lost = append(lost, a)
		}
	}
	return lost
}

// judgeTurnedOff reports the alerts that are turned off by name, and the delivered alerts that they still mute.
func (j *judgement) judgeTurnedOff() {
	for _, name := range alertNames(j.turnedOff) {
		f := Finding{
			Code: codeAlertsTurnedOff, Severity: Info, Text: "Some alerts are turned off by name.",
			Advice: "If that is not intended, route them to a receiver with a channel.",
		}

		off := filter(j.turnedOff, func(a possibleAlert) bool { return a.rule.Alert == name })
		if muted := j.keptMutedBy(off); len(muted) > 0 {
			f.Text = fmt.Sprintf("%s is turned off by name, but still mutes %s.", name, strings.Join(muted, ", "))
			f.Advice = "Deliver it again, and adjust or disable it in `prometheus.custom_rules` instead: a disabled rule mutes nothing."
		}
		j.addFinding(f, name)
	}
}

// keptMutedBy returns the names of the delivered alerts that the given alerts can mute. Even an alert that
// relabelling drops can do so, through the helper alert that copies its kind.
func (j *judgement) keptMutedBy(off []possibleAlert) []string {
	helpers := filter(j.sentAlerts((*rule).copiesFaultLabels), func(helper possibleAlert) bool {
		return slices.ContainsFunc(off, helper.standsFor)
	})
	sources := slices.Concat(helpers, filter(off, func(a possibleAlert) bool { return !a.dropped }))
	for n := range sources {
		// The rules create this label themselves, so the traced alerts lack it.
		sources[n].wildcardLabels = append([]string{"method"}, sources[n].wildcardLabels...)
	}

	var muted []possibleAlert
	for _, i := range j.routing.value.Inhibitions {
		wanted := i.targets()
		targets := filter(j.delivered, func(a possibleAlert) bool { return a.canMatch(wanted) })
		muted = append(muted, i.mutedBy(sources, targets, func(_, _ possibleAlert) bool { return true })...)
	}
	return alertNames(muted)
}

// standsFor reports whether a is the helper alert that fires along with fault.
func (a possibleAlert) standsFor(fault possibleAlert) bool {
	sameObserver := a.cluster == fault.cluster && a.promLabels["origin"] == fault.promLabels["origin"]
	sameFault := a.promLabels["kind"] == fault.promLabels["kind"] && a.promLabels["fault_severity"] == fault.promLabels["severity"]
	return sameObserver && sameFault
}

// withUnmatchedName returns the alert as it would be sent if it had a name that no route or relabelling rule
// mentions. This shows whether it is dropped because of its name.
func (j *judgement) withUnmatchedName(a possibleAlert) possibleAlert {
	a.labels, a.dropped = j.outgoingLabels(mergeLabels(a.promLabels, labels{"alertname": unmatchedValue}))
	return a
}

// isDelivered reports whether an alert reaches a notification channel at least some of the time.
func (j *judgement) isDelivered(a possibleAlert) bool {
	return j.coverageOf(j.routesFor(a)) != never
}
