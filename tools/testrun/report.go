package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	// maxSlowestTests is the number of tests in the summary's list of the slowest tests.
	maxSlowestTests = 20

	// printSkipMarker marks a skip reason that is printed even without -v.
	printSkipMarker = "***"
)

// event is one line of `go test -json`, as `go doc test2json` describes it.
type event struct {
	Time time.Time

	Action, Package, Test, Output, Key string

	Elapsed float64 // in seconds, excluding parallel subtests
}

// test identifies a test or a subtest. If name is empty, it identifies the package itself.
type test struct{ pkg, name string }

func (t test) String() string { return strings.TrimSpace(t.pkg + " " + t.name) }

// topLevel returns the top-level test that t belongs to, which is t itself unless t is a subtest.
func (t test) topLevel() test {
	t.name, _, _ = strings.Cut(t.name, "/")
	return t
}

func compareTests(a, b test) int {
	return cmp.Or(cmp.Compare(a.pkg, b.pkg), cmp.Compare(a.name, b.name))
}

// outcome is the final status of a test.
type outcome string

const (
	unfinished  outcome = ""
	passed      outcome = "pass"
	failed      outcome = "fail"
	skipped     outcome = "skip"
	inOtherTier outcome = "other tier"
)

type result struct {
	outcome   outcome
	startedAt time.Time
	duration  time.Duration
	output    strings.Builder // output that has not been printed yet

	skipReason string // the output of a skipped test
	inTier     bool   // the test has declared the tier that is being run
}

// report collects the results of a run, and prints the output of tests that fail.
type report struct {
	mu        sync.Mutex // guards all fields while events are being added
	out       io.Writer
	verbose   bool
	results   map[test]*result
	raceCount int
}

func newReport(out io.Writer, verbose bool) *report {
	return &report{out: out, verbose: verbose, results: map[test]*result{}}
}

func (r *report) resultOf(t test) *result {
	if r.results[t] == nil {
		r.results[t] = &result{}
	}
	return r.results[t]
}

// add processes one line of go test output and reports whether the line is a failure event.
func (r *report) add(line string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	var e event
	if json.Unmarshal([]byte(line), &e) != nil { // not an event, but a message from the go command
		fmt.Fprint(r.out, line)
		return false
	}

	t := test{e.Package, e.Test}
	switch e.Action {
	case "attr":
		r.resultOf(t).inTier = r.resultOf(t).inTier || e.Key == suite.TierVariable
	case "start", "run", "cont":
		r.resultOf(t).startedAt = e.Time
	case "build-output":
		fmt.Fprint(r.out, e.Output)
	case "output":
		r.addOutput(t, e.Output)
	case "pass", "fail", "skip":
		r.recordOutcome(t, e)
	}
	return e.Action == "fail"
}

// expect registers tests that must run, so that they count as unfinished if they never report an outcome.
func (r *report) expect(pkg string, tests []string) {
	for _, name := range tests {
		r.resultOf(test{pkg, name})
	}
}

func (r *report) addOutput(t test, text string) {
	switch {
	case text == "PASS\n", strings.HasPrefix(text, "=== "):
	case t.name == "":
		fmt.Fprint(r.out, text)
	default:
		r.resultOf(t).output.WriteString(text)
	}
}

func (r *report) recordOutcome(t test, e event) {
	res := r.resultOf(t)
	text := res.output.String()
	res.output.Reset()

	if res.outcome != failed { // A package reports an outcome once per process, so keep any failure.
		res.outcome = outcome(e.Action)
	}
	if res.outcome == skipped {
		res.skipReason = text
		if otherTierPattern.MatchString(text) {
			res.outcome = inOtherTier
		}
	}

	res.duration = time.Duration(e.Elapsed * float64(time.Second))
	if !res.startedAt.IsZero() {
		res.duration = max(res.duration, e.Time.Sub(res.startedAt))
	}

	if r.verbose || res.outcome == failed || (res.outcome == skipped && strings.Contains(text, printSkipMarker)) {
		fmt.Fprint(r.out, text)
	} else if res.inTier && t == t.topLevel() && res.outcome == passed { // A tier takes minutes, so print the progress.
		fmt.Fprintf(r.out, "ok  \t%s\t%.1fs\n", t, res.duration.Seconds())
	}
}

// printUnfinished prints the output of the unfinished tests.
func (r *report) printUnfinished() {
	for _, t := range r.withOutcome(unfinished) {
		fmt.Fprint(r.out, r.resultOf(t).output.String())
	}
}

// withOutcome returns the packages, tests and subtests whose outcome is o, in sorted order.
func (r *report) withOutcome(o outcome) []test {
	all := slices.SortedFunc(maps.Keys(r.results), compareTests)
	return slices.DeleteFunc(all, func(t test) bool { return r.results[t].outcome != o })
}

// readRaces prints and counts the reports that the race detector has written to its log_path.
func (r *report) readRaces(logPath string) error {
	files, err := filepath.Glob(logPath + ".*")
	if err != nil {
		return err
	}

	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		fmt.Fprintf(r.out, "%s", text)
		r.raceCount += strings.Count(string(text), "WARNING: DATA RACE")
	}
	return nil
}

// summarize prints the slowest tests and the number of tests and subtests with each outcome.
func (r *report) summarize() {
	var tests []test
	ofTests, ofSubtests := map[outcome]int{}, map[outcome]int{}
	for t, res := range r.results {
		switch {
		case t.name == "":
		case t == t.topLevel():
			ofTests[res.outcome]++
			tests = append(tests, t)
		default:
			ofSubtests[res.outcome]++
		}
	}

	slices.SortFunc(tests, func(a, b test) int {
		return cmp.Or(cmp.Compare(r.resultOf(b).duration, r.resultOf(a).duration), compareTests(a, b))
	})
	fmt.Fprintln(r.out, "\nThe slowest tests:")
	for _, t := range tests[:min(len(tests), maxSlowestTests)] {
		fmt.Fprintf(r.out, "%8.1fs  %s\n", r.resultOf(t).duration.Seconds(), t)
	}

	const counts = "%s: %d passed, %d failed, %d skipped, %d in other tiers\n"
	fmt.Fprintf(r.out, counts, "\nTests", ofTests[passed], ofTests[failed], ofTests[skipped], ofTests[inOtherTier])
	fmt.Fprintf(r.out, counts, "Subtests", ofSubtests[passed], ofSubtests[failed], ofSubtests[skipped], ofSubtests[inOtherTier])
}

// save writes a line for each test and subtest that has run, so that two runs can be compared.
func (r *report) save(file string) error {
	var text strings.Builder
	for _, t := range slices.Concat(r.withOutcome(failed), r.withOutcome(skipped), r.withOutcome(passed)) {
		if t.name != "" {
			fmt.Fprintf(&text, "%s %s %.1f\n", r.resultOf(t).outcome, t, r.resultOf(t).duration.Seconds())
		}
	}
	return os.WriteFile(file, []byte(text.String()), 0o644)
}

// failures returns an error for each test that has failed or not finished, and one for the data races.
func (r *report) failures() (errs []error) {
	if r.raceCount > 0 {
		errs = append(errs, fmt.Errorf("data races: %d, see above", r.raceCount))
	}
	for _, t := range r.withOutcome(unfinished) {
		if t == t.topLevel() {
			errs = append(errs, fmt.Errorf("%s did not finish", t))
		}
	}

	for _, t := range r.withOutcome(failed) {
		if t == t.topLevel() { // A failed subtest also fails its parent.
			errs = append(errs, fmt.Errorf("%s failed", t))
		}
	}
	return errs
}
