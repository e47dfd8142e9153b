// Command testrun runs go test for make, and decides whether the run has passed.
//
//	testrun [flags] PACKAGES -- FLAGS OF GO TEST
//
// It prints what go test alone would have printed, why tests were skipped that a machine should
// run, and the slowest tests. It repeats a failed test only if repeat.go allows that. With
// -postpone, it leaves the long tests out and writes down their names; -rest then runs those.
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
	"slices"
	"syscall"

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
	elections, postpone, rest string // files
	favoured                  string // a package
	verbose                   bool
	packages, testFlags       []string
}

func parse(args []string) (options, error) {
	var o options
	if i := slices.Index(args, "--"); i >= 0 {
		args, o.testFlags = args[:i], args[i+1:]
	}

	flags := flag.NewFlagSet("testrun", flag.ContinueOnError)
	flags.StringVar(&o.elections, "elections", "", "`file` with the tests that may be repeated; none by default")
	flags.StringVar(&o.postpone, "postpone", "", "leave out the long tests, and list them in this `file`")
	flags.StringVar(&o.rest, "rest", "", "run the tests that -postpone has listed in this `file`, and no others")
	flags.StringVar(&o.favoured, "favour", "", "test this `package` from the start, and give all others a lower priority")
	flags.BoolVar(&o.verbose, "v", false, "also print the output of tests that pass")
	if err := flags.Parse(args); err != nil {
		return o, err
	}

	o.packages = flags.Args()
	if o.rest != "" && (o.postpone != "" || len(o.packages) > 0) {
		return o, errors.New("-rest takes its packages from the file, and postpones nothing")
	}
	return o, nil
}

func run(ctx context.Context, args []string, out io.Writer) error {
	o, err := parse(args)
	if err != nil {
		return err
	}
	repeatable, err := readElections(o.elections)
	if err != nil {
		return err
	}

	g := goTest{program: cmp.Or(os.Getenv("GO"), "go"), flags: o.testFlags, verbose: o.verbose, out: out}
	switch {
	case o.rest != "":
		return runRest(ctx, g, o, repeatable)
	case o.postpone != "":
		g.env = []string{suite.Quick + "=1"}
		if err := forgetPostponed(o.postpone); err != nil {
			return err
		}
	}

	r, err := g.run(ctx, selection{packages: o.packages, favoured: o.favoured})
	if err != nil {
		return err
	}
	r.summarize()

	if o.postpone != "" {
		if err := writePostponed(o.postpone, r); err != nil {
			return err
		}
	}
	return judge(ctx, g, r, repeatable)
}
