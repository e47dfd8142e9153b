package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// mutant is a rule file with one change.
type mutant struct {
	of   *source
	rule *rule
	at   span   // what is replaced
	by   string // what replaces it
}

// text returns the mutated file.
func (m *mutant) text() string {
	return m.of.text[:m.at.from] + m.by + m.of.text[m.at.to:]
}

// key identifies the mutant in the list of equivalents, by its line before and
// after the change. Line numbers would shift with every edit.
func (m *mutant) key() string {
	from := strings.LastIndexByte(m.of.text[:m.at.from], '\n') + 1
	to := len(m.of.text)
	if n := strings.IndexByte(m.of.text[m.at.to:], '\n'); n >= 0 {
		to = m.at.to + n
	}
	before, after := m.of.text[from:to], m.of.text[from:m.at.from]+m.by+m.of.text[m.at.to:to]
	return fmt.Sprintf("%s: %s => %s", m.rule.name, squeeze(before), squeeze(after))
}

func squeeze(s string) string { return strings.Join(strings.Fields(s), " ") }

// String describes the change and its location.
func (m *mutant) String() string {
	return fmt.Sprintf("%s:%d: %s", m.of.path, m.of.line(m.at.from), m.key())
}

// mutants returns all mutants of a file.
func mutants(s *source) []*mutant {
	var all []*mutant
	for i := range s.rules {
		r := &s.rules[i]
		add := func(at span, replacements ...string) {
			for _, by := range replacements {
				if at.of(s.text) != by {
					all = append(all, &mutant{of: s, rule: r, at: at, by: by})
				}
			}
		}
		tokens := lex(s.text, r.expr)
		for k := range tokens {
			mutate(tokens, k, add)
		}
		for _, d := range []span{r.wait, r.keep} {
			if d.to > 0 {
				add(d, "0s")
				add(d, durations(d.of(s.text))...)
			}
		}
		if r.severity.to > 0 {
			add(r.severity, severities[r.severity.of(s.text)])
		}
	}
	return all
}

var severities = map[string]string{"critical": "warning", "warning": "info", "info": "warning", "none": "info"}

// swaps has words that replace each other anywhere.
var swaps = map[string][]string{
	"and": {"or", "unless"}, "or": {"and"}, "unless": {"and"},
	"max": {"min"}, "min": {"max"}, "sum": {"max"}, "avg": {"max"}, "count": {"sum"},
	"by": {"without"}, "without": {"by"},
	"min_over_time": {"max_over_time"}, "max_over_time": {"min_over_time"},
	"clamp_min": {"clamp_max"}, "clamp_max": {"clamp_min"},
}

// operators has the replacements for operators outside matchers.
var operators = map[string][]string{
	">": {">=", "<"}, ">=": {">", "<"}, "<": {"<=", ">"}, "<=": {"<", ">"}, "==": {"!="}, "!=": {"=="},
	"+": {"-"}, "-": {"+"}, "*": {"/"}, "/": {"*"},
}

var matchers = map[string]string{"=": "!=", "!=": "=", "=~": "!~", "!~": "=~"}

// mutate adds all mutations of one token.
func mutate(tokens []token, k int, add func(span, ...string)) {
	t := tokens[k]
	at := span{t.at, t.at + len(t.text)}
	switch {
	case t.in == '{':
		if by, ok := matchers[t.text]; ok && t.kind == symbol {
			add(at, by)
			dropMatcher(tokens, k, add)
		}
	case t.group != "" && t.kind == ident:
		dropLabel(tokens, k, add)
	case t.kind == ident:
		add(at, swaps[t.text]...)
	case t.kind == symbol:
		add(at, operators[t.text]...)
	case t.kind == number:
		add(at, numbers(t.text)...)
	case t.kind == duration:
		add(at, durations(t.text)...)
	}
}

// dropMatcher removes the matcher with the operator k, and each alternative of
// a regular expression in turn.
func dropMatcher(tokens []token, k int, add func(span, ...string)) {
	if k == 0 || k+2 >= len(tokens) {
		return
	}
	name, value := tokens[k-1], tokens[k+1]
	at := span{name.at, value.at + len(value.text)}
	switch before, after := tokens[k-2], tokens[k+2]; {
	case after.is(","):
		at.to = after.at + 1
	case before.is(","):
		at.from = before.at
	}
	add(at, "")
	parts := strings.Split(strings.Trim(value.text, `"'`), "|")
	if !strings.HasSuffix(tokens[k].text, "~") || len(parts) < 2 {
		return
	}
	for i := range parts {
		rest := slices.Concat(parts[:i], parts[i+1:])
		add(span{value.at + 1, value.at + len(value.text) - 1}, strings.Join(rest, "|"))
	}
}

// dropLabel removes the label k from its list.
func dropLabel(tokens []token, k int, add func(span, ...string)) {
	at := span{tokens[k].at, tokens[k].at + len(tokens[k].text)}
	switch before, after := tokens[k-1], tokens[k+1]; {
	case after.is(","):
		at.to = tokens[k+2].at
	case before.is(","):
		at.from = before.at
	}
	add(at, "")
}

// numbers returns a small whole number plus and minus one, and any other number
// plus and minus a tenth.
func numbers(s string) []string {
	v, err := strconv.ParseFloat(s, 64)
	if err != nil {
		return nil
	}
	if v == float64(int(v)) && v <= 10 {
		return []string{strconv.Itoa(int(v) - 1), strconv.Itoa(int(v) + 1)}
	}
	format := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	return []string{format(v * 0.9), format(v * 1.1)}
}

// durations returns half and twice the duration, in seconds.
func durations(s string) []string {
	d, err := model.ParseDuration(s)
	if err != nil || d == 0 {
		return nil
	}
	seconds := int(time.Duration(d).Seconds())
	return []string{strconv.Itoa(seconds/2) + "s", strconv.Itoa(seconds*2) + "s"}
}
