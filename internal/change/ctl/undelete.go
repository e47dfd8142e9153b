package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/change/undelete"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

const undeleteHelp = "Restore deleted keys from the cluster's history or from a backup. " +
	"By default, the keys removed by the most recent deletion are restored with their last values. " +
	"If it is unclear which deletion you mean, undelete prints a command for each candidate and rejects --yes. " +
	"The command fails if any keys are still missing at the end. It never changes an existing key and never prints values."

type undeleteCommand struct {
	*backupFlags
	change    *changeFlags
	selection *selection
	from      string
	request   undelete.Request

	// The following fields are set by run.
	chooser undelete.Chooser
	cluster *ops.Cluster
	facts   ops.Facts
}

func addUndelete(cmd *kingpin.CmdClause, t *target) cli.Action {
	u := &undeleteCommand{change: addChangeFlags(cmd, t)}
	yes := cmd.GetFlag("yes")
	yes.SetValue(&globalFlag{Value: yes.Model().Value}) // A script may append --yes to a printed command that has it.
	u.selection = addSelection(cmd)

	cli.SetFlag(cmd, &u.from, "from", "", "Take the values from this backup. "+
		"It can come from any tool and can be compressed, in an archive file or in an object store: s3://bucket/name. "+
		"Default: the cluster's history.",
		parseNonEmpty).PlaceHolder("BACKUP")
	cli.SetFlag(cmd, &u.request.Revision, "rev", "", "Restore all selected keys that existed at this revision and were deleted after it, "+
		"with the values they had at that revision. Default: the revision before the latest deletion.", parseRevision).PlaceHolder("REVISION")
	cli.SetFlag(cmd, &u.request.Deletion, "deletion", "", "Undo only the deletion at this revision, as listed in the plan, "+
		"or the deletions in a range such as 12-40. Default: the latest deletion or, with --rev, all deletions after that revision.",
		undelete.ParseSpan).PlaceHolder("REVISIONS")
	cmd.Flag("without-lease", "Also restore keys whose lease no longer exists. "+
		"They are restored without a lease and never expire.").BoolVar(&u.request.WithoutLease)
	cmd.Flag("force", "Override the safety checks whose error messages mention this flag, "+
		"for example to use a backup of a different cluster.").BoolVar(&u.request.Force)
	u.backupFlags = addBackupFlags(cmd, t, "Directory for a temporary snapshot of the cluster, "+
		"and for a copy of a backup that is compressed, in an archive file or in an object store. "+
		"Default: the system's temporary directory, or the backup's own directory for a compressed backup or an archive file.")
	u.readsSeveralBackups = true // Never warn that --work-dir or --min-free is unused: the snapshot needs them.
	return u.run
}

func parseRevision(text string) (int64, error) {
	revision, err := strconv.ParseInt(text, 10, 64)
	if err != nil || revision < 1 {
		return 0, errors.New("not a revision: must be a positive integer")
	}
	return revision, nil
}

func (u *undeleteCommand) run(ctx context.Context, stdout, stderr io.Writer) (err error) {
	if u.chooser, err = u.selection.chooser(); err != nil {
		return cli.UsageError(err)
	}
	if u.cluster, u.facts, err = u.target.open(ctx); err != nil {
		return err
	}
	defer u.cluster.Close()
	u.request.Ctl = u.target.connection(u.cluster.Settings()).Ctl()

	// If the cluster's state already rules out any change, refuse before taking a snapshot.
	if p := (ops.Undelete{}).Plan(u.facts); len(p.Refusals) > 0 {
		p.Keys = nil
		return u.change.execute(ctx, u.cluster, ops.Undelete{}, p, stdout, stderr)
	}

	if u.from == "" {
		return cli.Interrupted(ctx, u.undelete(ctx, nil, stdout, stderr))
	}
	// The backup is read first, so that the snapshot of the cluster is as new as possible.
	return cli.Interrupted(ctx, u.withBackup(ctx, u.from, stderr, func(b *openBackup) error { return u.undelete(ctx, b, stdout, stderr) }))
}

