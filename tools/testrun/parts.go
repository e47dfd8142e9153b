package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// raceTier is the pseudo-tier under which .ci/parts.txt lists the tests of a run without the -tier flag. It
// is called "race" because only make test-race splits such a run into parts.
const raceTier = "race"

var validPartTiers = append([]string{raceTier}, suite.Tiers...)

// assignment is a line of .ci/parts.txt. It assigns the matching tests of the given tiers to a part, which is
// a named subset of the tests that CI runs together.
type assignment struct {
	part      string
	tiers     []string
	selectors []selector
}

func parseAssignment(words []string) (assignment, error) {
	if len(words) < 4 {
		return assignment{}, errors.New("want a part, its tiers, a directory and tests")
	}

	a := assignment{part: words[0], tiers: strings.Split(words[1], ",")}
	for _, tier := range a.tiers {
		if !slices.Contains(validPartTiers, tier) {
			return assignment{}, fmt.Errorf("tier %s: want one of %s", tier, strings.Join(validPartTiers, ", "))
		}
	}

	for _, tests := range words[3:] {
		s, err := newSelector(words[2], tests)
		if err != nil {
			return assignment{}, err
		}
		a.selectors = append(a.selectors, s)
	}
	return a, nil
}

// partition is the contents of .ci/parts.txt. It divides the tests of each tier into named parts. The part
// named "gate" holds the tests of the CI gate, and the other parts hold the rest of the full suite.
type partition []assignment

// names returns the names of the parts, sorted.
func (p partition) names() []string {
	var names []string
	for _, a := range p {
		names = append(names, a.part)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// partOf returns the part that a test belongs to. The first matching line wins, so no test runs twice.
func (p partition) partOf(tier string, t test) (string, error) {
	for _, a := range p {
		isNamed := slices.ContainsFunc(a.selectors, func(s selector) bool { return s.matches(t) })
		if isNamed && slices.Contains(a.tiers, tier) {
			return a.part, nil
		}
	}
	return "", fmt.Errorf("%s of the tier %s belongs to no part", t, tier)
}

// readPartition reads the parts file and checks that it defines the wanted part. Otherwise, a run with a
// misspelt part name would pass without running any test.
func readPartition(file, wanted string) (partition, error) {
	lines, err := readTable(file, parseAssignment)
	if err != nil {
		return nil, err
	}

	if names := partition(lines).names(); !slices.Contains(names, wanted) {
		return nil, fmt.Errorf("%s has no part %s: want one of %s", file, wanted, strings.Join(names, ", "))
	}
	return lines, nil
}
