package promql

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// Query is a parsed query, about which questions can be answered without any data.
type Query struct{ expr parser.Expr }

// Parse parses the query of a rule.
func Parse(query string) (Query, error) {
	expr, err := parseQuery(query)
	return Query{expr}, err
}

// Selector is a part of a query that reads series.
type Selector struct {
	Name     string
	matchers []*labels.Matcher
}

// String returns the name and the matchers.
func (s Selector) String() string {
	return (&parser.VectorSelector{Name: s.Name, LabelMatchers: s.matchers}).String()
}

// Admits reports whether the selector can read a series that has these labels among others.
func (s Selector) Admits(some map[string]string) bool {
	return !slices.ContainsFunc(s.matchers, func(m *labels.Matcher) bool {
		value, known := some[m.Name]
		return known && !m.Matches(value)
	})
}

// Reads reports whether the selector reads the series with exactly these labels, which include its name.
func (s Selector) Reads(all map[string]string) bool {
	return !slices.ContainsFunc(s.matchers, func(m *labels.Matcher) bool { return !m.Matches(all[m.Name]) })
}

// Selectors returns all selectors, whether the query needs their series or not.
func (q Query) Selectors() (all []Selector) {
	walk(q.expr, func(node parser.Node) {
		if s, ok := node.(*parser.VectorSelector); ok {
			all = append(all, Selector{s.Name, s.LabelMatchers})
		}
	})
	return all
}

// Supply says whether an expression can have a result and, if not, for lack of which series.
type Supply struct {
	Empty bool
	Lacks []string
}

// Or returns the supply of an expression for which one of two parts is enough.
func (s Supply) Or(other Supply) Supply {
	if !s.Empty || !other.Empty {
		return Supply{}
	}
	return s.merge(other)
}

// and blames no series if one part stays empty even with all of them, like a rule's own earlier result.
func (s Supply) and(other Supply) Supply {
	if s.Empty && len(s.Lacks) == 0 || other.Empty && len(other.Lacks) == 0 {
		return Supply{Empty: true}
	}
	return s.merge(other)
}

func (s Supply) merge(other Supply) Supply {
	lacks := slices.Concat(s.Lacks, other.Lacks)
	slices.Sort(lacks)
	return Supply{Empty: s.Empty || other.Empty, Lacks: slices.Compact(lacks)}
}

// Supply returns whether the query can have a result for any values, given that of each selector.
func (q Query) Supply(of func(Selector) Supply) Supply { return supply(q.expr, of) }

func supply(node parser.Node, of func(Selector) Supply) Supply {
	switch node := node.(type) {
	case *parser.VectorSelector:
		return of(Selector{node.Name, node.LabelMatchers})
	case *parser.BinaryExpr:
		if node.Op == parser.LOR {
			return supply(node.LHS, of).Or(supply(node.RHS, of))
		}
		if node.Op == parser.LUNLESS {
			return supply(node.LHS, of)
		}
	case *parser.Call:
		if isAbsent(node) {
			return Supply{}
		}
	}

	var all Supply
	for _, child := range parser.Children(node) {
		all = all.and(supply(child, of))
	}
	return all
}

func isAbsent(call *parser.Call) bool {
	return call.Func.Name == "absent" || call.Func.Name == "absent_over_time"
}

// Keeps reports whether the result can have a label, given whether the series of each selector can.
func (q Query) Keeps(label string, has func(Selector) bool) bool {
	var keeps func(parser.Node) bool
	keeps = func(node parser.Node) bool {
		if expr, ok := node.(parser.Expr); ok && expr.Type() == parser.ValueTypeScalar {
			return false
		}

		switch node := node.(type) {
		case *parser.VectorSelector:
			return has(Selector{node.Name, node.LabelMatchers})
		case *parser.AggregateExpr:
			selects := node.Op == parser.TOPK || node.Op == parser.BOTTOMK
			return (selects || slices.Contains(node.Grouping, label) != node.Without) && keeps(node.Expr)
		case *parser.BinaryExpr:
			return slices.ContainsFunc(labelSources(node, label), keeps)
		case *parser.Call:
			if isAbsent(node) {
				return false
			}
		}
		return slices.ContainsFunc(parser.Children(node), keeps)
	}
	return keeps(q.expr)
}

// labelSources returns the operands from which the result of an operation takes a label.
func labelSources(e *parser.BinaryExpr, label string) []parser.Node {
	switch m := e.VectorMatching; {
	case m == nil, e.Op == parser.LOR:
		return []parser.Node{e.LHS, e.RHS}
	case m.Card == parser.CardOneToOne && slices.Contains(m.MatchingLabels, label) != m.On:
		return nil
	case (m.Card == parser.CardOneToMany) != slices.Contains(m.Include, label):
		return []parser.Node{e.RHS}
	}
	return []parser.Node{e.LHS}
}
