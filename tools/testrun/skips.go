package main

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const module = "github.com/etcd-monitor/etcd-monitor"

// allowedSkip lets tests or their subtests be skipped for one reason.
type allowedSkip struct {
	directory string // or * for all
	tests     string // a pattern of path.Match
	reason    string // a part of what the test gives as its reason
}

// readSkips reads the skips that are allowed. Without a file, all are.
func readSkips(file string) ([]allowedSkip, error) {
	if file == "" {
		return []allowedSkip{{directory: "*", tests: "*"}}, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	var allowed []allowedSkip
	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if len(words) < 3 {
			return nil, fmt.Errorf("%s:%d: want a directory, a test and the reason", file, i+1)
		}
		if _, err := path.Match(words[1], ""); err != nil || strings.Contains(words[1], "/") {
			return nil, fmt.Errorf("%s:%d: %s is not a pattern for the names of whole tests", file, i+1, words[1])
		}
		allowed = append(allowed, allowedSkip{directory: words[0], tests: words[1], reason: strings.Join(words[2:], " ")})
	}
	return allowed, nil
}

func (a allowedSkip) covers(t test, reason string) bool {
	named, _ := path.Match(a.tests, t.top().name) // readSkips has checked the pattern.
	return named && (a.directory == "*" || t.pkg == module+"/"+a.directory) && strings.Contains(reason, a.reason)
}

var otherTier = regexp.MustCompile(suite.OtherTier + `(\w+)`)

// wrongSkips returns an error for each skip that is not allowed, and for each test that is left to
// a tier which would not run it.
func wrongSkips(r *report, packages []*testPackage, allowed []allowedSkip) (errs []error) {
	for _, t := range r.with(skipped) {
		reason := r.of(t).reason
		if t.name != "" && !slices.ContainsFunc(allowed, func(a allowedSkip) bool { return a.covers(t, reason) }) {
			errs = append(errs, fmt.Errorf("%s was skipped, and is not listed with this reason:\n%s", t, reason))
		}
	}

	for _, t := range r.with(inOtherTier) {
		tier := otherTier.FindStringSubmatch(r.of(t).reason)[1]
		runsIt := func(p *testPackage) bool {
			return p.ImportPath == t.pkg && slices.Contains(p.tiers[tier], t.top().name)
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

// insideTier reports whether the test or one of its parents has named the tier of this run.
func (r *report) insideTier(t test) bool {
	for ; t.name != "."; t.name = path.Dir(t.name) {
		if res := r.results[t]; res != nil && res.inTier {
			return true
		}
	}
	return false
}
