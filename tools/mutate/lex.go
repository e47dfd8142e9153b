package main

import (
	"regexp"
	"slices"
	"strings"
)

type kind int

const (
	comment kind = iota
	ident
	duration
	number
	text   // a string in quotes
	symbol // an operator or a bracket
)

// words matches each kind of token with its own group, in the order above.
// Names of recording rules contain colons, and durations have units.
var words = regexp.MustCompile(`(#.*)|([a-zA-Z_:][\w:]*)|(\d[\d.]*[smhdwy][\dsmhdwy]*)|(\d[\d.]*(?:[eE][-+]?\d+)?)|` +
	`("(?:\\.|[^\\"])*"|'(?:\\.|[^\\'])*'|` + "`[^`]*`" + `)|([=!<>]=|[=!]~|[-+*/%^=<>:@,(){}[\]])`)

// token is a word of PromQL. Layout does not matter, because mutations only
// need offsets.
type token struct {
	kind kind
	text string
	span // in the source
	bracket
}

// bracket is the innermost one around a token.
type bracket struct {
	in    byte   // 0, (, { or [
	group string // the grouping word before it
}

// is reports whether the token is that symbol.
func (t token) is(s string) bool { return t.kind == symbol && t.text == s }

// grouping has the words that precede a list of labels.
var grouping = []string{"by", "without", "on", "ignoring", "group_left", "group_right"}

// lex splits the expression at a span into tokens, without comments.
func lex(src string, expr span) []token {
	var all []token
	open := []bracket{{}}
	for _, m := range words.FindAllStringSubmatchIndex(expr.of(src), -1) {
		group := slices.IndexFunc(m[2:], func(at int) bool { return at >= 0 }) / 2
		at := span{expr.from + m[0], expr.from + m[1]}
		t := token{kind: kind(group), text: at.of(src), span: at}
		if t.kind == comment {
			continue
		}
		if t.kind == symbol && strings.Contains(")}]", t.text) {
			open = open[:max(1, len(open)-1)]
		}
		t.bracket = open[len(open)-1]
		if t.kind == symbol && strings.Contains("({[", t.text) {
			inner := bracket{in: t.text[0]}
			if n := len(all); n > 0 && slices.Contains(grouping, all[n-1].text) {
				inner.group = all[n-1].text
			}
			open = append(open, inner)
		}
		all = append(all, t)
	}
	return all
}
