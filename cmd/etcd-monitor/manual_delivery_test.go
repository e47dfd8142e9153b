package main

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// routesExample is a file of custom routes: its lists by their keys.
type routesExample map[string][]map[string]any

// messageTexts holds what each integration must show while an alert is firing, and after it has resolved.
var messageTexts = map[string]struct{ firing, resolved []string }{
	"email_configs":     {[]string{"The summary", "The description", "the-command", exampleRunbook}, []string{"The end"}},
	"slack_configs":     {[]string{"The summary", "The description", "the-command", exampleRunbook}, []string{"The end"}},
	"telegram_configs":  {[]string{"The summary", "The description", "the-command", exampleRunbook}, []string{"The end"}},
	"msteamsv2_configs": {[]string{"The summary", "The description", "the-command", "[Runbook](" + exampleRunbook + ")"}, []string{"The end"}},
	"pagerduty_configs": {[]string{"The summary", "The description", "the-command", exampleRunbook}, []string{`"resolve"`}},
	"opsgenie_configs":  {[]string{"The summary", "The description", "the-command", exampleRunbook, "/description"}, []string{"/close"}},
}

const exampleRunbook = "https://wiki.example.com/runbook"

func TestManualRoutesAreDelivered(t *testing.T) {
	suite.Integration(t)

	var examples []string
	for _, b := range readManualPage(t, filepath.Join(repo, "docs", "alerting.md")).blocks {
		if strings.HasPrefix(b.text, "routes:") || strings.HasPrefix(b.text, "receivers:") {
			examples = append(examples, b.text)
			t.Run(filepath.Base(b.where), func(t *testing.T) { deliverExamples(t, b.text) })
		}
	}
	contains(t, strings.Join(examples, ""), slices.Collect(maps.Keys(messageTexts)), nil)
	t.Run("together", func(t *testing.T) { deliverExamples(t, examples...) })
}

// deliverExamples merges the examples, and awaits the messages of each receiver that they define or name.
func deliverExamples(t *testing.T, examples ...string) {
	t.Parallel()
	merged := routesExample{}
	always := strings.NewReplacer("monday:friday", "sunday:saturday", "09:00", "00:00", "17:00", "24:00")
	for _, text := range examples {
		var example routesExample
		etcdtest.OK(t, yaml.Unmarshal([]byte(always.Replace(text)), &example))
		for key, list := range example {
			merged[key] = append(merged[key], list...)
		}
	}

	sinks := newExampleSinks(t)
	integrations := map[string]string{}
	for _, receiver := range merged["receivers"] {
		name := receiver["name"].(string)
		for kind, configs := range receiver {
			if kind != "name" {
				integrations[name] = kind
				sinks.redirect(t, name, kind, configs.([]any))
			}
		}
	}
	for _, route := range merged["routes"] {
		if route["receiver"] == "slack" && integrations["slack"] == "" {
			integrations["slack"] = "slack_configs"
		}
	}

	alertmanager := sinks.startAlertmanager(t, merged)
	alertmanager.Post(exampleAlerts(time.Now().Add(time.Hour))...)
	for name, kind := range integrations {
		sinks.await(t, name, kind, messageTexts[kind].firing)
	}

	// Alertmanager resolves only what it has recorded as sent, and it records that after the sink has responded.
	// A repeated message shows that it has.
	sinks.forget()
	for name, kind := range integrations {
		sinks.await(t, name, kind, messageTexts[kind].firing)
	}

	alertmanager.Post(exampleAlerts(time.Now())...)
	for name, kind := range integrations {
		sinks.await(t, name, kind, messageTexts[kind].resolved)
	}
}

// exampleAlerts returns a page and a warning. They began so long ago that they are sent without group_wait.
func exampleAlerts(end time.Time) (alerts []alerttest.Alert) {
	for _, labels := range []map[string]string{
		{"alertname": "EtcdMemberDown", "severity": "critical", "cluster": "prod", "owner": "dba"},
		{"alertname": "EtcdWALFsyncSlow", "severity": "warning", "cluster": "other"},
	} {
		labels["origin"], labels["kind"] = "exporter", "test"
		alerts = append(alerts, alerttest.Alert{
			Labels: labels, StartsAt: new(time.Now().Add(-time.Hour)), EndsAt: &end,
			Annotations: map[string]string{
				"summary": "The summary.", "description": "The description.", "resolved": "The end.",
				"command": "the-command", "runbook_url": exampleRunbook,
			},
		})
	}
	return alerts
}

// exampleSinks stands in for every service in the examples. The first part of a request's path names the receiver.
type exampleSinks struct {
	mail     *alerttest.Sinks
	url, dir string

	mu       sync.Mutex
	requests map[string]string
	since    time.Time
}

