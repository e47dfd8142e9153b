package ruletest

import (
	"regexp"
	"slices"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// limitUses matches the places where a rule reads a limit: a selector of thresholds, or a slot in a native rule's form.
var limitUses = regexp.MustCompile(`:threshold\{[^}]*\bname=~?"([^"]+)"|«limit:(\w+)=`)

// formsOf returns the rules of a set with slots for their limits, but with the bundled labels.
var formsOf = cached(func(set string) (f parsed) {
	text, err := rules.Form(set)
	var content struct{ Groups []struct{ Rules []rule } }
	if f.err = err; err == nil {
		f.err = yaml.Unmarshal(text, &content)
	}
	for _, g := range content.Groups {
		f.rules = append(f.rules, g.Rules...)
	}
	return f
})

// limitsOf returns the names of the limits that an alert reads, in its expression or through up to depth records.
func limitsOf(t *testing.T, set string, alert rule, depth int) (names []string) {
	t.Helper()
	forms := formsOf(set)
	if forms.err != nil {
		t.Fatal(forms.err)
	}

	level := lists.Filter(forms.rules, func(r rule) bool {
		return r.Alert == alert.Alert && r.Labels["severity"] == alert.Labels["severity"] && r.Labels["kind"] == alert.Labels["kind"]
	})
	visited := map[string]bool{}
	for ; len(level) > 0 && depth >= 0; depth-- {
		var next []rule
		for _, r := range level {
			for _, use := range limitUses.FindAllStringSubmatch(r.Expr, -1) {
				all := append(config.ThresholdNames(), config.LimitPeerRoundTrip, config.LimitRequestDuration)
				names = append(names, lists.Filter(all, whole(use[1]+use[2]).MatchString)...)
			}
			for _, name := range recorded.FindAllString(r.Expr, -1) {
				if !visited[name] {
					visited[name] = true
					next = append(next, lists.Filter(forms.rules, func(r rule) bool { return r.Record == name })...)
				}
			}
		}
		level = next
	}
	slices.Sort(names)
	return slices.Compact(names)
}
