package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/runner"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

const stepHelp = "Run one step that snapshot restore, repair quorum or diagnose has printed. " +
	"It says what it will do on this machine, checks, acts and verifies. It needs no configuration."

// exitNotDone is the exit code of a command that has not failed, but has not done what its caller may assume.
const exitNotDone = 3

type stepCommand struct {
	target       *target
	data, script string
	values       []string
	after, reads int
	dryRun, yes  bool

	password string // once it has been typed
}

func addStep(cmd *kingpin.CmdClause, t *target) cli.Action {
	s := &stepCommand{target: t}
	cmd.Arg("STEP", "The step, as it was printed.").StringVar(&s.data)
	cmd.Arg("NAME=VALUE", "A confirmation, or a value that the plan cannot know. The step says which it needs.").StringsVar(&s.values)
	cmd.Flag("dry-run", "Stop after the checks.").BoolVar(&s.dryRun)
	cmd.Flag("yes", "Confirm a change to the member list, the stop of a former member, or a script that comes twice or too early.").
		Short('y').BoolVar(&s.yes)
	cmd.Flag("after", "Exit code of the command before. Unless it is 0, the step is skipped.").PlaceHolder("$?").IntVar(&s.after)
	cmd.Flag("script", "The script that holds the step.").Hidden().StringVar(&s.script)
	cmd.Flag("reads", "Only test whether this program reads steps of that format.").Hidden().IntVar(&s.reads)
	return s.run
}

func (s *stepCommand) run(ctx context.Context, stdout, stderr io.Writer) error {
	switch {
	case s.reads == step.Format:
		return nil
	case s.reads != 0:
		return fmt.Errorf("this etcd-monitor reads steps of format %d", step.Format)
	case s.data == "":
		return cli.UsageError(errors.New("the step is missing: paste its whole line"))
	case s.after != 0:
		return errors.New("skipped, because the last command failed. To run this step anyway, first enter: true")
	}

	parsed, err := step.Parse(s.data)
	if err != nil {
		return cli.UsageError(err)
	}
	options, err := s.options(stdout, stderr)
	if err != nil {
		return err
	}

	err = runner.Run(ctx, parsed, options)
	if errors.Is(err, runner.ErrNotConfirmed) {
		err = cli.ExitError(exitNotDone, err)
	}
	return cli.UnfinishedError(cli.Interrupted(ctx, err))
}

func (s *stepCommand) options(stdout, stderr io.Writer) (o runner.Options, err error) {
	o = runner.Options{DryRun: s.dryRun, Yes: s.yes, Values: map[string]string{}, Stdout: stdout, Stderr: stderr}
	for _, argument := range s.values {
		name, value, _ := strings.Cut(argument, "=")
		if !runner.TakesValue(name) || value == "" {
			return o, cli.UsageError(fmt.Errorf("a step does not take the argument %q", argument))
		}
		o.Values[name] = value
	}

	if s.script != "" {
		o.ScriptFile, err = filepath.Abs(s.script)
	}
	o.RunCtl = func(ctx context.Context, words []string) error { return s.runCtl(ctx, words, stdout, stderr) }
	o.OpenCluster = s.openCluster
	if s.target.canPrompt() {
		o.Confirm = func(ctx context.Context) bool { return s.target.confirm(ctx, stderr) }
	}
	return o, err
}

// withTarget calls use with the target that the leading words select, and with the other words. It asks for a password
// only once, however often a step connects.
func (s *stepCommand) withTarget(words []string, use func(t *target, rest []string) error) error {
	t, rest, err := newTarget(words)
	if err != nil {
		return err
	}

	t.password = s.password
	defer func() { s.password = t.password }()
	return use(t, rest)
}

func (s *stepCommand) runCtl(ctx context.Context, words []string, stdout, stderr io.Writer) error {
	return s.withTarget(words, func(t *target, rest []string) error {
		if code := t.run(ctx, rest, stdout, stderr); code != cli.ExitOK {
			return fmt.Errorf("ctl has failed with exit code %d", code)
		}
		return nil
	})
}

func (s *stepCommand) openCluster(ctx context.Context, flags []string) (c *ops.Cluster, facts ops.Facts, err error) {
	err = s.withTarget(flags, func(t *target, rest []string) error {
		connect := command{name: "step", add: func(*kingpin.CmdClause, *target) cli.Action { return nil }}
		if _, err := connect.parse(t, rest, io.Discard, io.Discard); err != nil {
			return err
		}

		c, facts, err = t.open(ctx)
		return err
	})
	return c, facts, err
}
