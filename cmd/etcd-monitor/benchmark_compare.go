package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

func addCompare(benchmarkCmd *kingpin.CmdClause, f *benchmarkFlags) command {
	cmd := benchmarkCmd.Command("compare", "Compare a result with earlier ones that were measured with the same settings. "+
		"The exit code is 3 if it is worse.")

	var files []string
	var maxRegression float64
	var allowDifferences bool
	cmd.Arg("FILES", "Files written by --output: one or more earlier results, and then the new one.").Required().StringsVar(&files)
	cli.SetFlag(cmd, &maxRegression, "allowed", "0.05", "Maximum allowed regression in each value, as a fraction.", cli.Number).NoEnvar()
	cmd.Flag("allow-differences", "Compare the results even if they were measured with different settings.").NoEnvar().BoolVar(&allowDifferences)

	return command{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		if len(files) < 2 {
			return cli.UsageError(errors.New("compare needs at least two files: BEFORE... AFTER"))
		}
		f.settings.Warn(stderr, cli.NoEffectRule{When: true, Flags: "* !allowed !allow-differences !format", Why: "compare only reads files and prints"})

		var results []benchmark.Result
		for _, name := range files {
			report, err := textfile.Await(ctx, func() (benchmark.Report, error) { return readReport(name) })
			if err != nil {
				return err
			}
			results = append(results, benchmark.Result{Report: report, Name: name})
		}
		baseline, after := results[:len(results)-1], results[len(results)-1]

		c, err := benchmark.Compare(baseline, after, maxRegression)
		if err != nil {
			return err
		}
		if len(c.Difference) > 0 && !allowDifferences {
			return fmt.Errorf("%s and its baseline were measured with different settings (use --allow-differences to compare them anyway):\n  %s",
				after.Name, strings.Join(c.Difference, "\n  "))
		}

		if err := f.print(c, stdout); err != nil {
			return err
		}
		if c.Regressed() {
			return cli.ExitError(exitSLOMissed, fmt.Errorf("%s is worse than its baseline", after.Name))
		}
		return nil
	}}
}

// maxReportBytes limits the size of a report file. It is enough for a run lasting several days.
const maxReportBytes = 64 << 20

func readReport(name string) (benchmark.Report, error) {
	text, err := textfile.Read(name, maxReportBytes)
	if err != nil {
		return benchmark.Report{}, err
	}
	if !utf8.Valid(text) { // encoding/json would replace the bytes in silence.
		return benchmark.Report{}, fmt.Errorf("%s: invalid UTF-8: save the file as UTF-8", name)
	}
	r, err := benchmark.ReadReport(bytes.NewReader(text))
	if err != nil {
		return r, fmt.Errorf("%s: %w", name, err)
	}
	return r, nil
}
