package main

import (
	"fmt"
	"strings"
)

// checkRunPattern returns an error if -run selects no test. Otherwise, a misspelt name would look like a pass.
func (g goTest) checkRunPattern(packages []*testPackage) error {
	pattern := g.runPattern.String()
	if pattern == "" {
		return nil
	}

	tiers := []string{g.tier}
	if g.otherTier != "" {
		tiers = append(tiers, g.otherTier)
	}
	for _, tier := range tiers {
		for _, p := range packages {
			if tests, err := g.selectTests(p, tier); err != nil || len(tests) > 0 {
				return err
			}
		}
	}

	if strings.Contains(pattern, "/") {
		return fmt.Errorf("no test matches %q, because only whole tests can be selected: run a subtest with ETCDTEST_TIER=all go test -run", pattern)
	}

	scope := strings.Join(g.packages, " ")
	if g.tier != "" {
		scope += ", tier " + strings.Join(tiers, " or ")
	}
	if g.part != "" {
		scope += ", part " + g.part
	}
	return fmt.Errorf("no test matches %q in %s", pattern, scope)
}
