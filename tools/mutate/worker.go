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
	*harness
	dir string
}

func (w *worker) ruleFilePath() string { return filepath.Join(w.dir, w.source.fileName()) }

// testMutant runs the tests against a mutant, stopping at the first failure, and returns the verdict.
func (w *worker) testMutant(ctx context.Context, m *mutant) (verdict, error) {
	p := w.plans[m.rule]
	if ok, err := w.runPromtool(ctx, w.source.keepOnly(m.text(), p.needed), "check", "rules", "--lint=none", w.ruleFilePath()); !ok {
		return invalid, err
	}
	for _, s := range p.orderedSteps() {
		whole := s.needsAll()
		v, err := w.runStep(ctx, m.text(), p, s, whole)
		if err == nil && v == killed {
			err = w.verifyBaseline(ctx, p, s)
		}
		if err == nil && s.needsAll() != whole {
			v, err = w.runStep(ctx, m.text(), p, s, true)
		}
		if err != nil {
			return invalid, err
		}
		if v == killed {
			p.moveToFront(s)
			return killed, nil
		}
	}
	return survived, nil
}

// verifyBaseline checks that the tests of a failed step pass without a mutation. It first tries them with only the
// rules in p.needed. If that fails, it marks the step as needing all rules and tries again.
func (w *worker) verifyBaseline(ctx context.Context, p *plan, s *step) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.baselineVerified {
		v, err := w.runStep(ctx, w.source.text, p, s, s.needsAllRules)
		switch {
		case err != nil:
			return err
		case v == survived:
			s.baselineVerified = true
		case s.needsAllRules:
			return fmt.Errorf("%s: tests fail even without a mutation: %s", s.file, s.pattern)
		default:
			s.needsAllRules = true
		}
	}
	return nil
}

func (s *step) needsAll() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.needsAllRules
}

// runStep runs the tests of s against the rules in text. Unless whole is true, it loads only the rules in p.needed.
func (w *worker) runStep(ctx context.Context, text string, p *plan, s *step, whole bool) (verdict, error) {
	if !whole {
		text = w.source.keepOnly(text, p.needed)
	}
	if ok, err := w.runPromtool(ctx, text, "test", "rules", "--run", s.pattern, filepath.Join(w.dir, "tests", s.file)); !ok {
		return killed, err
	}
	return survived, nil
}

// runPromtool writes rules to the worker's rule file, runs promtool with args and reports whether promtool
// succeeded. An error means that promtool could not be run.
func (w *worker) runPromtool(ctx context.Context, rules string, args ...string) (bool, error) {
	if err := os.WriteFile(w.ruleFilePath(), []byte(rules), 0o644); err != nil {
		return false, err
	}
	err := exec.CommandContext(ctx, w.promtool, args...).Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() && ctx.Err() == nil {
		return false, nil
	}
	return err == nil, err
}
