package promql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/promql/parser"
)

// Guess is the matcher by which a query recognizes a target of etcd that has never answered. The
// selector of a site takes its place.
const Guess = `job=~".*etcd.*"`

// noCompanion may follow Guess, to leave out programs that are only named after etcd. It is a part of the
// guess, and so gives way to a selector too.
const noCompanion = `, job!~".*etcd-(monitor|operator|backup|defrag|druid)([^a-z].*)?"`

// Options say which slots a form has beside those for labels.
type Options struct {
	// Native limits the scraped series that the query reads to etcd's own targets.
	Native bool
	// Pin follows each matcher on the cluster, once for each kept label, as in `,LABEL=%q`.
	Pin string
	// Limits has the default of each limit in the query, which must stand once to the right of > or >=.
	Limits map[string]float64
}

// QueryForm returns the form of a query. It may have Grafana's variables.
func QueryForm(query string, o Options) (string, error) {
	expr, err := parseQuery(query)
	if err != nil {
		return "", err
	}
	f := queryForm{Options: o, text: query, tokens: tokensOf(query)}

	f.groupings()
	walk(expr, func(node parser.Node) {
		switch node := node.(type) {
		case *parser.VectorSelector:
			f.selector(node)
		case *parser.Call:
			f.labelArguments(node)
		}
	})

	for name, usual := range o.Limits {
		if found := f.limit(expr, name, usual); found != 1 {
			return "", fmt.Errorf("query %q: expected exactly one comparison with the %s limit (%g), found %d", query, name, usual, found)
		}
	}
	return f.apply(query), nil
}

type queryForm struct {
	Options
	edits

	text string
	// The parser's tree has no positions for the names of labels, but its tokens do.
	tokens []parser.Item
}

// tokensOf returns the tokens of a valid query. The last one is EOF.
func tokensOf(query string) []parser.Item {
	var tokens []parser.Item
	for lexer := parser.Lex(masked(query)); ; {
		var token parser.Item
		lexer.NextItem(&token)
		if token.Typ != parser.COMMENT {
			tokens = append(tokens, token)
		}
		if token.Typ == parser.EOF || token.Typ == parser.ERROR {
			return tokens
		}
	}
}

// until returns the tokens from an index to the next one of a type, and the position of that one.
func (f *queryForm) until(from int, end parser.ItemType) ([]parser.Item, int) {
	rest := f.tokens[from:]
	n := slices.IndexFunc(rest, func(t parser.Item) bool { return t.Typ == end })
	return rest[:n], int(rest[n].Pos)
}

// groupings handles the lists of labels after by, on and the like.
func (f *queryForm) groupings() {
	keywords := []parser.ItemType{parser.BY, parser.WITHOUT, parser.ON, parser.IGNORING, parser.GROUP_LEFT, parser.GROUP_RIGHT}
	for i, keyword := range f.tokens {
		if !slices.Contains(keywords, keyword.Typ) || f.tokens[i+1].Typ != parser.LEFT_PAREN {
			continue
		}

		list, end := f.until(i+2, parser.RIGHT_PAREN)
		has := map[string]bool{}
		for _, label := range list {
			has[label.Val] = true
			if label.Val == Cluster {
				f.replace(int(label.Pos), Cluster, ClusterSlot)
			}
		}

		// Two sites may have equal clusters and equal members, so a join on either needs the kept labels. A
		// join on the exporter's target must do without: its `up` lacks those that come from a cluster.
		identifies := has[Cluster] || (f.Native && (has["job"] || has["instance"]))
		if (keyword.Typ == parser.BY && len(list) > 0) || (keyword.Typ == parser.ON && identifies) {
			f.insert(end, KeepSlot(", LABEL"))
		}
	}
}

func (f *queryForm) selector(s *parser.VectorSelector) {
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

	matchers, _ := f.until(brace+1, parser.RIGHT_BRACE)
	for m := range slices.Chunk(matchers, 4) { // A matcher is a name, an operator, a value and a comma.
		name, from, to := m[0].Val, int(m[0].Pos), int(m[2].Pos)+len(m[2].Val)
		switch {
		case name == Cluster:
			f.replace(from, name, ClusterSlot)
			if f.Pin != "" {
				f.insert(to, KeepSlot(f.Pin))
			}
		case name == "exported_"+Cluster && ours:
			f.replace(from, name, "exported_"+ClusterSlot)
		case f.text[from:to] == Guess && selects:
			guess := Guess
			if strings.HasPrefix(f.text[to:], noCompanion) {
				guess += noCompanion
			}
			f.replace(from, guess, guessSlot(guess))
			selects = false
		}
	}
	if selects {
		f.insert(int(f.tokens[brace].Pos)+1, selectorSlot("SELECTOR,"))
	}
}

// labelArguments handles the functions that take the names of labels. In single quotes, 'cluster' is
// another program's label of that name, and stays.
func (f *queryForm) labelArguments(call *parser.Call) {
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

// limit makes a slot of each comparison with the usual value, and returns their number.
func (f *queryForm) limit(expr parser.Expr, name string, usual float64) int {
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