func newExampleSinks(t *testing.T) *exampleSinks {
	s := &exampleSinks{mail: alerttest.NewSinks(t), dir: t.TempDir(), requests: map[string]string{}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // Alertmanager is being stopped, or will try again.
		}

		s.mu.Lock()
		defer s.mu.Unlock()
		s.requests[strings.Split(r.URL.Path, "/")[1]] += r.URL.Path + " " + string(body) + "\n"

		// Slack and Telegram both accept this response.
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"ok": true, "result": {"message_id": 1, "chat": {"id": 1}}}`)
	}))
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

// secret returns a file with the receiver's URL, which also serves as its key.
func (s *exampleSinks) secret(t *testing.T, receiver string) string {
	file := filepath.Join(s.dir, receiver)
	write(t, file, s.url+"/"+receiver)
	return file
}

// redirect replaces the addresses and credentials of an integration, and nothing else.
func (s *exampleSinks) redirect(t *testing.T, receiver, kind string, configs []any) {
	url, secret := s.url+"/"+receiver, s.secret(t, receiver)
	local, known := map[string]map[string]any{
		"slack_configs":     {"api_url_file": secret},
		"msteamsv2_configs": {"webhook_url_file": secret},
		"telegram_configs":  {"api_url": url, "bot_token_file": secret},
		"opsgenie_configs":  {"api_url": url, "api_key_file": secret},
		"pagerduty_configs": {"url": url, "routing_key_file": secret},
		"email_configs": {
			"smarthost": s.mail.MailAddress, "require_tls": false,
			"auth_username": "etcd-monitor@example.com", "auth_password_file": filepath.Join(s.mail.SecretsDir, "smtp_password"),
		},
	}[kind]
	if !known {
		t.Fatalf("there is no sink for %s", kind)
	}

	for _, c := range configs {
		maps.Copy(c.(map[string]any), local)
	}
}

// startAlertmanager renders a site that has Slack and these routes, and runs it with short intervals.
func (s *exampleSinks) startAlertmanager(t *testing.T, routes routesExample) *alerttest.Alertmanager {
	text, err := yaml.Marshal(routes)
	etcdtest.OK(t, err)
	file := filepath.Join(s.dir, "routes.yml")
	write(t, file, string(text))

	site := renderSite(t, fmt.Sprintf(`
prometheus: {custom_rules: {EtcdMemberDown: {severity: critical, labels: {owner: dba}}}}
alerts: {custom_routes_file: %q, console: {enabled: false}, slack: {enabled: true, webhook_url_file: %q}}
`, file, s.secret(t, "slack")))

	intervals := regexp.MustCompile(`(group_interval|repeat_interval): \w+`)
	file = filepath.Join(site.dir, "alertmanager", "alertmanager.yml")
	write(t, file, intervals.ReplaceAllString(fileText(t, file), "$1: 1s"))
	return alerttest.Run(t, buildtest.Tool(t, "alertmanager"), file)
}

func (s *exampleSinks) forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.requests)
	s.since = time.Now()
}

func (s *exampleSinks) received(receiver, kind string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if kind != "email_configs" {
		return s.requests[receiver]
	}

	var text strings.Builder
	for _, n := range s.mail.Find(func(n alerttest.Notification) bool { return n.At.After(s.since) }) {
		text.WriteString(n.Text)
	}
	return text.String()
}

func (s *exampleSinks) await(t *testing.T, receiver, kind string, want []string) {
	t.Helper()
	poll, deadline := time.Tick(20*time.Millisecond), time.After(30*time.Second)
	for {
		got := s.received(receiver, kind)
		if !slices.ContainsFunc(want, func(text string) bool { return !strings.Contains(got, text) }) {
			return
		}

		select {
		case <-poll:
		case <-deadline:
			t.Fatalf("%s of %s did not receive all of %q: %.1000s", kind, receiver, want, got)
		}
	}
}

// A route to the pager would leave the alert a warning, which others can mute.
func TestManualPagesForAWarningByItsSeverity(t *testing.T) {
	suite.Rules(t)
	alerts := renderedAlerts(t, renderExample(t, "alerting.md", "EtcdNoFaultTolerance: {severity"))
	if got := alerts["EtcdNoFaultTolerance"].Labels["severity"]; got != "critical" {
		t.Errorf("the severity is %s", got)
	}
}

// The series have the labels that kube-prometheus-stack gives to node_exporter's targets.
func TestManualSelectorSuitsKubePrometheusStack(t *testing.T) {
	suite.Rules(t)

	// The example has the chart's values, to which the chart adds the cluster's name and namespace.
	example := manualBlock(t, "kubernetes.md", "data_volume")
	_, selector, _ := strings.Cut(example.text, "data_volume:")
	example.text = "prometheus: {keep_labels: [namespace]}\netcd:\n  name: prod\n  labels: {namespace: kube-system}\n  data_volume:" + selector
	dir := renderBlock(t, example)

	var series strings.Builder
	for _, volume := range [][2]string{{"10.0.0.1", "/data"}, {"10.0.0.1", "/boot"}, {"10.0.0.3", "/data"}, {"10.0.0.11", "/data"}} {
		fmt.Fprintf(&series, `
      - series: node_filesystem_avail_bytes{job="node-exporter", instance="%s:9100", mountpoint=%q, namespace="monitoring",
          container="node-exporter", endpoint="http-metrics", service="stack-prometheus-node-exporter", pod="stack-x", fstype="ext4"}
        values: 1000x10`, volume[0], volume[1])
	}

	file := filepath.Join(dir, "prometheus", "test.yml")
	write(t, file, `
rule_files: [etcd-monitor.rules.yml]
tests:
  - input_series:`+series.String()+`
    promql_expr_test:
      - expr: count by (cluster, namespace, instance, mountpoint) (ALERTS{kind="data_volume_filling_up", severity="critical", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{cluster="prod", namespace="kube-system", instance="10.0.0.1:9100", mountpoint="/data"}', value: 1}
          - {labels: '{cluster="prod", namespace="kube-system", instance="10.0.0.3:9100", mountpoint="/data"}', value: 1}
`)
	etcdtest.OK(t, runChecker(t, "promtool", "test", "rules", file))
}
