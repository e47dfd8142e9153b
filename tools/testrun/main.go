// Command testrun runs the tests of one tier for the Makefile and decides whether the run has passed.
//
//	testrun [flags] PACKAGES -- FLAGS OF GO TEST
//
// It is stricter than go test. It also fails on a data race in a program started by a test, on a test that no
// tier or part would run, on a -run that matches no test and, with -skips, on a skipped test that is not listed.
// It never retries a test.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Println("FAIL:", err)
		os.Exit(1)
	}
}

type options struct {
	tier, otherTier, part       string
	partition                   partition // nil unless -part is set
	update, basicOnly           bool
	runPattern, runFirstPattern regexp.Regexp
	maxProcesses                int
	processPerTest, verbose     bool
	timeout                     time.Duration
	skipsFile, resultsFile      string // file paths
	packages, testFlags         []string
}

// selectsTests reports whether tests are selected by name. Otherwise, go test runs whole packages.
func (o *options) selectsTests() bool {
	return o.tier != "" || o.part != "" || o.update
}

func parse(args []string) (*options, error) {
	o := &options{}
	if i := slices.Index(args, "--"); i >= 0 {
		args, o.testFlags = args[:i], args[i+1:]
	}

	flags := flag.NewFlagSet("testrun", flag.ContinueOnError)
	flags.StringVar(&o.tier, "tier", "", "run the tests of this tier, and no others; the flags of go test then only compile them")
	flags.StringVar(&o.otherTier, "other-tier", "", "a `tier` that runs separately with the same -run, which may match its tests instead")
	flags.StringVar(&o.part, "part", "", "run only the tests of this part")
	parts := flags.String("parts", ".ci/parts.txt", "the `file` that assigns tests to parts")
	flags.BoolVar(&o.update, "update", false, "in place of -tier, run the tests that write generated files, with their flag -update")
	flags.BoolVar(&o.basicOnly, "basic", false, "with -update, only the tests that plain go test runs, which need only Go")
	flags.TextVar(&o.runPattern, "run", regexp.MustCompile(""), "with -tier, -part or -update, only the tests whose names match this `expression`")
	flags.TextVar(&o.runFirstPattern, "first", regexp.MustCompile("^$"), "with -apart, begin with the tests whose names match this `expression`")
	flags.IntVar(&o.maxProcesses, "p", 1, "with -tier, -part or -update, how many processes run at a time")
	flags.BoolVar(&o.processPerTest, "apart", false, "with -tier, one process for each test instead of each package")
	flags.DurationVar(&o.timeout, "timeout", 20*time.Minute, "the timeout of one process")
	flags.StringVar(&o.skipsFile, "skips", "", "fail for a skip that this `file` does not list")
	flags.StringVar(&o.resultsFile, "results", "", "write the outcome and the seconds of each test to this `file`")
	flags.BoolVar(&o.verbose, "v", false, "also print the output of tests that pass")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}

	o.packages = flags.Args()
	switch {
	case o.tier != "" && !slices.Contains(suite.Tiers, o.tier):
		return nil, fmt.Errorf("-tier %s: want one of %s", o.tier, strings.Join(suite.Tiers, ", "))
	case o.maxProcesses < 1:
		return nil, fmt.Errorf("-p %d: want at least 1", o.maxProcesses)
	case o.update && (o.tier != "" || o.part != ""):
		return nil, errors.New("-update selects among all tests: omit -tier and -part")
	case o.basicOnly && !o.update:
		return nil, errors.New("-basic needs -update")
	}

	var err error
	if o.part != "" {
		o.partition, err = readPartition(*parts, o.part)
	}
	return o, err
}

func run(ctx context.Context, args []string, out io.Writer) error {
	o, err := parse(args)
	if err != nil {
		return err
	}
	allowed, err := readSkips(o.skipsFile)
	if err != nil {
		return err
	}

	g := goTest{options: o, program: cmp.Or(os.Getenv("GO"), "go"), report: newReport(out, o.verbose)}
	packages, err := g.list(ctx)
	if err != nil {
		return err
	}
	if err := g.checkRunPattern(packages); err != nil {
		return err
	}

	errs := []error{g.run(ctx, packages)}
	if !o.basicOnly { // make generate has several short steps, and its result is the diff.
		g.report.summarize()
	}
	if o.resultsFile != "" {
		errs = append(errs, g.report.save(o.resultsFile))
	}
	return errors.Join(slices.Concat(errs, g.report.failures(), checkSkips(g.report, packages, allowed))...)
}
