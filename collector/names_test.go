package collector

import (
	"slices"
	"strings"
	"testing"
)

// allFamilies returns everything that is exported under our own prefix.
func allFamilies() []*family {
	all := slices.Clone(selfFamilies)
	for _, r := range collectorTable {
		all = append(all, r.families...)
	}
	return all
}

// Every metric is exported in some scenario.
func TestEveryMetricFamilyIsExportedByAScenario(t *testing.T) {
	seen := map[string]bool{}
	for _, sc := range scenarios() {
		for l := range strings.Lines(sc.scrape(t)) {
			if name, ok := strings.CutPrefix(l, "# TYPE "); ok {
				name, _, _ = strings.Cut(name, " ")
				seen[name] = true
			}
		}
	}
	for _, f := range allFamilies() {
		if !seen[f.name] {
			t.Errorf("%s is declared, but no scenario exports it", f.name)
		}
	}
}
