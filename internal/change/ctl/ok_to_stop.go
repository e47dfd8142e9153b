package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// ExitNotNow is the exit code of ok-to-stop for a no that waiting may turn into a yes.
const ExitNotNow = 3

const okToStopHelp = "Check whether the cluster would keep its quorum without these members. " +
	noLockNote + " Exit codes: 0 yes, 3 not now, 1 waiting cannot help."

const noLockNote = "This only reads and is no lock: two callers at the same time can both get a yes."

// OKToStopResult is the JSON output of the ok-to-stop command.
type OKToStopResult struct {
	ops.StopAnswer

	Note string `json:"note"`
}

type okToStop struct {
	target  *target
	members []string
	wait    time.Duration
}

func addOKToStop(cmd *kingpin.CmdClause, t *target) cli.Action {
	o := &okToStop{target: t}
	cmd.Arg("members", "Names, IDs or peer URLs of the members to stop together. With --local, the default is this host's members.").StringsVar(&o.members)
	cli.SetFlag(cmd, &o.wait, "wait", "", "Wait this long for a yes, such as 5m.", cli.Duration(0)).PlaceHolder("DURATION")
	return o.run
}

func (o *okToStop) run(ctx context.Context, stdout, stderr io.Writer) error {
	if len(o.members) == 0 && !o.target.local {
		return cli.UsageError(errors.New("name the members to stop, or add --local for this host's member"))
	}
	c, err := o.target.connect(ctx)
	if err != nil {
		return cli.Interrupted(ctx, err)
	}
	defer c.Close()

	announced := false
	a, err := c.OKToStop(ctx, o.names, o.wait, func(a ops.StopAnswer) {
		if !announced && ctx.Err() == nil {
			announced = true
			fmt.Fprintf(stderr, "etcd-monitor: waiting up to %s: %s\n", o.wait, a.Reason)
		}
	})
	if err != nil {
		return cli.Interrupted(ctx, errors.New("interrupted without a yes"))
	}

	if o.target.output == "json" {
		err = printJSON(stdout, OKToStopResult{a, noLockNote})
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

// names returns the members on the command line, or else those of this host.
func (o *okToStop) names(v *cluster.Verdict) (names []string, _ error) {
	if len(o.members) > 0 {
		return o.members, nil
	}

	here := o.target.localHosts[v.Cluster]
	if here == nil { // In a batch, the cluster is the batch's.
		return nil, errors.New("--local has found no member: name the members to stop")
	}
	for _, m := range here.Members {
		listed := here.Identify(m, v).Live
		if listed == nil {
			return nil, fmt.Errorf("%s was not found in the member list: name the members to stop", m.Describe())
		}
		names = append(names, listed.ID.String())
	}
	return names, nil
}

// formatStopAnswer leaves out the reason for a no, which is the command's error.
func formatStopAnswer(a ops.StopAnswer) string {
	text := "No, and waiting cannot help.\n"
	switch {
	case a.OK:
		text = fmt.Sprintf("Yes, %s may be stopped: %s.\n%s\n", display.List(a.Members), a.Reason, noLockNote)
	case a.WaitingCanHelp:
		text = "No, not now.\n"
	}

	switch {
	case a.Leads == nil:
		return text
	case *a.Leads:
		return text + a.Leader + " is the leader, so stopping it changes the leader.\n"
	}
	return text + "The leader is another member, " + a.Leader + ".\n"
}
