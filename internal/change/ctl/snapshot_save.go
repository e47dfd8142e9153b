package ctl

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup/objectstore"
)

// ExitUntested is the exit code if a backup was saved, but could not be tested or is in doubt.
const ExitUntested = 3

const snapshotSaveHelp = "Save a backup and verify it with a test restore. " +
	"The file appears, or replaces an existing one, only after the backup is complete, its hash is correct and a restore to a temporary directory has succeeded. " +
	"The result is recorded in FILE.json. Exit codes: 0 saved and verified, 1 failed, " +
	"3 saved, but no member's data could be trusted, there was not enough space to verify it, or --no-proof kept a damaged copy."

type snapshotSave struct {
	*backupFlags
	file      string
	keep      int
	skipTest  bool
	census    bool
	leaveRoom bool

	newDirectory string // the directory that was created for the backup, if any
}

func addSnapshotSave(cmd *kingpin.CmdClause, t *target) cli.Action {
	s := &snapshotSave{}
	cmd.Arg("FILE", "File to save the backup to, or its address in an object store, such as s3://bucket/prefix. "+
		"If you give a directory, the file is named after the cluster and the time. "+
		"Use - to write to standard output, which skips the test restore. "+
		"Default: the directory set by the backups configuration key.").StringVar(&s.file)
	cmd.Flag("keep", "After saving, keep only this many of this job's most recent backups in the directory. "+
		"Backups that were saved without --keep, or with another value, stay.").PlaceHolder("N").IntVar(&s.keep)
	s.backupFlags = addBackupFlags(cmd, t, "Directory for the test restore, which needs as much space as the backup. "+
		"Default: the backup's directory, or the system's temporary directory if the backup is in an object store.")
	cmd.Flag("leave-room", "Save nothing unless the disk still has room afterwards for etcd's log and for a defragmentation of the largest database.").
		BoolVar(&s.leaveRoom)
	cmd.Flag("no-proof", "Skip the test restore.").BoolVar(&s.skipTest)
	cmd.Flag("census", "After saving, summarise the backup's contents as ctl census does. "+
		"If a Pushgateway is configured (benchmark.pushgateway), also push the result.").BoolVar(&s.census)
	return s.run
}

func (s *snapshotSave) run(ctx context.Context, stdout, stderr io.Writer) error {
	c, err := s.target.cluster(ctx)
	if err != nil {
		return err
	}
	if s.target.commandTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.target.commandTimeout)
		defer cancel()
	}
	o := s.snapshotOptions(c, s.skipTest, stderr)
	o.LeaveRoom, o.Salvage, o.Keep = s.leaveRoom, true, s.keep

	if s.file == "-" && s.keep != 0 {
		return cli.UsageError(errors.New("--keep requires FILE to be a directory"))
	}
	if s.file == "-" && s.census {
		return cli.UsageError(errors.New("--census cannot be used when the backup is written to standard output"))
	}
	s.target.Warn(stderr, s.noEffectRules(c)...)

	var counted *census.Census
	var failure error
	if s.census {
		o.OnSaved = func(file string) { counted, failure = census.Count(file) }
	}

	if s.file == "-" {
		r, err := snapshot.Stream(ctx, o, stdout)
		if err != nil {
			return snapshotError("snapshot save", err)
		}
		return cmp.Or(printRecord(stderr, s.target.output, "standard output", r), doubtError("the backup was saved", r))
	}

	if s.file == "" {
		if c.Backups.Place == "" || c.Backups.Foreign {
			return cli.UsageError(errors.New("FILE is required, because the configuration has no backup directory for this cluster"))
		}
		if strings.ContainsAny(c.Backups.Place, "*?[") {
			return cli.UsageError(fmt.Errorf("FILE is required because the configured backup location %q is a pattern, not a directory", c.Backups.Place))
		}
		s.file = c.Backups.Place + "/"
	}
	r, err := s.save(ctx, o, stdout)
	if err != nil {
		return err
	}

	if s.census {
		if counted != nil {
			counted.Cluster, counted.ClusterID, counted.TakenAt = r.Cluster, r.ClusterID, r.TakenAt
			failure = s.target.reportCensus(ctx, counted, stdout, stderr)
		}
		if failure != nil { // a failed census does not invalidate the backup
			o.Notice("the census of the backup failed: " + failure.Error())
		}
	}

	if r.Damage != "" {
		return cli.ExitError(ExitUntested, errors.New("the backup was saved, but cannot be restored: "+r.Damage))
	}
	if r.ProvenAt.IsZero() && !s.skipTest && r.Doubt == "" {
		return cli.ExitError(ExitUntested, errors.New("the backup was saved, but could not be verified"))
	}
	return doubtError("the backup was saved", r)
}

// doubtError returns the error of a command that is done, if its snapshot came from a member that is in doubt.
func doubtError(done string, r backup.Record) error {
	if r.Doubt == "" {
		return nil
	}
	return cli.ExitError(ExitUntested, fmt.Errorf("%s, but the data of %s may be wrong or outdated: %s", done, r.Endpoint, r.Doubt))
}

