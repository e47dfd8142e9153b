package promql

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// Query is a parsed PromQL query that can be analysed statically, without any data.
type Query struct{ expr parser.Node }

// Parse parses the query of a rule.
func Parse(query string) (Query, error) {
	expr, err := parseQuery(query)
	return Query{expr}, err
}

// Selector is a vector selector in a query: a metric name and its label matchers.
type Selector struct {
	Name     string
	matchers []*labels.Matcher
}

// String formats the selector as PromQL.
func (s Selector) String() string {
	return (&parser.VectorSelector{Name: s.Name, LabelMatchers: s.matchers}).String()
}

// MayMatch reports whether the selector could match a series, given only some of the series' labels. Matchers
// on other labels are ignored.
func (s Selector) MayMatch(some map[string]string) bool {
	return !slices.ContainsFunc(s.matchers, func(m *labels.Matcher) bool {
		value, known := some[m.Name]
		return known && !m.Matches(value)
	})
}

// Reads reports whether the selector matches the series with exactly these labels, including __name__.
func (s Selector) Reads(all map[string]string) bool {
	return !slices.ContainsFunc(s.matchers, func(m *labels.Matcher) bool { return !m.Matches(all[m.Name]) })
}

// Selectors returns every selector in the query, including those whose series are optional.
func (q Query) Selectors() (all []Selector) {
	walk(q.expr, func(node parser.Node) {
		if s, ok := node.(*parser.VectorSelector); ok {
			all = append(all, Selector{s.Name, s.LabelMatchers})
		}
	})
	return all
}

// Availability describes whether an expression is always empty and, if so, which missing series are the cause.
type Availability struct {
	Empty   bool
	Missing []string
}

// Or combines two alternatives: the result is empty only if both s and other are empty.
func (s Availability) Or(other Availability) Availability {
	if !s.Empty || !other.Empty {
		return Availability{}
	}
	return s.merge(other)
}

// and combines two operands that are both required, so the result is empty if either one is. If an operand is
// empty for a reason other than missing series, as when a rule reads its own earlier result, no missing
// series are listed, because adding them would not help.
func (s Availability) and(other Availability) Availability {
	if s.Empty && len(s.Missing) == 0 || other.Empty && len(other.Missing) == 0 {
		return Availability{Empty: true}
	}
	return s.merge(other)
}

func (s Availability) merge(other Availability) Availability {
	lacks := slices.Concat(s.Missing, other.Missing)
	slices.Sort(lacks)
	return Availability{Empty: s.Empty || other.Empty, Missing: slices.Compact(lacks)}
}

// Availability determines whether the query can ever return a result, whatever the sample values. The callback
// provides the same information for each selector.
func (q Query) Availability(of func(Selector) Availability) Availability {
	switch node := q.expr.(type) {
	case *parser.VectorSelector:
		return of(Selector{node.Name, node.LabelMatchers})
	case *parser.BinaryExpr:
		if node.Op == parser.LOR {
			return Query{node.LHS}.Availability(of).Or(Query{node.RHS}.Availability(of))
		}
		if node.Op == parser.LUNLESS {
			return Query{node.LHS}.Availability(of)
		}
	case *parser.Call:
		if isAbsent(node) {
			return Availability{}
		}
	}

	var all Availability
	for _, child := range parser.Children(q.expr) {
		all = all.and(Query{child}.Availability(of))
	}
	return all
}

func isAbsent(node parser.Node) bool {
	call, ok := node.(*parser.Call)
	return ok && (call.Func.Name == "absent" || call.Func.Name == "absent_over_time")
}

// KeepsLabel reports whether the query's result can carry the label. The callback reports whether a selector's
// series can carry it.
func (q Query) KeepsLabel(label string, has func(Selector) bool) bool {
	if expr, ok := q.expr.(parser.Expr); ok && expr.Type() == parser.ValueTypeScalar {
		return false
	}

	keeps := func(operand parser.Node) bool { return Query{operand}.KeepsLabel(label, has) }
	switch node := q.expr.(type) {
	case *parser.VectorSelector:
		return has(Selector{node.Name, node.LabelMatchers})
	case *parser.AggregateExpr:
		selects := node.Op == parser.TOPK || node.Op == parser.BOTTOMK
		return (selects || slices.Contains(node.Grouping, label) != node.Without) && keeps(node.Expr)
	case *parser.BinaryExpr:
		return slices.ContainsFunc(labelSources(node, label), keeps)
	}
	return !isAbsent(q.expr) && slices.ContainsFunc(parser.Children(q.expr), keeps)
}

// labelSources returns the operands of e from which the result inherits the label.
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
