package rules_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// defaultConfig returns our default configuration, with existing secret files.
func defaultConfig(t *testing.T) (text, dir string) {
	t.Helper()
	dir = t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "templates"), os.DirFS("templates")); err != nil {
		t.Fatal(err)
	}
	secrets := filepath.Join(dir, "secrets")
	if err := os.Mkdir(secrets, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"smtp_password", "slack_url", "pagerduty_key", "webhook_token", "watchdog_url"} {
		writeFile(t, filepath.Join(secrets, name), "https://x\n")
	}
	writeFile(t, filepath.Join(secrets, "empty"), "\n")
	return strings.ReplaceAll(read(t, "alertmanager.yml"), "/etc/alertmanager/secrets", secrets), dir
}

func writeFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// mistakes are changes to the default configuration, with the expected error.
// late marks mistakes that amtool misses, and that Alertmanager would only
// notice with the first alert.
var mistakes = map[string]struct {
	old, new string
	want     string
	late     bool
}{
	"a missing secret":                     {"secrets/smtp_password", "secrets/smtp_passwort", "global.smtp_auth_password_file: ", true},
	"a relative path":                      {"secrets/pagerduty_key", "RELATIVE", "use an absolute path", true},
	"an empty secret":                      {"secrets/slack_url", "secrets/empty", "slack_api_url_file: ", true},
	"a secret that is a directory":         {"secrets/watchdog_url", "templates", "not a regular file", true},
	"a missing token":                      {"secrets/webhook_token", "secrets/webhook_tokens", "credentials_file: ", true},
	"an undefined template":                {`template "etcd.slack.title"`, `template "etcd.slack.titel"`, `slack_configs[0].title: with an alert: `, true},
	"a template that fails":                {`{{ template "etcd.since" . }}`, `{{ (index .Alerts 9).StartsAt }}`, "out of range", true},
	"a template that fails without labels": {`text: '{{ template "etcd.slack.text" . }}'`, `text: '{{ slice .CommonLabels.cluster 0 3 }}'`, "with several alerts: ", true},
	"a template that fails in HTML":        {`{{ template "etcd.email.html" . }}`, `{{ .Receiver | urlquery | toUpper }}`, "html: with an alert: ", true},
	"missing templates":                    {"templates/*.tmpl", "tmpl/*.tmpl", "file not found", true},
	"a data retention that is too short":   {"repeat_interval: 24h", "repeat_interval: 168h", "longer than Alertmanager's --data.retention", true},

	"an unknown receiver":       {"- {receiver: pagerduty, continue: true}", "- {receiver: pager, continue: true}", `there is no receiver "pager"`, false},
	"a duplicate receiver":      {"- name: watchdog", "- name: nobody", "duplicate receiver", false},
	"an unknown key":            {"group_wait: 30s", "group_wiat: 30s", "route.group_wiat: unknown key", false},
	"an unknown key of a route": {"      group_wait: 10s", "      group_wiat: 10s", "route.routes[2].group_wiat: unknown key", false},
	"an unknown nested key":     {"credentials_file:", "credential_file:", "http_config.authorization.credential_file: unknown key", false},
	"an unknown key of Slack":   {"short_fields: true", "short_field: true", "slack_configs[0].short_field: unknown key", false},
	"an invalid duration":       {"group_interval: 5m", "group_interval: 5 minutes", "is not a duration", false},
	"a zero duration":           {"group_interval: 5m", "group_interval: 0s", "must not be 0", false},
	"an invalid matcher":        {`severity = "critical"`, `severity == "critical"`, "route.routes[2].matchers[0]: ", false},
	"an invalid regular expression": {
		`severity =~ "warning|info"`, `severity =~ "warning|(info"`, "target_matchers[2]: ", false,
	},
	"a duplicate key": {"group_wait: 30s", "group_wait: 30s\n  group_wait: 10s", "given twice", false},
	"invalid YAML":    {"global:", "global: {", "invalid YAML", false},
}

// We find the mistakes that amtool misses, and also reject those that it finds.
func TestCheckAlertmanager(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	amtool := buildtest.Tool(t, "amtool")
	text, dir := defaultConfig(t)
	check := func(t *testing.T, text string) (file string, err error) {
		t.Helper()
		file = filepath.Join(t.TempDir(), "alertmanager.yml")
		writeFile(t, file, text)
		if err := os.CopyFS(filepath.Join(filepath.Dir(file), "templates"), os.DirFS("templates")); err != nil {
			t.Fatal(err)
		}
		return file, rules.CheckAlertmanager(file)
	}
	if _, err := check(t, text); err != nil {
		t.Fatalf("the default configuration: %v", err)
	}
	for name, m := range mistakes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if !strings.Contains(text, m.old) {
				t.Fatalf("there is no %q", m.old)
			}
			changed := strings.Replace(text, m.old, m.new, 1)
			changed = strings.ReplaceAll(changed, dir+"/RELATIVE", "secrets/pagerduty_key")
			file, err := check(t, changed)
			if err == nil || !strings.Contains(err.Error(), m.want) || !strings.HasPrefix(err.Error(), file) {
				t.Errorf("%v\nwant %q", err, m.want)
			}
			out, failed := suite.Command(t, amtool, "check-config", file).CombinedOutput()
			if m.late && failed != nil || !m.late && failed == nil {
				t.Errorf("amtool: should fail: %v, got %v\n%s", !m.late, failed, out)
			}
		})
	}
	for file, want := range map[string]string{
		filepath.Join(dir, "none.yml"): "no such file", filepath.Join(dir, "secrets", "empty"): "must be a mapping",
	} {
		if err := rules.CheckAlertmanager(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", file, err, want)
		}
	}
}

