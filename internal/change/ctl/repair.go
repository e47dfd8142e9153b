package ctl

import (
	"context"
	"errors"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

const repairCorruptHelp = "Compare the data of the members, and disarm the alarm CORRUPT if they are the same. " +
	"Otherwise, prints which member differs from the majority, and the command that replaces it."

func repairCorrupt(*kingpin.CmdClause, *ops.RepairCorrupt) {}

const repairNoSpaceHelp = "Repair a cluster that rejects writes because its database quota is full. " +
	"Shows which keys use the space, then compacts, defragments and disarms the alarm."

func addRepairNoSpace(cmd *kingpin.CmdClause, t *target) cli.Action {
	change := addChange(cmd, t)
	var r ops.RepairNoSpace
	cmd.Flag("keep-revisions", "Number of revisions to keep when compacting. Even a few large ones may fill the quota.").Default("0").Int64Var(&r.Keep)
	addOutage(cmd, &r.Outage)
	addIgnoreWatchers(cmd, &r.Behind)
	return func(ctx context.Context, stdout, stderr io.Writer) error {
		if r.Keep < 0 {
			return cli.UsageError(errors.New("--keep-revisions must not be negative"))
		}
		return change.change(ctx, r, stdout, stderr)
	}
}
