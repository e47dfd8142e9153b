package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// goTest runs the go command with the given options and collects the results in a report.
type goTest struct {
	*options
	program string
	report  *report
}

// list returns the packages to test, in the order of the patterns on the command line.
func (g goTest) list(ctx context.Context) ([]*testPackage, error) {
	const fields = "-json=ImportPath,Dir,TestGoFiles,XTestGoFiles"
	out, err := g.command(ctx, slices.Concat([]string{"list", fields}, g.packages)...).Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}

	var packages []*testPackage
	for listed := json.NewDecoder(bytes.NewReader(out)); listed.More(); {
		p := &testPackage{}
		if err := listed.Decode(p); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		if err := p.classifyTests(); err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
	return packages, nil
}

// run tests the packages and streams the output. A failed test is recorded in the report, not returned as an error.
func (g goTest) run(ctx context.Context, packages []*testPackage) error {
	scratch, err := os.MkdirTemp("", "testrun-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(scratch) }()

	commands, err := g.commands(ctx, packages, scratch)
	if err != nil {
		return err
	}

	// Make the race detector write to files. If it wrote to standard error, the report of a race would be
	// lost whenever the race is in a program that a test starts and kills.
	races := filepath.Join(scratch, "race")
	for _, cmd := range commands {
		cmd.Env = append(cmd.Environ(), fmt.Sprintf("GORACE=%s log_path='%s'", os.Getenv("GORACE"), races))
	}

	err = forEachCommand(ctx, commands, g.maxProcesses, g.runAndReport)
	g.report.printUnfinished() // A test that panicked, timed out or was killed sends no final event.
	return errors.Join(err, g.report.readRaces(races))
}

// commands returns the commands that run the tests. If tests are selected by name, it first compiles them
// into dir, so that the compiler never runs at the same time as a test cluster.
func (g goTest) commands(ctx context.Context, packages []*testPackage, dir string) ([]*exec.Cmd, error) {
	if !g.selectsTests() {
		return []*exec.Cmd{g.command(ctx, slices.Concat([]string{"test", "-json", g.timeoutFlag()}, g.testFlags, g.packages)...)}, nil
	}

	binaries := &testBinaries{dir: dir}
	var runs []*exec.Cmd
	position := map[*exec.Cmd]float64{} // sort key: relative position in its package (0 to 1), or -1 to run first
	for _, p := range packages {
		tests, err := g.selectTests(p, g.tier)
		if err != nil {
			return nil, err
		}
		if len(tests) == 0 {
			continue
		}
		binary := binaries.add(p.ImportPath)

		perProcess := len(tests)
		if g.processPerTest {
			perProcess = 1
		}
		for names := range slices.Chunk(tests, perProcess) {
			cmd := g.testCommand(ctx, p, binary, names)
			position[cmd] = float64(slices.Index(tests, names[0])) / float64(len(tests))
			if g.runFirstPattern.MatchString(names[0]) {
				position[cmd] = -1
			}
			runs = append(runs, cmd)
		}
		g.report.expect(p.ImportPath, tests)
	}

	if err := g.compile(ctx, binaries); err != nil {
		return nil, fmt.Errorf("compile the tests: %w", err)
	}

	// Interleave the packages to even out the CPU load, because a package's tests tend to be either all
	// CPU-heavy or all mostly idle.
	slices.SortStableFunc(runs, func(a, b *exec.Cmd) int { return cmp.Compare(position[a], position[b]) })
	return runs, nil
}

// selectTests returns the names of the package's tests in a tier that the options ask for.
func (g goTest) selectTests(p *testPackage, tier string) ([]string, error) {
	tier = cmp.Or(tier, raceTier)
	candidates := p.tiers[tier]
	if g.update {
		candidates = p.updateTests
	}

	var names []string
	for _, name := range candidates {
		if g.basicOnly && !slices.Contains(p.basicTests, name) {
			continue
		}

		inPart, err := g.inPart(tier, test{p.ImportPath, name})
		if err != nil {
			return nil, err
		}
		if inPart && g.runPattern.MatchString(name) {
			names = append(names, name)
		}
	}
	return names, nil
}

func (g goTest) inPart(tier string, t test) (bool, error) {
	if g.part == "" {
		return true, nil
	}
	part, err := g.partition.partOf(tier, t)
	return part == g.part, err
}

// testCommand returns the command that runs the named tests of a compiled package.
func (g goTest) testCommand(ctx context.Context, p *testPackage, binary string, names []string) *exec.Cmd {
	cmd := g.command(ctx, "tool", "test2json", "-t", "-p", p.ImportPath,
		binary, "-test.v=test2json", "-test.paniconexit0", g.timeoutFlag(), "-test.run="+suite.Pattern(names...))
	cmd.Dir = p.Dir

	tier := g.tier
	if g.update {
		tier = "all"
		cmd.Args = append(cmd.Args, "-update")
	}
	cmd.Env = append(cmd.Environ(), suite.TierVariable+"="+tier)
	return cmd
}

func (g goTest) timeoutFlag() string { return "-test.timeout=" + g.timeout.String() }

func (g goTest) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, g.program, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // SIGINT lets go remove its temporary files.
	cmd.Stderr = os.Stderr
	return cmd
}

// forEachCommand calls f for each command in order, with at most limit calls running concurrently.
func forEachCommand(ctx context.Context, commands []*exec.Cmd, limit int, f func(*exec.Cmd) error) error {
	errs := make([]error, len(commands))
	slots := make(chan struct{}, limit)
	var running sync.WaitGroup
	for i, cmd := range commands {
		slots <- struct{}{}
		if ctx.Err() != nil {
			break
		}
		running.Go(func() {
			errs[i] = f(cmd)
			<-slots
		})
	}

	running.Wait()
	return errors.Join(append(errs, ctx.Err())...)
}

// runAndReport runs cmd to completion and adds its events to the report.
func (g goTest) runAndReport(cmd *exec.Cmd) error {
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
		failed = g.report.add(line) || failed
	}

	// go test exits with code 1 if a package failed. Any other error means that it did not test all packages.
	if err := cmd.Wait(); err != nil && (!failed || cmd.ProcessState.ExitCode() != 1) {
		return fmt.Errorf("go test: %w", err)
	}
	return nil
}