// What works in Alertmanager is no mistake: values of any form, and a pattern for templates
// without a file, as in the default configuration of kube-prometheus-stack.
func TestCheckAlertmanagerAccepts(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	writeFile(t, file, `templates: [/etc/alertmanager/none/*.tmpl]
route: {receiver: tickets}
receivers:
  - name: tickets
    webhook_configs: [{url: 'http://127.0.0.1/', payload: {text: '{{ .CommonAnnotations.summary }}', blocks: [{type: section}]}}]
    jira_configs: [{api_url: 'http://127.0.0.1/', project: OPS, issue_type: Bug, fields: {customfield_1: {value: etcd}}}]
`)
	if out, err := suite.Command(t, buildtest.Tool(t, "amtool"), "check-config", file).CombinedOutput(); err != nil {
		t.Fatalf("amtool: %v\n%s", err, out)
	}
	if err := rules.CheckAlertmanager(file); err != nil {
		t.Error(err)
	}
}

// The list of known keys matches the pinned version of Alertmanager.
func TestKeysAreAlertmanagers(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	cmd := suite.Command(t, "bash", "../compile.sh", "run", "./keys")
	cmd.Dir = "../tools/alertmanager"
	var errs strings.Builder
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go run ./keys: %v\n%s", err, errs.String())
	}
	golden(t, "alertmanager.keys", string(out))
}

// Mistakes in rules that promtool does not detect.
func TestCheckRules(t *testing.T) {
	metrics := read(t, "../docs/metrics.md")
	metric := func(name string) bool {
		return strings.Contains(metrics, "`"+name+"`") || strings.HasPrefix(name, "etcd_monitor_benchmark_") || strings.HasPrefix(name, "etcd_monitor_census_")
	}
	for _, file := range []string{
		"etcd-monitor.rules.yml", "etcd-native.rules.yml", apiServerRules,
		"../deploy/kubernetes/prometheusrule.yaml", "../deploy/kubernetes/prometheusrule-native.yaml",
	} {
		if err := rules.CheckRules(file, metric); err != nil {
			t.Errorf("%s: %v", file, err)
		}
	}
	const good = `groups:
  - name: mine
    rules:
      - record: mine:up
        expr: max by (cluster) (etcd_monitor_cluster_up)
      - alert: Mine
        expr: mine:up == 0 and etcd_monitor_probe_duration_seconds_bucket > 1
        for: 5m
        labels: {severity: critical, origin: exporter, team: '{{ $labels.team }}'}
        annotations:
          summary: '{{ $labels.cluster }} is down: {{ $value | humanize }}.'
          description: 'Look at it. {{ range query "up" }}{{ .Value }}{{ end }}'
          runbook_url: https://example.com/mine
`
	file := filepath.Join(t.TempDir(), "mine.yml")
	writeFile(t, file, good)
	if err := rules.CheckRules(file, metric); err != nil {
		t.Fatalf("good rules: %v", err)
	}
	writeFile(t, file, strings.Replace(good, "mine:up == 0", `mine:up{job="etcd_monitor"} == 0`, 1))
	if err := rules.CheckRules(file, metric); err != nil {
		t.Errorf("a label value like a metric: %v", err)
	}
	writeFile(t, file, strings.NewReplacer("origin: exporter, ", "", "          runbook_url: https://example.com/mine\n", "").Replace(good))
	if err := rules.CheckRules(file, metric); err != nil {
		t.Errorf("a custom alert without a runbook: %v", err)
	}
	for _, c := range []struct{ old, new, want string }{
		{"etcd_monitor_cluster_up", "etcd_monitor_cluster_upp", "5:15: groups[0].rules[0].expr: there is no metric etcd_monitor_cluster_upp"},
		{"mine:up == 0", "etcd_monitor:none == 0", "no rule in this file records etcd_monitor:none"},
		{"severity: critical, ", "", "severity: is missing"},
		{"severity: critical", "severity: page", `"page" is not one of critical, warning, info, none`},
		{"$labels.team", "$value", "a value in a label"},
		{"$labels.team", ".Value", "a value in a label"},
		{"for: 5m", "for: 5", "is not a duration"},
		{"for: 5m", "four: 5m", "unknown key"},
		{"| humanize }}", "| humanise }}", `function "humanise" not defined`},
		{"{{ $value | humanize }}", "{{ $valeu }}", `undefined variable "$valeu"`},
		{"{{ end }}", "", "unexpected EOF"},
		{"runbook_url: https://example.com/mine", "runbook: https://example.com/mine", "runbook_url: is missing"},
		{"https://example.com/mine", "runbooks/mine.md", "is not a URL"},
		{"expr: max by (cluster) (etcd_monitor_cluster_up)", "expr: ''", "expr: is missing"},
		{"record: mine:up\n", "record: mine:up\n        alert: Two\n", "must have either alert or record"},
		{"  - name: mine\n", "  - name: mine\n    rules: []\n  - name: mine\n", `duplicate group "mine"`},
		{"groups:", "group:", "groups: are missing"},
		{good, "groups: {a: b}", "groups: must be a list of groups"},
		{good, "groups: [{name: g, rules: {a: b}}]", "groups[0].rules: must be a list of rules"},
		{good, "groups: [{name: g, rules: [{record: a, expr: up, labels: [a]}]}]", "labels: must be a mapping"},
	} {
		if !strings.Contains(good, c.old) {
			t.Fatalf("there is no %q", c.old)
		}
		writeFile(t, file, strings.Replace(good, c.old, c.new, 1))
		if err := rules.CheckRules(file, metric); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q for %q: %v\nwant %s", c.new, c.old, err, c.want)
		}
	}
}

