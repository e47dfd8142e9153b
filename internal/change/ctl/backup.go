package ctl

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup/objectstore"
)

// backupFlags holds the flags shared by all commands that need disk space for a copy of a backup.
type backupFlags struct {
	target  *target
	workDir string
	minFree int64
	// readsSeveralBackups suppresses the automatic warning that --work-dir and --min-free have no effect. Commands
	// that read more than one backup set it, because only they can tell whether any of their backups needed a
	// temporary copy.
	readsSeveralBackups bool
}

func addBackupFlags(cmd *kingpin.CmdClause, t *target, workHelp string) *backupFlags {
	b := &backupFlags{target: t}
	cmd.Flag("work-dir", workHelp).PlaceHolder("DIR").StringVar(&b.workDir)
	cli.SetFlag(cmd, &b.minFree, "min-free", "", "Space to leave free on the disk, such as 2GiB, because etcd may be using the same disk. "+
		"Default: 5%, but at least 192 MiB and at most 1 GiB.", func(text string) (int64, error) {
		n, err := config.ParseSize(text)
		return cmp.Or(n, -1), err // -1 reserves no space; 0 would select the default
	}).PlaceHolder("SIZE")
	return b
}

// snapshotOptions returns the options for taking a new snapshot of c.
func (b *backupFlags) snapshotOptions(c config.Cluster, skipTest bool, stderr io.Writer) snapshot.Options {
	return snapshot.Options{Cluster: c, WorkDir: b.workDir, MinFree: b.minFree, SkipTestRestore: skipTest, Notice: func(text string) { fmt.Fprintln(stderr, "etcd-monitor: "+text) }}
}

// localFile returns the path of a backup on local disk. A backup in an object store is downloaded to a
// temporary file, which done removes.
func (b *backupFlags) localFile(ctx context.Context, file string) (local string, done func(), err error) {
	if !config.IsObjectAddress(file) {
		return file, func() {}, checkLocalPath(file)
	}
	directory, done, err := snapshot.TempDir(b.workDir)
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w", file, err)
	}
	local, err = b.target.download(ctx, file, directory, b.minFree)
	if err != nil {
		done()
	}
	return local, done, err
}

// read reads an entire backup and verifies its hash and pages, downloading and unpacking it if necessary. It then calls
// use with the local paths of the backup and of the database in it. Both may be temporary files.
func (b *backupFlags) read(ctx context.Context, file string, stderr io.Writer, use func(local, database string) error) error {
	local, removeDownload, err := b.localFile(ctx, file)
	if err != nil {
		return err
	}
	defer removeDownload()

	if backup.InUse(local) {
		return fmt.Errorf("%s belongs to a running member and may change while it is being read: use a backup instead (see ctl snapshot save)", file)
	}
	contents, database, removeUnpacked, err := snapshot.Open(local, cmp.Or(b.workDir, backup.WorkDirectory(ctx, local)), b.minFree)
	if err != nil {
		return err
	}
	defer removeUnpacked()

	if err := datadir.CheckPages(ctx, database); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}

	b.target.Warn(stderr, cli.NoEffectRule{
		When:  database == file && !b.readsSeveralBackups,
		Flags: "work-dir min-free",
		Why:   "a local, uncompressed backup needs no temporary copy",
	})
	if contents.Copied {
		fmt.Fprintln(stderr, "etcd-monitor: "+copiedDatabaseWarning(file))
	}
	return use(local, database)
}

// backendOf returns the storage backend that holds a backup, and the backup's name in that backend.
func (t *target) backendOf(ctx context.Context, file string) (backup.Backend, string, error) {
	if !config.IsObjectAddress(file) {
		backend, name := backup.Of(file)
		return backend, name, checkLocalPath(file)
	}
	c, err := t.configuredCluster(ctx)
	if err != nil {
		return nil, "", err
	}
	return objectstore.Of(file, c.Backups.Store)
}

// checkLocalPath returns an error if what is taken for a path is the address of some other store, such as gs://bucket.
func checkLocalPath(file string) error {
	if strings.Contains(file, "://") {
		return cli.UsageError(fmt.Errorf("%s is not a path: for any object store, write s3://bucket/prefix and set backup.s3.endpoint or AWS_ENDPOINT_URL", config.Masked(file)))
	}
	return nil
}

// download copies a backup from an object store into directory and returns the path of the copy.
func (t *target) download(ctx context.Context, address, directory string, minFree int64) (string, error) {
	backend, name, err := t.backendOf(ctx, address)
	if err != nil {
		return "", err
	}
	local, err := snapshot.Download(ctx, backend, name, directory, minFree)
	if err != nil {
		return "", fmt.Errorf("%s: %w", address, err)
	}
	return local, nil
}

// suspectDataWarning returns the warning for a backup whose record notes that the data may be wrong. The warning is
// always a single line, whatever the record contains.
func suspectDataWarning(file string, r backup.Record) string {
	return fmt.Sprintf("the data in %q may be wrong; the backup record notes this about the source member: %q", file, r.Doubt)
}

// copiedDatabaseWarning returns the warning for a file that is a copy of a member's database rather than a snapshot.
func copiedDatabaseWarning(file string) string {
	return file + " is not a snapshot, but a copy of a member's database file (member/snap/db). " +
		"It has no hash, so corruption may go unnoticed. " +
		"It is only consistent if etcd was stopped when it was copied, and the last writes may be missing. " +
		"etcdutl restores it with --skip-hash-check. Compare its revision with that of your other backups first."
}
