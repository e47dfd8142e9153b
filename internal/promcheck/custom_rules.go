package promcheck

import (
	"cmp"
	"fmt"
	"slices"

	match "github.com/prometheus/alertmanager/pkg/labels"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// bundledSeverity returns the severity that an alert had before prometheus.custom_rules was applied.
func bundledSeverity(of labels) string {
	return cmp.Or(of[config.DefaultSeverityLabel], of["severity"])
}

// customRule returns the configured change to an alert of this set, or the zero value if there is none.
func (s *ruleSet) customRule(alert string, of labels) config.CustomRule {
	return lists.First(s.custom, func(c config.CustomRule) bool {
		return c.Alert.Name == alert && c.Alert.Severity == bundledSeverity(of) && of["origin"] == s.name
	})
}

// judgeRulesTurnedOff reports the loaded rules that the configuration turns off, and returns the others.
func (j *judgement) judgeRulesTurnedOff(set *ruleSet, loaded []loadedRule) (others []loadedRule) {
	for _, l := range loaded {
		change := set.customRule(l.Name, l.Labels)
		if !change.Off {
			others = append(others, l)
			continue
		}

		j.addFinding(Finding{
			Code: codeRulesOtherSettings, Severity: cluster.Warning, Advice: renderAdvice(set.name),
			Text: fmt.Sprintf("Some %s rules are still loaded, although `prometheus.custom_rules` turns them off.", set.name),
		}, change.Alert.Key())
	}
	return others
}

// isUnreadCustomLabel reports whether the configuration adds a label to an alert, and its value cannot affect
// where that alert is delivered.
func (j *judgement) isUnreadCustomLabel(r *rule, name string) bool {
	configured := slices.ContainsFunc(j.sets, func(s *setFacts) bool { return s.customRule(r.Alert, r.Labels).Labels[name] != "" })
	relabelled := j.settings.value.Alerting.Relabelling.Reads(name) || j.destRelabelling != nil && j.destRelabelling.Reads(name)
	routed := j.routing != nil && j.routing.err == nil && j.routing.value.reads(name)
	return configured && !relabelled && !routed
}

func (r routing) reads(label string) bool {
	return r.Route.reads(label) || slices.ContainsFunc(r.Inhibitions, func(i inhibition) bool {
		return slices.Contains(i.Equal, label) || mentionsLabel(i.sources(), label) || mentionsLabel(i.targets(), label)
	})
}

func (r route) reads(label string) bool {
	return mentionsLabel(r.matchers(), label) || slices.ContainsFunc(r.Routes, func(child route) bool { return child.reads(label) })
}

func mentionsLabel(all matchers, label string) bool {
	return slices.ContainsFunc(all, func(m *match.Matcher) bool { return m.Name == label })
}
