package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

const snapshotCheckHelp = "Verify an existing backup created by any tool. This checks its hash and restores it to a temporary directory. " +
	"The result is recorded where the serve command will find it but the tool that created the backup will not."

type snapshotCheck struct {
	*backupFlags
	files    []string
	noRecord bool

	stdout, stderr   io.Writer
	printedWarnings  []string // warnings already printed, so that each is shown only once
	movedRecordCount int      // number of record files that moveUnsafeRecords has moved
}

func addSnapshotCheck(cmd *kingpin.CmdClause, t *target) cli.Action {
	s := &snapshotCheck{}
	cmd.Arg("FILE", "One or more backup files. They can also be in an object store: s3://bucket/name.").Required().StringsVar(&s.files)
	s.backupFlags = addBackupFlags(cmd, t, "Directory for the test restore. "+
		"Default: the backup's directory, or the system's temporary directory if the backup is in an object store or belongs to k3s, RKE2, "+
		"Gardener, OpenShift or kubespray.")
	cmd.Flag("no-record", "Do not write a record of the result, and do not move or remove records.").BoolVar(&s.noRecord)
	return s.run
}

func (s *snapshotCheck) run(ctx context.Context, stdout, stderr io.Writer) error {
	s.stdout, s.stderr = stdout, stderr
	s.target.Warn(stderr, unusedConfigFlags(s.files...))

	var errs []error
	checked := 0
	for _, file := range s.files {
		if ctx.Err() != nil {
			return errors.Join(append(errs, cli.Interrupted(ctx, errors.New("interrupted")))...)
		}

		// A shell glob such as etcd-snapshot-* matches the backups' record files too, so map a record to its backup.
		described, isRecord := backup.DescribedBackup(file)
		backend, name, err := s.target.backendOf(ctx, described)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		errs = append(errs, s.moveUnsafeRecords(ctx, backend, name))
		if isRecord {
			s.warn(file + " was not checked: its name indicates a backup record, not a backup")
			continue
		}
		errs = append(errs, s.check(ctx, backend, name, file))
		checked++
	}

	if err := errors.Join(errs...); err != nil || checked+s.movedRecordCount > 0 {
		return err
	}
	return errors.New("no backup was checked")
}

func (s *snapshotCheck) warn(text string) {
	if !slices.Contains(s.printedWarnings, text) {
		s.printedWarnings = append(s.printedWarnings, text)
		fmt.Fprintln(s.stderr, "etcd-monitor: "+textfile.Visible(text))
	}
}

// moveUnsafeRecords moves record files that earlier etcd-monitor versions left among another tool's backups
// to a place where that tool does not see them. Failing to move a record is an error, because the tool could
// count it as a backup and prune a real one.
func (s *snapshotCheck) moveUnsafeRecords(ctx context.Context, backend backup.Backend, name string) error {
	hazards, err := backup.HazardsNear(ctx, backend, name)
	if err != nil {
		s.warn("cannot search for record files left by earlier versions (such files can put backups at risk): " + err.Error())
	}

	var errs []error
	for _, h := range hazards {
		if s.noRecord {
			s.warn(h.Text + ": run this command without --no-record to move them")
			continue
		}
		moved, err := h.Move(ctx, backend)
		s.movedRecordCount += moved
		s.warn(fmt.Sprintf("%s: %d of them were moved to a safe place", h.Text, moved))
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (s *snapshotCheck) check(ctx context.Context, backend backup.Backend, name, file string) error {
	r, failure := s.testRestore(ctx, file)
	if !s.noRecord && (r.Size > 0 || r.Damage != "") {
		if err := backup.UpdateRecord(ctx, backend, name, r); err != nil {
			s.warn("cannot record the result, so the serve command will not show it: " + err.Error())
		} else if err := backup.RemoveOrphans(ctx, backend, name); err != nil {
			s.warn("cannot remove the records of deleted backups: " + err.Error())
		}
	}
	if errors.Is(failure, snapshot.ErrRecordMismatch) {
		return fmt.Errorf("%w: if this is the right backup, remove %s", failure, backup.RecordPath(ctx, backend, name))
	}
	if failure != nil {
		return failure
	}

	if r.Copied {
		s.warn(copiedDatabaseWarning(file))
	}
	if r.Doubt != "" {
		s.warn(suspectDataWarning(file, r))
	}
	if s.target.output == "json" {
		return printRecord(s.stdout, "json", file, r)
	}

	taken := r.TakenAt.Format(time.RFC3339)
	if !r.SavedByUs() {
		taken += " judging by the name or time of the file"
	}
	_, err := fmt.Fprintf(s.stdout, "%s can be restored: %d keys, revision %d, %d bytes, taken %s\n",
		file, r.Keys, r.Revision, r.Size, taken)
	return err
}

// testRestore performs a test restore of a backup and returns the backup's updated record.
func (s *snapshotCheck) testRestore(ctx context.Context, file string) (backup.Record, error) {
	local, done, err := s.localFile(ctx, file)
	if err != nil {
		return backup.Record{}, err
	}
	defer done()

	r, err := snapshot.Check(ctx, local, cmp.Or(s.workDir, backup.WorkDirectory(ctx, local)), s.minFree)
	if err != nil && local != file { // Add the backup's address, as the error names at most its temporary copy.
		err = fmt.Errorf("%s: %w", file, err)
	}
	return r, err
}
