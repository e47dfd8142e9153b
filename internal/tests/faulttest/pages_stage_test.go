package faulttest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/alertmanager/template"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// textRule is the part of an alerting rule that its messages are made from.
type textRule struct {
	Alert, Expr         string
	Labels, Annotations map[string]string
}

// rulesForPeople returns the alerting rules of all files, without the helper alerts.
func rulesForPeople(t *testing.T) []textRule {
	t.Helper()
	var all []textRule
	for _, name := range []string{"etcd-monitor", "etcd-native", "etcd-apiserver"} {
		text, err := os.ReadFile(filepath.Join(*rulesDir, name+".rules.yml"))
		etcdtest.OK(t, err)

		var file struct{ Groups []struct{ Rules []textRule } }
		etcdtest.OK(t, yaml.Unmarshal(text, &file))
		for _, g := range file.Groups {
			all = append(all, g.Rules...)
		}
	}

	return slices.DeleteFunc(all, func(r textRule) bool { return r.Alert == "" || r.Labels["severity"] == "none" })
}

// subjects returns the labels of an alert for each member, or of one alert if the texts name no member.
func (r textRule) subjects(cluster, alarm string, members ...string) []template.KV {
	texts := fmt.Sprint(r.Annotations)

	var all []template.KV
	for _, member := range members {
		labels := template.KV{
			"cluster": cluster, "alarm": alarm, "op": "write",
			"member": member, "instance": member + ":2379", "endpoint": "https://" + member + ":2379",
			"server_id": member, "subject": "CN=" + member,
		}
		maps.DeleteFunc(labels, func(name, _ string) bool { return !strings.Contains(texts, "$labels."+name) })
		if r.Alert == "EtcdMonitorDown" {
			labels = template.KV{"instance": "monitor:8080"}
		}
		all = append(all, labels)
	}

	return slices.CompactFunc(all, maps.Equal)
}

// fire lets Prometheus expand the texts of the rule for these subjects. Their queries see only the given series.
func (r textRule) fire(t *testing.T, subjects []template.KV, value float64, known map[string][]run) template.Alerts {
	t.Helper()
	series := map[string][]run{}
	for name, runs := range known {
		series[name] = []run{{Scrapes: 1, First: runs[0].First}}
	}
	for _, labels := range subjects {
		var pairs []string
		for name, value := range labels {
			pairs = append(pairs, fmt.Sprintf("%s=%q", name, value))
		}
		series["staged{"+strings.Join(pairs, ",")+"}"] = []run{{Scrapes: 1, First: value}}
	}

	staged := r
	staged.Expr = "staged"
	text, err := yaml.Marshal(map[string]any{"groups": []any{map[string]any{"name": "staged", "rules": []textRule{staged}}}})
	etcdtest.OK(t, err)
	file := filepath.Join(t.TempDir(), "rules.yml")
	etcdtest.OK(t, os.WriteFile(file, text, 0o600))

	in := evaluation{First: epoch, From: epoch, Until: epoch, Limit: epoch, Scrape: time.Minute, Evaluation: evaluateEvery, Series: series}
	var posts []struct{ Alerts template.Alerts }
	etcdtest.OK(t, json.Unmarshal(in.posts(t, file), &posts))

	alerts := posts[0].Alerts
	for i := range alerts {
		alerts[i].Status = "firing"
		alerts[i].GeneratorURL = "http://prometheus.example.com/graph?g0.expr=" + url.QueryEscape(r.Expr)
	}
	slices.SortFunc(alerts, func(a, b template.Alert) int { return cmp.Compare(fmt.Sprint(a.Labels), fmt.Sprint(b.Labels)) })

	return alerts
}

// renderer returns a function that expands a template for alerts, which are grouped by these labels too.
func renderer(t *testing.T, kept ...string) func(text string, alerts template.Alerts) string {
	t.Helper()
	templates, err := template.FromGlobs([]string{filepath.Join(*rulesDir, "templates", "*.tmpl")})
	etcdtest.OK(t, err)

	return func(text string, alerts template.Alerts) string {
		data := template.Data{
			Status: "firing", Alerts: alerts, ExternalURL: "http://alertmanager.example.com",
			CommonLabels: maps.Clone(alerts[0].Labels), GroupLabels: template.KV{},
		}
		for _, a := range alerts {
			maps.DeleteFunc(data.CommonLabels, func(name, value string) bool { return a.Labels[name] != value })
		}
		for _, name := range kept {
			data.GroupLabels[name] = data.CommonLabels[name]
		}

		out, err := templates.ExecuteTextString(text, data)
		etcdtest.OK(t, err)

		return out
	}
}
