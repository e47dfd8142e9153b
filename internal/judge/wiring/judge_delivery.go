package wiring

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// judgeDelivery follows the critical alerts from Prometheus to their receivers.
func (j *judgement) judgeDelivery() {
	j.report.Alertmanagers = unique(slices.Clone(j.alertmanagers.value))
	elsewhere := len(j.report.Rules) == 0 && slices.ContainsFunc(j.sets, func(s *setFacts) bool { return len(s.recorded) > 0 })
	switch {
	case j.alertmanagers.err != nil:
		j.skip(subjectAlertmanagers, "whether alerts are sent to any: %v", j.alertmanagers.err)
	case elsewhere:
		j.skip(subjectAlertmanagers, "whether alerts are sent to any: another server may evaluate the rules")
	case len(j.alertmanagers.value) == 0:
		j.find(Finding{
			Code: "no_alertmanager", Severity: cluster.Critical, Text: "Prometheus has no Alertmanager, so its alerts reach nobody.",
			Advice: "Add one to `alerting.alertmanagers`, or repair its discovery.",
		})
	}

	switch {
	case j.routing == nil:
		unasked := Unchecked{Subject: subjectRoutes, Reason: "--alertmanager.url is not given", Allowed: true}
		j.report.NotChecked = append(j.report.NotChecked, unasked)
	case j.routing.err != nil:
		j.skip(subjectRoutes, "%v", j.routing.err)
	default:
		j.judgeRoutes()
		j.judgeHelpers()
		j.judgeMutedPages()
		j.judgeMissingInhibitions()
	}
}

func (j *judgement) judgeRoutes() {
	if len(j.clusters) == 0 {
		j.skip(subjectRoutes, "no cluster is known whose labels an alert could have")
	}
	for _, a := range j.settings.value.Alerting.Alertmanagers {
		if len(a.Relabelling) > 0 {
			j.skip(subjectAlertLabels, "the alert_relabel_configs of a single Alertmanager are not applied")
		}
	}

	routes := map[string]Route{}
	for _, c := range j.clusters {
		for _, r := range filter(c.set.writers[alerts], (*rule).pages) {
			alert, sent := j.settings.value.Alerting.Relabelling.Apply(j.alertLabels(c.set, r, c.labelsOf(c.witnesses[0])))
			receivers := []Receiver{}
			if sent {
				receivers = j.routing.value.receivers(alert)
			}

			route, known := routes[describe(receivers)]
			if !known {
				route = Route{Receivers: receivers, Example: alert}
			}
			route.Alerts, route.Clusters = append(route.Alerts, r.Alert), append(route.Clusters, c.identity.String())
			routes[describe(receivers)] = route
		}
	}

	for _, route := range sortedValues(routes) {
		route.Alerts, route.Clusters = unique(route.Alerts), unique(route.Clusters)
		j.report.Routes = append(j.report.Routes, route)
		if !slices.ContainsFunc(route.Receivers, hasChannel) {
			j.find(Finding{
				Code: "alerts_reach_nobody", Severity: cluster.Critical,
				Text:   fmt.Sprintf("Critical alerts reach %s: %s.", describe(route.Receivers), some(route.Alerts)),
				Advice: fmt.Sprintf("Get labels such as %s to a receiver with a channel.", labels(route.Example)),
			}, route.Clusters...)
		}
	}
}

func hasChannel(r Receiver) bool { return len(r.Channels) > 0 }

// judgeHelpers finds the loaded alerts of severity none that become messages.
func (j *judgement) judgeHelpers() {
	for _, a := range j.possibleAlerts(func(r *rule) bool { return r.isHelper() && len(j.copies[r]) > 0 }) {
		receivers := filter(j.routing.value.receivers(a.labels), hasChannel)
		if len(receivers) == 0 || a.rule.Alert == rules.WatchdogAlert && j.routing.value.singlesOut(a.labels) {
			continue
		}

		advice := "Render the rules with `prometheus.helper_alerts: false`, or route these alerts to a receiver without channels. " +
			"If you use " + rules.WatchdogAlert + ", give it a route of its own."
		j.find(Finding{
			Code: "helper_alerts_sent", Severity: cluster.Warning, Advice: advice,
			Text: fmt.Sprintf("Alerts of severity none, which are not meant for people, reach %s.", describe(receivers)),
		}, a.rule.Alert)
	}
}

// labelsOf returns the labels of one of the cluster's series, as the rules see them.
func (c *scraped) labelsOf(witness sample) labels {
	series := witness.Labels.without(nameLabel)
	maps.Copy(series, c.identity)
	return series
}

type ruleLabel struct {
	rule *rule
	name string
}

// keeps caches [ruleSet.keeps], which walks many queries and has the same result for every target.
func (j *judgement) keeps(set *setFacts, r *rule, name string) bool {
	key := ruleLabel{rule: r, name: name}
	if _, known := j.kept[key]; !known {
		j.kept[key] = set.keeps(r, name)
	}
	return j.kept[key]
}

// alertLabels returns the labels that an alert on a series has before relabelling. Those of its rule
// override those of the series, and both override the external ones.
func (j *judgement) alertLabels(set *setFacts, r *rule, series labels) labels {
	alert := labels{}
	maps.Copy(alert, j.settings.value.Global.ExternalLabels)

	for name, value := range series {
		if j.keeps(set, r, name) {
			alert[name] = value
		}
	}

	for name, value := range j.ruleLabels(r, series) {
		if strings.Contains(value, "{{") {
			j.skip(subjectAlertLabels, "the template in the rules' label %s is not applied", name)
			continue
		}
		alert[name] = value
	}
	alert["alertname"] = r.Alert
	return alert
}

// ruleLabels returns the labels of a rule as it is loaded. Thanos lists it once for each server, with
// the external labels of that one, so the copy counts that has the most in common with the series.
func (j *judgement) ruleLabels(r *rule, series labels) labels {
	best, most := labels(r.Labels), -1
	for _, c := range j.copies[r] {
		shared := filter(slices.Collect(maps.Keys(c.Labels)), func(name string) bool { return c.Labels[name] == series[name] })
		if len(shared) > most {
			best, most = c.Labels, len(shared)
		}
	}
	return best
}
