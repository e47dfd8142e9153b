package main

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// plan describes how to test the mutants of a rule.
type plan struct {
	// needed is the set of rules to evaluate: the mutated rule, the rules that depend on it, and all their
	// dependencies. Evaluating other rules would only waste time.
	needed map[*rule]bool

	mu    sync.Mutex // guards the fields below
	steps []*step
}

// step is one promtool invocation, which runs a subset of the tests in one file.
type step struct {
	file    string
	pattern string // regular expression for the test names

	mu               sync.Mutex // guards the fields below
	baselineVerified bool       // the tests are known to pass without a mutation
	needsAllRules    bool       // the tests need all rules, not just plan.needed
}

// alertsSelector matches any selector on the ALERTS metric.
var alertsSelector = regexp.MustCompile(`ALERTS\{[^}]*\}`)

// These constants classify tests by how they refer to the mutated rule. Earlier kinds are faster and more
// likely to kill a mutant.
const (
	namesRule       = iota // the test names the rule
	namesDependent         // the test names a rule that depends on it
	queriesAnyAlert        // the test queries alerts without naming them
	numTiers
)

// plan returns the plan for r, which lists the tests that might kill one of its mutants.
func (b *harness) plan(r *rule) *plan {
	users := b.source.dependents(r)
	p := &plan{needed: map[*rule]bool{}}
	for _, u := range users {
		b.source.addWithDependencies(u, p.needed)
	}
	// A mutant may drop or change a matcher, so include every rule that the query names, whatever its labels.
	for _, other := range b.source.rules {
		if referencesRule(r.query, &rule{name: other.name}) {
			b.source.addWithDependencies(other, p.needed)
		}
	}
	var steps [numTiers][]*step
	for _, t := range b.tests {
		var names [numTiers][]string
		for _, g := range t.groups {
			if tier := g.relevance(r, users); tier < numTiers {
				names[tier] = append(names[tier], regexp.QuoteMeta(g.name))
			}
		}
		for tier, n := range names {
			if len(n) > 0 {
				steps[tier] = append(steps[tier], &step{file: t.name, pattern: "^(" + strings.Join(n, "|") + ")$"})
			}
		}
	}
	if b.quick {
		steps[queriesAnyAlert] = nil
	}
	p.steps = slices.Concat(steps[:]...)
	return p
}

func (g testGroup) relevance(r *rule, users []*rule) int {
	switch {
	case referencesRule(g.text, r):
		return namesRule
	case slices.ContainsFunc(users, func(u *rule) bool { return referencesRule(g.text, u) }):
		return namesDependent
	case slices.ContainsFunc(alertsSelector.FindAllString(g.text, -1), func(s string) bool { return !strings.Contains(s, "alertname=\"") }):
		return queriesAnyAlert
	}
	return numTiers
}

// orderedSteps returns a copy of the steps, with those that most recently killed a mutant first.
func (p *plan) orderedSteps() []*step {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.steps)
}

// moveToFront moves a step that has just killed a mutant to the front, because the rule's next mutant is likely to
// be similar.
func (p *plan) moveToFront(s *step) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.steps, s)
	copy(p.steps[1:], p.steps[:i])
	p.steps[0] = s
}

// referencesRule reports whether text refers to r: it contains the rule's name as a whole word, without matchers that
// exclude the labels that the rule records.
func referencesRule(text string, r *rule) bool {
	for {
		i := strings.Index(text, r.name)
		if i < 0 {
			return false
		}
		after := text[i+len(r.name):]
		if !isNameByteAt(text, i-1) && !isNameByteAt(after, 0) && !r.isExcludedBy(after) {
			return true
		}
		text = after
	}
}

var nameByte = regexp.MustCompile(`[\w:]`)

// isNameByteAt reports whether s[i] exists and is a valid character in a metric name.
func isNameByteAt(s string, i int) bool {
	return i >= 0 && i < len(s) && nameByte.MatchString(s[i:i+1])
}

var equalityMatcher = regexp.MustCompile(`(\w+)="([^"]*)"`)

// isExcludedBy reports whether text starts with label matchers that exclude the series recorded by r.
func (r *rule) isExcludedBy(text string) bool {
	inner, _, ok := strings.Cut(text, "}")
	if !ok || !strings.HasPrefix(inner, "{") {
		return false
	}
	for _, m := range equalityMatcher.FindAllStringSubmatch(inner, -1) {
		if v, ok := r.labels[m[1]]; ok && v != m[2] {
			return true
		}
	}
	return false
}

// dependents returns the given rule and all rules that depend on it, directly or indirectly.
func (s *source) dependents(of *rule) []*rule {
	all := []*rule{of}
	for i := 0; i < len(all); i++ { // the slice grows during the loop
		for _, r := range s.rules {
			if !slices.Contains(all, r) && referencesRule(r.query, all[i]) {
				all = append(all, r)
			}
		}
	}
	return all
}

// addWithDependencies adds a rule and all its dependencies to needed. Alerts with the same name are added together, because
// tests refer to alerts by name.
func (s *source) addWithDependencies(of *rule, needed map[*rule]bool) {
	if needed[of] {
		return
	}
	needed[of] = true
	for _, r := range s.rules {
		if referencesRule(of.query, r) || r.labels == nil && r.name == of.name {
			s.addWithDependencies(r, needed)
		}
	}
}
