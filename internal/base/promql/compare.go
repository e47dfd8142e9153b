package promql

import (
	"slices"

	"github.com/prometheus/prometheus/promql/parser"
)

// NormalForms holds the normalised forms of a query. Queries are compared in these forms because each server
// formats them differently.
type NormalForms struct {
	// Exact is the same for queries that differ only in formatting, label order or the grouping of "or".
	Exact string
	// Shape omits all labels, numbers and strings, so it stays the same when a query is adapted to another site.
	Shape string
}

// Normalize returns the normal forms of a query.
func Normalize(query string) (NormalForms, error) {
	expr, err := parseQuery(query)
	if err != nil {
		return NormalForms{}, err
	}

	walk(expr, func(node parser.Node) {
		for _, list := range labelLists(node) {
			slices.Sort(*list)
		}
		if union, ok := node.(*parser.BinaryExpr); ok && isPlainOr(union) {
			union.LHS, union.RHS = ungrouped(union.LHS), ungrouped(union.RHS)
		}
	})
	exact := expr.String()

	walk(expr, func(node parser.Node) {
		for _, list := range labelLists(node) {
			*list = nil
		}
		switch node := node.(type) {
		case *parser.VectorSelector:
			node.LabelMatchers = nil
		case *parser.NumberLiteral:
			node.Val = 0
		case *parser.StringLiteral:
			node.Val = ""
		}
	})
	return NormalForms{Exact: exact, Shape: expr.String()}, nil
}

// isPlainOr reports whether an expression is an "or" that compares all labels. Only that one is associative.
func isPlainOr(expr parser.Expr) bool {
	b, ok := expr.(*parser.BinaryExpr)
	return ok && b.Op == parser.LOR && !b.VectorMatching.On && len(b.VectorMatching.MatchingLabels) == 0
}

func ungrouped(operand parser.Expr) parser.Expr {
	if group, ok := operand.(*parser.ParenExpr); ok && isPlainOr(group.Expr) {
		return group.Expr
	}
	return operand
}

func labelLists(node parser.Node) []*[]string {
	switch node := node.(type) {
	case *parser.AggregateExpr:
		return []*[]string{&node.Grouping}
	case *parser.BinaryExpr:
		if m := node.VectorMatching; m != nil {
			return []*[]string{&m.MatchingLabels, &m.Include}
		}
	}
	return nil
}
