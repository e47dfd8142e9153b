// Command etcd-monitor monitors etcd clusters: it exports metrics for Prometheus, serves
// a status page and an API, and has tools for diagnosis and benchmarks.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

func main() {
	ownsProcess = true
	trimVariables()
	ctl.RunAsEtcdctl()
	if info, ok := debug.ReadBuildInfo(); ok {
		completeVersion(info)
	}
	kingpin.ManPageTemplate = manPage(kingpin.ManPageTemplate)

	forwardGRPCLog()
	var unknownVars []config.Warning
	if !slices.Contains(os.Args, "--completion-bash") {
		unknownVars = unknownVariables(os.Environ())
	}
	os.Exit(run(os.Args[1:], cli.OnScreen(os.Stdout), cli.OnScreen(os.Stderr), unknownVars...))
}

// run is the whole program. The first interrupt shuts it down gracefully, the second kills
// it. unknownVars are the warnings about variables that no command has.
func run(args []string, stdout, stderr io.Writer, unknownVars ...config.Warning) int {
	kingpin.EnableFileExpansion = false // argScanner expands @file arguments instead.

	signals := []os.Signal{syscall.SIGTERM}
	if !signal.Ignored(os.Interrupt) { // as it is in background jobs of a script
		signals = append(signals, os.Interrupt)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	defer stop()
	context.AfterFunc(ctx, stop)
	return runContext(ctx, args, stdout, stderr, unknownVars...)
}

// verb is a command with its full name in kingpin.
type verb struct {
	name string
	run  cli.Action
}

// nothingToUndo are the commands that leave nothing to be cleaned up if they are cut short.
var nothingToUndo = []string{"diagnose", "explain", "top", "check", "render"}

// promptly runs the command. One with nothing to undo is not awaited for long after a signal, whatever keeps it busy.
func (v verb) promptly(ctx context.Context, stdout, stderr io.Writer) error {
	const grace = 3 * time.Second
	if first, _, _ := strings.Cut(v.name, " "); !slices.Contains(nothingToUndo, first) {
		return v.run(ctx, stdout, stderr)
	}

	done := make(chan error, 1)
	go func() { done <- v.run(ctx, stdout, stderr) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}

	select {
	case err := <-done:
		return err
	case <-time.After(grace):
		return cli.Interrupted(ctx, errors.New("interrupted"))
	}
}

// runContext runs a command line until ctx ends. It fails if the output could not be written.
func runContext(ctx context.Context, args []string, stdout, stderr io.Writer, unknownVars ...config.Warning) int {
	out := cli.NewOutput(stdout)
	code := dispatch(ctx, args, out, stderr, unknownVars)
	if err := out.Err(); err != nil && code == cli.ExitOK {
		return cli.Fail(stderr, fmt.Errorf("cannot write to standard output: %w", err))
	}
	return code
}

// dispatch runs the command that args name.
func dispatch(ctx context.Context, args []string, stdout, stderr io.Writer, unknownVars []config.Warning) int {
	if err := checkVariables(os.Environ()); err != nil {
		return cli.Fail(stderr, cli.UsageError(err))
	}

	app, verbs := newApp(stdout, stderr)
	ended := -1 // set if there is nothing left to do, as after --help or --version
	app.Terminate(func(code int) { ended = max(ended, code) })

	if len(args) > 0 && args[0] == "--completion-bash" { // from the script that --help names
		_, err := fmt.Fprintln(stdout, strings.Join(complete(app, args[1:]), "\n"))
		return cli.Fail(stderr, err)
	}

	scanner := newArgScanner(app.Model())
	args, err := scanner.normalize(ctx, args)
	switch {
	case err != nil && errors.Is(err, context.Cause(ctx)):
		return cli.Fail(stderr, err)
	case err != nil:
		return cli.Fail(stderr, cli.UsageError(err))
	case len(args) > 0 && args[0] == "ctl":
		(&cli.Input{AsComments: true}).Print(stderr, unknownVars) // The output of some commands is piped to a shell.
		return ctl.Run(ctx, args[1:], stdout, stderr)
	}

	name, err := cli.Parse(app, args)
	if name != "serve" || ended >= 0 { // serve has them in its log
		(&cli.Input{}).Print(stderr, unknownVars)
	}

	if ended >= 0 {
		return ended
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok && failed.Op == "write" { // kingpin prints its scripts itself
		return cli.Fail(stderr, err)
	}
	if err != nil {
		return cli.Fail(stderr, cli.UsageError(cmp.Or(etcdToolError(args), scanner.subcommandError(), cli.Suggest(app, err))))
	}

	for _, v := range verbs {
		if v.name == name {
			return cli.Fail(stderr, v.promptly(ctx, stdout, stderr))
		}
	}
	return cli.Fail(stderr, fmt.Errorf("unknown command %q", name))
}

// newApp declares all commands with their flags.
func newApp(stdout, stderr io.Writer) (*kingpin.Application, []verb) {
	app := cli.NewApp("Monitors etcd clusters: metrics for Prometheus, a status page, an API, and tools for diagnosis and benchmarks.",
		overview, examples, stdout, stderr)
	app.Version(version.Print("etcd-monitor")).VersionFlag.NoEnvar()
	app.HelpFlag.Short('h').Help("Show help. With a command, show help for that command.").NoEnvar()
	app.DefaultEnvars()

	verbs := slices.Concat([]verb{addServe(app), addToken(app), addVersion(app)}, addCheck(app), addBenchmark(app), addRender(app),
		addHistory(app), []verb{addDiagnose(app), addExplain(app), addTop(app)}, addRemedies(app))
	addCtl(app)
	return app, verbs
}

// addCtl adds ctl to the program's help. Kingpin does not parse its arguments,
// because most of them are for etcdctl.
func addCtl(app *kingpin.Application) {
	cmd := app.Command("ctl", "Run any etcdctl command against a configured cluster, with safer versions of the risky ones.")
	cmd.Arg("command", "The command; etcd-monitor ctl --help lists them all.").Strings()
}
