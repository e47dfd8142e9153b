package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// score counts the mutants of a file by verdict.
type score map[verdict]int

// percent returns the percentage of mutants that were killed, excluding invalid and equivalent mutants.
func (s score) percent() float64 {
	if s[killed]+s[survived] == 0 {
		return 0
	}
	return 100 * float64(s[killed]) / float64(s[killed]+s[survived])
}

func (s score) String() string {
	return fmt.Sprintf("%d of %d mutants killed, %.1f %% (not counting %d equivalent and %d invalid ones)",
		s[killed], s[killed]+s[survived], s.percent(), s[equivalent], s[invalid])
}

// testAllMutants tests the mutants of every file. It reports whether enough mutants were killed and the list of
// equivalent mutants is up to date.
func testAllMutants(ctx context.Context, o options, stdout, stderr io.Writer) (bool, error) {
	total := score{}
	ok := true
	for _, path := range o.files {
		s, err := readSource(path)
		if err != nil {
			return false, err
		}
		listed, err := readEquivalents(filepath.Join(filepath.Dir(path), "tests", "equivalent.txt"), s.fileName())
		if err != nil {
			return false, err
		}
		b, err := newHarness(o, s)
		if err != nil {
			return false, err
		}
		t := &mutationRun{harness: b, equivalents: listed, stdout: stdout, stderr: stderr, score: score{}}
		if err := t.run(ctx); err != nil {
			return false, err
		}
		fmt.Fprintf(stdout, "%s: %v\n", path, t.score)
		for v, n := range t.score {
			total[v] += n
		}
		if o.ruleFilter.String() != "" {
			continue // -only leaves mutants untested, so their entries may still be valid
		}
		for _, key := range listed.stale() {
			ok = false
			fmt.Fprintf(stdout, "%s: outdated entry: the mutant does not exist, or a test kills it: %s\n", listed.path, key)
		}
	}
	if len(o.files) > 1 {
		fmt.Fprintf(stdout, "total: %v\n", total)
	}
	return ok && total.percent() >= o.minKilledPercent, nil
}

// mutationRun holds the state of testing all mutants of one rule file.
type mutationRun struct {
	harness        *harness
	equivalents    *equivalents
	stdout, stderr io.Writer

	mu          sync.Mutex // guards the fields below
	score       score
	testedCount int
}

// run tests the mutants with several workers, each in a separate directory. It returns the first error that
// prevented a mutant from being tested.
func (t *mutationRun) run(ctx context.Context) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	all := slices.DeleteFunc(mutants(t.harness.source), func(m *mutant) bool { return !t.harness.ruleFilter.MatchString(m.rule.name) })
	queue := make(chan *mutant, len(all))
	for _, m := range all {
		queue <- m
	}
	close(queue)
	var wg sync.WaitGroup
	for range t.harness.workers {
		wg.Go(func() {
			if err := t.work(ctx, queue, len(all)); err != nil {
				fail(err)
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}

func (t *mutationRun) work(ctx context.Context, queue <-chan *mutant, total int) error {
	dir, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := os.CopyFS(dir, t.harness.inputs); err != nil {
		return err
	}
	w := &worker{t.harness, dir}
	for m := range queue {
		v, err := w.testMutant(ctx, m)
		if err != nil {
			return fmt.Errorf("%v: %w", m, err)
		}
		t.record(m, v, total)
	}
	return nil
}

// record records the verdict for a mutant and prints the mutant if it survived.
func (t *mutationRun) record(m *mutant, v verdict, total int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.testedCount++; t.testedCount%50 == 0 {
		fmt.Fprintf(t.stderr, "mutate: %s: %d of %d\n", t.harness.source.fileName(), t.testedCount, total)
	}
	if v == survived && t.equivalents.markSurvived(m) {
		v = equivalent
	}
	t.score[v]++
	if v == survived {
		fmt.Fprintf(t.stdout, "survived: %v\n", m)
	}
}
