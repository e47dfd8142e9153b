package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

func addCompare(benchmarkCmd *kingpin.CmdClause, in *cli.Input) command {
	cmd := benchmarkCmd.Command("compare", "Compare two results that were measured with the same settings. The exit code is 3 if the second is worse.")

	var beforeFile, afterFile string
	var maxRegression float64
	var allowDifferences bool
	cmd.Arg("BEFORE", "Result file written by --output.").Required().StringVar(&beforeFile)
	cmd.Arg("AFTER", "Result file to compare with the first one.").Required().StringVar(&afterFile)
	cli.SetFlag(cmd, &maxRegression, "allowed", "0.05", "Maximum allowed regression in each value, as a fraction.", cli.Number).NoEnvar()
	cmd.Flag("allow-differences", "Compare the results even if they were measured with different settings.").NoEnvar().BoolVar(&allowDifferences)

	return command{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		in.Warn(stderr, cli.NoEffectRule{When: true, Flags: "* !allowed !allow-differences", Why: "compare only reads two files and prints text"})

		a, err := textfile.Await(ctx, func() (benchmark.Report, error) { return readReport(beforeFile) })
		if err != nil {
			return err
		}
		b, err := textfile.Await(ctx, func() (benchmark.Report, error) { return readReport(afterFile) })
		if err != nil {
			return err
		}

		c, err := benchmark.Compare(a, b, maxRegression)
		if err != nil {
			return err
		}
		if len(c.Difference) > 0 && !allowDifferences {
			return fmt.Errorf("%s and %s were measured with different settings (use --allow-differences to compare them anyway):\n  %s",
				beforeFile, afterFile, strings.Join(c.Difference, "\n  "))
		}

		if err := c.WriteText(stdout); err != nil {
			return err
		}
		if c.Regressed() {
			return cli.ExitError(exitSLOMissed, fmt.Errorf("%s is worse than %s", afterFile, beforeFile))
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
