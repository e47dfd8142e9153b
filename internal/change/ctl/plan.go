package ctl

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// changeFlags holds the flags shared by all commands that change a cluster.
type changeFlags struct {
	target *target
	dryRun bool
	yes    bool
	// countKeys counts the keys that are still missing after the run. Only undelete sets it.
	countKeys func(finished bool) *ops.KeyResult
}

func addChangeFlags(cmd *kingpin.CmdClause, t *target) *changeFlags {
	f := &changeFlags{target: t}
	cmd.Flag("dry-run", "Print the plan without changing anything.").BoolVar(&f.dryRun)
	cmd.Flag("yes", "Execute the plan without asking for confirmation.").Short('y').BoolVar(&f.yes)
	return f
}

// plannedCommand returns the setup function for a command that plans and executes an operation of type O. declare
// adds the operation's flags and arguments.
func plannedCommand[O ops.Operation](declare func(*kingpin.CmdClause, *O)) func(*kingpin.CmdClause, *target) cli.Action {
	return func(cmd *kingpin.CmdClause, t *target) cli.Action {
		change, o := addChangeFlags(cmd, t), new(O)
		declare(cmd, o)
		return func(ctx context.Context, stdout, stderr io.Writer) error {
			return change.planAndExecute(ctx, *o, stdout, stderr)
		}
	}
}

// withTrustFlag adds the --trust flag to a command that compares the members' data.
func withTrustFlag(add func(*kingpin.CmdClause, *target) cli.Action) func(*kingpin.CmdClause, *target) cli.Action {
	return func(cmd *kingpin.CmdClause, t *target) cli.Action {
		cmd.Flag("trust", "Treat this member's data as correct if no majority of members has identical data. "+
			"Data that exists only on other members will be lost.").
			PlaceHolder("MEMBER").StringVar(&t.trustedMember)
		return add(cmd, t)
	}
}

// defaultToYes makes --yes the default, because etcdctl does not ask for confirmation and scripts rely on that.
func defaultToYes(cmd *kingpin.CmdClause) { cmd.GetFlag("yes").Default("true") }