// undelete plans and executes the operation. If from is nil, the values come from the cluster's history.
func (u *undeleteCommand) undelete(ctx context.Context, from *openBackup, stdout, stderr io.Writer) error {
	live, closeLive, err := u.snapshot(ctx, stderr)
	if err != nil {
		return err
	}
	defer closeLive()
	u.request.Live = live

	prepared, err := u.prepare(ctx, u.request, from)
	if err != nil {
		return err
	}
	u.addCommands(&prepared)

	var inBackups []string
	if prepared.NeedsBackup {
		inBackups = u.suggestBackup(ctx, prepared, stderr)
		prepared.Advice = append(prepared.Advice, inBackups...)
	}
	u.change.countKeys = func(finished bool) *ops.KeyResult { return u.countMissing(ctx, &prepared, inBackups, finished) }

	// Query the cluster again, because the snapshot may have taken minutes.
	facts, err := u.cluster.Observe(ctx)
	if err != nil {
		return err
	}
	return u.change.execute(ctx, u.cluster, prepared.Undelete, prepared.Plan(facts), stdout, stderr)
}

func (u *undeleteCommand) prepare(ctx context.Context, r undelete.Request, from *openBackup) (undelete.Prepared, error) {
	if from != nil {
		r.Backup = from.database
		r.Origin = undelete.OriginOf(r, from.file, from.record, &u.facts.Verdict)
	}
	return undelete.Prepare(ctx, u.chooser, r)
}

// snapshot takes a temporary snapshot of the cluster and opens it. The caller must call done.
func (u *undeleteCommand) snapshot(ctx context.Context, stderr io.Writer) (d *undelete.Database, done func(), err error) {
	directory, remove, err := backup.TempDir(cmp.Or(u.workDir, os.TempDir()), "etcd-monitor-undelete")
	if err != nil {
		return nil, nil, fmt.Errorf("create a directory for a temporary snapshot (see --work-dir): %w", err)
	}
	// Unlink the snapshot right away. The open file stays readable, and no copy of the data is left behind if
	// the process is killed. Windows can remove the file only after it is closed.
	defer remove()

	file := filepath.Join(directory, "db")
	err = u.cluster.GuardSnapshot(ctx, &u.facts, func(ctx context.Context) error {
		o := u.snapshotOptions(u.cluster.Settings(), true, stderr)
		saved, err := snapshot.Save(ctx, o, file)
		if doubt := doubtError("the cluster is searched", saved.Record); err == nil && doubt != nil {
			o.Notice(doubt.Error())
		}
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("take a snapshot to search for deletions: %w", err)
	}

	if d, err = undelete.Open(ctx, file, "the cluster"); err != nil {
		return nil, nil, err
	}
	return d, func() {
		_ = d.Close() // The database is read-only, so the error is irrelevant.
		remove()
	}, nil
}

// openBackup is a backup whose database is open for reading.
type openBackup struct {
	database *undelete.Database
	file     string // path of the database, which may be a temporary copy
	record   backup.Record
}

// withBackup verifies and opens a backup, calls use, and then closes the backup.
func (u *undeleteCommand) withBackup(ctx context.Context, name string, stderr io.Writer, use func(*openBackup) error) error {
	return u.read(ctx, name, stderr, func(local, file string) error {
		record, err := backup.DescribeCurrent(ctx, local)
		if err != nil {
			return err
		}
		if record.Doubt != "" {
			fmt.Fprintln(stderr, "etcd-monitor: "+suspectDataWarning(name, record))
		}

		database, err := undelete.Open(ctx, file, "the backup "+ops.FormatKey(name))
		if err != nil {
			return err
		}
		defer func() { _ = database.Close() }()
		return use(&openBackup{database: database, file: file, record: record})
	})
}
