package rulefile

// This file divides rules that are too large for one PrometheusRule object.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v4"
)

type ruleGroup struct {
	Settings map[string]any   `yaml:",inline"`
	Rules    []map[string]any `yaml:"rules"`
}

// WithWarnings returns o with a function that is told of objects that remain too large for kubectl apply.
func (o Options) WithWarnings(warn func(string)) Options {
	o.warn = warn
	return o
}

// wrapInParts wraps the text of rule groups in as many objects as kubectl apply needs, and appends them to the
// earlier parts. It names them as the chart does.
func (m Manifest) wrapInParts(parts []string, groups string, o Options) ([]string, error) {
	part := m
	if len(parts) > 0 {
		part.Name += fmt.Sprintf("-part-%d", len(parts)+1)
	}

	object := part.wrapGroups(groups)
	size, err := sizeAsJSON(object)
	if err != nil || size <= maxAppliedSize {
		return append(parts, object), cmp.Or(err, part.validate())
	}

	var parsed []ruleGroup
	if err := yaml.Unmarshal([]byte(groups), &parsed); err != nil {
		return nil, err
	}

	halves := halve(parsed)
	if halves == nil {
		if o.warn != nil {
			o.warn(fmt.Sprintf("the PrometheusRule %s has %d bytes, but kubectl apply accepts only %d: shorten the texts "+
				"in prometheus.custom_rules, the selectors or the clusters' names, or use kubectl apply --server-side", part.Name, size, maxAppliedSize))
		}
		return append(parts, object), part.validate()
	}

	for _, half := range halves {
		text, err := yaml.Marshal(half)
		if err == nil {
			parts, err = m.wrapInParts(parts, string(text), o)
		}
		if err != nil {
			return nil, err
		}
	}
	return parts, nil
}

// halve divides a group only as a last resort, because a rule may see the results of another group one evaluation
// later. Of the volume rules, it moves only what grows with the clusters, so that the alerts keep their state.
func halve(groups []ruleGroup) [][]ruleGroup {
	if middle := len(groups) / 2; middle > 0 {
		return [][]ruleGroup{groups[:middle], groups[middle:]}
	}

	first, second, rules := groups[0], groups[0], groups[0].Rules
	switch moved := takeHalfOfVolumes(rules); {
	case len(moved) > 0:
		second.Rules = moved
	case len(rules) > 1:
		first.Rules, second.Rules = rules[:len(rules)/2], rules[len(rules)/2:]
	default:
		return nil
	}
	return [][]ruleGroup{{first}, {second}}
}

// takeHalfOfVolumes removes the later half of the clusters from each of volumeRecords, and returns rules for them.
func takeHalfOfVolumes(rules []map[string]any) (moved []map[string]any) {
	for _, rule := range rules {
		terms := termsOf(fmt.Sprint(rule["expr"]))
		if !slices.Contains(volumeRecords, fmt.Sprint(rule["record"])) || len(terms) < 2 {
			continue
		}

		rest := maps.Clone(rule)
		rule["expr"], rest["expr"] = union(terms[:len(terms)/2]), union(terms[len(terms)/2:])
		moved = append(moved, rest)
	}
	return moved
}
