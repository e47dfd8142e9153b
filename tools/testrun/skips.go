package main

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// allowedSkip allows the matching tests and their subtests to be skipped for one particular reason.
type allowedSkip struct {
	selector
	reason string // a substring of the test's skip message
}

// readSkips reads the list of allowed skips. If file is empty, every skip is allowed.
func readSkips(file string) ([]allowedSkip, error) {
	if file == "" {
		return []allowedSkip{{directory: "*", tests: "*"}}, nil
	}
	return readTable(file, parseSkip)
}

func parseSkip(words []string) (allowedSkip, error) {
	if len(words) < 3 {
		return allowedSkip{}, errors.New("want a directory, a test and the reason")
	}

	tests, err := newSelector(words[0], words[1])
	return allowedSkip{selector: tests, reason: strings.Join(words[2:], " ")}, err
}

func (a allowedSkip) covers(t test, reason string) bool {
	return a.matches(t) && strings.Contains(reason, a.reason)
}

var otherTierPattern = regexp.MustCompile(suite.OtherTier + `(\w+)`)

// checkSkips returns an error for each skip that is not allowed, and for each test that was skipped because
// it belongs to another tier but would not run in that tier either.
func checkSkips(r *report, packages []*testPackage, allowed []allowedSkip) (errs []error) {
	for _, t := range r.withOutcome(skipped) {
		reason := r.resultOf(t).skipReason
		if t.name != "" && !slices.ContainsFunc(allowed, func(a allowedSkip) bool { return a.covers(t, reason) }) {
			errs = append(errs, fmt.Errorf("%s was skipped, and is not listed with this reason:\n%s", t, reason))
		}
	}

	for _, t := range r.withOutcome(inOtherTier) {
		tier := otherTierPattern.FindStringSubmatch(r.resultOf(t).skipReason)[1]
		runsIt := func(p *testPackage) bool {
			return p.ImportPath == t.pkg && slices.Contains(p.tiers[tier], t.topLevel().name)
		}
		switch {
		case !slices.ContainsFunc(packages, runsIt):
			errs = append(errs, fmt.Errorf("%s never runs: its tier %s must be named in the test, or in a function that it calls", t, tier))
		case r.insideTier(t):
			errs = append(errs, fmt.Errorf("%s never runs: it names the tier %s after another one", t, tier))
		}
	}
	return errs
}

// insideTier reports whether the test or one of its parents has declared the tier that is being run.
func (r *report) insideTier(t test) bool {
	for ; t.name != "."; t.name = path.Dir(t.name) {
		if res := r.results[t]; res != nil && res.inTier {
			return true
		}
	}
	return false
}
