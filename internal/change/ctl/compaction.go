package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const compactionHelp = "Compact the history: delete old revisions of the keys and keep the latest ones. " +
	"The command refuses to run while watchers are lagging, because they would miss events. " +
	"The database files keep their size until they are defragmented."

func addCompaction(cmd *kingpin.CmdClause, t *target) cli.Action {
	change := addChangeFlags(cmd, t)
	var c ops.CompactHistory
	var keep time.Duration
	var hasRevision, chosen bool
	cmd.Arg("revision", "Delete revisions older than this one.").
		Action(func(*kingpin.ParseContext) error { hasRevision = true; return nil }).Int64Var(&c.UpTo)
	cmd.Flag("keep-revisions", fmt.Sprintf("Minimum number of revisions to keep. "+
		"The default is %d, unless --keep or a revision is given.", ops.DefaultKeepRevisions)).IsSetByUser(&chosen).Int64Var(&c.Keep)
	cli.SetFlag(cmd, &keep, "keep", "", "Keep all revisions newer than this duration, such as 5m. "+
		"The command waits that long because etcd does not record the age of revisions.", cli.Duration(0)).PlaceHolder("5m")
	addIgnoreWatchersFlag(cmd, &c.IgnoreWatchers)
	cmd.Flag("physical", "Accepted for compatibility with etcdctl. The command always waits until the revisions are removed.").Hidden().Bool()

	return func(ctx context.Context, stdout, stderr io.Writer) error {
		if c.Keep < 0 || c.UpTo < 0 {
			return cli.UsageError(errors.New("the revision and --keep-revisions must not be negative"))
		}

		c.KeepAll = hasRevision && c.UpTo == 0
		if !chosen && !hasRevision && keep == 0 {
			c.Keep = ops.DefaultKeepRevisions
		}

		if keep > 0 && !c.KeepAll {
			if !change.dryRun && !change.yes && !t.canPrompt() { // Report a missing confirmation now, rather than after a long wait.
				return cli.UsageError(errors.New("--keep requires --yes if there is no terminal on which to ask for confirmation"))
			}
			if change.dryRun {
				keep = 0
			}
			revision, err := awaitCompactionRevision(ctx, t, c, keep, stderr)
			if err != nil {
				return cli.Interrupted(ctx, err)
			}
			if c.UpTo == 0 || revision < c.UpTo {
				c.UpTo = revision
			}
		}
		return change.planAndExecute(ctx, c, stdout, stderr)
	}
}

func addIgnoreWatchersFlag(cmd *kingpin.CmdClause, to *bool) {
	cmd.Flag("ignore-watchers", "Proceed even if lagging watchers would miss events.").BoolVar(to)
}

// awaitCompactionRevision returns the revision to compact to in order to keep the given duration of history. It reads
// the current revision, waits for that duration, and then returns the revision that it read. If the
// compaction would be refused, it returns an error without waiting.
func awaitCompactionRevision(ctx context.Context, t *target, o ops.CompactHistory, keep time.Duration, stderr io.Writer) (int64, error) {
	c, f, err := t.open(ctx)
	if err != nil {
		return 0, err
	}
	defer c.Close()

	if p := o.Plan(f); len(p.Refusals) > 0 {
		return 0, ops.Refused{Plan: p}
	}
	revision := f.Revision()
	if revision == 0 {
		return 0, fmt.Errorf("no member of cluster %s reports its revision", f.Cluster)
	}
	if keep == 0 {
		return revision, nil
	}

	_, _ = fmt.Fprintf(stderr, "etcd-monitor: the cluster is at revision %d; waiting %s to keep everything written from now on\n",
		revision, config.FormatDuration(keep))
	background.Sleep(ctx, keep)
	return revision, ctx.Err()
}
