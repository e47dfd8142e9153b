package ruletest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// unitTest has the relevant parts of a promtool test.
type unitTest struct {
	Name   string
	PromQL []struct {
		At      string `yaml:"eval_time"`
		Expr    string
		Samples []struct{ Labels string } `yaml:"exp_samples"`
	} `yaml:"promql_expr_test"`
	Alerts []struct {
		Name string                            `yaml:"alertname"`
		Want []struct{ Annotations yaml.Node } `yaml:"exp_alerts"`
	} `yaml:"alert_rule_test"`
}

var (
	asked = regexp.MustCompile(`ALERTS\{[^}]*alertname="(\w+)"`)
	named = regexp.MustCompile(`[{,]alertname="(\w+)"`)
)

// seen returns what the promtool tests cover: which alerts are tested to stay
// silent, and the labels of those that fire, by alert.
func seen(t *testing.T) (silent map[string]bool, firing map[string][]string) {
	t.Helper()
	silent, firing = map[string]bool{}, map[string][]string{}
	for _, file := range unitTests(t, "*.yml") {
		var content struct{ Tests []unitTest }
		if err := yaml.Unmarshal([]byte(read(t, file)), &content); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		for _, u := range content.Tests {
			for _, q := range u.PromQL {
				if m := asked.FindStringSubmatch(q.Expr); m != nil && len(q.Samples) == 0 {
					silent[m[1]] = true
				}
				for _, s := range q.Samples {
					if m := named.FindStringSubmatch(s.Labels); m != nil {
						firing[m[1]] = append(firing[m[1]], s.Labels)
					}
				}
			}
		}
	}
	return silent, firing
}

// carries reports whether an alert has at least the labels of a rule.
func carries(labels string, r rule) bool {
	for name, v := range r.Labels {
		if !strings.Contains(labels, name+`="`+v+`"`) {
			return false
		}
	}
	return true
}

// The tests show each alert firing with all its labels, and staying silent.
func TestEveryAlertIsTested(t *testing.T) {
	silent, firing := seen(t)
	for _, name := range slices.Concat(alerts(t, exporterRules), alerts(t, nativeRules), alerts(t, apiServerRules), alerts(t, volumeRules)) {
		if name != "EtcdMonitorWatchdog" && (len(firing[name]) == 0 || !silent[name]) {
			t.Errorf("%s: in rules/tests, a promql_expr_test of ALERTS{alertname=%q} must return the alert (found: %v), and another one nothing (found: %v)", name, name, len(firing[name]) > 0, silent[name])
		}
	}
	for _, r := range slices.Concat(rulesOf(t, exporterRules), rulesOf(t, nativeRules), rulesOf(t, apiServerRules), rulesOf(t, volumeRules)) {
		if r.Alert == "" || r.Alert == "EtcdMonitorWatchdog" {
			continue
		}
		if !slices.ContainsFunc(firing[r.Alert], func(labels string) bool { return carries(labels, r) }) {
			t.Errorf("%s: no promql_expr_test in rules/tests returns it with the labels %v", r.Alert, r.Labels)
		}
	}
}

var labelUsed = regexp.MustCompile(`\$labels\.(\w+)`)

// Alerts have every label that their annotations use. A label lost in an
// aggregation would leave a gap in the sentence.
func TestAnnotationsUseOnlyExistingLabels(t *testing.T) {
	_, firing := seen(t)
	for _, r := range slices.Concat(rulesOf(t, exporterRules), rulesOf(t, nativeRules), rulesOf(t, apiServerRules), rulesOf(t, volumeRules)) {
		for part, text := range r.Annotations {
			if strings.Contains(text, "cluster!=%q") { // This matcher relies on the alert having no cluster.
				text = strings.ReplaceAll(text, "$labels.cluster | query", "")
			}
			for _, m := range labelUsed.FindAllStringSubmatch(text, -1) {
				if !slices.ContainsFunc(firing[r.Alert], func(labels string) bool {
					return carries(labels, r) && regexp.MustCompile(`[{,]`+m[1]+`="`).MatchString(labels)
				}) {
					t.Errorf("%s, %s: the %s uses the label %s, which no promql_expr_test in rules/tests returns", r.Alert, r.Labels["severity"], part, m[1])
				}
			}
		}
	}
}
