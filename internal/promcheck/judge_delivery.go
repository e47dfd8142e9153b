package promcheck

import (
	"fmt"
	"net/url"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// judgeDelivery traces every possible alert from Prometheus to its receivers.
func (j *judgement) judgeDelivery() {
	j.report.Alertmanagers = unique(slices.Clone(j.alertmanagers.value))
	elsewhere := len(j.report.Rules) == 0 && slices.ContainsFunc(j.sets, func(s *setFacts) bool { return len(s.recorded) > 0 })
	switch {
	case j.alertmanagers.err != nil:
		j.reportUnchecked(subjectAlertmanagers, "cannot check whether Prometheus sends alerts: %v", j.alertmanagers.err)
	case elsewhere:
		j.reportUnchecked(subjectAlertmanagers, "cannot check whether alerts are sent, because another server may evaluate the rules")
	case len(j.alertmanagers.value) == 0:
		j.addFinding(Finding{
			Code: codeNoAlertmanager, Severity: cluster.Critical, Text: "Prometheus has no Alertmanager, so its alerts reach nobody.",
			Advice: "Add one to `alerting.alertmanagers`, or fix its service discovery.",
		})
	}

	switch {
	case j.routing == nil:
		j.addUnchecked(Unchecked{Subject: subjectRoutes, Reason: "--alertmanager.url is not set", Allowed: true})
	case j.routing.err != nil:
		j.reportUnchecked(subjectRoutes, "%v", j.routing.err)
	default:
		j.destRelabelling = j.relabellingOfDestination()
		j.alerts = j.possibleAlerts()
		j.coverages = map[string]coverage{}

		j.judgeAlertArrival()
		if slices.ContainsFunc(j.alerts, j.goesToOtherAlertmanager) {
			j.reportUnchecked(subjectAlertLabels, "relabelling sends some alerts only to another Alertmanager; check that one too")
			j.alerts = slices.DeleteFunc(j.alerts, j.goesToOtherAlertmanager)
		}
		j.judgeIdenticalAlerts()
		j.judgeRoutes()
		j.judgeGrouping()
		j.judgeTurnedOff()
		j.judgeGlobalConflicts()
		j.judgeTemplates()
		j.judgeTelegram()
		j.judgeHelperAlerts()
		j.judgeWatchdog()
		j.judgeMuting(j.judgeMutedCriticalAlerts())
		j.judgeSilences()
		j.judgeMissingInhibitions()
	}
}

// relabellingOfDestination returns the alert_relabel_configs specific to the Alertmanager being checked, or
// nil if there are none or they are unknown.
func (j *judgement) relabellingOfDestination() *promql.Relabelling {
	all := j.settings.value.Alerting.Alertmanagers
	if given, err := url.Parse(j.alertmanagerURL); err == nil {
		if listing := filter(all, func(d alertmanagerConfig) bool { return d.hasTarget(given.Host) }); len(listing) > 0 {
			all = listing
		}
	}

	if len(all) == 1 {
		return all[0].Relabelling
	}
	if slices.ContainsFunc(all, func(d alertmanagerConfig) bool { return d.Relabelling != nil }) {
		j.reportUnchecked(subjectAlertLabels, "this check ignores per-Alertmanager alert_relabel_configs, "+
			"because --alertmanager.url does not match exactly one configured Alertmanager")
	}
	return nil
}

// judgeAlertArrival reports alerts that are firing in Prometheus but have not reached Alertmanager. It compares
// only the names of alerts and clusters, because Prometheus replicas have different labels.
func (j *judgement) judgeAlertArrival() {
	if j.alertDelivery.err != nil {
		j.skipOptional(subjectAlertmanagers, "whether alerts arrive", j.alertDelivery.err)
		return
	}
	if slices.ContainsFunc(j.report.NotChecked, func(u Unchecked) bool { return u.Subject == subjectAlertLabels }) {
		return // The relabelling rules are unknown, and may be dropping alerts on purpose.
	}

	clusterLabel := j.site.Label()
	for _, a := range j.alertDelivery.value.firing {
		sent, dropped := j.outgoingLabels(a.Labels.without(nameLabel, "alertstate"))
		arrived := slices.ContainsFunc(j.alertDelivery.value.received, func(got receivedAlert) bool {
			sameCluster := a.Labels[clusterLabel] == "" || got.Labels[clusterLabel] == sent[clusterLabel]
			return sameCluster && got.Labels["alertname"] == sent["alertname"]
		})

		if !dropped && !arrived {
			j.addFinding(Finding{
				Code: codeAlertsNotArriving, Severity: cluster.Critical,
				Text:   "These alerts are firing in Prometheus but have not reached this Alertmanager.",
				Advice: "Check that `alerting.alertmanagers` points to it, and look for delivery errors in the Prometheus log.",
			}, sanitize(a.Labels["alertname"]))
		}
	}
}

// judgeIdenticalAlerts reports clusters whose critical alerts reach Alertmanager with identical labels, because the
// distinguishing labels are removed or overwritten.
func (j *judgement) judgeIdenticalAlerts() {
	owners := map[string]string{}
	for _, a := range filter(j.sentAlerts((*rule).isCritical), func(a possibleAlert) bool { return a.identifiesCluster }) {
		key := a.labels.String()
		if owner, known := owners[key]; known && owner != a.cluster {
			j.addFinding(Finding{
				Code: codeAlertsAlike, Severity: cluster.Critical,
				Text:   "Alerts for these clusters arrive with the same labels, so one cluster's alert can hide or resolve another's.",
				Advice: fmt.Sprintf("Make sure that `alert_relabel_configs` and rule labels do not change %s.", joinTruncated(j.site.Identity())),
			}, owner, a.cluster)
		}
		owners[key] = a.cluster
	}
}

// routeGroup groups the alerts of one severity that reach the same receivers during the same time intervals.
type routeGroup struct {
	routes []route
	alerts []possibleAlert
}

func (j *judgement) judgeRoutes() {
	if len(j.clusters) == 0 {
		j.reportUnchecked(subjectRoutes, "no cluster was found, so there are no alert labels to test the routes with")
	}

	for _, severity := range severities {
		ways := map[string]routeGroup{}
		for _, a := range j.alerts {
			if a.rule.severity() != severity || a.cluster == "" {
				continue
			}

			ends := j.routesFor(a)
			key := routesKey(ends)
			ways[key] = routeGroup{routes: ends, alerts: append(ways[key].alerts, a)}
		}

		for _, w := range sortedValues(ways) {
			j.judgeRouteGroup(severity, w)
		}
	}
}

func (j *judgement) routesFor(a possibleAlert) []route {
	if a.dropped {
		return nil
	}
	return j.routing.value.Route.matchingRoutes(a.labels)
}

// routesKey returns a map key that is equal for routes with the same receivers and time intervals.
func routesKey(ends []route) string {
	var key []byte
	for _, end := range ends {
		key = fmt.Appendf(key, "%q%q%q", end.Receiver, end.Muted, end.Active)
	}
	return string(key)
}

// coverageOf returns when the routes send notifications. The result is cached, because computing it can mean
// testing the time intervals over a whole year.
func (j *judgement) coverageOf(ends []route) coverage {
	key := routesKey(ends)
	if when, known := j.coverages[key]; known {
		return when
	}

	when, err := j.routing.value.coverage(ends, j.now)
	if err != nil {
		j.reportUnchecked(subjectRoutes, "%v", err)
	}
	j.coverages[key] = when
	return when
}

func (j *judgement) routeOf(severity cluster.Severity, w routeGroup) Route {
	clusters := unique(lists.Map(w.alerts, func(a possibleAlert) string { return a.cluster }))
	return Route{Severity: severity, Receivers: j.routing.value.receivers(w.routes), Alerts: alertNames(w.alerts), Clusters: clusters, Example: w.alerts[0].labels}
}

func (j *judgement) judgeRouteGroup(severity cluster.Severity, w routeGroup) {
	r := j.routeOf(severity, w)
	if severity == cluster.Critical {
		j.report.Routes = append(j.report.Routes, r)
	} else {
		j.report.OtherRoutes = append(j.report.OtherRoutes, r)
	}

	subject := map[cluster.Severity]string{cluster.Critical: "Critical alerts", cluster.Warning: "Warnings", Info: "Info alerts"}
	switch when := j.coverageOf(w.routes); {
	case when == never:
		w.alerts = j.setAsideTurnedOff(w.alerts)
		if len(w.alerts) == 0 {
			return
		}

		r = j.routeOf(severity, w)
		j.addFinding(Finding{
			Code: codeAlertsReachNobody, Severity: severity,
			Text: fmt.Sprintf("%s reach nobody: %s. They go to %s.", subject[severity], joinTruncated(r.Alerts), describeReceivers(r.Receivers)),
			Advice: fmt.Sprintf("Send alerts with labels such as %s to a receiver that has "+
				"a notification channel, using a route that is not muted.", labels(r.Example)),
		}, r.Clusters...)
		return
	case when == sometimes && severity == cluster.Critical: // Less severe alerts can wait until the morning.
		j.addFinding(Finding{
			Code: codePagesMutedAtTimes, Severity: cluster.Warning,
			Text:   fmt.Sprintf("At certain times, critical alerts reach nobody: %s. They go to %s.", joinTruncated(r.Alerts), describeReceivers(r.Receivers)),
			Advice: "Remove `mute_time_intervals` and `active_time_intervals` from their route, or add a route for the other times.",
		}, r.Clusters...)
	}
	j.delivered = append(j.delivered, w.alerts...)
}

// judgeHelperAlerts reports loaded helper alerts (severity none) that would trigger notifications.
func (j *judgement) judgeHelperAlerts() {
	routes := j.routing.value
	for _, a := range j.sentAlerts((*rule).isHelper) {
		ends := filter(j.routesFor(a), routes.notifies)
		if a.rule.Alert == rules.WatchdogAlert {
			ends = filter(ends, func(end route) bool { return !routes.isWatchdogRoute(end, a.labels) })
		}
		if len(ends) == 0 {
			continue
		}

		advice := "Route these alerts to a receiver without channels, or render the rules with `prometheus.helper_alerts: false`. " +
			"If you use " + rules.WatchdogAlert + ", give it a dedicated route, and discard it in any routes that follow a `continue`."
		j.addFinding(Finding{
			Code: codeHelperAlertsSent, Severity: cluster.Warning, Advice: advice,
			Text: fmt.Sprintf("Helper alerts (severity none) are not meant for people, but they reach %s.", describeReceivers(routes.receivers(ends))),
		}, a.rule.Alert)
	}
}

// judgeWatchdog checks that the watchdog alert always reaches its receiver, if it has one.
func (j *judgement) judgeWatchdog() {
	routes := j.routing.value
	if !j.watchdog && !routes.hasWatchdogRoute(*routes.Route) {
		return
	}

	// It is enough for one copy of the alert to arrive. With several Helm releases, only some may have a
	// watchdog receiver.
	var ends []route
	all := filter(j.alerts, func(a possibleAlert) bool { return a.rule.Alert == rules.WatchdogAlert })
	for _, a := range all {
		ends = append(ends, j.routesFor(a)...)
	}

	switch {
	case len(all) == 0:
	case j.coverageOf(ends) != always:
		j.addFinding(Finding{
			Code: codeWatchdogLost, Severity: cluster.Warning,
			Text: fmt.Sprintf("%s does not always reach its intended receiver. It goes to %s.",
				rules.WatchdogAlert, describeReceivers(routes.receivers(j.routesFor(all[0])))),
			Advice: fmt.Sprintf("Give %s a route without time intervals, and put it before any route that discards the alert.", all[0].labels),
		})
	case lists.Count(all, j.canBeMuted) == len(all):
		j.addFinding(Finding{
			Code: codeWatchdogLost, Severity: cluster.Warning,
			Text:   rules.WatchdogAlert + " has a receiver, but a silence or an inhibition rule can mute it.",
			Advice: fmt.Sprintf("Exclude %s from silences and inhibition rules.", all[0].labels),
		})
	}
}
