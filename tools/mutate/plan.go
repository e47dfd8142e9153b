package main

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// plan describes how to test the mutants of a rule.
type plan struct {
	// needed are the rules to evaluate: those that depend on the rule, and
	// everything that these depend on. Others would only cost time.
	needed map[*rule]bool

	mu    sync.Mutex // guards the fields below
	steps []*step
}

// step is one call of promtool, with some of the tests in a file.
type step struct {
	file    string
	pattern string // matches the names of tests

	mu     sync.Mutex // guards the fields below
	proven bool       // the tests are known to pass without a mutation
	whole  bool       // the tests need all rules, not just those in needed
}

// anyAlert matches a query for alerts that does not name them.
var anyAlert = regexp.MustCompile(`ALERTS\{[^}]*\}`)

// Kinds of tests. The first ones are the most likely to kill a mutant, and the
// fastest.
const (
	byRule  = iota // name the rule
	byUser         // name a rule that depends on it
	byAlert        // query alerts without naming them
	tiers
)

// plan lists the tests that may kill a mutant of the rule.
func (b *bench) plan(r *rule) *plan {
	users := b.source.users(r)
	p := &plan{needed: map[*rule]bool{}}
	for _, u := range users {
		b.source.need(u, p.needed)
	}
	// A mutant may lack a matcher, or have a different one.
	for _, other := range b.source.rules {
		if reads(r.query, &rule{name: other.name}) {
			b.source.need(other, p.needed)
		}
	}
	var steps [tiers][]*step
	for _, t := range b.tests {
		var names [tiers][]string
		for _, g := range t.groups {
			if tier := g.tier(r, users); tier < tiers {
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
		steps[byAlert] = nil
	}
	p.steps = slices.Concat(steps[:]...)
	return p
}

func (g testGroup) tier(r *rule, users []*rule) int {
	switch {
	case reads(g.text, r):
		return byRule
	case slices.ContainsFunc(users, func(u *rule) bool { return reads(g.text, u) }):
		return byUser
	case slices.ContainsFunc(anyAlert.FindAllString(g.text, -1), func(s string) bool { return !strings.Contains(s, "alertname=\"") }):
		return byAlert
	}
	return tiers
}

// order returns the steps in the currently best order.
func (p *plan) order() []*step {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.steps)
}

// killer moves a step to the front, because the next mutant of the rule is
// likely to be similar.
func (p *plan) killer(s *step) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.steps, s)
	copy(p.steps[1:], p.steps[:i])
	p.steps[0] = s
}

// reads reports whether a text contains the name of a rule as a whole word,
// with no matchers that exclude the labels that the rule records.
func reads(text string, r *rule) bool {
	for {
		i := strings.Index(text, r.name)
		if i < 0 {
			return false
		}
		after := text[i+len(r.name):]
		if !inName(text, i-1) && !inName(after, 0) && !r.excluded(after) {
			return true
		}
		text = after
	}
}

var nameByte = regexp.MustCompile(`[\w:]`)

// inName reports whether there is a byte at i that may be part of a name.
func inName(s string, i int) bool {
	return i >= 0 && i < len(s) && nameByte.MatchString(s[i:i+1])
}

var equals = regexp.MustCompile(`(\w+)="([^"]*)"`)

// excluded reports whether a text starts with matchers that exclude what the
// rule records.
func (r *rule) excluded(text string) bool {
	inner, _, ok := strings.Cut(text, "}")
	if !ok || !strings.HasPrefix(inner, "{") {
		return false
	}
	for _, m := range equals.FindAllStringSubmatch(inner, -1) {
		if v, ok := r.labels[m[1]]; ok && v != m[2] {
			return true
		}
	}
	return false
}

// users returns a rule and all rules that depend on it.
func (s *source) users(of *rule) []*rule {
	all := []*rule{of}
	for i := 0; i < len(all); i++ { // all grows meanwhile
		for _, r := range s.rules {
			if !slices.Contains(all, r) && reads(r.query, all[i]) {
				all = append(all, r)
			}
		}
	}
	return all
}

// need adds a rule and everything it depends on. Alerts with the same name stay
// together, because tests refer to the name.
func (s *source) need(of *rule, needed map[*rule]bool) {
	if needed[of] {
		return
	}
	needed[of] = true
	for _, r := range s.rules {
		if reads(of.query, r) || r.labels == nil && r.name == of.name {
			s.need(r, needed)
		}
	}
}
