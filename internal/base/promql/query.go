package promql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/promql/parser"
)

// DefaultJobMatcher is the default matcher that queries use to find etcd targets that have never been scraped
// successfully. If the site configures a selector, that selector replaces it.
const DefaultJobMatcher = `job=~".*etcd.*"`

// excludeCompanionJobs is an optional matcher after [DefaultJobMatcher] that excludes other programs with etcd in
// their job name. A site's selector replaces both matchers.
const excludeCompanionJobs = `, job!~".*etcd-(monitor|operator|backup|defrag|druid)([^a-z].*)?"`

// ifSelectorIsSet is a condition that is false in the bundled files, and true at a site that has a selector.
const ifSelectorIsSet = "vector(0) > 0"

// Options selects which placeholders (slots) [QueryForm] inserts in addition to those for label names.
type Options struct {
	// Native marks a query on etcd's own metrics. Its scraped series are restricted to the site's etcd targets.
	Native bool
	// KeepMatcher is a matcher template such as `,LABEL=%q`. It is appended to each matcher on the cluster
	// label, once for each label in [Site.Keep].
	KeepMatcher string
	// Limits maps each threshold name to its default value, which must appear exactly once on the right of >
	// or >= in the query.
	Limits map[string]float64
}

// QueryForm converts a query to a form: the same query with placeholders (slots) for the site-specific parts,
// which [Site.Fill] fills in. The query may contain Grafana variables.
func QueryForm(query string, o Options) (string, error) {
	expr, err := parseQuery(query)
	if err != nil {
		return "", err
	}
	f := queryForm{Options: o, text: query, tokens: slices.DeleteFunc(tokensOf(fillPlaceholders(query)), isComment)}

	f.rewriteGroupings()
	walk(expr, func(node parser.Node) {
		switch node := node.(type) {
		case *parser.VectorSelector:
			f.rewriteSelector(node)
		case *parser.Call:
			f.rewriteLabelArguments(node)
		}
	})

	if at := strings.Index(query, ifSelectorIsSet); at >= 0 && o.Native {
		f.insert(at+len("vector(0"), selectorSlot(" + 1"))
	}

	for name, usual := range o.Limits {
		if found := f.rewriteLimit(expr, name, usual); found != 1 {
			return "", fmt.Errorf("query %q: expected exactly one comparison with the %s limit (%g), found %d", query, name, usual, found)
		}
	}
	return f.apply(query), nil
}

type queryForm struct {
	Options
	edits

	text string
	// tokens provides the positions of label names, which the syntax tree does not record.
	tokens []parser.Item
}

// tokensUntil returns the tokens from index from up to the next token of type end, and that token's position in the text.
func (f *queryForm) tokensUntil(from int, end parser.ItemType) ([]parser.Item, int) {
	rest := f.tokens[from:]
	n := slices.IndexFunc(rest, func(t parser.Item) bool { return t.Typ == end })
	return rest[:n], int(rest[n].Pos)
}

// rewriteGroupings inserts slots into the label lists after by, without, on, ignoring, group_left and group_right.
func (f *queryForm) rewriteGroupings() {
	keywords := []parser.ItemType{parser.BY, parser.WITHOUT, parser.ON, parser.IGNORING, parser.GROUP_LEFT, parser.GROUP_RIGHT}
	for i, keyword := range f.tokens {
		if !slices.Contains(keywords, keyword.Typ) || f.tokens[i+1].Typ != parser.LEFT_PAREN {
			continue
		}

		list, end := f.tokensUntil(i+2, parser.RIGHT_PAREN)
		has := map[string]bool{}
		for _, label := range list {
			has[label.Val] = true
			if label.Val == Cluster {
				f.replace(int(label.Pos), Cluster, ClusterSlot)
			}
		}

		// Cluster and member names need not be globally unique, so a join on either must also match on the
		// Site.Keep labels. A join on the exporter's own job or instance must not, because the exporter's
		// `up` series lacks the per-cluster labels.
		identifies := has[Cluster] || (f.Native && (has["job"] || has["instance"]))
		if (keyword.Typ == parser.BY && len(list) > 0) || (keyword.Typ == parser.ON && identifies) {
			f.insert(end, KeepSlot(", LABEL"))
		}
	}
}

func (f *queryForm) rewriteSelector(s *parser.VectorSelector) {
	ours := strings.HasPrefix(s.Name, "etcd_monitor_")
	selects := f.Native && !ours && !strings.Contains(s.Name, ":") && !strings.HasPrefix(s.Name, "ALERTS")

	brace := slices.IndexFunc(f.tokens, func(t parser.Item) bool { return t.Pos == s.PosRange.Start })
	if s.Name != "" {
		brace++
	}
	if f.tokens[brace].Typ != parser.LEFT_BRACE {
		if selects {
			f.insert(int(s.PosRange.Start)+len(s.Name), selectorSlot("{SELECTOR}"))
		}
		return
	}

	matchers, _ := f.tokensUntil(brace+1, parser.RIGHT_BRACE)
	for m := range slices.Chunk(matchers, 4) { // A matcher is a name, an operator, a value and a comma.
		name, from, to := m[0].Val, int(m[0].Pos), int(m[2].Pos)+len(m[2].Val)
		switch {
		case name == Cluster:
			f.replace(from, name, ClusterSlot)
			if f.KeepMatcher != "" {
				f.insert(to, KeepSlot(f.KeepMatcher))
			}
		case name == "exported_"+Cluster && ours:
			f.replace(from, name, "exported_"+ClusterSlot)
		case f.text[from:to] == DefaultJobMatcher && selects:
			guess := DefaultJobMatcher
			if strings.HasPrefix(f.text[to:], excludeCompanionJobs) {
				guess += excludeCompanionJobs
			}
			f.replace(from, guess, jobMatcherSlot(guess))
			selects = false
		}
	}
	if selects {
		f.insert(int(f.tokens[brace].Pos)+1, selectorSlot("SELECTOR,"))
	}
}

// rewriteLabelArguments inserts slots into the label name arguments of label_replace and label_join. A single-quoted
// 'cluster' refers to another program's label and is left unchanged.
func (f *queryForm) rewriteLabelArguments(call *parser.Call) {
	var names parser.Expressions
	switch call.Func.Name {
	case "label_replace":
		names = parser.Expressions{call.Args[1], call.Args[3]}
	case "label_join":
		names = append(parser.Expressions{call.Args[1]}, call.Args[3:]...)
	}

	for _, name := range names {
		if at := name.PositionRange(); f.text[at.Start:at.End] == `"`+Cluster+`"` {
			f.replace(int(at.Start)+1, Cluster, ClusterSlot)
		}
	}
}

// rewriteLimit replaces the default threshold with a slot wherever it appears on the right of > or >=, and returns
// the number of replacements.
func (f *queryForm) rewriteLimit(expr parser.Expr, name string, usual float64) int {
	found := 0
	walk(expr, func(node parser.Node) {
		comparison, ok := node.(*parser.BinaryExpr)
		if !ok || comparison.Op != parser.GTR && comparison.Op != parser.GTE {
			return
		}
		if number, ok := comparison.RHS.(*parser.NumberLiteral); ok && number.Val == usual {
			text := f.text[number.PosRange.Start:number.PosRange.End]
			f.replace(int(number.PosRange.Start), text, LimitSlot(name, text))
			found++
		}
	})
	return found
}
