package main

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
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
	suite.Starts(t, "go test")

	l := lab{t, t.TempDir()}
	t.Setenv("PLANTED", l.dir)
	t.Setenv(suite.Quick, "")
	t.Setenv(suite.SeedVariable, "")
	t.Setenv("GORACE", "atexit_sleep_ms=0")
	l.write("elections", "tools/testrun/testdata/planted TestListed it elects\ntools/testrun/testdata/planted TestWalk it elects\n")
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
	args = slices.Concat([]string{"-elections", filepath.Join(l.dir, "elections")}, args, []string{"--", "-count=1", "-vet=off"})
	if hasRaceDetector() {
		args = append(args, "-race")
	}

	var out strings.Builder
	err := run(l.t.Context(), args, &out)
	if (err == nil) != (verdict == "") || (err != nil && !strings.Contains(err.Error(), verdict)) {
		l.t.Errorf("the verdict is %v, want %q:\n%s", err, verdict, out.String())
	}
	return out.String()
}

func hasRaceDetector() bool {
	info, _ := debug.ReadBuildInfo()
	return slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

const planted = "./testdata/planted"

func TestOnlyElectionsAreForgiven(t *testing.T) {
	for _, c := range []struct {
		faults   string
		verdict  string
		repeated bool
	}{
		{faults: "none"},
		{faults: "election", repeated: true},
		{faults: "election,second election", verdict: "did not pass when it was repeated", repeated: true},
		{faults: "election,race", verdict: "data races: 1", repeated: true},
		{faults: "election,unlisted", verdict: "TestUnlisted failed"},
		{faults: "race", verdict: "data races: 1"},
		{faults: "race in a child", verdict: "data races: 1"},
		{faults: "panic", verdict: "panicked"},
		{faults: "panic of a child", verdict: "TestListed panicked"},
		{faults: "exit", verdict: "TestListed did not finish"},
		{faults: "random", verdict: "it is random"},
		{faults: "before the tests", verdict: "failed outside its tests"},
	} {
		t.Run(c.faults, func(t *testing.T) {
			l := newLab(t)
			if strings.Contains(c.faults, "race") && !hasRaceDetector() {
				t.Skip("*** NO RACE DETECTOR: that a data race fails the run is not tested ***")
			}
			for fault := range strings.SplitSeq(c.faults, ",") {
				l.write(fault, "")
			}

			out := l.expect(c.verdict, planted)
			if got := strings.Contains(out, "Once more"); got != c.repeated {
				t.Errorf("repeated: %t, want %t:\n%s", got, c.repeated, out)
			}
		})
	}
}

func TestWhatCannotBeTestedFails(t *testing.T) {
	newLab(t).expect("failed outside its tests", "-favour", planted, planted, "./testdata/none")
}

func TestPrintedCommandRepeatsTheSeed(t *testing.T) {
	l := newLab(t)
	t.Setenv(suite.SeedVariable, "42")
	_, command, _ := strings.Cut(l.expect("it is random", planted), suite.Seeded)
	command, _, _ = strings.Cut(command, "\n")

	t.Setenv(suite.SeedVariable, "")
	out, err := suite.Command(t, "bash", "-c", command).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "found with this seed only") {
		t.Errorf("%s: %v\n%s", command, err, out)
	}
}

func TestRestRunsWhatWasPostponed(t *testing.T) {
	l := newLab(t)
	list := filepath.Join(l.dir, "postponed")
	l.expect("run make test first", "-rest", list)

	l.write("3.5", "")
	l.expect("", "-postpone", list, planted)
	l.expect("TestReleases failed", "-rest", list)

	l.write("3.7", "") // The first run has tested that one.
	l.expect("", "-rest", list)

	l.write("another name", "")
	l.expect("was postponed, and has not run", "-rest", list)
}

func TestRestRunsNothingElse(t *testing.T) {
	l := newLab(t)
	list := filepath.Join(l.dir, "postponed")

	l.expect("", "-postpone", list, planted, "./testdata/namesake")
	l.expect("namesake TestReleases has run again", "-rest", list)
}

// A test that is renamed or deleted must leave the list, too.
func TestElectionsNamesTestsThatExist(t *testing.T) {
	listed, err := readElections("../../.ci/elections.txt")
	if err != nil {
		t.Fatal(err)
	}

	for entry := range listed {
		files, _ := filepath.Glob(filepath.Join("../..", strings.TrimPrefix(entry.pkg, module), "*_test.go"))
		declares := func(file string) bool {
			text, err := os.ReadFile(file)
			return err == nil && regexp.MustCompile(`(?m)^func `+entry.name+`\(`).Match(text)
		}
		if !slices.ContainsFunc(files, declares) {
			t.Errorf("there is no test %s", entry)
		}
	}
}

func TestElectionsNeedAReason(t *testing.T) {
	l := lab{t, t.TempDir()}
	for line, want := range map[string]string{
		"internal/run/app TestA":             "elections:2: want a directory, a test and the reason",
		"internal/run/app TestA/b it elects": "elections:2: TestA/b is a subtest",
	} {
		l.write("elections", "# a comment\n"+line)
		if _, err := readElections(filepath.Join(l.dir, "elections")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", line, err, want)
		}
	}
}
