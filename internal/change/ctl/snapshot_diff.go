package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

const snapshotDiffHelp = "Show what was added, changed and deleted between two backups. " +
	"Keys and bytes are counted by prefix, or by Kubernetes resource and namespace. The output contains names and sizes but never values. " +
	"The exit code is 0 whether or not the backups differ."

type snapshotDiff struct {
	*backupFlags
	files    [2]string
	prefix   string
	listKeys bool

	warnings []string // warnings about the backups and their records
	madeCopy bool     // whether any backup was downloaded or unpacked
}

func addSnapshotDiff(cmd *kingpin.CmdClause, t *target) cli.Action {
	s := &snapshotDiff{}
	cmd.Arg("OLD", "The earlier backup. It can come from any tool and can be compressed, in an archive file or in an object store: "+
		"s3://bucket/name.").Required().StringVar(&s.files[0])
	cmd.Arg("NEW", "The later backup.").Required().StringVar(&s.files[1])
	cmd.Flag("keys", "Also list each key that differs, sorted by name.").BoolVar(&s.listKeys)
	cmd.Flag("prefix", "Compare only the keys with this prefix.").PlaceHolder("PREFIX").StringVar(&s.prefix)
	s.backupFlags = addBackupFlags(cmd, t, "Directory for a temporary copy of one backup at a time, if it is compressed, "+
		"in an archive file or in an object store. Default: the backup's directory, or the system's temporary directory.")
	s.readsSeveralBackups = true
	return s.run
}

func (s *snapshotDiff) run(ctx context.Context, stdout, stderr io.Writer) error {
	s.target.Warn(stderr, unusedConfigFlags(s.files[:]...))
	if file := s.files[1]; !config.IsObjectAddress(file) { // Detect a missing second file before spending minutes on the first.
		if _, err := os.Stat(file); err != nil {
			return fmt.Errorf("%s: %w", file, textfile.Reason(err))
		}
	}

	differ := census.NewDiffer()
	for _, file := range s.files {
		if err := s.readInto(ctx, differ, file, stderr); err != nil {
			return cli.Interrupted(ctx, err)
		}
	}
	s.target.Warn(stderr, cli.NoEffectRule{
		When:  !s.madeCopy,
		Flags: "work-dir min-free",
		Why:   "local, uncompressed backups need no temporary copy",
	})

	result := differ.Diff(s.prefix, s.listKeys)
	result.Warnings = append(result.Warnings, s.warnings...)
	for _, text := range result.Warnings {
		fmt.Fprintln(stderr, cli.WarningPrefix+textfile.Visible(text))
	}
	if s.target.output == "json" {
		return result.WriteJSON(stdout)
	}
	return result.WriteText(stdout)
}

func (s *snapshotDiff) readInto(ctx context.Context, differ *census.Differ, file string, stderr io.Writer) error {
	return s.read(ctx, file, stderr, func(local, database string) error {
		s.madeCopy = s.madeCopy || database != file
		if err := differ.Read(ctx, database, s.backupOrigin(ctx, file, local)); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		return nil
	})
}

// backupOrigin returns a backup's cluster and creation time, as stored in its record. The record is ignored if
// the backup file has since been overwritten, because it may then name the wrong cluster.
func (s *snapshotDiff) backupOrigin(ctx context.Context, file, local string) census.DiffBackup {
	var r backup.Record
	info, err := os.Stat(local)
	if err == nil {
		backend, name := backup.Of(local)
		r, err = backup.ReadRecord(ctx, backend, backup.File{Name: name, Size: info.Size()})
	}

	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.warnings = append(s.warnings, fmt.Sprintf("the backup record for %s cannot be read: %v", file, err))
	}
	if r.Doubt != "" {
		s.warnings = append(s.warnings, suspectDataWarning(file, r))
	}
	return census.DiffBackup{File: file, Cluster: r.Cluster, ClusterID: r.ClusterID, TakenAt: r.TakenAt}
}
