package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v4"
)

// source is a rule file, with its text and the rules found in it.
type source struct {
	path  string
	text  string
	rules []*rule
}

// rule is an alerting or recording rule, with the positions of the parts that can be mutated.
type rule struct {
	name, query                string
	labels                     map[string]string // labels set by a recording rule, to tell apart rules with the same name; nil for alerts
	expr                       span              // position of the query
	forDuration, keepFiringFor span              // positions of the for and keep_firing_for values; empty if absent
	severity                   span
	firstLine, endLine         int // 1-based line numbers; endLine is exclusive
}

// span is a half-open range of byte offsets.
type span struct{ from, to int }

func (s span) of(text string) string { return text[s.from:s.to] }

// readSource parses a rule file and locates its rules. It keeps the original text and the positions from the YAML
// parser, because a mutant must differ from the original in only one token.
func readSource(path string) (*source, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	s := &source{path: path, text: string(raw)}
	var doc struct {
		Groups []struct{ Rules []yaml.Node }
	}
	if err := yaml.Unmarshal(raw, &doc); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	lines := lineStarts(s.text)
	for _, group := range doc.Groups {
		for _, r := range group.Rules {
			found, err := locateRule(s.text, lines, &r)
			if err != nil {
				return nil, fmt.Errorf("%s:%d: %w", path, r.Line, err)
			}
			s.rules = append(s.rules, found)
		}
	}
	if len(s.rules) == 0 {
		return nil, fmt.Errorf("%s: no rules", path)
	}
	return s, nil
}

// keepOnly returns text, which is the original file or a mutant, with every rule that is not in needed blanked
// out. Line numbers are preserved.
func (s *source) keepOnly(text string, needed map[*rule]bool) string {
	lines := strings.Split(text, "\n")
	for _, r := range s.rules {
		if !needed[r] {
			clear(lines[r.firstLine-1 : r.endLine-1])
		}
	}
	return strings.Join(lines, "\n")
}

func (s *source) fileName() string { return filepath.Base(s.path) }

// line returns the 1-based line number of a byte offset.
func (s *source) line(at int) int { return 1 + strings.Count(s.text[:at], "\n") }

func lineStarts(text string) []int {
	starts := []int{0}
	for i := range len(text) {
		if text[i] == '\n' {
			starts = append(starts, i+1)
		}
	}
	return starts
}

// locateRule returns the rule in the YAML node r, with the positions of its parts in text.
func locateRule(text string, lines []int, r *yaml.Node) (*rule, error) {
	var parts struct {
		Alert, Record, Expr yaml.Node
		For                 yaml.Node
		KeepFiringFor       yaml.Node `yaml:"keep_firing_for"`
		Labels              map[string]yaml.Node
	}
	if err := r.Decode(&parts); err != nil {
		return nil, err
	}
	out := &rule{name: parts.Alert.Value + parts.Record.Value, firstLine: r.Line, endLine: 1 + nextOutdentedLine(text, lines, r.Line, r.Column-1)}
	if out.name == "" || parts.Expr.IsZero() {
		return nil, errors.New("a rule needs a name and an expr")
	}
	if parts.Alert.IsZero() {
		out.labels = map[string]string{}
		for name, value := range parts.Labels {
			out.labels[name] = value.Value
		}
	}
	out.expr = blockSpan(text, lines, &parts.Expr, r.Column)
	out.query = out.expr.of(text)
	out.forDuration, out.keepFiringFor = scalarSpan(lines, parts.For), scalarSpan(lines, parts.KeepFiringFor)
	out.severity = scalarSpan(lines, parts.Labels["severity"])
	return out, nil
}

// scalarSpan returns the position of a single-word YAML value, or an empty span if the value is absent.
func scalarSpan(lines []int, n yaml.Node) span {
	if n.IsZero() {
		return span{}
	}
	from := lines[n.Line-1] + n.Column - 1
	if n.Style == yaml.SingleQuotedStyle || n.Style == yaml.DoubleQuotedStyle {
		from++
	}
	return span{from, from + len(n.Value)}
}

// blockSpan returns the position of a YAML scalar of any style. The scalar starts on the line of its key, or on
// the next line if it is a block scalar, and includes all following lines that are indented more than the
// key.
func blockSpan(text string, lines []int, n *yaml.Node, column int) span {
	from := lines[n.Line-1] + n.Column - 1
	if n.Style == yaml.FoldedStyle || n.Style == yaml.LiteralStyle {
		from = lines[n.Line]
	}
	to := len(text)
	if i := nextOutdentedLine(text, lines, n.Line, column); i < len(lines) {
		to = lines[i]
	}
	out := span{from, from + len(strings.TrimRight(text[from:to], " \n"))}
	if n.Style == yaml.SingleQuotedStyle || n.Style == yaml.DoubleQuotedStyle {
		out.from, out.to = out.from+1, out.to-1
	}
	return out
}

// nextOutdentedLine returns the index of the first non-blank line, starting at index i, that is indented by fewer
// than the given number of spaces.
func nextOutdentedLine(text string, lines []int, i, spaces int) int {
	for ; i < len(lines); i++ {
		rest := text[lines[i]:]
		words := strings.TrimLeft(rest, " ")
		if len(rest)-len(words) < spaces && !strings.HasPrefix(words, "\n") {
			break
		}
	}
	return i
}
