package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// forgetPostponed removes the list of an earlier run, so that an interrupted one leaves none.
func forgetPostponed(file string) error {
	if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// writePostponed lists the tests that a run has postponed. The packages keep their order, because
// make starts the longest ones first.
func writePostponed(file string, r *report) error {
	tests := r.with(postponed)
	slices.SortStableFunc(tests, func(a, b test) int { return slices.Index(r.packages, a.pkg) - slices.Index(r.packages, b.pkg) })

	var text strings.Builder
	for _, t := range tests {
		fmt.Fprintln(&text, t)
	}
	return os.WriteFile(file, []byte(text.String()), 0o644)
}

func readPostponed(file string) ([]test, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("there is no %s: run make test first, which writes it", file)
	} else if err != nil {
		return nil, err
	}

	var tests []test
	for line := range strings.Lines(string(text)) {
		pkg, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		tests = append(tests, test{pkg, name})
	}
	return tests, nil
}

// runRest runs what was postponed. Each of those tests must be seen to run, so that none gets
// lost between the two runs.
func runRest(ctx context.Context, g goTest, o options, listed elections) error {
	tests, err := readPostponed(o.rest)
	if err != nil {
		return err
	}
	if len(tests) == 0 {
		fmt.Fprintln(g.out, "No test was postponed.")
		return nil
	}

	s := selection{favoured: o.favoured}
	for _, t := range tests {
		s.packages, s.tests = append(s.packages, t.pkg), append(s.tests, t.name)
	}
	s.packages = slices.Compact(s.packages)

	r, err := g.run(ctx, s)
	if err != nil {
		return err
	}
	r.summarize()

	errs := []error{judge(ctx, g, r, listed)}
	for _, t := range tests {
		if res := r.results[t]; res == nil || res.outcome == postponed {
			errs = append(errs, fmt.Errorf("%s was postponed, and has not run", t))
		}
	}

	// go test takes one pattern for all packages. A namesake would run beside tests that it was kept away from.
	for _, t := range slices.Concat(r.with(passed), r.with(failed)) {
		wanted := slices.ContainsFunc(tests, func(p test) bool { return p.top() == t.top() })
		if t.name != "" && t == t.top() && !wanted {
			errs = append(errs, fmt.Errorf("%s has run again, because a postponed test of another package has its name: rename one", t))
		}
	}
	return errors.Join(errs...)
}
