package promql

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/promql/parser"
)

// fillPlaceholders makes a query parsable by substituting valid values for Grafana's duration variables and printf's
// %q. Each value is padded to the length of its placeholder, so that positions in the query do not shift.
var fillPlaceholders = strings.NewReplacer(
	"$__rate_interval", "5m              ",
	"$__interval", "5m         ",
	"$__range", "5m      ",
	"%q", `""`,
).Replace

// parseQuery parses the query of a rule, an annotation or a dashboard.
func parseQuery(query string) (parser.Expr, error) {
	// A valid query is parsed as it is, because a user's string may look like a placeholder.
	expr, err := parser.NewParser(parser.Options{}).ParseExpr(query)
	if err != nil {
		expr, err = parser.NewParser(parser.Options{}).ParseExpr(fillPlaceholders(query))
	}
	if err != nil {
		return nil, fmt.Errorf("query %q: %w", query, err)
	}
	return expr, nil
}

// walk calls visit for each node of an expression.
func walk(node parser.Node, visit func(parser.Node)) {
	visit(node)
	for _, child := range parser.Children(node) {
		walk(child, visit)
	}
}

// Metrics returns the sorted names of the metrics and recorded series that a query reads.
func Metrics(query string) ([]string, error) {
	expr, err := parseQuery(query)
	if err != nil {
		return nil, err
	}

	var names []string
	walk(expr, func(node parser.Node) {
		if selector, ok := node.(*parser.VectorSelector); ok {
			names = append(names, selector.Name)
		}
	})
	if slices.Contains(names, "") {
		return nil, fmt.Errorf("query %q: a selector has no metric name, so its series cannot be included in a metric filter", query)
	}

	slices.Sort(names)
	return slices.Compact(names), nil
}

// HasComment reports whether a text that [ParseSelector] accepts contains a comment.
func HasComment(selector string) bool {
	for lexer := parser.Lex(inBraces(selector)); ; {
		var token parser.Item
		lexer.NextItem(&token)
		if token.Typ == parser.COMMENT || token.Typ == parser.EOF || token.Typ == parser.ERROR {
			return token.Typ == parser.COMMENT
		}
	}
}

func inBraces(selector string) string {
	selector = strings.TrimSpace(selector)
	if strings.HasPrefix(selector, "{") {
		return selector
	}
	return "{" + selector + "}"
}

// ParseSelector parses label matchers such as job="etcd", with or without braces, and returns them without braces.
func ParseSelector(text string) (string, error) {
	matchers, err := parser.NewParser(parser.Options{}).ParseMetricSelector(inBraces(text))
	if err != nil {
		return "", fmt.Errorf(`is not a list of matchers like job="etcd": %w`, err)
	}

	var list []string
	for _, m := range matchers {
		if m.Name == "__name__" {
			return "", errors.New("must match only target labels, not a metric name")
		}
		list = append(list, m.String())
	}
	return strings.Join(list, ","), nil
}