// noEffectRules returns the rules for flags that have no effect given the destination of c's backup.
func (s *snapshotSave) noEffectRules(c config.Cluster) []cli.NoEffectRule {
	uploaded := config.IsObjectAddress(cmp.Or(s.file, c.Backups.Place))
	return []cli.NoEffectRule{
		{When: s.file == "-", Flags: "work-dir min-free leave-room no-proof", Why: "a backup on standard output is neither stored nor tested"},
		{When: uploaded, Flags: "leave-room", Why: "a backup in an object store does not stay on this machine"},
		{When: s.skipTest && !uploaded, Flags: "work-dir", Why: "--no-proof skips the test restore"},
	}
}

// save writes a backup to disk or to an object store. With --keep, it then deletes older backups in the same
// directory.
func (s *snapshotSave) save(ctx context.Context, o snapshot.Options, stdout io.Writer) (backup.Record, error) {
	backend, name, named, err := s.destination(o.Cluster)
	if err != nil {
		return backup.Record{}, err
	}
	if s.keep < 0 || s.keep > 0 && !named {
		return backup.Record{}, cli.UsageError(errors.New("--keep requires FILE to be a directory"))
	}

	var saved snapshot.Saved
	if config.IsObjectAddress(s.file) {
		saved, err = snapshot.Upload(ctx, o, backend, name)
	} else {
		if err := backup.CheckMounted(filepath.Dir(s.file)); err != nil {
			o.Notice("warning: " + err.Error() + ": the backup goes to the disk underneath, and mounting the volume will hide it")
		}
		saved, err = snapshot.Save(ctx, o, s.file)
	}
	r := saved.Record
	if err != nil {
		if s.leaveRoom && s.newDirectory != "" {
			_ = os.Remove(s.newDirectory) // This fails, as it should, if another run has put a file there.
		}
		return r, snapshotError("snapshot save", err)
	}

	err = printRecord(stdout, s.target.output, saved.File, r)
	if err != nil || s.keep == 0 {
		return r, err
	}
	removed, err := snapshot.Keep(ctx, backend, backup.Found{Name: name, Record: r}, s.target.ctlForBackup(o.Cluster, s.file), o.Notice)
	for _, name := range removed {
		o.Notice(snapshot.Removed(backend, name))
	}
	return r, err
}

// destination returns the backend and name under which the backup will be saved. If the FILE argument is a
// directory, the name is generated from the cluster name and the time, and named is true. An object store
// address counts as a directory unless it ends in .db. A local path with a trailing slash is created as a
// directory, as [backup.MakeDirectory] describes.
func (s *snapshotSave) destination(c config.Cluster) (backend backup.Backend, name string, named bool, err error) {
	name = snapshot.Name(c.Name, time.Now())
	if config.IsObjectAddress(s.file) {
		named = !strings.HasSuffix(s.file, snapshot.Extension)
		if named {
			s.file = strings.TrimSuffix(s.file, "/") + "/" + name
		}
		if err := objectstore.CheckTarget(s.file); err != nil {
			return nil, "", false, cli.UsageError(err)
		}
		backend, name, err = objectstore.Of(s.file, c.Backups.Store)
		return backend, name, named, err
	}

	if err := checkLocalPath(s.file); err != nil {
		return nil, "", false, err
	}
	if strings.HasSuffix(filepath.ToSlash(s.file), "/") {
		err := backup.MakeDirectory(s.file, c.Name)
		if err == nil {
			s.newDirectory = s.file
		} else if !errors.Is(err, fs.ErrExist) {
			return nil, "", false, err
		}
	}
	if info, err := os.Stat(s.file); err == nil && info.IsDir() {
		s.file, named = filepath.Join(s.file, name), true
	}
	backend, name = backup.Of(s.file)
	return backend, name, named, nil
}

// printRecord prints a summary of a saved backup. The first lines match etcdctl's output.
func printRecord(w io.Writer, form, file string, r backup.Record) error {
	if form == "json" {
		return json.NewEncoder(w).Encode(struct {
			File string `json:"file"`
			backup.Record
		}{file, r})
	}
	text := fmt.Sprintf("Snapshot saved at %s\nServer version %s\nSize %d bytes, SHA-256 %s\n", file, r.Version, r.Size, r.SHA256)
	if !r.ProvenAt.IsZero() {
		text += fmt.Sprintf("Tested by restoring it: %d keys, revision %d\n", r.Keys, r.Revision)
	}
	if r.Doubt != "" {
		text += "Its data may be wrong: " + r.Doubt + "\n"
	}
	_, err := io.WriteString(w, text)
	return err
}

// snapshotError prefixes a snapshot error with the action that failed. If no connection or login succeeded,
// it puts the cause first instead.
func snapshotError(action string, err error) error {
	if _, noSource := errors.AsType[snapshot.NoSourceError](err); noSource {
		return fmt.Errorf("%w\nno member can provide a snapshot", err)
	}
	return fmt.Errorf("%s: %w", action, err)
}