// planAndExecute plans an operation, prints the plan, and executes it if it is confirmed.
func (f *changeFlags) planAndExecute(ctx context.Context, o ops.Operation, stdout, stderr io.Writer) error {
	c, facts, err := f.target.open(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	p := c.Plan(ctx, o, facts, func(err error) {
		_, _ = fmt.Fprintf(stderr, "etcd-monitor: the list of the largest key prefixes is incomplete: %s\n", err)
	})
	return f.execute(ctx, c, o, p, stdout, stderr)
}

func (f *changeFlags) execute(ctx context.Context, c *ops.Cluster, o ops.Operation, p ops.Plan, stdout, stderr io.Writer) error {
	asJSON := f.target.output == "json"
	text := stdout
	if f.target.output == "protobuf" && ops.HasResponse(o) {
		text = stderr // stdout must contain only the protobuf message
	}

	if !asJSON && len(p.Refusals) > 0 {
		return f.target.printRefusal(text, stderr, &p)
	}
	if !asJSON {
		if err := printPlan(text, &p); err != nil {
			return fmt.Errorf("cannot write to standard output: %w", err)
		}
	}
	ask := p.Allowed() && !f.dryRun && !f.yes
	if ask && asJSON && f.target.canPrompt() { // The JSON comes only after the prompt, so first show the plan as text.
		if err := printPlan(stderr, &p); err != nil {
			return fmt.Errorf("cannot write to standard error: %w", err)
		}
	}

	var result *ops.Result
	var err error
	switch {
	case len(p.Refusals) > 0:
		err = ops.Refused{Plan: p}
	case len(p.Steps) == 0 || f.dryRun:
	case ask && !f.target.confirm(ctx, stderr):
		err = f.target.notConfirmedError()
	default:
		result, err = f.runPlan(ctx, c, o, p, text, stderr)
	}

	outcome := Outcome{Plan: p, Result: result}
	if f.countKeys != nil && !f.dryRun && (err == nil || result != nil) {
		outcome.Keys = f.countKeys(err == nil)
		err = cmp.Or(err, missingKeysError(outcome.Keys))
	}

	var response *ops.Response
	if err == nil && !f.dryRun {
		response = c.Response(o, p, result)
	}
	if asJSON {
		return errors.Join(err, printJSON(stdout, outcome.withResponse(response, f.target.hex)))
	}
	if outcome.Keys != nil {
		printKeyResult(text, p.Keys, outcome.Keys)
	}
	if result != nil && err == nil {
		printResult(text, result)
	}
	return errors.Join(err, printResponse(stdout, f.target.output, response))
}

// runPlan executes a plan and prints its progress.
func (f *changeFlags) runPlan(
	ctx context.Context, c *ops.Cluster, o ops.Operation, p ops.Plan, text, stderr io.Writer,
) (*ops.Result, error) {
	asJSON := f.target.output == "json"
	if asJSON && p.Keys != nil {
		printResumeCommand(stderr, p.Keys) // Print it now, because the final JSON never appears if we are killed.
	}

	printSteps, printProgress := stepPrinter(text), progressPrinter(stderr)
	r, err := c.Run(ctx, o, p, func(r ops.Result) {
		if !asJSON {
			printSteps(r)
		}
		printProgress(r)
	})
	if r.State == ops.Cancelled {
		err = errors.New(r.Error)
	}
	return &r, cli.UnfinishedError(err)
}

// printJSON prints v as indented JSON.
func printJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// printRefusal prints a refused plan and returns an error that is marked as already printed. The reason for
// the refusal goes only to stderr, ahead of the advice that refers to it. A connection or login failure is
// printed even before the plan, because it is unrelated to the operation.
func (t *target) printRefusal(w, stderr io.Writer, p *ops.Plan) error {
	before, after := formatPlan(p)+"  Refused: nothing was changed.\n", formatAdvice(p)
	if t.cannotConnect {
		before, after = "", before+after
	}

	refused := ops.Refused{Plan: *p}
	if _, err := io.WriteString(w, before); err != nil {
		return errors.Join(refused, fmt.Errorf("cannot write to standard output: %w", err))
	}
	cli.Fail(stderr, refused)

	if _, err := io.WriteString(w, after); err != nil {
		return fmt.Errorf("cannot write to standard output: %w", err)
	}
	return cli.LoggedError(refused)
}

// stepPrinter returns a function that prints a line for each completed step.
func stepPrinter(w io.Writer) func(ops.Result) {
	printed, awaited := 0, false
	return func(r ops.Result) {
		for ; printed < len(r.Steps) && r.Steps[printed].State != ops.Running; printed++ {
			printStep(w, printed+1, &r.Steps[printed])
		}
		if n := len(r.Steps); n > printed && r.Steps[n-1].Action == ops.AwaitMember && !awaited {
			awaited = true
			_, _ = fmt.Fprintf(w, "  %d. waiting for you to start %s\n", n, r.Steps[n-1].Member)
		}
	}
}

func printStep(w io.Writer, number int, s *ops.StepResult) {
	text := "done in " + display.Seconds(s.Took)
	switch s.State {
	case ops.Needless:
		text = "no longer needed"
	case ops.Failed:
		text = "failed" // The reason is printed to stderr afterwards.
	case ops.Cancelled:
		text = "cancelled"
	}
	if s.Keys != nil {
		text += describeKeyCounts(s.Keys)
	}
	if s.Gained != nil {
		text += ", freed " + display.Bytes(float64(*s.Gained))
	}
	if s.OwnClients != nil {
		text += "; its clients waited up to " + display.Seconds(*s.OwnClients)
	}
	if s.OtherClients != nil {
		text += ", those of other members up to " + display.Seconds(*s.OtherClients)
	}
	if s.Warning != "" {
		text += ". Warning: " + s.Warning
	}
	_, _ = fmt.Fprintf(w, "  %d. %s: %s\n", number, strings.TrimSpace(s.Member+" "+strings.ReplaceAll(string(s.Action), "_", " ")), text)
}

func printResult(w io.Writer, r *ops.Result) {
	text := "Done in " + display.Seconds(r.Took)
	if r.Gained > 0 {
		text += ": " + display.Bytes(float64(r.Gained)) + " freed"
	}
	_, _ = fmt.Fprintln(w, text+".")
}
