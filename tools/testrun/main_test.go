package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// lab runs the tests of testdata/planted with the real go test.
type lab struct {
	t   *testing.T
	dir string
}

func newLab(t *testing.T) lab {
	t.Helper()
	l := lab{t, t.TempDir()}
	t.Setenv("PLANTED", l.dir)
	t.Setenv(suite.TierVariable, "")
	t.Setenv(suite.SeedVariable, "")
	t.Setenv("GORACE", "atexit_sleep_ms=0")
	l.write("skips", "tools/testrun/testdata/planted TestReal takes a day\n")
	return l
}

func (l lab) write(name, text string) {
	l.t.Helper()
	if err := os.WriteFile(filepath.Join(l.dir, name), []byte(text), 0o600); err != nil {
		l.t.Fatal(err)
	}
}

// expect runs testrun. The verdict is a part of the error, or "" if the run must pass.
func (l lab) expect(verdict string, args ...string) (output string) {
	l.t.Helper()
	args = append([]string{"-skips", filepath.Join(l.dir, "skips")}, args...)

	var out strings.Builder
	err := run(l.t.Context(), args, &out)
	if (err == nil) != (verdict == "") || (err != nil && !strings.Contains(err.Error(), verdict)) {
		l.t.Errorf("the verdict is %v, want %q:\n%s", err, verdict, out.String())
	}
	return out.String()
}

func needsRaceDetector(t *testing.T) {
	t.Helper()
	t.Setenv("CGO_ENABLED", "1") // make turns it off for this tier.
	if out, err := suite.Command(t, "go", "build", "-race", "runtime/cgo").CombinedOutput(); err != nil {
		t.Skipf("*** NO RACE DETECTOR: that a data race fails the run is not tested: %s ***", out)
	}
}

const planted = "./testdata/planted"

func TestRunFailsOnlyForTestsInSelectedTier(t *testing.T) {
	suite.Rules(t)

	for _, c := range []struct{ tier, fault, verdict string }{
		{fault: "election"},
		{fault: "plain", verdict: "TestPlain failed"},
		{fault: "hidden tier", verdict: "TestThroughVariable never runs"},
		{tier: "rules", fault: "election"},
		{tier: "rules", fault: "rules", verdict: "TestThroughFunction failed"},
		{tier: "rules", fault: "two tiers", verdict: "TestThroughFunction/part never runs"},
		{tier: "integration", fault: "plain"},
		{tier: "integration", fault: "election", verdict: "TestReal failed"},
		{tier: "integration", fault: "race", verdict: "data races: 1"},
		{tier: "integration", fault: "race in a child", verdict: "data races: 1"},
		{tier: "integration", fault: "panic", verdict: "TestReal failed"},
		{tier: "integration", fault: "exit", verdict: "TestReal"},
		{tier: "integration", fault: "before the tests", verdict: "TestReal did not finish"},
		{tier: "integration", fault: "listed skip"},
		{tier: "integration", fault: "other skip", verdict: "TestReal/part was skipped, and is not listed"},
	} {
		t.Run(c.tier+","+c.fault, func(t *testing.T) {
			args := []string{"-apart", "-tier=" + c.tier, planted, "--", "-count=1", "-vet=off"}
			if strings.Contains(c.fault, "race") {
				needsRaceDetector(t)
				args = append(args, "-race")
			}

			l := newLab(t)
			l.write(c.fault, "")
			l.expect(c.verdict, args...)
		})
	}
}

func TestRunFailsOnBuildErrorOrBadArguments(t *testing.T) {
	suite.Rules(t)

	l := newLab(t)
	l.expect("go list", planted, "./testdata/none")
	l.expect("compile the tests", "-tier=rules", planted, "--", "-gcflags=-lang=none")
	l.expect("want one of rules, integration", "-tier=rule", planted)
}

func TestUpdateFlagRunsOnlyGoldenFileTests(t *testing.T) {
	suite.Rules(t)

	for basic, want := range map[string][]string{"-basic=true": {"TestGenerated"}, "-basic=false": {"TestGenerated", "TestGolden"}} {
		l := newLab(t)
		l.write("plain", "") // TestPlain fails if it runs.
		out := l.expect("", "-update", basic, planted, "--", "-vet=off")

		for _, name := range []string{"TestGenerated", "TestGolden"} {
			_, err := os.Stat(filepath.Join(l.dir, name))
			if written := err == nil; written != slices.Contains(want, name) {
				t.Errorf("with %s, only %v must write a file, but that of %s gives %v:\n%s", basic, want, name, err, out)
			}
		}
	}

	newLab(t).expect("-basic needs -update", "-basic", planted)
}

func TestPrintedCommandReproducesSeededFailure(t *testing.T) {
	suite.Rules(t)

	l := newLab(t)
	t.Setenv(suite.SeedVariable, "42")
	_, command, _ := strings.Cut(l.expect("TestWalk failed", planted), suite.Seeded)
	command, _, _ = strings.Cut(command, "\n")

	t.Setenv(suite.SeedVariable, "")
	out, err := exec.CommandContext(t.Context(), "bash", "-c", command).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "found with this seed only") {
		t.Errorf("%s: %v\n%s", command, err, out)
	}
}

// A test that is renamed or deleted must leave the list, too.
func TestSkipsFileListsOnlyExistingTests(t *testing.T) {
	listed, err := readSkips("../../.ci/skips.txt")
	if err != nil {
		t.Fatal(err)
	}

	for _, entry := range listed {
		if entry.directory == "*" {
			continue
		}

		files, _ := filepath.Glob(filepath.Join("../..", entry.directory, "*_test.go"))
		declares := func(file string) bool {
			text, err := os.ReadFile(file)
			return err == nil && regexp.MustCompile(`(?m)^func `+strings.ReplaceAll(entry.tests, "*", `\w*`)+`\(`).Match(text)
		}
		if !slices.ContainsFunc(files, declares) {
			t.Errorf("there is no test %s", entry)
		}
	}
}

func TestReadSkipsRejectsMalformedLines(t *testing.T) {
	l := lab{t, t.TempDir()}
	for line, want := range map[string]string{
		"internal/run/app TestA":             "skips:2: want a directory, a test and the reason",
		"internal/run/app TestA/b it elects": "skips:2: TestA/b is not a pattern",
	} {
		l.write("skips", "# a comment\n"+line)
		if _, err := readSkips(filepath.Join(l.dir, "skips")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", line, err, want)
		}
	}
}
