package promql

import (
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// Unscope removes the matchers that the chart's _scope.tpl adds to restrict a query to one Helm release. It
// returns the remaining query, and the removed matchers as a selector without a metric name. An invalid query
// is returned unchanged.
func Unscope(query string) (rest string, scope Selector) {
	expr, err := parseQuery(query)
	if err != nil {
		return query, scope
	}

	walk(expr, func(node parser.Node) {
		if s, ok := node.(*parser.VectorSelector); ok {
			added := scopeMatchers(s.LabelMatchers)
			scope.matchers = append(scope.matchers, added...)
			s.LabelMatchers = slices.DeleteFunc(s.LabelMatchers, func(m *labels.Matcher) bool { return slices.Contains(added, m) })
		}
	})
	return expr.String(), scope
}

// scopeMatchers returns the matchers that the Helm chart added to restrict a query to one release. They match
// the release label, the release's cluster names (or an empty cluster label), or its namespace and Service.
func scopeMatchers(matchers []*labels.Matcher) []*labels.Matcher {
	var added, target []*labels.Matcher
	for _, m := range matchers {
		switch {
		case m.Name == "etcd_monitor_release", m.Type == labels.MatchRegexp && strings.HasPrefix(m.Value, "|"):
			added = append(added, m)
		case (m.Name == "namespace" || m.Name == "service") && m.Type == labels.MatchRegexp && regexp.QuoteMeta(m.Value) == m.Value:
			target = append(target, m)
		}
	}

	if len(target) == 2 {
		return append(added, target...)
	}
	return added
}