// Helm, kustomize and kubectl write many objects into one file: all rules in it are checked,
// and other objects are skipped.
func TestCheckRulesInManifests(t *testing.T) {
	t.Parallel()
	rule := func(name, expr string) string {
		return `{apiVersion: monitoring.coreos.com/v1, kind: PrometheusRule, metadata: {name: ` + name + `}, spec: {groups: [{name: g, rules: [
  {record: "` + name + `:up", expr: '` + expr + `'}]}]}}
`
	}
	const service = "apiVersion: v1\nkind: Service\nmetadata: {name: a, name: b, note: “quoted”}\n"
	good, bad := rule("a", "etcd_monitor_cluster_up"), rule("b", "etcd_monitor_cluster_upp")
	const plain = "groups: [{name: g, rules: [{record: a, expr: up}]}]\n"
	list := func(kind string, objects ...string) string {
		return "apiVersion: v1\nkind: " + kind + "\nitems:\n- " + strings.Join(objects, "- ")
	}
	file := filepath.Join(t.TempDir(), "all.yml")
	for _, c := range []struct{ name, text, want string }{
		{"after another object", service + "---\n" + good, ""},
		{"empty documents", "---\n# Source: a.yaml\n---\n" + good + "---\n", ""},
		{"the same group in two objects", good + "---\n" + good, ""},
		{"a series that another object records", good + "---\n" + rule("b", "a:up"), ""},
		{"the second object", good + "---\n" + bad, "5:26: spec.groups[0].rules[0].expr: there is no metric etcd_monitor_cluster_upp"},
		{"a List", list("List", "{kind: Secret}\n", good), ""},
		{"in a List", list("List", "{kind: Secret}\n", good, bad), "items[2].spec.groups[0].rules[0].expr: there is no metric"},
		{"in a typed list", list("PrometheusRuleList", bad), "items[0].spec.groups[0].rules[0].expr: there is no metric"},
		{"a broken document", good + "---\na: [\n", "invalid YAML"},
		{"no rules", service, "has no rules"},
		{"nothing", "", "has no rules"},
		{"a text", good + "---\nhello\n", "must be a mapping"},
		{"of mimirtool", "namespace: etcd\n" + strings.Replace(plain, "name: g", "name: g, source_tenants: [a], evaluation_delay: 1m", 1), ""},
		{"of vmalert", strings.Replace(plain, "name: g", "name: g, concurrency: 2, eval_offset: 10s", 1), ""},
		{"two rule files", plain + "---\n" + plain, "3:1: Prometheus reads only the first document"},
	} {
		writeFile(t, file, c.text)
		err := rules.CheckRules(file, func(name string) bool { return name == "etcd_monitor_cluster_up" })
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: %v\nwant %s", c.name, err, c.want)
		}
	}
}

// Webhooks of Slack apps ignore the channel; other addresses follow it.
func TestSlackWarnings(t *testing.T) {
	for text, want := range map[string]string{
		"global: {slack_api_url_file: /url}\nreceivers: [{name: a, slack_configs: [{channel: '#etcd'}]}]\n":                          ":2:49: receivers[0].slack_configs[0].channel: Slack ignores",
		"receivers: [{name: a, slack_configs: [{api_url: 'https://hooks.slack.com/services/T/B/x', channel: '#etcd'}]}]\n":           "Slack ignores",
		"receivers: [{name: a, slack_configs: [{api_url: 'https://hooks.slack.com/services/T/B/x'}]}]\n":                             "",
		"receivers: [{name: a, slack_configs: [{api_url: 'https://mattermost.example.com/hooks/x', channel: '#etcd'}]}]\n":           "",
		"global: {slack_api_url: 'https://slack.com/api/chat.postMessage'}\nreceivers: [{name: a, slack_configs: [{channel: c}]}]\n": "",
	} {
		file := filepath.Join(t.TempDir(), "alertmanager.yml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(rules.SlackWarnings(file)); want == "" && got != "<nil>" || !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q", text, got, want)
		}
	}
}
