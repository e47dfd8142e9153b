package alert

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The filter must let the alerts of every bundled file pass.
func TestOriginFilterMatchesAllBundledRules(t *testing.T) {
	passes := regexp.MustCompile("^(" + strings.Trim(strings.TrimPrefix(originFilter, "origin=~"), `"`) + ")$")
	files, err := filepath.Glob("../../../rules/*.rules.yml")
	if err != nil || len(files) < 3 {
		t.Fatal(files, err)
	}

	for _, file := range files {
		text, err := os.ReadFile(file)
		origin := regexp.MustCompile(`origin: (\w+)`).FindSubmatch(text)
		if err != nil || origin == nil || !passes.Match(origin[1]) {
			t.Errorf("%s: the filter %s drops %q: %v", file, originFilter, origin, err)
		}
	}
}
