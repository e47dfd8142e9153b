package ruletest

import (
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func parseExpr(t *testing.T, r rule) parser.Expr {
	t.Helper()
	expr, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
	etcdtest.OK(t, err)
	return expr
}

// Thanos Ruler and vmalert add their external labels to every series that they write. Scraped and
// aggregated series lack them, so a join between the two kinds must name its labels.
func TestJoinsIgnoreRulerExternalLabels(t *testing.T) {
	for _, file := range ruleFiles {
		for _, r := range rulesOf(t, file) {
			report := func(join *parser.BinaryExpr) {
				t.Errorf("%s%s: `%s` needs `on` before %.80s", r.Alert, r.Record, join.Op, join.RHS)
			}
			rulersLabel(parseExpr(t, r), false, report)
		}
	}
}

// presence says which series of a result have the ruler's label. It is 0 for a number.
type presence int

const (
	withLabel presence = 1 << iota
	withoutLabel
	mixed = withLabel | withoutLabel
)

// rulersLabel follows the label through an expression, and reports each join that it would change.
// merged says that whatever uses the result does not mind a series that is there twice.
func rulersLabel(node parser.Node, merged bool, report func(*parser.BinaryExpr)) presence {
	switch node := node.(type) {
	case *parser.VectorSelector:
		if strings.Contains(node.Name, ":") || strings.HasPrefix(node.Name, "ALERTS") {
			return withLabel
		}
		return withoutLabel

	case *parser.AggregateExpr:
		merges := node.Op == parser.GROUP || node.Op == parser.MIN || node.Op == parser.MAX
		inner := rulersLabel(node.Expr, merges, report)
		if node.Without || node.Op == parser.TOPK {
			return inner
		}
		return withoutLabel

	case *parser.Call:
		if strings.HasPrefix(node.Func.Name, "absent") {
			return withoutLabel
		}

	case *parser.BinaryExpr:
		return rulersLabelInJoin(node, merged, report)
	}

	var all presence
	for _, child := range parser.Children(node) {
		all |= rulersLabel(child, merged, report)
	}
	return all
}

func rulersLabelInJoin(join *parser.BinaryExpr, merged bool, report func(*parser.BinaryExpr)) presence {
	filters := join.Op == parser.LAND || join.Op == parser.LUNLESS
	matching := join.VectorMatching
	pairs := matching != nil && !join.Op.IsSetOperator()

	left := rulersLabel(join.LHS, merged && !pairs, report)
	right := rulersLabel(join.RHS, filters || merged && !pairs, report)
	if matching == nil {
		return left | right
	}

	harmless := join.Op == parser.LOR && merged
	if left|right == mixed && !matching.On && !harmless {
		report(join)
	}

	switch {
	case join.Op == parser.LOR:
		return left | right
	case matching.Card == parser.CardOneToMany:
		return right
	case matching.Card == parser.CardOneToOne && matching.On:
		return withoutLabel
	}
	return left
}
