package promcheck

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const toNobody = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"

// TestDeliveryPredictionsMatchRealServers compares the check's predictions with the behaviour of real servers.
func TestDeliveryPredictionsMatchRealServers(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	suite.Starts(t, "Alertmanager")

	t.Run("labels and reloads", testLabelsAndReloads)
	t.Run("inhibitions", testInhibitions)
	t.Run("times and silences", testTimesAndSilences)
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); !done(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("waited in vain for " + what)
		}
	}
}

// ask replaces the facts about Alertmanager with those of a real one.
func (f *facts) ask(t *testing.T, alertmanager *alerttest.Alertmanager) {
	c, err := Server{URL: alertmanager.URL}.client()
	etcdtest.OK(t, err)
	f.now = time.Time{} // Then nothing is asked of Prometheus.
	f.collectAlertmanager(t.Context(), c, nil)
	f.now = time.Now()
	etcdtest.OK(t, f.routing.err)
}

func testLabelsAndReloads(t *testing.T) {
	t.Parallel()
	routes := tempFile(t, toNobody)
	alertmanager := alerttest.Run(t, buildtest.Tool(t, "alertmanager"), routes)
	ruleFile := tempFile(t, `groups:
- {name: slow, interval: 3m, rules: [{record: "etcd_monitor:threshold", expr: up}]}
- name: a
  labels: {group: a}
  rules:
  - alert: EtcdMonitorWatchdog
    expr: vector(1)
    labels: {origin: exporter, team: db, zone: "{{ $labels.none }}", copy: "in-{{ $externalLabels.site }}"}`)
	o := Options{Alertmanager: Server{URL: alertmanager.URL}}
	o.Prometheus = startPrometheus(t, fmt.Sprintf(`
global: {evaluation_interval: 1s, external_labels: {site: eu, team: all, zone: z, replica: a}}
rule_files: [%s]
scrape_configs: [{job_name: etcd-monitor, scrape_interval: 10m, static_configs: [{targets: [%[2]s]}], metrics_path: /none}]
alerting:
  alert_relabel_configs: [{source_labels: [team, site], target_label: first}, {action: labeldrop, regex: replica}]
  alertmanagers:
  - alert_relabel_configs: [{target_label: other, replacement: a}]
  - {static_configs: [{targets: [%[2]s]}], alert_relabel_configs: [{source_labels: [first], target_label: second}]}
`, ruleFile, strings.TrimPrefix(alertmanager.URL, "http://")), "--web.enable-lifecycle", "--rules.alert.resend-delay=1s")

	f := emptyFacts(t, o.Site)
	await(t, "the alert", func() bool { return len(alertmanager.Alerts()) > 0 })
	await(t, "the target", func() bool { return f.collect(t.Context(), o) == nil && len(f.targets.value) > 0 })
	j := runJudgement(f, nil)
	predicted, arrived := j.sentAlerts((*rule).isHelper), labels(alertmanager.Alerts()[0].Labels)
	if len(predicted) != 1 || !maps.Equal(predicted[0].labels, arrived) {
		t.Errorf("predicted %v, but %s arrived", predicted, arrived)
	}
	if found := codes(j.report); strings.Count(found, "_interval") != 2 || strings.Contains(found, string(codeReloadFailed)) {
		t.Error(j.report.Text())
	}

	for file, server := range map[string]string{routes: alertmanager.URL, ruleFile: o.Prometheus.URL} {
		etcdtest.OK(t, os.WriteFile(file, []byte("["), 0o600))
		response, err := http.Post(server+"/-/reload", "", nil)
		etcdtest.OK(t, err)
		response.Body.Close()
	}
	etcdtest.OK(t, f.collect(t.Context(), o))
	if r := judge(f, nil); r.Findings[0].Code != codeReloadFailed || r.Findings[1].Code != codeReloadFailed {
		t.Error(r.Text())
	}
}

