// Package testfile writes a promtool test for the rules that were rendered for a site. It fills the site's clusters,
// labels and limits into bundled examples of faults.
package testfile

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Options describes a site, and the rules that were rendered for it.
type Options struct {
	Set      string // name of the rule set
	Rules    []byte
	Site     promql.Site
	Clusters []Cluster
	Changes  []config.CustomRule
}

// rule is a rendered rule.
type rule struct {
	Alert, For string
	Labels     map[string]string
}

const header = `# Tests of your alerts, from "etcd-monitor render tests". Add your own cases, and run
#
#   promtool test rules THIS_FILE
#
# in the directory of the rule file. In values, 1x3 means 1 1 1 1, and 0+5x2 means 0 5 10.
rule_files: [%s]
evaluation_interval: 1m
# Without this list, promtool evaluates the groups in a random order.
group_eval_order: [%s]

tests:`

// Render returns a test file. It has cases for the examples that always apply, and for the alerts that the site has changed.
func Render(o Options, examples []Example) ([]byte, error) {
	var file struct {
		Groups []struct {
			Name  string
			Rules []rule
		}
	}
	if err := yaml.Unmarshal(o.Rules, &file); err != nil {
		return nil, fmt.Errorf("read the rendered rules: %w", err)
	}
	var groups []string
	var rules []rule
	for _, group := range file.Groups {
		groups, rules = append(groups, group.Name), append(rules, group.Rules...)
	}
	clusters, err := o.identify()
	if err != nil {
		return nil, err
	}

	var cases strings.Builder
	for _, e := range examples {
		// An alert is not among the rules if it is turned off, or belongs to another set.
		r, rendered := lists.Find(rules, e.isOf)
		change, changed := lists.Find(o.Changes, func(c config.CustomRule) bool { return c.Alert.Name == e.Alert && c.Alert.Severity == e.Severity })
		if !rendered || !changed && !e.Always {
			continue
		}
		if err := o.writeCases(&cases, e, r, change, e.appliesTo(clusters)); err != nil {
			return nil, fmt.Errorf("the test of %s: %w", e.Alert, err)
		}
	}
	return fmt.Appendf(nil, header+"%s", rulefile.FileName(o.Set), strings.Join(groups, ", "), cmp.Or(cases.String(), " []\n")), nil
}

func (e Example) isOf(r rule) bool {
	return r.Alert == e.Alert && r.Labels["kind"] == e.Kind && cmp.Or(r.Labels[config.DefaultSeverityLabel], r.Labels["severity"]) == e.Severity
}

// appliesTo returns the clusters that get the example. A custom rule is the same for all, so one is enough for it.
func (e Example) appliesTo(clusters []Cluster) []Cluster {
	switch {
	case e.Always:
		return clusters
	case strings.HasPrefix(e.Alert, "EtcdDataVolume"):
		return lists.Filter(clusters, func(c Cluster) bool { return c.Volume != "" })[:1]
	}
	return clusters[:1]
}

// writeCases writes the case in which an alert fires, and the one in which it stays quiet.
func (o Options) writeCases(b *strings.Builder, e Example, r rule, change config.CustomRule, clusters []Cluster) error {
	delay, err := config.ParseDuration(cmp.Or(r.For, "0s"))
	if err != nil {
		return err
	}
	due := e.Pending + int(math.Ceil(delay.Minutes()))
	query, firing := o.expectation(e, r, change, clusters)
	title := fmt.Sprintf("%s (%s)", e.Alert, r.Labels["severity"])

	if e.Healthy == "" {
		if err := o.writeInputs(b, title+" fires when it is due", e, clusters, due, false); err != nil {
			return err
		}
		writeCheck(b, "It stays quiet until a minute before it is due.", due-1, query, nil)
		writeCheck(b, "It fires.", due, query, firing)
		return nil
	}

	if err := o.writeInputs(b, title+" fires if "+e.Fault, e, clusters, due, false); err != nil {
		return err
	}
	writeCheck(b, "", due, query, firing)
	if err := o.writeInputs(b, title+" stays quiet if "+e.Healthy, e, clusters, due, true); err != nil {
		return err
	}
	writeCheck(b, "", due, query, nil)
	return nil
}

// expectation returns a query for the firing alerts of a rule, and the labels of its results.
func (o Options) expectation(e Example, r rule, change config.CustomRule, clusters []Cluster) (query string, results []string) {
	own := map[string]string{"alertname": r.Alert, "alertstate": "firing", "severity": r.Labels["severity"]}
	// A page that was turned into a warning must not be mistaken for the warning of the same name.
	if slices.ContainsFunc(o.Changes, func(c config.CustomRule) bool {
		return c.Alert.Name == e.Alert && c.Alert.HasSibling && c.ChangesSeverity()
	}) {
		own[config.DefaultSeverityLabel] = r.Labels[config.DefaultSeverityLabel]
	}
	own["kind"] = e.Kind

	// Only Prometheus can tell what a template expands to.
	custom := maps.Clone(change.Labels)
	maps.DeleteFunc(custom, func(_, value string) bool { return strings.Contains(value, "{{") })

	for _, c := range clusters {
		labels := maps.Clone(c.identity)
		maps.DeleteFunc(labels, func(name, value string) bool {
			if name == o.Site.Label() {
				return e.Unnamed
			}
			return e.Unkept || value == ""
		})
		maps.Copy(labels, custom)
		results = append(results, inBraces(labels))
	}
	by := append(o.Site.Identity(), slices.Sorted(maps.Keys(custom))...)
	return fmt.Sprintf("group by (%s) (ALERTS%s)", strings.Join(by, ", "), inBraces(own)), results
}

func (o Options) writeInputs(b *strings.Builder, name string, e Example, clusters []Cluster, minutes int, quiet bool) error {
	fmt.Fprintf(b, "\n  - name: %s\n    interval: %s\n    input_series:\n", name, config.FormatDuration(time.Duration(e.Interval)*time.Second))
	for _, c := range clusters {
		all, err := o.seriesOf(e, c, quiet)
		if err != nil {
			return err
		}
		for _, s := range all {
			if strings.HasSuffix(s.values, "x") {
				s.values += strconv.Itoa(minutes*60/e.Interval + 1)
			}
			if s.comment != "" {
				fmt.Fprintf(b, "      # %s\n", s.comment)
			}
			fmt.Fprintf(b, "      - {series: %s, values: '%s'}\n", quote(s.name+inBraces(s.labels)), s.values)
		}
	}
	b.WriteString("    promql_expr_test:\n")
	return nil
}

func writeCheck(b *strings.Builder, comment string, minute int, query string, results []string) {
	if comment != "" {
		fmt.Fprintf(b, "      # %s\n", comment)
	}
	fmt.Fprintf(b, "      - eval_time: %dm\n        expr: %s\n        exp_samples:", minute, quote(query))
	if len(results) == 0 {
		b.WriteString(" []")
	}
	for _, labels := range results {
		fmt.Fprintf(b, "\n          - {labels: %s, value: 1}", quote(labels))
	}
	b.WriteString("\n")
}

// inBraces writes labels as PromQL does.
func inBraces(labels map[string]string) string {
	pairs := lists.Map(slices.Sorted(maps.Keys(labels)), func(name string) string { return fmt.Sprintf("%s=%q", name, labels[name]) })
	return "{" + strings.Join(pairs, ",") + "}"
}

// quote writes a YAML string. The text must be printable, which inBraces ensures for the site's texts.
func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
