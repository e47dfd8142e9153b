package promql

import (
	"fmt"
	"regexp/syntax"
	"slices"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// ParseSeries returns the name and the labels of a series that is written as name{label="value"}.
func ParseSeries(text string) (name string, _ map[string]string, _ error) {
	parsed, err := parser.NewParser(parser.Options{}).ParseMetric(text)
	if err != nil {
		return "", nil, fmt.Errorf("series %q: %w", text, err)
	}
	all := parsed.Map()
	name = all["__name__"]
	delete(all, "__name__")
	return name, all, nil
}

// Matching returns, for each label that the matchers restrict, some values that they accept. It tries the preferred
// values of that label first, and then makes values up. A list is empty if it finds none.
func Matching(matchers string, preferred map[string][]string) (map[string][]string, error) {
	parsed, err := parser.NewParser(parser.Options{}).ParseMetricSelector(inBraces(matchers))
	if err != nil {
		return nil, fmt.Errorf("selector %q: %w", matchers, err)
	}

	values := map[string][]string{}
	for _, m := range parsed {
		tried := append(slices.Clone(preferred[m.Name]), m.Value)
		if pattern, err := syntax.Parse(m.Value, syntax.Perl); err == nil && (m.Type == labels.MatchRegexp || m.Type == labels.MatchNotRegexp) {
			tried = append(tried[:len(tried)-1], textsOf(pattern.Simplify())...)
		}
		for _, value := range append(tried, "a", "b", "c", "") {
			rejects := func(other *labels.Matcher) bool { return other.Name == m.Name && !other.Matches(value) }
			if !slices.ContainsFunc(parsed, rejects) && !slices.Contains(values[m.Name], value) {
				values[m.Name] = append(values[m.Name], value)
			}
		}
		values[m.Name] = slices.Clip(values[m.Name]) // This also creates the key if nothing is accepted.
	}
	return values, nil
}

// maxTexts keeps the number of combinations in textsOf from growing exponentially.
const maxTexts = 16

// textsOf returns some texts that a simplified regular expression matches.
func textsOf(re *syntax.Regexp) (texts []string) {
	switch re.Op {
	case syntax.OpLiteral:
		return []string{string(re.Rune)}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return []string{"1", "2", "3", "4", "5"}
	case syntax.OpCharClass:
		for bounds := range slices.Chunk(re.Rune, 2) {
			for r := max(bounds[0], '!'); r <= bounds[1] && len(texts) < maxTexts; r++ {
				texts = append(texts, string(r))
			}
		}
		return texts
	case syntax.OpStar, syntax.OpQuest:
		return append([]string{""}, textsOf(re.Sub[0])...)
	case syntax.OpAlternate, syntax.OpCapture, syntax.OpPlus:
		for _, sub := range re.Sub {
			texts = append(texts, textsOf(sub)...)
		}
		return texts
	}

	// What remains is a concatenation, or an anchor, which has no parts.
	texts = []string{""}
	for _, sub := range re.Sub {
		var longer []string
		for _, start := range texts {
			for _, end := range textsOf(sub) {
				longer = append(longer, start+end)
			}
		}
		texts = longer[:min(len(longer), maxTexts)]
	}
	return texts
}
