package ctl

import (
	"context"
	"errors"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
)

const repairCorruptHelp = "Compare the members' data and disarm the CORRUPT alarm if the data matches. " +
	"Otherwise, print which member differs from the majority and the command to replace it."

func declareRepairCorruptArgs(*kingpin.CmdClause, *ops.RepairCorrupt) {}

const repairNoSpaceHelp = "Repair a cluster that is rejecting writes because its database has reached the quota. " +
	"Shows which keys are using the space, then compacts, defragments and disarms the alarm."

func addRepairNoSpace(cmd *kingpin.CmdClause, t *target) cli.Action {
	cli.SetFlag(cmd, &t.quotaBytes, "db-quota-bytes", "", "Assume this --quota-backend-bytes, such as 8GiB, for members that do not report theirs. "+
		"Default: db_quota_bytes in the configuration.", parseQuota).PlaceHolder("SIZE")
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

func parseQuota(text string) (int64, error) {
	bytes, err := config.ParseSize(text)
	if err == nil && bytes == 0 {
		return 0, errors.New("must be greater than 0; for etcd's default, use 2GiB")
	}
	return bytes, err
}

// warnIfQuotaUnused warns if --db-quota-bytes applies to no member.
func (t *target) warnIfQuotaUnused(f *ops.Facts) {
	if t.quotaBytes == 0 || t.stderr == nil {
		return
	}
	t.Warn(t.stderr, cli.NoEffectRule{
		When:  f.Up && space.QuotaFlag(f.Quotas) == "",
		Flags: "db-quota-bytes",
		Why:   "the members report their quotas",
	})
}
