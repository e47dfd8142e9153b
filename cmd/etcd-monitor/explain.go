package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"golang.org/x/term"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
	"github.com/etcd-monitor/etcd-monitor/internal/show/explain"
)

// explainFlags holds the flags and arguments of the explain command.
type explainFlags struct {
	files    []string
	format   string
	platform string
}

func addExplain(a *kingpin.Application) command {
	cmd := a.Command("explain", "Read etcd's log and report why the cluster was slow or a member failed to start, "+
		"along with a timeline and the expensive requests. No configuration or running member is required. "+
		"Exit codes: 0 the log was read, 1 the log is unreadable or contains no etcd log lines or errors, 2 invalid flags.")
	f := &explainFlags{}
	cli.SetFlag(cmd, &f.format, "format", "text", "Output format: text, markdown or json.", cli.OneOf(explain.Formats...)).NoEnvar()
	cli.SetFlag(cmd, &f.platform, "platform", "", "Platform that runs the members, used to tailor suggested commands. "+
		"By default, it is inferred from the logs if possible.",
		cli.OneOf(platform.Names()...))
	cmd.Arg("file", "Member logs from one cluster, optionally compressed with gzip, zstd or bzip2. "+
		"With no file, or with -, standard input is read. "+
		"If no file is given and standard input is a terminal, the log of the etcd on this host is read instead.").StringsVar(&f.files)
	return command{name: cmd.FullCommand(), run: f.run}
}

func (f *explainFlags) run(ctx context.Context, stdout, stderr io.Writer) error {
	report, err := f.read(ctx, stderr)
	if err != nil {
		return err
	}

	if err := explain.Write(stdout, f.format, report); err != nil {
		return fmt.Errorf("cannot write to standard output: %w", err)
	}
	return nil
}

func (f *explainFlags) read(ctx context.Context, stderr io.Writer) (logs.Report, error) {
	analysis := logs.New(time.Now())
	analysis.Site.Name = platform.Name(f.platform)
	switch {
	case len(f.files) > 0:
		return readLogs(ctx, analysis, f.files, stderr)
	case !term.IsTerminal(int(os.Stdin.Fd())):
		return readLogs(ctx, analysis, []string{"-"}, stderr)
	}

	const hint = "Specify a log file, or pipe a log into this command: journalctl -u etcd | etcd-monitor explain"
	localHost := local.Look(ctx)
	hosts := cli.Clusters(ctx, localHost)
	if len(hosts) == 0 {
		return logs.Report{}, cli.UsageError(fmt.Errorf("%w. %s", cli.NoMemberError(localHost), hint))
	}

	m := hosts[0].Members[0]
	if f.platform == "" {
		analysis.Site = m.Site
	}
	report, err := analyseMemberLogs(ctx, analysis, local.Recent, hosts[0].Members...)
	switch {
	case err != nil && report.Summary == "":
		return report, fmt.Errorf("cannot read the log of %s: %w. %s", m.Describe(), err, hint)
	case err != nil:
		fmt.Fprintf(stderr, "%scannot read part of the log of %s: %v\n", cli.WarningPrefix, m.Describe(), err)
	}

	fmt.Fprintf(stderr, "etcd-monitor: reading the log of %s on this host\n", m.Describe())
	for _, d := range hosts[0].Doubts() {
		fmt.Fprintln(stderr, cli.WarningPrefix+d.Text)
	}
	for _, other := range hosts[1:] {
		fmt.Fprintf(stderr, "%sskipping the log of %s, which belongs to another cluster\n", cli.WarningPrefix, other.Members[0].Describe())
	}
	return report, nil
}

// readLogs analyses the named log files. It shows progress if stderr is a terminal.
func readLogs(ctx context.Context, analysis *logs.Analysis, names []string, stderr io.Writer) (logs.Report, error) {
	// The analysis uses a bounded amount of memory, but the default GC setting would let the heap grow to twice
	// that size.
	previousGCPercent := debug.SetGCPercent(30)
	defer debug.SetGCPercent(previousGCPercent)

	total, err := sizeOfLogs(names)
	if err != nil {
		return logs.Report{}, err
	}
	progress := &explain.Progress{Total: total}
	if cli.IsTerminal(stderr) {
		stop := progress.Show(cli.Direct(stderr), time.Second)
		defer stop()
	}

	// A read from a pipe cannot be interrupted, so Await abandons it if ctx is cancelled.
	report, err := textfile.Await(ctx, func() (logs.Report, error) { return analyseLogs(ctx, analysis, names, progress) })
	if err != nil {
		return logs.Report{}, cli.Interrupted(ctx, err)
	}
	return report, nil
}

// isStandardInput reports whether a file argument refers to standard input.
func isStandardInput(name string) bool { return name == "-" || name == "" }

// sizeOfLogs returns the total size of the files, or 0 if it is unknown. It also rejects invalid file names up
// front, because reading the logs can take a long time.
func sizeOfLogs(names []string) (int64, error) {
	var total int64
	var seenFiles []os.FileInfo
	sizeKnown := true
	for _, name := range names {
		info, err := os.Stat(name)
		if isStandardInput(name) {
			name = logs.StandardInput
			info, err = os.Stdin.Stat()
		}
		if err != nil {
			return 0, fmt.Errorf("%s: %w", name, textfile.Reason(err))
		}
		if info.IsDir() {
			return 0, fmt.Errorf("%s is a directory: specify the log files in it", name)
		}

		for _, other := range seenFiles {
			if os.SameFile(info, other) {
				return 0, cli.UsageError(fmt.Errorf("%s is specified twice: remove the duplicate so that its lines are counted only once", name))
			}
		}
		seenFiles = append(seenFiles, info)
		total, sizeKnown = total+info.Size(), sizeKnown && info.Mode().IsRegular()
	}

	if !sizeKnown {
		return 0, nil
	}
	return total, nil
}

func analyseLogs(ctx context.Context, analysis *logs.Analysis, names []string, progress *explain.Progress) (logs.Report, error) {
	read := func(name string) error {
		if isStandardInput(name) {
			return analysis.Read(logs.StandardInput, progress.Count(ctx, os.Stdin))
		}

		file, err := os.Open(name)
		if err != nil {
			return fmt.Errorf("%s: %w", name, textfile.Reason(err))
		}
		defer file.Close()
		return analysis.Read(name, progress.Count(ctx, file))
	}

	for _, name := range names {
		if err := cmp.Or(read(name), context.Cause(ctx)); err != nil {
			return logs.Report{}, err
		}
	}
	return analysis.Report()
}
