package rulefile

// This file divides rules that are too large for one PrometheusRule object.

import (
	"fmt"
	"maps"
	"strings"

	"go.yaml.in/yaml/v4"
)

type ruleGroup struct {
	Settings map[string]any   `yaml:",inline"`
	Rules    []map[string]any `yaml:"rules"`
}

// wrapInParts wraps the text of rule groups in as many objects as kubectl apply needs, and names them as the chart
// does. A single rule that is too large gets an object of its own.
func (m Manifest) wrapInParts(groups string) (string, error) {
	var objects []string
	for part, pending := m, []string{groups}; len(pending) > 0; {
		if err := part.validate(); err != nil {
			return "", err
		}

		object := part.wrapGroups(pending[0])
		halves, err := halvesIfTooLarge(object)
		if err != nil {
			return "", err
		}

		pending = append(halves, pending[1:]...)
		if len(halves) == 0 {
			objects = append(objects, object)
			part.Name = fmt.Sprintf("%s-part-%d", m.Name, len(objects)+1)
		}
	}
	return strings.Join(objects, "---\n"), nil
}

// halvesIfTooLarge returns the groups of an object as two texts, or nothing if it fits or cannot be divided.
func halvesIfTooLarge(object string) (texts []string, err error) {
	if size, err := sizeAsJSON(object); err != nil || size <= maxAppliedSize {
		return nil, err
	}

	var parsed struct{ Spec struct{ Groups []ruleGroup } }
	if err := yaml.Unmarshal([]byte(object), &parsed); err != nil {
		return nil, err
	}

	for _, half := range halve(parsed.Spec.Groups) {
		text, err := yaml.Marshal(half)
		if err != nil {
			return nil, err
		}
		texts = append(texts, string(text))
	}
	return texts, nil
}

// halve divides a group only as a last resort, because a rule may see the results of another group one evaluation
// later. Of the volume rules, it moves only what grows with the clusters, so that the alerts keep their state.
func halve(groups []ruleGroup) [][]ruleGroup {
	if middle := len(groups) / 2; middle > 0 {
		return [][]ruleGroup{groups[:middle], groups[middle:]}
	}

	first, second, rules := groups[0], groups[0], groups[0].Rules
	terms := strings.Split(fmt.Sprint(rules[0]["expr"]), volumeSeparator)
	switch {
	case rules[0]["record"] == availableRecord && len(terms) > 1:
		moved := maps.Clone(rules[0])
		rules[0]["expr"] = strings.Join(terms[:len(terms)/2], volumeSeparator)
		moved["expr"] = strings.Join(terms[len(terms)/2:], volumeSeparator)
		second.Rules = []map[string]any{moved}
	case len(rules) > 1:
		first.Rules, second.Rules = rules[:len(rules)/2], rules[len(rules)/2:]
	default:
		return nil
	}
	return [][]ruleGroup{{first}, {second}}
}

// CheckSizes returns an error if kubectl apply would reject one of the objects from [Manifest.Render].
func CheckSizes(objects []byte) error {
	for object := range strings.SplitSeq(string(objects), "\n---\n") {
		size, err := sizeAsJSON(object)
		if err != nil {
			return err
		}
		if size > maxAppliedSize {
			return fmt.Errorf("a PrometheusRule with a single rule has %d bytes, but kubectl apply accepts only %d: shorten the texts "+
				"in prometheus.custom_rules, the selectors or the clusters' names, or use kubectl apply --server-side", size, maxAppliedSize)
		}
	}
	return nil
}
