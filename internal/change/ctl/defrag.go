package ctl

import (
	"context"
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const defragHelp = "Defragment the members' databases to free disk space, one member at a time. Prints the plan first. " +
	"A member does not serve requests while it is being defragmented. " +
	"For this reason, learners and unhealthy members are skipped, the leader goes last, " +
	"each member must catch up before the next one starts, and any problem stops the operation."

func addDefrag(cmd *kingpin.CmdClause, t *target) cli.Action {
	change := addChangeFlags(cmd, t)
	var d ops.Defragment
	var own config.Defragment
	cmd.Arg("member", "Member names or IDs. Default: all members.").StringsVar(&d.Members)
	cli.SetFlag(cmd, &own.MinGain, "min-gain", "", "Skip a member if less than this much space would be freed, such as 100MiB. "+
		"(maintenance.defragment.min_gain)", config.ParseSize).PlaceHolder("SIZE")
	cli.SetFlag(cmd, &own.MinQuotaShare, "min-quota-share", "", "Skip members whose database uses less than this fraction of the quota, from 0 to 1. (maintenance.defragment.min_quota_share)", parseFraction).PlaceHolder("FRACTION")
	cli.SetFlag(cmd, &own.Hours, "hours", "", "Run only during these hours, such as 22:00-05:30. (maintenance.defragment.hours)",
		config.ParseHours).PlaceHolder("HOURS")
	cli.SetFlag(cmd, &own.Pause, "pause", "", "Pause between members. (maintenance.defragment.pause)", cli.Duration(0)).PlaceHolder("10s")
	cmd.Flag("scheduled", "For a timer or a CronJob: succeed without acting outside the allowed hours or beside another operation, "+
		"and wait up to ten minutes for a backup to end.").BoolVar(&d.Scheduled)
	addAllowOutageFlag(cmd, &d.Outage)
	addIgnoreDiskSpaceFlag(cmd, &d.IgnoreDiskSpace)

	return func(ctx context.Context, stdout, stderr io.Writer) error {
		file, err := t.config(ctx)
		if err != nil {
			return err
		}

		d.Defragment = file.Defragment()
		if t.Has("min-gain") {
			d.MinGain = own.MinGain
		}
		if t.Has("min-quota-share") {
			d.MinQuotaShare = own.MinQuotaShare
		}
		if t.Has("hours") {
			d.Hours = own.Hours
		}
		if t.Has("pause") {
			d.Pause = own.Pause
		}

		if d.Scheduled {
			return change.defragOnSchedule(ctx, d, stdout, stderr)
		}
		return change.planAndExecute(ctx, d, stdout, stderr)
	}
}

// defragOnSchedule is like planAndExecute, but fails only if somebody has to look at the cluster.
func (f *changeFlags) defragOnSchedule(ctx context.Context, d ops.Defragment, stdout, stderr io.Writer) error {
	c, facts, err := f.target.open(ctx)
	if err != nil {
		return err
	}
	defer c.Close()

	if !c.Settings().ScheduledDefrag {
		_, _ = fmt.Fprintln(stderr, "etcd-monitor: for an alert if this job keeps failing, set scheduled_defrag for the cluster in the exporter's configuration")
	}

	const leftForLater = "etcd-monitor: left for the next run: %v\n"
	p := d.Plan(facts)
	if why := c.ReasonToSkip(ctx, d, &facts); why != nil {
		_, _ = fmt.Fprintf(stderr, leftForLater, why)
		if f.target.output != "json" {
			return nil
		}
		p.Refusals = []string{why.Error()}
		return printJSON(stdout, Outcome{Plan: p})
	}

	err = f.execute(ctx, c, d, p, stdout, stderr)
	if ops.IsPostponed(err) {
		_, _ = fmt.Fprintf(stderr, leftForLater, err)
		return nil
	}
	return err
}

func addAllowOutageFlag(cmd *kingpin.CmdClause, to *bool) {
	cmd.Flag("allow-outage", "Accept an outage for all clients. "+
		"An outage is unavoidable in clusters with one or two voting members, "+
		"or if members have failed while the NOSPACE alarm is active.").BoolVar(to)
}

func addIgnoreDiskSpaceFlag(cmd *kingpin.CmdClause, to *bool) {
	cmd.Flag("ignore-disk-space", "Defragment the member on this host even if --local finds that the copy of its data does not fit on its disk. "+
		"A full disk stops the member.").BoolVar(to)
}

// parseFraction parses a fraction between 0 and 1.
func parseFraction(s string) (float64, error) {
	v, err := cli.Number(s)
	if err == nil && v > 1 {
		err = fmt.Errorf("%s must be between 0 and 1", s)
	}
	return v, err
}
