// Command mutate measures how thoroughly the alerting rules are tested. It makes one change to a rule file (a
// number, a comparison, a duration, a matcher, a label or operator of an aggregation, a set operator or a
// severity) and runs promtool's unit tests against the resulting mutant. If no test fails, the mutant
// survives, which reveals a gap in the tests.
//
//	mutate rules/*.rules.yml
//
// It runs every file that loads the rule file and is in the tests directory next to it. Mutants that behave
// the same as the original are listed in tests/equivalent.txt, each with a reason. The exit code is 1 if too
// few mutants are killed or if that list is out of date.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
)

type options struct {
	promtool         string
	minKilledPercent float64 // minimum percentage of mutants killed
	workers          int
	ruleFilter       *regexp.Regexp // mutate only rules whose names match
	quick            bool           // skip tests that query alerts without naming them
	files            []string
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run executes the command and returns its exit code.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	o, err := parse(args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}
	if err != nil {
		fmt.Fprintln(stderr, "mutate:", err)
		return 2
	}
	if o.promtool == "" {
		if o.promtool, err = pinnedPromtool(ctx, stderr); err != nil {
			fmt.Fprintln(stderr, "mutate:", err)
			return 1
		}
	}
	ok, err := testAllMutants(ctx, o, stdout, stderr)
	if err != nil {
		fmt.Fprintln(stderr, "mutate:", err)
		return 1
	}
	if !ok {
		return 1
	}
	return 0
}

func parse(args []string, stderr io.Writer) (options, error) {
	var o options
	flags := flag.NewFlagSet("mutate", flag.ContinueOnError)
	flags.SetOutput(stderr)
	flags.StringVar(&o.promtool, "promtool", "", "path of promtool; default: the pinned version")
	flags.Float64Var(&o.minKilledPercent, "want", 95, "minimum percentage of mutants that the tests must kill")
	flags.IntVar(&o.workers, "j", 2, "number of mutants to test concurrently")
	only := flags.String("only", "", "mutate only rules whose names match this regular expression")
	flags.BoolVar(&o.quick, "quick", false, "skip tests that query alerts without naming them: they are slow and kill few mutants; the score is then a lower bound")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	var err error
	if o.ruleFilter, err = regexp.Compile(*only); err != nil {
		return o, fmt.Errorf("-only: %w", err)
	}
	if o.files = flags.Args(); len(o.files) == 0 {
		return o, errors.New("no rule files given")
	}
	if o.workers < 1 {
		return o, errors.New("-j must be 1 or more")
	}
	return o, nil
}

// pinnedPromtool returns the path of the promtool version that this repository pins. The first call builds promtool,
// which takes minutes.
func pinnedPromtool(ctx context.Context, stderr io.Writer) (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; ; dir = filepath.Dir(dir) {
		script := filepath.Join(dir, "tools", "build.sh")
		if _, err := os.Stat(script); err == nil {
			cmd := exec.CommandContext(ctx, script, "promtool")
			cmd.Stderr = stderr
			out, err := cmd.Output()
			if err != nil {
				return "", fmt.Errorf("%s promtool: %w", script, err)
			}
			return strings.TrimSpace(string(out)), nil
		}
		if dir == filepath.Dir(dir) {
			return "", errors.New("tools/build.sh not found in any parent directory: set -promtool")
		}
	}
}
