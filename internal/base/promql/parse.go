package promql

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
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
	parsed, err := Parse(query)
	if err != nil {
		return nil, err
	}

	names := lists.Map(parsed.Selectors(), func(s Selector) string { return s.Name })
	if slices.Contains(names, "") {
		return nil, fmt.Errorf("query %q: a selector has no metric name, so its series cannot be included in a metric filter", query)
	}

	slices.Sort(names)
	return slices.Compact(names), nil
}

// HasComment reports whether a text that [ParseSelector] accepts contains a comment.
func HasComment(selector string) bool {
	return slices.ContainsFunc(tokensOf(inBraces(selector)), isComment)
}

// tokensOf returns the tokens of a valid query. The last one is EOF.
func tokensOf(query string) (tokens []parser.Item) {
	for lexer := parser.Lex(query); ; {
		var token parser.Item
		lexer.NextItem(&token)
		tokens = append(tokens, token)
		if token.Typ == parser.EOF || token.Typ == parser.ERROR {
			return tokens
		}
	}
}

func isComment(token parser.Item) bool { return token.Typ == parser.COMMENT }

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
