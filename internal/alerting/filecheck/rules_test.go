package filecheck_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/filecheck"
)

// Mistakes in rules that promtool does not detect.
func TestCheckRules(t *testing.T) {
	metrics := read(t, repo+"docs/metrics.md")
	metric := func(name string) bool {
		return strings.Contains(metrics, "`"+name+"`") || strings.HasPrefix(name, "etcd_monitor_benchmark_") || strings.HasPrefix(name, "etcd_monitor_census_")
	}
	for _, file := range []string{
		repo + "rules/etcd-monitor.rules.yml", repo + "rules/etcd-native.rules.yml", repo + "rules/etcd-apiserver.rules.yml",
		repo + "deploy/kubernetes/prometheusrule.yaml", repo + "deploy/kubernetes/prometheusrule-native.yaml",
	} {
		if warnings, err := filecheck.Rules(file, metric); err != nil || len(warnings) > 0 {
			t.Errorf("%s: error %v, warnings %v", file, err, warnings)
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
	if _, err := filecheck.Rules(file, metric); err != nil {
		t.Fatalf("good rules: %v", err)
	}
	writeFile(t, file, strings.Replace(good, "mine:up == 0", `mine:up{job="etcd_monitor"} == 0`, 1))
	if _, err := filecheck.Rules(file, metric); err != nil {
		t.Errorf("a label value like a metric: %v", err)
	}
	writeFile(t, file, strings.NewReplacer("origin: exporter, ", "", "          runbook_url: https://example.com/mine\n", "").Replace(good))
	if _, err := filecheck.Rules(file, metric); err != nil {
		t.Errorf("a custom alert without a runbook: %v", err)
	}
	for _, text := range []string{"{{ $expr }}", "{{ if $labels.a }}{{ .CommonLabels.a }}{{ end }}"} {
		writeFile(t, file, strings.Replace(good, "{{ $value | humanize }}", text, 1))
		if warnings, err := filecheck.Rules(file, metric); len(warnings) != 1 || err != nil {
			t.Errorf("%s: warnings %v, error %v, want one warning", text, warnings, err)
		}
	}
	for _, c := range []struct{ old, new, want string }{
		{"etcd_monitor_cluster_up", "etcd_monitor_cluster_upp", "5:15: groups[0].rules[0].expr: there is no metric etcd_monitor_cluster_upp"},
		{"mine:up == 0", "etcd_monitor:none == 0", "no rule in this file records etcd_monitor:none"},
		{"severity: critical, ", "", "severity: is missing"},
		{"severity: critical", "severity: page", `"page" is not one of critical, warning, info, none`},
		{"$labels.team", "$value", "sample value in a label"},
		{"$labels.team", ".Value", "sample value in a label"},
		{"for: 5m", "for: 5", "is not a duration"},
		{"for: 5m", "four: 5m", "unknown key"},
		{"| humanize }}", "| humanise }}", `function "humanise" not defined`},
		{"{{ $value | humanize }}", "{{ $valeu }}", `undefined variable "$valeu"`},
		{"{{ end }}", "", "unexpected EOF"},
		{"{{ $value | humanize }}", "{{ .CommonLabels.a }}", "can't evaluate field CommonLabels"},
		{"runbook_url: https://example.com/mine", "runbook: https://example.com/mine", "runbook_url: is missing"},
		{"https://example.com/mine", "runbooks/mine.md", "is not a URL"},
		{"expr: max by (cluster) (etcd_monitor_cluster_up)", "expr: ''", "expr: is missing"},
		{"record: mine:up\n", "record: mine:up\n        alert: Two\n", "must have either alert or record"},
		{"  - name: mine\n", "  - name: mine\n    rules: []\n  - name: mine\n", `duplicate group "mine"`},
		{"groups:", "group:", "groups: is missing"},
		{good, "groups: {a: b}", "groups: must be a list of groups"},
		{good, "groups: [{name: g, rules: {a: b}}]", "groups[0].rules: must be a list of rules"},
		{good, "groups: [{name: g, rules: [{record: a, expr: up, labels: [a]}]}]", "labels: must be a mapping"},
	} {
		if !strings.Contains(good, c.old) {
			t.Fatalf("there is no %q", c.old)
		}
		writeFile(t, file, strings.Replace(good, c.old, c.new, 1))
		if _, err := filecheck.Rules(file, metric); err == nil || !strings.Contains(err.Error(), c.want) {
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
		{"a control character", good + "# \u0093\n", "control characters are not allowed"},
		{"a secret that looks like an alias", good + "---\na: *hunter2\n", "unknown anchor referenced"},
		{"a broken document", good + "---\na: [\n", "invalid YAML"},
		{"no rules", service, "has no rules"},
		{"nothing", "", "has no rules"},
		{"a text", good + "---\nhello\n", "must be a mapping"},
		{"of mimirtool", "namespace: etcd\n" + strings.Replace(plain, "name: g", "name: g, source_tenants: [a], evaluation_delay: 1m", 1), ""},
		{"of vmalert", strings.Replace(plain, "name: g", "name: g, concurrency: 2, eval_offset: 10s", 1), ""},
		{"two rule files", plain + "---\n" + plain, "3:1: Prometheus reads only the first document"},
	} {
		writeFile(t, file, c.text)
		_, err := filecheck.Rules(file, func(name string) bool { return name == "etcd_monitor_cluster_up" })
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: %v\nwant %s", c.name, err, c.want)
		}
	}
}

func TestCheckRulesTakesOnlyMetricNamesForMetrics(t *testing.T) {
	check := func(file string) error {
		_, err := filecheck.Rules(file, func(string) bool { return false })
		return err
	}
	for expr, want := range map[string]string{
		`ALERTS{etcd_monitor_release="a}"}`:                                  "",
		"sum by (etcd_monitor_release) (up)":                                 "",
		"up * ON(etcd_monitor_release) group_left (etcd_monitor_release) up": "",
		"job:etcd_monitor_cluster_up:max":                                    "",
		"up # was etcd_monitor_old":                                          "",
		"up # it's\nor etcd_monitor_typo # isn't":                            "no metric etcd_monitor_typo",
		`up{a="#"} or histogram_fraction(0, 1, etcd_monitor_typo{a="b"})`:    "no metric etcd_monitor_typo",
	} {
		expect(t, check, fmt.Sprintf("groups: [{name: g, rules: [{record: a, expr: %q}]}]", expr), want)
	}
}

func TestCheckRulesAcceptsTemplateAsRunbook(t *testing.T) {
	expect(t, checkRules, `groups: [{name: g, rules: [{alert: A, expr: up, labels: {severity: info},
  annotations: {summary: s, runbook_url: '{{ $externalLabels.wiki }}/etcd'}}]}]`, "")
}
