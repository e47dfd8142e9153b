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
	source      *source
	rule        *rule
	at          span // position of the text to replace
	replacement string
}

// text returns the mutated file.
func (m *mutant) text() string {
	return m.source.text[:m.at.from] + m.replacement + m.source.text[m.at.to:]
}

// key identifies the mutant in equivalent.txt by the rule name and the text of the line before and after the
// change. It avoids line numbers, which would shift with every edit.
func (m *mutant) key() string {
	left := m.source.text[:m.at.from]
	left = left[strings.LastIndexByte(left, '\n')+1:]
	right, _, _ := strings.Cut(m.source.text[m.at.to:], "\n")
	return fmt.Sprintf("%s: %s => %s", m.rule.name, collapseSpaces(left+m.at.of(m.source.text)+right), collapseSpaces(left+m.replacement+right))
}

func collapseSpaces(s string) string { return strings.Join(strings.Fields(s), " ") }

// String describes the change and its location.
func (m *mutant) String() string {
	return fmt.Sprintf("%s:%d: %s", m.source.path, m.source.line(m.at.from), m.key())
}

// mutants returns all mutants of a file.
func mutants(s *source) []*mutant {
	var all []*mutant
	for _, r := range s.rules {
		add := func(at span, replacements ...string) {
			for _, by := range replacements {
				if at.of(s.text) != by {
					all = append(all, &mutant{source: s, rule: r, at: at, replacement: by})
				}
			}
		}
		tokens := lex(s.text, r.expr)
		for k := range tokens {
			mutate(tokens, k, add)
		}
		for _, d := range []span{r.forDuration, r.keepFiringFor} {
			if d.to > 0 {
				add(d, "0s")
				add(d, mutateDuration(d.of(s.text))...)
			}
		}
		if r.severity.to > 0 {
			add(r.severity, severitySwaps[r.severity.of(s.text)])
		}
	}
	return all
}

var severitySwaps = map[string]string{"critical": "warning", "warning": "info", "info": "warning", "none": "info"}

// keywordSwaps maps PromQL keywords and function names to their replacements.
var keywordSwaps = map[string][]string{
	"and": {"or", "unless"}, "or": {"and"}, "unless": {"and"},
	"max": {"min"}, "min": {"max"}, "sum": {"max"}, "avg": {"max"}, "count": {"sum"},
	"by": {"without"}, "without": {"by"},
	"min_over_time": {"max_over_time"}, "max_over_time": {"min_over_time"},
	"clamp_min": {"clamp_max"}, "clamp_max": {"clamp_min"},
}

// operatorSwaps maps each binary operator outside a label matcher to its replacements.
var operatorSwaps = map[string][]string{
	">": {">=", "<"}, ">=": {">", "<"}, "<": {"<=", ">"}, "<=": {"<", ">"}, "==": {"!="}, "!=": {"=="},
	"+": {"-"}, "-": {"+"}, "*": {"/"}, "/": {"*"},
}

var matcherSwaps = map[string]string{"=": "!=", "!=": "=", "=~": "!~", "!~": "=~"}

// mutate calls add for every mutation of tokens[k].
func mutate(tokens []token, k int, add func(span, ...string)) {
	switch t := tokens[k]; {
	case t.opener == '{':
		if by, ok := matcherSwaps[t.text]; ok && t.kind == symbol {
			add(t.span, by)
			dropMatcher(tokens, k, add)
		}
	case t.group != "" && t.kind == ident:
		dropLabel(tokens, k, add)
	case t.kind == ident:
		add(t.span, keywordSwaps[t.text]...)
	case t.kind == symbol:
		add(t.span, operatorSwaps[t.text]...)
	case t.kind == number:
		add(t.span, mutateNumber(t.text)...)
	case t.kind == duration:
		add(t.span, mutateDuration(t.text)...)
	}
}

// dropMatcher adds a mutation that removes the label matcher whose operator is tokens[k]. For a regular
// expression, it also adds mutations that each remove one alternative.
func dropMatcher(tokens []token, k int, add func(span, ...string)) {
	if k == 0 || k+2 >= len(tokens) {
		return
	}
	name, value := tokens[k-1], tokens[k+1]
	at := span{name.from, value.to}
	switch before, after := tokens[k-2], tokens[k+2]; {
	case after.isSymbol(","):
		at.to = after.to
	case before.isSymbol(","):
		at.from = before.from
	}
	add(at, "")
	parts := strings.Split(strings.Trim(value.text, `"'`), "|")
	if !strings.HasSuffix(tokens[k].text, "~") || len(parts) < 2 {
		return
	}
	for i := range parts {
		rest := slices.Concat(parts[:i], parts[i+1:])
		add(span{value.from + 1, value.to - 1}, strings.Join(rest, "|"))
	}
}

// dropLabel adds a mutation that removes the label tokens[k] from its label list.
func dropLabel(tokens []token, k int, add func(span, ...string)) {
	at := tokens[k].span
	switch before, after := tokens[k-1], tokens[k+1]; {
	case after.isSymbol(","):
		at.to = tokens[k+2].from
	case before.isSymbol(","):
		at.from = before.from
	}
	add(at, "")
}

// mutateNumber returns the replacements for a number: the value plus and minus one for an integer up to 10, and
// plus and minus 10% otherwise.
func mutateNumber(s string) []string {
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

// mutateDuration returns the replacements for a duration: half and twice its value, in seconds.
func mutateDuration(s string) []string {
	d, err := model.ParseDuration(s)
	if err != nil || d == 0 {
		return nil
	}
	seconds := int(time.Duration(d).Seconds())
	return []string{strconv.Itoa(seconds/2) + "s", strconv.Itoa(seconds*2) + "s"}
}
