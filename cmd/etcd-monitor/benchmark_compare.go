package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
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
	cmd.Arg("FILES", "Files written by --output: one or more earlier results, and then the new one. "+
		"Or two directories of results that were measured in turn: the baseline's, and then the new version's.").Required().StringsVar(&files)
	cli.SetFlag(cmd, &maxRegression, "allowed", "5%", "Maximum allowed regression in each figure, such as 5% or 0.05.", parseFraction).NoEnvar()
	cmd.Flag("allow-differences", "Compare the results even if they were measured with different settings.").NoEnvar().BoolVar(&allowDifferences)

	return command{name: cmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		if len(files) < 2 {
			return cli.UsageError(errors.New("compare needs at least two files: BEFORE... AFTER"))
		}
		f.settings.Warn(stderr, cli.NoEffectRule{When: true, Flags: "* !allowed !allow-differences !format", Why: "compare only reads files and prints"})

		newest := files[len(files)-1]
		compare := compareFiles
		if slices.ContainsFunc(files, isDirectory) {
			compare = compareDirectories
		}

		c, err := compare(ctx, files, maxRegression)
		if err != nil {
			return err
		}
		if len(c.Difference) > 0 && !allowDifferences {
			return fmt.Errorf("%s and its baseline were measured with different settings (use --allow-differences to compare them anyway):\n  %s",
				newest, strings.Join(c.Difference, "\n  "))
		}

		if err := f.print(c, stdout); err != nil {
			return err
		}
		if c.Regressed() {
			return cli.ExitError(exitSLOMissed, fmt.Errorf("%s is worse than its baseline", newest))
		}
		return nil
	}}
}

func compareFiles(ctx context.Context, files []string, allowed float64) (benchmark.Comparison, error) {
	results, err := readResults(ctx, files)
	if err != nil {
		return benchmark.Comparison{}, err
	}
	return benchmark.Compare(results[:len(results)-1], results[len(results)-1], allowed)
}

func compareDirectories(ctx context.Context, dirs []string, allowed float64) (benchmark.Comparison, error) {
	if len(dirs) != 2 || slices.ContainsFunc(dirs, isFile) {
		return benchmark.Comparison{}, cli.UsageError(errors.New("compare takes either files, or exactly two directories"))
	}

	var sides [2][]benchmark.Result
	for i, dir := range dirs {
		files, err := resultFiles(dir)
		if err != nil {
			return benchmark.Comparison{}, err
		}
		if sides[i], err = readResults(ctx, files); err != nil {
			return benchmark.Comparison{}, err
		}
	}

	c, err := benchmark.CompareInTurn(sides[0], sides[1], allowed)
	if err != nil {
		return c, fmt.Errorf("%s and %s: %w", dirs[0], dirs[1], err)
	}
	return c, nil
}

func isDirectory(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir()
}

// resultFiles returns the files that a shell would find for dir/*.json.
func resultFiles(dir string) (files []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if name := entry.Name(); filepath.Ext(name) == ".json" && !strings.HasPrefix(name, ".") {
			files = append(files, filepath.Join(dir, name))
		}
	}
	return files, err
}

func readResults(ctx context.Context, files []string) ([]benchmark.Result, error) {
	var results []benchmark.Result
	for _, name := range files {
		report, err := textfile.Await(ctx, func() (benchmark.Report, error) { return readReport(name) })
		if err != nil {
			return nil, err
		}
		results = append(results, benchmark.Result{Report: report, Name: name})
	}
	return results, nil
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
