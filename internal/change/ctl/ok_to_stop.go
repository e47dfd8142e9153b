package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// ExitNotNow is the exit code of ok-to-stop for a no that waiting may turn into a yes.
const ExitNotNow = 3

const okToStopHelp = "Check whether the cluster would keep its quorum without these members. " +
	ops.NoLockNote + " Exit codes: 0 yes, 3 not now, 1 waiting cannot help."

func addOKToStop(cmd *kingpin.CmdClause, t *target) cli.Action {
	var q ops.StopQuestion
	cmd.Arg("members", "Names, IDs or peer URLs of the members to stop together. With --local, the default is this host's members.").StringsVar(&q.Members)
	cli.SetFlag(cmd, &q.Wait, "wait", "", "Wait this long for a yes, such as 5m.", cli.Duration(0)).PlaceHolder("DURATION")
	cmd.Flag("hand-over", "If one of the members is the leader, transfer leadership to a member that stays, "+
		"and check again. Transfer it back if the answer is then no. Without this flag, the leader gets a no.").
		BoolVar(&q.HandOver)
	return func(ctx context.Context, stdout, stderr io.Writer) error { return t.okToStop(ctx, q, stdout, stderr) }
}

func (t *target) okToStop(ctx context.Context, q ops.StopQuestion, stdout, stderr io.Writer) error {
	c, err := t.connect(ctx)
	if err != nil {
		return cli.Interrupted(ctx, err)
	}
	defer c.Close()

	q.Host = t.localHosts[c.Settings().Name]
	if len(q.Members) == 0 && q.Host == nil {
		return cli.UsageError(errors.New("name the members to stop, or add --local for this host's member"))
	}

	a, err := c.OKToStop(ctx, q, func(notice string) { fmt.Fprintln(stderr, "etcd-monitor: "+notice) })
	if err != nil {
		return cli.Interrupted(ctx, err)
	}

	if t.output == "json" {
		err = printJSON(stdout, a)
	} else {
		_, err = io.WriteString(stdout, formatStopAnswer(a))
	}

	switch {
	case err != nil:
		return fmt.Errorf("cannot write to standard output: %w", err)
	case a.OK:
		return nil
	case a.WaitingCanHelp:
		return cli.ExitError(ExitNotNow, errors.New(a.Reason))
	}
	return errors.New(a.Reason)
}

// formatStopAnswer leaves out the reason for a no, which is the command's error.
func formatStopAnswer(a ops.StopAnswer) string {
	text := "No, and waiting cannot help.\n"
	switch {
	case a.OK:
		text = fmt.Sprintf("Yes, %s may be stopped: %s.\n%s\n", display.List(a.Members), a.Reason, a.Note)
	case a.WaitingCanHelp:
		text = "No, not now.\n"
	}

	switch {
	case a.Leads == nil:
		return text
	case *a.Leads:
		return text + a.Leader + " is the leader.\n"
	}
	return text + "The leader is another member, " + a.Leader + ".\n"
}