// testInhibitions sends all pages of one cluster and all warnings of another, once for each inhibition rule.
func testInhibitions(t *testing.T) {
	t.Parallel()
	equal := []string{"namespace, alertname", "cluster", "type", "kind, op", "instance", "alertname, cluster", ""}
	text := toNobody + "inhibit_rules:\n"
	for n, names := range equal {
		text += fmt.Sprintf("- {source_matchers: [severity=critical, n=%d], target_matchers: [severity=warning, n=%[1]d], equal: [%s]}\n",
			n, names)
	}
	alertmanager := alerttest.Run(t, buildtest.Tool(t, "alertmanager"), tempFile(t, text))

	f := healthyFacts(t)
	addBilling(f)
	f.ask(t, alertmanager)
	all := filter(runJudgement(f, nil).alerts, func(a possibleAlert) bool { return a.identifiesCluster })

	var predicted []string
	for n, i := range f.routing.value.Inhibitions {
		var fired []possibleAlert
		var batch []alerttest.Alert
		for _, a := range all {
			if !a.rule.isHelper() && a.rule.isCritical() == (a.labels["cluster"] == "billing") {
				a.labels = mergeLabels(a.labels, labels{"n": fmt.Sprint(n)})
				fired = append(fired, a)
				batch = append(batch, alerttest.Alert{Labels: a.labels})
			}
		}
		alertmanager.Post(batch...)

		for _, a := range i.mutedBy(fired, filter(fired, func(a possibleAlert) bool { return a.canMatch(i.targets()) }), i.crossesClusters) {
			predicted = append(predicted, a.labels.String())
		}
	}

	predicted = unique(predicted)
	await(t, "exactly the predicted alerts to be muted", func() bool {
		var muted []string
		for _, a := range alertmanager.Alerts() {
			if len(a.Status.InhibitedBy) > 0 {
				muted = append(muted, labels(a.Labels).String())
			}
		}
		return len(muted) > 0 && slices.Equal(unique(muted), predicted)
	})
}

func testTimesAndSilences(t *testing.T) {
	t.Parallel()
	var notified sync.Map
	sink := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { notified.Store(r.URL.Path[1:], true) }))
	t.Cleanup(sink.Close)

	times := map[string]string{
		"muted": "mute_time_intervals: [ever]", "unmuted": "mute_time_intervals: [past]",
		"active": "active_time_intervals: [past, ever]", "inactive": "active_time_intervals: [past]",
		"both": "active_time_intervals: [ever], mute_time_intervals: [ever]", "child": "mute_time_intervals: [ever], routes: [{}]",
	}
	var routes, receivers []string
	for name, setting := range times {
		routes = append(routes, fmt.Sprintf("{match: {alertname: %[1]s}, receiver: %[1]s, %s}", name, setting))
		receivers = append(receivers, fmt.Sprintf("{name: %[1]s, webhook_configs: [{url: '%s/%[1]s'}]}", name, sink.URL))
	}
	text := fmt.Sprintf("route: {receiver: active, group_by: [alertname], group_wait: 0s, routes: [%s]}\nreceivers: [%s]%s",
		strings.Join(routes, ", "), strings.Join(receivers, ", "), someTimes)
	alertmanager := alerttest.Run(t, buildtest.Tool(t, "alertmanager"), tempFile(t, text))

	type object = map[string]any
	alertmanager.Send(http.MethodPost, "/api/v2/silences", object{
		"startsAt": time.Now(), "endsAt": time.Now().Add(30 * day), "createdBy": "test", "comment": "forgotten",
		"matchers": []object{
			{"name": "kind", "value": "quorum_l.+", "isRegex": true},
			{"name": "origin", "value": "native", "isRegex": false, "isEqual": false},
		},
	}, nil)
	f := healthyFacts(t)
	f.dropHelpers()
	f.ask(t, alertmanager)
	if r := judge(f, nil); codes(r) != "alerts_silenced" || !strings.HasSuffix(r.Findings[0].Items[0], ": EtcdQuorumLost") {
		t.Error(r.Text())
	}

	for name := range times {
		alert := labels{"alertname": name}
		when, err := f.routing.value.coverage(f.routing.value.Route.matchingRoutes(alert), f.now)
		etcdtest.OK(t, err)

		alertmanager.Post(alerttest.Alert{Labels: alert})
		await(t, "the predicted end of the alert "+name, func() bool {
			var all, unmuted []any
			alertmanager.Send(http.MethodGet, "/api/v2/alerts/groups?receiver="+name, nil, &all)
			alertmanager.Send(http.MethodGet, "/api/v2/alerts/groups?muted=false&receiver="+name, nil, &unmuted)
			_, arrived := notified.Load(name)
			return when == always && arrived || when == never && len(all) > len(unmuted)
		})
	}
}
