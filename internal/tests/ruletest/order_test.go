package ruletest

import (
	"slices"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"
)

// With concurrent evaluation, Prometheus waits only for the earlier rules that a rule reads
// (buildDependencyMap in its rules/group.go). A later rule of the group may or may not have run, so only an
// offset is sure to give its previous result. That goes for the ALERTS of a later alert too.
func TestNoRuleDependsOnRunningBeforeALaterOne(t *testing.T) {
	t.Parallel()
	for _, file := range ruleFiles {
		all := rulesOf(t, file)
		for i, r := range all {
			read := selectorsWithoutOffset(parseExpr(t, r))
			for _, later := range all[i+1:] {
				if later.group == r.group && slices.ContainsFunc(read, later.writes) {
					t.Errorf("%s: %s%s reads %s%s, which comes later in its group: reorder them, or add an offset",
						file, r.Alert, r.Record, later.Alert, later.Record)
				}
			}
		}
	}
}

// selectorsWithoutOffset returns the selectors that can see a sample of the current evaluation.
func selectorsWithoutOffset(node parser.Node) (found []*parser.VectorSelector) {
	switch node := node.(type) {
	case *parser.SubqueryExpr:
		if node.OriginalOffset > 0 {
			return nil
		}
	case *parser.VectorSelector:
		if node.OriginalOffset <= 0 {
			return []*parser.VectorSelector{node}
		}
	}

	for _, child := range parser.Children(node) {
		found = append(found, selectorsWithoutOffset(child)...)
	}
	return found
}

// writes reports whether a selector may match what the rule stores.
func (r rule) writes(s *parser.VectorSelector) bool {
	if r.Record != "" && s.Name != r.Record || r.Alert != "" && s.Name != "ALERTS" && s.Name != "ALERTS_FOR_STATE" {
		return false
	}
	return r.matches(selectorsOf(s.String())[0])
}
