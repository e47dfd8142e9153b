package main

import (
	"regexp"
	"slices"
	"strings"
)

type tokenKind int

const (
	comment tokenKind = iota
	ident
	duration
	number
	stringLiteral // a quoted string
	symbol        // an operator or a bracket
)

// tokenPattern has one capture group per token kind, in the order of the constants above. It allows colons in
// identifiers, for recording rule names, and recognises durations by their units.
var tokenPattern = regexp.MustCompile(`(#.*)|([a-zA-Z_:][\w:]*)|(\d[\d.]*[smhdwy][\dsmhdwy]*)|(\d[\d.]*(?:[eE][-+]?\d+)?)|` +
	`("(?:\\.|[^\\"])*"|'(?:\\.|[^\\'])*'|` + "`[^`]*`" + `)|([=!<>]=|[=!]~|[-+*/%^=<>:@,(){}[\]])`)

// token is a PromQL token. Whitespace is not kept, because mutations need only offsets.
type token struct {
	kind tokenKind
	text string
	span // position in the rule file
	bracket
}

// bracket describes the innermost bracket that encloses a token.
type bracket struct {
	opener byte   // the opening bracket, or 0 at the top level
	group  string // the grouping keyword before the bracket, if any
}

// isSymbol reports whether the token is the symbol s.
func (t token) isSymbol(s string) bool { return t.kind == symbol && t.text == s }

// groupingKeywords lists the PromQL keywords that precede a list of labels.
var groupingKeywords = []string{"by", "without", "on", "ignoring", "group_left", "group_right"}

// lex splits the part of src that expr covers into tokens and drops comments.
func lex(src string, expr span) []token {
	var all []token
	open := []bracket{{}}
	for _, m := range tokenPattern.FindAllStringSubmatchIndex(expr.of(src), -1) {
		group := slices.IndexFunc(m[2:], func(at int) bool { return at >= 0 }) / 2
		at := span{expr.from + m[0], expr.from + m[1]}
		t := token{kind: tokenKind(group), text: at.of(src), span: at}
		if t.kind == comment {
			continue
		}
		if t.kind == symbol && strings.Contains(")}]", t.text) {
			open = open[:max(1, len(open)-1)]
		}
		t.bracket = open[len(open)-1]
		if t.kind == symbol && strings.Contains("({[", t.text) {
			inner := bracket{opener: t.text[0]}
			if n := len(all); n > 0 && slices.Contains(groupingKeywords, all[n-1].text) {
				inner.group = all[n-1].text
			}
			open = append(open, inner)
		}
		all = append(all, t)
	}
	return all
}
