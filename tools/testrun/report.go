package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	// shown is how many of the slowest tests are printed.
	shown = 20

	// loud marks the reason of a skipped test that is printed.
	loud = "***"
)

// event is one line of `go test -json`, as `go doc test2json` describes it.
type event struct {
	Time time.Time

	Action, Package, Test, Output string

	Elapsed float64 // seconds, without subtests that run in parallel
}

// test is a test or a subtest. Without a name, it is the package itself.
type test struct{ pkg, name string }

func (t test) String() string { return strings.TrimSpace(t.pkg + " " + t.name) }

// top returns the test of which t is a part, or t itself.
func (t test) top() test {
	t.name, _, _ = strings.Cut(t.name, "/")
	return t
}

func compareTests(a, b test) int {
	return cmp.Or(cmp.Compare(a.pkg, b.pkg), cmp.Compare(a.name, b.name))
}

// outcome is how a test has ended.
type outcome string

const (
	unfinished outcome = ""
	passed     outcome = "pass"
	failed     outcome = "fail"
	skipped    outcome = "skip"
	postponed  outcome = "postponed"
)

type result struct {
	outcome outcome
	began   time.Time
	took    time.Duration
	output  strings.Builder // what has not been printed yet

	// These two include what its subtests have printed.
	random, panicked bool
}

// report collects the results of a run, and prints the output of tests that fail.
type report struct {
	mu       sync.Mutex // guards all of it while events are added
	out      io.Writer
	verbose  bool
	results  map[test]*result
	packages []string // in the order in which they started
	races    int
}

func newReport(out io.Writer, verbose bool) *report {
	return &report{out: out, verbose: verbose, results: map[test]*result{}}
}

func (r *report) of(t test) *result {
	if r.results[t] == nil {
		r.results[t] = &result{}
	}
	return r.results[t]
}

// add takes a line of go test, and reports whether it tells of a failure.
func (r *report) add(line string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	var e event
	if json.Unmarshal([]byte(line), &e) != nil { // go itself printed it
		fmt.Fprint(r.out, line)
		return false
	}

	t := test{e.Package, e.Test}
	switch e.Action {
	case "start":
		r.packages = append(r.packages, e.Package)
		r.of(t).began = e.Time
	case "run", "cont":
		r.of(t).began = e.Time
	case "build-output":
		fmt.Fprint(r.out, e.Output)
	case "output":
		r.addOutput(t, e.Output)
	case "pass", "fail", "skip":
		r.end(t, e)
	}
	return e.Action == "fail"
}

// panics matches how Go begins to report one, also in the log of a program that a test prints.
var panics = regexp.MustCompile(`(^|\s)(panic|fatal error): `)

func (r *report) addOutput(t test, text string) {
	top := r.of(t.top())
	top.random = top.random || strings.Contains(text, suite.Seeded)
	top.panicked = top.panicked || panics.MatchString(text)

	if t.name != "" {
		if !strings.HasPrefix(text, "=== ") {
			r.of(t).output.WriteString(text)
		}
		return
	}

	if strings.HasPrefix(text, "FAIL") { // A test that panicked or ran out of time has no end of its own.
		r.flush(t.pkg)
	}
	if text != "PASS\n" {
		fmt.Fprint(r.out, text)
	}
}

func (r *report) end(t test, e event) {
	res := r.of(t)
	text := res.output.String()
	res.output.Reset()

	res.outcome = outcome(e.Action)
	if res.outcome == skipped && strings.Contains(text, suite.Postponed) {
		res.outcome = postponed
	}
	res.took = time.Duration(e.Elapsed * float64(time.Second))
	if !res.began.IsZero() {
		res.took = max(res.took, e.Time.Sub(res.began))
	}

	if r.verbose || res.outcome == failed || (res.outcome == skipped && strings.Contains(text, loud)) {
		fmt.Fprint(r.out, text)
	}
}

// flush prints the output of the unfinished tests of a package, or of all packages for "".
func (r *report) flush(pkg string) {
	for _, t := range r.with(unfinished) {
		if pkg == "" || t.pkg == pkg {
			fmt.Fprint(r.out, r.of(t).output.String())
			r.of(t).output.Reset()
		}
	}
}

// with returns the packages, tests and subtests that have this outcome, sorted.
func (r *report) with(o outcome) []test {
	all := slices.SortedFunc(maps.Keys(r.results), compareTests)
	return slices.DeleteFunc(all, func(t test) bool { return r.results[t].outcome != o })
}

// readRaces prints and counts the reports that the race detector has written to a directory.
func (r *report) readRaces(dir string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}

	for _, file := range files {
		text, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(r.out, "%s", text)
		r.races += strings.Count(string(text), "WARNING: DATA RACE")
	}
	return nil
}

// summarize prints the slowest tests, and how many there were.
func (r *report) summarize() {
	var tests []test
	ofTests, ofSubtests := map[outcome]int{}, map[outcome]int{}
	for t, res := range r.results {
		switch {
		case t.name == "":
		case t == t.top():
			ofTests[res.outcome]++
			tests = append(tests, t)
		default:
			ofSubtests[res.outcome]++
		}
	}

	slices.SortFunc(tests, func(a, b test) int { return cmp.Or(cmp.Compare(r.of(b).took, r.of(a).took), compareTests(a, b)) })
	fmt.Fprintln(r.out, "\nThe slowest tests:")
	for _, t := range tests[:min(len(tests), shown)] {
		fmt.Fprintf(r.out, "%8.1fs  %s\n", r.of(t).took.Seconds(), t)
	}

	const counts = "%s: %d passed, %d failed, %d skipped, %d left to make test-all\n"
	fmt.Fprintf(r.out, counts, "\nTests", ofTests[passed], ofTests[failed], ofTests[skipped], ofTests[postponed])
	fmt.Fprintf(r.out, counts, "Subtests", ofSubtests[passed], ofSubtests[failed], ofSubtests[skipped], ofSubtests[postponed])
}
