package routing

import (
	"github.com/prometheus/alertmanager/matcher/parse"
	"github.com/prometheus/alertmanager/pkg/labels"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
)

func childRoutes(route *yaml.Node) []*yaml.Node { return yamlnode.Items(yamlnode.Get(route, "routes")) }

func continues(route *yaml.Node) bool {
	value, _ := yamlnode.Bool(yamlnode.Get(route, "continue"))
	return value
}

// conditionsOf returns the conditions of a route, including those in the deprecated keys match and match_re. Package
// filecheck has refused any that cannot be parsed.
func conditionsOf(route *yaml.Node) (all []string) {
	for _, n := range yamlnode.Items(yamlnode.Get(route, "matchers")) {
		// By default, Alertmanager takes the classic parser's result if the two parsers disagree (matcher/compat).
		matchers, err := labels.ParseMatchers(n.Value)
		if err != nil {
			matchers, _ = parse.Matchers(n.Value)
		}
		for _, matcher := range matchers {
			all = append(all, matcher.String())
		}
	}

	addPairs := func(key string, kind labels.MatchType) {
		yamlnode.Each(yamlnode.Get(route, key), "", func(name, value *yaml.Node, _ string) {
			if matcher, err := labels.NewMatcher(kind, name.Value, value.Value); err == nil {
				all = append(all, matcher.String())
			}
		})
	}
	addPairs("match", labels.MatchEqual)
	addPairs("match_re", labels.MatchRegexp)
	return all
}

// intervalsOf returns the names in a route's active_time_intervals and mute_time_intervals.
func intervalsOf(route *yaml.Node) (active, muted []*yaml.Node) {
	return yamlnode.Items(yamlnode.Get(route, "active_time_intervals")), yamlnode.Items(yamlnode.Get(route, "mute_time_intervals"))
}
