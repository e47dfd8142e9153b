package routing

import (
	"log/slog"

	"github.com/prometheus/alertmanager/matcher/compat"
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
		matchers, _ := compat.FallbackMatchersParser(slog.New(slog.DiscardHandler))(n.Value, "config")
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

// prepareCopy lets a copy of a bundled route stand beside the original, or in another file. It renames the YAML
// anchors, and removes the comments, which describe the original.
func prepareCopy(route *yaml.Node, rename func(anchor string) string) {
	yamlnode.Descend(route, func(n *yaml.Node) {
		n.HeadComment = ""
		switch {
		case n.Kind == yaml.AliasNode:
			n.Value = rename(n.Value)
		case n.Anchor != "":
			n.Anchor = rename(n.Anchor)
		}
	})
}
