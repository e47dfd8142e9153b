package ruletest

import (
	"slices"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"
)

// Prometheus fails a rule for all clusters if two of its series end up with the same labels. Two scrapes of one
// process may differ in any one target label, so a rule must copy such a label before it overwrites it.
func TestOverwrittenTargetLabelsAreCopiedFirst(t *testing.T) {
	targetLabels := []string{"job", "instance", "pod", "namespace", "container", "endpoint", "service"}
	inspectRules(t, func(r rule, node parser.Node) {
		call, ok := node.(*parser.Call)
		if !ok || call.Func.Name != "label_replace" {
			return
		}

		label := stringValue(call.Args[1])
		if slices.Contains(targetLabels, label) && !copiesLabel(call.Args[0], label) {
			t.Errorf("%s%s: copy the label %s with label_join before replacing it", r.Alert, r.Record, label)
		}
	})
}

// A rule also fails if a join finds two partners for a series.
func TestJoinsFindAtMostOnePartner(t *testing.T) {
	records := recordExprs{}
	for _, rules := range bundled(t) {
		for _, r := range rules {
			records[r.Record] = parseExpr(t, r)
		}
	}

	inspectRules(t, func(r rule, node parser.Node) {
		join, ok := node.(*parser.BinaryExpr)
		if !ok || join.VectorMatching == nil || !join.VectorMatching.On {
			return
		}

		uniqueSides := map[parser.VectorMatchCardinality][]parser.Expr{
			parser.CardOneToOne:  {join.LHS, join.RHS},
			parser.CardManyToOne: {join.RHS},
			parser.CardOneToMany: {join.LHS},
		}
		labels := join.VectorMatching.MatchingLabels
		for _, side := range uniqueSides[join.VectorMatching.Card] {
			if !records.isUniqueBy(side, labels, nil) {
				t.Errorf("%s%s: %.80s may have several series with the same %v", r.Alert, r.Record, side, labels)
			}
		}
	})
}

// inspectRules visits every node of every bundled rule.
func inspectRules(t *testing.T, visit func(rule, parser.Node)) {
	t.Helper()
	for _, file := range ruleFiles {
		for _, r := range rulesOf(t, file) {
			parser.Inspect(parseExpr(t, r), func(node parser.Node, _ []parser.Node) error {
				visit(r, node)
				return nil
			})
		}
	}
}

func stringValue(expr parser.Expr) string { return expr.(*parser.StringLiteral).Val }

// copiesLabel reports whether a chain of function calls has a label_join that reads the label.
func copiesLabel(expr parser.Expr, label string) bool {
	call, ok := expr.(*parser.Call)
	if !ok {
		return false
	}
	if call.Func.Name != "label_join" {
		return copiesLabel(call.Args[0], label)
	}
	return slices.ContainsFunc(call.Args[3:], func(source parser.Expr) bool { return stringValue(source) == label })
}

// recordExprs maps the name of each recorded series to its expression.
type recordExprs map[string]parser.Expr

// isUniqueBy reports whether the labels identify each series of a result, however its inputs are scraped.
// outer lists the records that are being checked, because a record may read itself.
func (records recordExprs) isUniqueBy(node parser.Node, labels, outer []string) bool {
	operands := parser.Children(node)
	switch node := node.(type) {
	case *parser.VectorSelector:
		for _, matcher := range node.LabelMatchers {
			if matcher.Type.String() == "=" {
				labels = append(slices.Clip(labels), matcher.Name)
			}
		}
		if slices.Contains(outer, node.Name) {
			return true
		}
		expr, isRecord := records[node.Name]
		return isRecord && records.isUniqueBy(expr, labels, append(slices.Clip(outer), node.Name))

	case *parser.AggregateExpr:
		if node.Op == parser.TOPK && node.Param.String() != "1" {
			return false
		}
		hasOthers := slices.ContainsFunc(node.Grouping, func(label string) bool { return !slices.Contains(labels, label) })
		return !node.Without && !hasOthers

	case *parser.Call:
		if node.Func.Name == "histogram_quantile" {
			labels = append(slices.Clip(labels), "le")
		}

	case *parser.BinaryExpr:
		if node.Op == parser.LAND || node.Op == parser.LUNLESS {
			operands = operands[:1]
		}
	}
	return !slices.ContainsFunc(operands, func(operand parser.Node) bool { return !records.isUniqueBy(operand, labels, outer) })
}
