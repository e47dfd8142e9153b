package promcheck

import "slices"

// outageKinds lists the kinds of critical alert that must be delivered. These alerts inhibit others even if
// they are routed to no receiver, so routing one of them nowhere can hide an outage.
var outageKinds = []string{"alarm_active", "cluster_unreachable", "monitor_down", "quorum_lost", "quorum_unknown", "split_brain"}

// judgeDisabledAlerts examines undelivered alerts of one severity. It reports those that the site has deliberately
// turned off by name, and returns the rest.
func (j *judgement) judgeDisabledAlerts(undelivered []possibleAlert) (lost []possibleAlert) {
	// Find the clusters for which some alert of this severity is still delivered. If none is, the alerts
	// count as lost, even if each was turned off by name.
	notified := map[string]bool{}
	for _, a := range j.alerts {
		sameSeverity := a.rule.severity() == undelivered[0].rule.severity()
		if sameSeverity && !notified[a.cluster] {
			notified[a.cluster] = j.isDelivered(a)
		}
	}

	var off []possibleAlert
	for _, a := range undelivered {
		required := a.rule.isCritical() && slices.Contains(outageKinds, a.rule.Labels["kind"])
		if !required && notified[a.cluster] && j.isDelivered(j.withUnmatchedName(a)) {
			off = append(off, a)
		} else {
			lost = append(lost, a)
		}
	}

	if len(off) > 0 {
		j.addFinding(Finding{
			Code: codeAlertsTurnedOff, Severity: Info, Text: "Some alerts are turned off by name.",
			Advice: "If that is not intended, route them to a receiver with a channel.",
		}, alertNames(off)...)
	}
	return lost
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
