package promql

import (
	"slices"

	"github.com/prometheus/prometheus/promql/parser"
)

// Normal has the forms in which queries are compared, since each server prints them in its own way.
type Normal struct {
	// Exact is equal for queries that differ only in spelling.
	Exact string
	// Shape lacks all labels and numbers, so it is equal for one query with the settings of two sites.
	Shape string
}

// Normalize returns the normal forms of a query.
func Normalize(query string) (Normal, error) {
	expr, err := parseQuery(query)
	if err != nil {
		return Normal{}, err
	}

	walk(expr, func(node parser.Node) {
		for _, list := range labelLists(node) {
			slices.Sort(*list)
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
	return Normal{Exact: exact, Shape: expr.String()}, nil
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
