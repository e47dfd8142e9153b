package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// goTest is how go test is called.
type goTest struct {
	program    string
	flags, env []string
	verbose    bool
	out        io.Writer
}

// selection is what one run tests.
type selection struct {
	packages []string // in the order in which they start
	tests    []string // all if empty
	favoured string   // a package, or ""
}

// run tests a selection, and prints the output as it comes. Failed tests are in the report, and
// are not an error.
func (g goTest) run(ctx context.Context, s selection) (*report, error) {
	commands, err := g.commands(ctx, s)
	if err != nil {
		return nil, err
	}

	// The race detector writes to files here. On standard error, its report would be lost if the
	// race is in a program that a test starts and kills.
	races, err := os.MkdirTemp("", "races-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(races) }()
	env := slices.Concat(os.Environ(), g.env, []string{
		fmt.Sprintf("GORACE=%s log_path='%s'", os.Getenv("GORACE"), filepath.Join(races, "race")),
	})

	r := newReport(g.out, g.verbose)
	errs := make([]error, len(commands))
	var running sync.WaitGroup
	for i, command := range commands {
		running.Go(func() { errs[i] = follow(ctx, command, env, r) })
	}
	running.Wait()
	r.flush("") // go test may have been killed.

	return r, errors.Join(append(errs, ctx.Err(), r.readRaces(races))...)
}

// commands returns one command line, or two if a favoured package runs beside others.
func (g goTest) commands(ctx context.Context, s selection) ([][]string, error) {
	test := slices.Concat([]string{g.program, "test", "-json"}, g.flags)
	if len(s.tests) > 0 {
		test = append(test, "-run", suite.Pattern(s.tests...))
	}
	if s.favoured == "" {
		return [][]string{slices.Concat(test, s.packages)}, nil
	}

	all, err := g.list(ctx, s.packages...)
	if err != nil {
		return nil, err
	}
	favoured, err := g.list(ctx, s.favoured)
	if err != nil {
		return nil, err
	}

	others := slices.DeleteFunc(slices.Clone(all), func(p string) bool { return slices.Contains(favoured, p) })
	if len(others) == 0 || len(others) == len(all) {
		return [][]string{slices.Concat(test, all)}, nil
	}
	return [][]string{slices.Concat(test, favoured), slices.Concat([]string{"nice", "-n", "10"}, test, others)}, nil
}

// list returns the import paths of packages.
func (g goTest) list(ctx context.Context, patterns ...string) ([]string, error) {
	cmd := exec.CommandContext(ctx, g.program, append([]string{"list", "-e"}, patterns...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	return strings.Fields(string(out)), nil
}

// follow runs one go test to its end, and adds its events to the report.
func follow(ctx context.Context, command, env []string, r *report) error {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // go test then removes its files.
	cmd.Env, cmd.Stderr = env, os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}

	failed := false
	for lines := bufio.NewReader(events); err == nil; {
		var line string
		line, err = lines.ReadString('\n')
		failed = r.add(line) || failed
	}

	// Exit code 1 is how go test reports failed packages. Any other end means that it has not
	// tested all of them.
	if err := cmd.Wait(); err != nil && (!failed || cmd.ProcessState.ExitCode() != 1) {
		return fmt.Errorf("go test: %w", err)
	}
	return nil
}
