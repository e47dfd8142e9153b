package ctl

import (
	"context"
	"errors"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

const repairCorruptHelp = "Compare the members' data and disarm the CORRUPT alarm if the data matches. " +
	"Otherwise, print which member differs from the majority and the command to replace it."

func declareRepairCorruptArgs(*kingpin.CmdClause, *ops.RepairCorrupt) {}

const repairNoSpaceHelp = "Repair a cluster that is rejecting writes because its database has reached the quota. " +
	"Shows which keys are using the space, then compacts, defragments and disarms the alarm."

func addRepairNoSpace(cmd *kingpin.CmdClause, t *target) cli.Action {
	change := addChangeFlags(cmd, t)
	var r ops.RepairNoSpace
	cmd.Flag("keep-revisions", "Number of revisions to keep when compacting. "+
		"Even a few large revisions may fill the quota.").Default("0").Int64Var(&r.Keep)
	addAllowOutageFlag(cmd, &r.Outage)
	addIgnoreWatchersFlag(cmd, &r.IgnoreWatchers)
	addIgnoreDiskSpaceFlag(cmd, &r.IgnoreDiskSpace)
	return func(ctx context.Context, stdout, stderr io.Writer) error {
		if r.Keep < 0 {
			return cli.UsageError(errors.New("--keep-revisions must not be negative"))
		}
		return change.planAndExecute(ctx, r, stdout, stderr)
	}
}
