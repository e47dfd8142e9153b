package main

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestPartFlagRunsOnlyAssignedTests(t *testing.T) {
	suite.Rules(t)

	const (
		gate = "gate rules tools/testrun/testdata/planted TestGolden\n"
		rest = "rest rules,alone tools/... *\n"
	)
	for name, c := range map[string]struct{ table, part, verdict, counts string }{
		"the first line decides":   {table: gate + rest, part: "gate", counts: "Tests: 1 passed, 0 failed"},
		"a later line gets others": {table: gate + rest, part: "rest", verdict: "TestThroughFunction failed", counts: "Tests: 0 passed, 1 failed"},
		"a test is left over":      {table: gate, part: "gate", verdict: "TestThroughFunction of the tier rules belongs to no part"},
		"a line of another tier":   {table: "gate alone * *", part: "gate", verdict: "belongs to no part"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			l.write("rules", "") // TestThroughFunction fails if it runs.
			l.write("parts", c.table)

			out := l.expect(c.verdict, "-tier=rules", "-parts", filepath.Join(l.dir, "parts"), "-part", c.part, planted, "--", "-vet=off")
			if !strings.Contains(out, c.counts) {
				t.Errorf("want %q:\n%s", c.counts, out)
			}
		})
	}
}

func TestSplitRaceRunReportsTestsThatNeverRun(t *testing.T) {
	suite.Rules(t)

	for _, c := range []struct{ part, fault, verdict string }{
		{part: "rest", fault: "plain", verdict: "TestPlain failed"},
		{part: "gate", fault: "plain"},
		{part: "gate", fault: "hidden tier", verdict: "TestThroughVariable never runs"},
	} {
		l := newLab(t)
		l.write(c.fault, "")
		l.write("parts", "rest race * TestPlain\ngate race * *\n")
		l.expect(c.verdict, "-parts", filepath.Join(l.dir, "parts"), "-part", c.part, planted, "--", "-count=1", "-vet=off")
	}
}

func TestReadPartitionReportsInvalidLines(t *testing.T) {
	l := lab{t, t.TempDir()}
	for line, want := range map[string]string{
		"gate rules TestA":           "parts:2: want a part, its tiers, a directory and tests",
		"gate rules,slow * TestA":    "parts:2: tier slow: want one of",
		"gate rules * TestA TestB/c": "parts:2: TestB/c is not a pattern",
		"rest rules * *":             "has no part gate: want one of rest",
	} {
		l.write("parts", "# a comment\n"+line)
		if _, err := readPartition(filepath.Join(l.dir, "parts"), "gate"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", line, err, want)
		}
	}
}

func TestSelectorMatchesPackagesAndSubtrees(t *testing.T) {
	for directory, want := range map[string]bool{
		"*": true, "internal/run/app": true, "internal/run/app/...": true, "internal/...": true,
		"internal/run": false, "internal/run/a/...": false, "run/...": false,
	} {
		if got := (selector{directory: directory}).includes(module + "/internal/run/app"); got != want {
			t.Errorf("%s includes internal/run/app: %v, want %v", directory, got, want)
		}
	}
}

func ourPartition(t *testing.T) partition {
	t.Helper()
	parts, err := readPartition("../../.ci/parts.txt", "gate")
	if err != nil {
		t.Fatal(err)
	}
	return parts
}

// ourTests returns the tests of this module by their tier.
func ourTests(t *testing.T) map[string][]test {
	t.Helper()
	g := goTest{program: "go", options: &options{packages: []string{"../../..."}}}
	packages, err := g.list(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	tests := map[string][]test{}
	for _, p := range packages {
		for tier, names := range p.tiers {
			for _, name := range names {
				tests[tier] = append(tests[tier], test{p.ImportPath, name})
			}
		}
	}
	return tests
}

// A test that is renamed, or moved to another tier, would otherwise drop out of the gate unnoticed.
func TestEveryPatternInPartsFileMatchesATest(t *testing.T) {
	suite.Rules(t)
	if runtime.GOOS != "linux" {
		t.Skip("some of the tests exist only on Linux")
	}

	unassigned := ourTests(t)
	for _, a := range ourPartition(t) {
		for _, s := range a.selectors {
			selectsSome := false
			for _, tier := range a.tiers {
				selectsSome = selectsSome || slices.ContainsFunc(unassigned[tier], s.matches)
				unassigned[tier] = slices.DeleteFunc(unassigned[tier], s.matches)
			}
			if !selectsSome {
				t.Errorf(".ci/parts.txt: %s %s adds no test to the part %s", s.directory, s.tests, a.part)
			}
		}
	}
}

func TestWorkflowsAndManualListEveryPart(t *testing.T) {
	want := ourPartition(t).names()
	matrix := regexp.MustCompile(`part: \[(.*)\]`)

	for file, list := range map[string]*regexp.Regexp{
		".github/workflows/ci.yml":      matrix,
		".github/workflows/release.yml": matrix,
		"docs/development.md":           regexp.MustCompile("(?m)^\\| `\\.ci/run (\\w+)`"),
	} {
		text, err := os.ReadFile(filepath.Join("../..", file))
		if err != nil {
			t.Fatal(err)
		}

		var got []string
		for _, match := range list.FindAllStringSubmatch(string(text), -1) {
			got = append(got, strings.Split(match[1], ", ")...)
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("%s has the parts %q, and .ci/parts.txt has %q", file, got, want)
		}
	}
}
