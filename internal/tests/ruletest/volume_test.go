package ruletest

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

const volumeRules = "data-volume.yml"

// oddText has everything that a step of the rendering looks for, or that YAML, templates or PromQL treat specially.
const oddText = `a'b"c\d #{{ $1 }} %q «cluster:» job="node" "default" /etc/etcd-monitor/etcd-monitor.yml ` + rulefile.RunbookBaseURL

func TestVolumeAlertsTakeTheirIdentityFromTheConfiguration(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	mount := fmt.Sprintf("mountpoint=%q", oddText+"\n")
	o := rules.Options{
		Site:  promql.Site{ClusterLabel: "etcd", Keep: []string{"team", "zone"}},
		Links: rules.Links{Runbooks: "https://wiki.example/"}, ConfigFile: "/other.yml",
	}
	o = o.WithDataVolumes([]config.DataVolume{
		{Cluster: oddText, Labels: map[string]string{"team": oddText, "unkept": "x"}, Matchers: `cluster="k8s",` + mount},
		{Cluster: "shares", Matchers: `job="one"`},
	})
	text, err := rules.Render(rulefile.DataVolume, o)
	etcdtest.OK(t, err)

	type object = map[string]any
	series := func(format string, args ...any) object {
		return object{"series": fmt.Sprintf(format, args...), "values": "1000x20"}
	}
	alert := func(name, cluster, team string) object {
		return object{"value": 1, "labels": fmt.Sprintf(`{alertname=%q,etcd=%q,team=%q,zone="z",instance="db1",%s}`, name, cluster, team, mount)}
	}
	test, err := yaml.Marshal(object{"rule_files": []string{"rules.yml"}, "tests": []object{{
		"interval": "1m",
		"input_series": []object{
			series(`node_filesystem_avail_bytes{cluster="k8s",instance="db1",job="one",team="a",zone="z",%s}`, mount),
			series(`node_filesystem_avail_bytes{cluster="k8s",instance="db1",job="two",team="b",zone="z",%s}`, mount),
			series(`node_filesystem_avail_bytes{cluster="other",instance="db2",job="two",%s}`, mount),
			series(`etcd_monitor_member_db_in_use_bytes{etcd=%q,zone="elsewhere"}`, oddText),
		},
		"promql_expr_test": []object{{
			"eval_time": "20m",
			"expr":      `count without (alertstate, kind, origin, severity, type) (ALERTS{alertstate="firing"})`,
			"exp_samples": []object{
				alert("EtcdDataVolumeFillingUp", oddText, oddText),
				alert("EtcdDataVolumeFillingUp", "shares", "a"),
				alert("EtcdDataVolumeNoRoomToDefragment", oddText, oddText),
			},
		}},
	}}})
	etcdtest.OK(t, err)

	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "rules.yml"), string(text))
	writeFile(t, filepath.Join(dir, "test.yml"), string(test))
	promtool(t, "test", "rules", filepath.Join(dir, "test.yml"))
}

func withFleet(clusters int) rules.Options {
	volumes := make([]config.DataVolume, clusters)
	for i := range volumes {
		name := fmt.Sprint("cluster-", i)
		volumes[i] = config.DataVolume{
			Cluster: name, Labels: map[string]string{"team": "storage"},
			Matchers: fmt.Sprintf(`job="node",instance=~"%s-etcd-.*",mountpoint="/var/lib/etcd"`, name),
		}
	}
	return rules.Options{Site: promql.Site{Keep: []string{"team"}}}.WithDataVolumes(volumes)
}

func TestVolumeRulesOfAFleetLoad(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	text, err := rules.Render(rules.Exporter, withFleet(200))
	etcdtest.OK(t, err)

	file := filepath.Join(t.TempDir(), "rules.yml")
	writeFile(t, file, string(text))
	promtool(t, "check", "rules", "--lint=all", "--lint-fatal", file)
}

func TestVolumeRulesAreOnlyAddedToTheExportersRules(t *testing.T) {
	t.Parallel()
	o := withFleet(200)
	for form, render := range map[string]func(string, rules.Options) ([]byte, error){"file": rules.Render, "object": rules.Manifest{}.Render} {
		for set, want := range map[string]int{rules.Exporter: 1, rules.Native: 0} {
			before, err := render(set, o.WithDataVolumes(nil))
			etcdtest.OK(t, err)
			after, err := render(set, o)
			etcdtest.OK(t, err)

			added, unchanged := bytes.CutPrefix(after, before)
			if got := bytes.Count(added, []byte("- name: etcd-monitor-data-volume\n")); !unchanged || got != want {
				t.Errorf("%s of %s: the other rules are unchanged: %v, and %d groups were added, want %d", form, set, unchanged, got, want)
			}
		}
	}
}

func TestVolumeObjectThatIsTooLargeIsDivided(t *testing.T) {
	t.Parallel()
	objects, err := rules.Manifest{}.Render(rules.Exporter, withFleet(1000))
	if err != nil || !strings.Contains(string(objects), "name: etcd-monitor-data-volume-part-2\n") {
		t.Errorf("there is no second part: %v", err)
	}
}

// Prometheus copies the series of both sides at each "or", so a rule costs the sum of the depths of its terms.
func TestVolumeRuleGrowsInStepWithTheClusters(t *testing.T) {
	t.Parallel()
	var copies func(parser.Expr) (terms, copied int)
	copies = func(expr parser.Expr) (terms, copied int) {
		switch expr := expr.(type) {
		case *parser.ParenExpr:
			return copies(expr.Expr)
		case *parser.BinaryExpr:
			left, leftCopied := copies(expr.LHS)
			right, rightCopied := copies(expr.RHS)
			return left + right, leftCopied + rightCopied + left + right
		}
		return 1, 0
	}

	volumes := make([]config.DataVolume, 1000)
	for i := range volumes {
		volumes[i] = config.DataVolume{Cluster: fmt.Sprint(i), Matchers: `job="node"`}
	}
	text, err := rules.Render(rulefile.DataVolume, rules.Options{}.WithDataVolumes(volumes))
	etcdtest.OK(t, err)

	var file struct {
		Groups []struct{ Rules []struct{ Expr string } }
	}
	etcdtest.OK(t, yaml.Unmarshal(text, &file))
	expr, err := parser.NewParser(parser.Options{}).ParseExpr(file.Groups[0].Rules[0].Expr)
	etcdtest.OK(t, err)

	// A chain of 1,000 terms copies each 500 times on average, and a perfect tree 10 times.
	if terms, copied := copies(expr); terms != len(volumes) || copied > 15*terms {
		t.Errorf("%d terms are copied %d times", terms, copied)
	}
}
