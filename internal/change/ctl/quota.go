package ctl

import (
	"errors"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
)

// withQuotaFlag adds --db-quota-bytes to a command that needs the members' quota.
func withQuotaFlag(add func(*kingpin.CmdClause, *target) cli.Action) func(*kingpin.CmdClause, *target) cli.Action {
	const help = "Assume this --quota-backend-bytes, such as 8GiB, for members that do not report theirs. " +
		"Default: db_quota_bytes in the configuration."

	return func(cmd *kingpin.CmdClause, t *target) cli.Action {
		cli.SetFlag(cmd, &t.quotaBytes, "db-quota-bytes", "", help, parseQuota).PlaceHolder("SIZE")
		return add(cmd, t)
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
