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
	os.Exit(run(os.Args[1:], cli.WrapIfTerminal(os.Stdout), cli.WrapIfTerminal(os.Stderr), unknownVars...))
}

// run executes a command line and returns the exit code. The first interrupt shuts the program down
// gracefully, and the second kills it. unknownVars contains warnings about unrecognised environment variables.
func run(args []string, stdout, stderr io.Writer, unknownVars ...config.Warning) int {
	kingpin.EnableFileExpansion = false // argScanner expands @file arguments instead.

	signals := []os.Signal{syscall.SIGTERM}
	if !signal.Ignored(os.Interrupt) { // Shell scripts start background jobs with SIGINT ignored.
		signals = append(signals, os.Interrupt)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	defer stop()
	context.AfterFunc(ctx, stop)
	return runContext(ctx, args, stdout, stderr, unknownVars...)
}

// command pairs a full command name, such as "check config", with the function that runs it.
type command struct {
	name string
	run  cli.Action
	// writes reports whether the flags make it act like one of commandsThatWrite. It may be nil.
	writes func() bool
}

// commandsThatWrite lists the commands that SIGHUP or a closed pipe must not kill half way. The commands serve,
// ctl and token make their own arrangements.
var commandsThatWrite = []string{"benchmark", "import", "render"}

// execute runs the command, prints its error and returns the exit code.
func (c command) execute(ctx context.Context, stdout, stderr io.Writer) int {
	first, _, _ := strings.Cut(c.name, " ")
	writesByFlag := c.writes != nil && c.writes()
	if writesByFlag || slices.Contains(commandsThatWrite, first) {
		return cli.RunWithCleanup(ctx, c.runInterruptibly, stdout, stderr)
	}
	return cli.Fail(stderr, c.runInterruptibly(ctx, stdout, stderr))
}

// commandsWithoutCleanup lists the commands that are safe to abandon at any point.
var commandsWithoutCleanup = []string{"diagnose", "explain", "top", "check", "render"}

// runInterruptibly runs the command. After a signal, a command that needs no cleanup gets a short grace period
// and is then abandoned. All other commands are allowed to finish.
func (c command) runInterruptibly(ctx context.Context, stdout, stderr io.Writer) error {
	const gracePeriod = 3 * time.Second
	if first, _, _ := strings.Cut(c.name, " "); !slices.Contains(commandsWithoutCleanup, first) {
		return c.run(ctx, stdout, stderr)
	}

	done := make(chan error, 1)
	go func() { done <- c.run(ctx, stdout, stderr) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}

	select {
	case err := <-done:
		return err
	case <-time.After(gracePeriod):
		return cli.Interrupted(ctx, errors.New("interrupted"))
	}
}

// runContext runs a command line until it finishes or ctx is cancelled. It returns a non-zero exit code if the
// output could not be written.
func runContext(ctx context.Context, args []string, stdout, stderr io.Writer, unknownVars ...config.Warning) int {
	out := cli.NewOutput(stdout)
	code := dispatch(ctx, args, out, stderr, unknownVars)
	if err := out.Err(); err != nil && code == cli.ExitOK {
		return cli.Fail(stderr, fmt.Errorf("cannot write to standard output: %w", err))
	}
	return code
}

// dispatch parses args and runs the selected command.
func dispatch(ctx context.Context, args []string, stdout, stderr io.Writer, unknownVars []config.Warning) int {
	if err := checkVariables(os.Environ()); err != nil {
		return cli.Fail(stderr, cli.UsageError(err))
	}

	app, commands := newApp(stdout, stderr)
	exitCode := -1 // kingpin sets this if it handles the command line itself, as with --help or --version.
	app.Terminate(func(code int) { exitCode = max(exitCode, code) })

	if len(args) > 0 && args[0] == "--completion-bash" { // The shell completion script passes this flag.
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
		// Print the warnings as shell comments, because the output of some ctl commands is piped to a shell.
		(&cli.Input{AsComments: true}).Print(stderr, unknownVars)
		return ctl.Run(ctx, args[1:], stdout, stderr)
	}

	name, err := cli.Parse(app, args)
	if name != "serve" || exitCode >= 0 { // The serve command logs these warnings itself.
		(&cli.Input{}).Print(stderr, unknownVars)
	}

	if exitCode >= 0 {
		return exitCode
	}
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok && pathErr.Op == "write" { // kingpin failed to print a completion script.
		return cli.Fail(stderr, err)
	}
	if err != nil {
		return cli.Fail(stderr, cli.UsageError(cmp.Or(etcdToolError(args), scanner.subcommandError(), cli.Suggest(app, err))))
	}

	for _, c := range commands {
		if c.name == name {
			return c.execute(ctx, stdout, stderr)
		}
	}
	return cli.Fail(stderr, fmt.Errorf("unknown command %q", name))
}

// newApp declares all commands with their flags.
func newApp(stdout, stderr io.Writer) (*kingpin.Application, []command) {
	app := cli.NewApp("Monitors etcd clusters: metrics for Prometheus, a status page, an API, and tools for diagnosis and benchmarks.",
		overview, examples, stdout, stderr)
	app.Version(version.Print("etcd-monitor")).VersionFlag.NoEnvar()
	app.HelpFlag.Short('h').Help("Show help. With a command, show help for that command.").NoEnvar()
	app.DefaultEnvars()

	commands := slices.Concat([]command{addServe(app), addToken(app), addVersion(app)}, addCheck(app), addBenchmark(app), addRender(app),
		addHistory(app), []command{addDiagnose(app), addExplain(app), addTop(app)}, addRemedies(app))
	addCtl(app)
	return app, commands
}

// addCtl registers the ctl command only so that it appears in the help. Its arguments bypass kingpin,
// because most of them are meant for etcdctl.
func addCtl(app *kingpin.Application) {
	cmd := app.Command("ctl", "Run any etcdctl command against a configured cluster, with safer versions of the risky ones.")
	cmd.Arg("command", "The command; etcd-monitor ctl --help lists them all.").Strings()
}
