package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

type verdict int

const (
	invalid    verdict = iota // Prometheus cannot load the rules
	killed                    // a test failed
	survived                  // no test failed
	equivalent                // the mutant behaves like the original, so no test can fail
)

// worker tests mutants in its own directory.
type worker struct {
	*bench
	dir string
}

func (w *worker) rules() string { return filepath.Join(w.dir, w.source.base()) }

// try runs the tests against a mutant, stopping at the first failure, and returns the verdict.
func (w *worker) try(ctx context.Context, m *mutant) (verdict, error) {
	p := w.plans[m.rule]
	if ok, err := w.passes(ctx, w.source.only(m.text(), p.needed), "check", "rules", "--lint=none", w.rules()); !ok {
		return invalid, err
	}
	for _, s := range p.order() {
		whole := s.needsAll()
		v, err := w.step(ctx, m.text(), p, s, whole)
		if err == nil && v == killed {
			err = w.prove(ctx, p, s)
		}
		if err == nil && s.needsAll() != whole {
			v, err = w.step(ctx, m.text(), p, s, true)
		}
		if err != nil {
			return invalid, err
		}
		if v == killed {
			p.killer(s)
			return killed, nil
		}
	}
	return survived, nil
}

// prove checks that the tests of a failed step pass without a mutation. It first tries them with only the
// rules in p.needed. If that fails, it marks the step as needing all rules and tries again.
func (w *worker) prove(ctx context.Context, p *plan, s *step) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.proven {
		v, err := w.step(ctx, w.source.text, p, s, s.whole)
		switch {
		case err != nil:
			return err
		case v == survived:
			s.proven = true
		case s.whole:
			return fmt.Errorf("%s: tests fail even without a mutation: %s", s.file, s.pattern)
		default:
			s.whole = true
		}
	}
	return nil
}

func (s *step) needsAll() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.whole
}

// step runs the tests of s against the rules in text. Unless whole is true, it loads only the rules in p.needed.
func (w *worker) step(ctx context.Context, text string, p *plan, s *step, whole bool) (verdict, error) {
	if !whole {
		text = w.source.only(text, p.needed)
	}
	if ok, err := w.passes(ctx, text, "test", "rules", "--run", s.pattern, filepath.Join(w.dir, "tests", s.file)); !ok {
		return killed, err
	}
	return survived, nil
}

// passes writes rules to the worker's rule file, runs promtool with args and reports whether promtool
// succeeded. An error means that promtool could not be run.
func (w *worker) passes(ctx context.Context, rules string, args ...string) (bool, error) {
	if err := os.WriteFile(w.rules(), []byte(rules), 0o644); err != nil {
		return false, err
	}
	err := exec.CommandContext(ctx, w.promtool, args...).Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() && ctx.Err() == nil {
		return false, nil
	}
	return err == nil, err
}
