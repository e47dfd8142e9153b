package ruletest

import (
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// The binary contains the files of the directory rules.
func TestEmbeddedRulesMatchRuleFiles(t *testing.T) {
	for name, file := range map[string]string{rules.Exporter: "etcd-monitor.rules.yml", rules.Native: "etcd-native.rules.yml", rules.APIServer: apiServerRules} {
		got, err := rules.Render(name, rules.Options{})
		if err != nil || string(got) != read(t, file) {
			t.Errorf("%s is not %s: %v", name, file, err)
		}
	}
	if _, err := rules.Render("mixin", rules.Options{}); err == nil {
		t.Error("unknown rules are accepted")
	}
	all, err := rules.Templates()
	if err != nil || len(all) != 4 || string(all["etcd-slack.tmpl"]) != read(t, "templates/etcd-slack.tmpl") {
		t.Errorf("templates: %d, %v", len(all), err)
	}
}

func TestRunbookAndDashboardURLsCanBeOverridden(t *testing.T) {
	for _, name := range rules.Names {
		before, err := rules.Render(name, rules.Options{})
		if err != nil {
			t.Fatal(err)
		}
		got, err := rules.Render(name, rules.Options{Links: rules.Links{Runbooks: "https://wiki.example.com/etcd", Dashboards: "http://grafana:3000/g/"}})
		if err != nil {
			t.Fatal(err)
		}
		n := strings.Count(string(before), "runbook_url:")
		if r := regexp.MustCompile(`runbook_url: https://wiki\.example\.com/etcd/Etcd\w+\.md\n`).FindAll(got, -1); len(r) != n || n < len(alerts(t, apiServerRules)) || n < 30 && name != rules.APIServer {
			t.Errorf("%s: %d of %d runbooks are replaced", name, len(r), n)
		}
		if d := strings.Count(string(got), "dashboard_url: http://grafana:3000/g/d/etcd-monitor-"); d != n {
			t.Errorf("%s: %d of %d dashboards are replaced", name, d, n)
		}
		if strings.Contains(string(got), "github.com/etcd-monitor") {
			t.Errorf("%s still leads to GitHub", name)
		}
	}
	for _, bad := range []string{
		"runbooks", "/runbooks/", "ftp://x/", "https://", "https://u:p@x/", "https://x/?a=b", "https://x/#a", "https://x/{{ .Value }}",
		"https://x/'", "https://x/ y", "https://x/\ny", "https://x/: y",
	} {
		if _, err := rules.Render(rules.Exporter, rules.Options{Links: rules.Links{Runbooks: bad}}); err == nil {
			t.Errorf("runbooks at %q are accepted", bad)
		}
		if _, err := rules.Render(rules.Exporter, rules.Options{Links: rules.Links{Dashboards: bad}}); err == nil {
			t.Errorf("dashboards at %q are accepted", bad)
		}
	}
}

// The binary contains the runbooks, and no other pages.
func TestRunbooksAreEmbedded(t *testing.T) {
	have := map[string]bool{}
	for _, name := range docs.Runbooks() {
		page, err := docs.Runbook(name)
		if err != nil || !strings.HasPrefix(string(page), "# "+docs.RunbookName(name)+"\n") || !strings.Contains(string(page), name) {
			t.Errorf("the page of %s begins with %.30q: %v", name, page, err)
		}
		have[name] = true
	}
	for _, name := range alerts(t, "etcd-monitor.rules.yml") {
		if !have[name] {
			t.Errorf("%s has no page", name)
		}
	}
	for _, bad := range []string{"", "README", "../decisions", "EtcdQuorumLost.md", "Etcd*"} {
		if _, err := docs.Runbook(bad); err == nil {
			t.Errorf("there is a page %q", bad)
		}
	}
}

func decode(t *testing.T, text []byte) map[string]any {
	t.Helper()
	var v map[string]any
	if err := yaml.Unmarshal(text, &v); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return v
}

// The objects for prometheus-operator contain the same rules as the files, and
// so do the copies in deploy/kubernetes, which come without routes and so without helper alerts.
func TestPrometheusRuleObjectsMatchRuleFiles(t *testing.T) {
	for name, file := range map[string]string{rules.Exporter: "prometheusrule.yaml", rules.Native: "prometheusrule-native.yaml"} {
		got, err := rules.Manifest{}.Render(name, rules.Options{NoHelpers: true})
		if err != nil {
			t.Fatal(err)
		}
		golden.Check(t, filepath.Join("../deploy/kubernetes", file), got)
		plain, err := rules.Render(name, rules.Options{NoHelpers: true})
		if err != nil {
			t.Fatal(err)
		}
		object := decode(t, got)
		spec, _ := object["spec"].(map[string]any)
		if !reflect.DeepEqual(spec["groups"], decode(t, plain)["groups"]) || object["kind"] != "PrometheusRule" || object["apiVersion"] != "monitoring.coreos.com/v1" {
			t.Errorf("%s: the object has other rules than the file", name)
		}
	}
	m := rules.Manifest{Name: "x", Namespace: "monitoring", Labels: map[string]string{"release": "1.0", "a.b/c": ""}}
	got, err := m.Render(rules.Exporter, rules.Options{})
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]any{"name": "x", "namespace": "monitoring", "labels": map[string]any{"release": "1.0", "a.b/c": ""}}
	if meta := decode(t, got)["metadata"]; !reflect.DeepEqual(meta, want) {
		t.Errorf("metadata %v, want %v", meta, want)
	}

	// Kubernetes reads YAML 1.1, in which words such as "no" are not strings either.
	for _, word := range []string{"2024", "1e3", "null", "true", "no"} {
		m := rules.Manifest{Name: word, Namespace: word, Labels: map[string]string{word: word}}
		got, err := m.Render(rules.Native, rules.Options{})
		if err != nil {
			t.Fatal(err)
		}
		quoted := strings.ReplaceAll("  name: X\n  namespace: X\n  labels:\n    X: X\n", "X", `"`+word+`"`)
		if !strings.Contains(string(got), quoted) {
			t.Errorf("%s is not quoted in the metadata", word)
		}
	}

	for _, bad := range []rules.Manifest{
		{Name: "X"}, {Name: "a\nb"}, {Namespace: "a b"}, {Labels: map[string]string{"a b": ""}}, {Labels: map[string]string{"a": "b\nc"}},
	} {
		if _, err := bad.Render(rules.Exporter, rules.Options{}); err == nil {
			t.Errorf("%+v is accepted", bad)
		}
	}
}
