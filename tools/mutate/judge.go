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

// score counts the mutants of a file by result.
type score struct{ killed, survived, equivalent, invalid int }

func (s *score) add(o score) {
	s.killed += o.killed
	s.survived += o.survived
	s.equivalent += o.equivalent
	s.invalid += o.invalid
}

// percent returns the percentage of mutants killed, without invalid and
// equivalent ones.
func (s score) percent() float64 {
	if s.killed+s.survived == 0 {
		return 0
	}
	return 100 * float64(s.killed) / float64(s.killed+s.survived)
}

func (s score) String() string {
	return fmt.Sprintf("%d of %d mutants killed, %.1f %% (not counting %d equivalent and %d invalid ones)",
		s.killed, s.killed+s.survived, s.percent(), s.equivalent, s.invalid)
}

// judge tests all mutants of all files, and reports whether enough were killed.
func judge(ctx context.Context, o options, stdout, stderr io.Writer) (bool, error) {
	var total score
	ok := true
	for _, path := range o.files {
		s, err := read(path)
		if err != nil {
			return false, err
		}
		listed, err := readEquivalents(filepath.Join(filepath.Dir(path), "tests", "equivalent.txt"), s.base())
		if err != nil {
			return false, err
		}
		b, err := newBench(o, s)
		if err != nil {
			return false, err
		}
		t := &trial{bench: b, listed: listed, stdout: stdout, stderr: stderr}
		if err := t.run(ctx); err != nil {
			return false, err
		}
		fmt.Fprintf(stdout, "%s: %v\n", path, t.sum)
		total.add(t.sum)
		if o.only.String() != "" {
			continue // not tested, so the entry may still be valid
		}
		for _, key := range listed.stale() {
			ok = false
			fmt.Fprintf(stdout, "%s: outdated entry: the mutant does not exist, or a test kills it: %s\n", listed.path, key)
		}
	}
	if len(o.files) > 1 {
		fmt.Fprintf(stdout, "total: %v\n", total)
	}
	return ok && total.percent() >= o.want, nil
}

// trial tests all mutants of a file.
type trial struct {
	bench          *bench
	listed         *equivalents
	stdout, stderr io.Writer

	mu    sync.Mutex // guards the fields below
	sum   score
	tried int
}

// run starts several workers, each with its own directory. It returns the first error that
// prevented a verdict.
func (t *trial) run(ctx context.Context) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	all := slices.DeleteFunc(mutants(t.bench.source), func(m *mutant) bool { return !t.bench.only.MatchString(m.rule.name) })
	queue := make(chan *mutant)
	var wg sync.WaitGroup
	for range t.bench.workers {
		wg.Go(func() {
			if err := t.work(ctx, queue, len(all)); err != nil {
				fail(err)
			}
		})
	}
	for _, m := range all {
		select {
		case queue <- m:
		case <-ctx.Done():
		}
	}
	close(queue)
	wg.Wait()
	return context.Cause(ctx)
}

func (t *trial) work(ctx context.Context, queue <-chan *mutant, total int) error {
	dir, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := os.CopyFS(dir, t.bench.inputs); err != nil {
		return err
	}
	w := &worker{t.bench, dir}
	for m := range queue {
		v, err := w.try(ctx, m)
		if err != nil {
			return fmt.Errorf("%v: %w", m, err)
		}
		t.take(m, v, total)
	}
	return nil
}

// take counts a verdict and prints the mutant if it survived.
func (t *trial) take(m *mutant, v verdict, total int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tried++; t.tried%50 == 0 {
		fmt.Fprintf(t.stderr, "mutate: %s: %d of %d\n", t.bench.source.base(), t.tried, total)
	}
	switch {
	case v == invalid:
		t.sum.invalid++
	case v == killed:
		t.sum.killed++
	case t.listed.survived(m):
		t.sum.equivalent++
	default:
		t.sum.survived++
		fmt.Fprintf(t.stdout, "survived: %v\n", m)
	}
}
