package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

const snapshotRemoveHelp = "Remove backups that ctl saved, with their records. It refuses any other file."

func addSnapshotRemove(cmd *kingpin.CmdClause, t *target) cli.Action {
	files := cmd.Arg("FILE", "One or more backup files. They can also be in an object store: s3://bucket/name.").Required().Strings()

	return func(ctx context.Context, stdout, stderr io.Writer) error {
		t.Warn(stderr, unusedConfigFlags(*files...))

		for _, file := range *files {
			backend, name, err := t.backendOf(ctx, file)
			if err != nil {
				return err
			}
			r, err := removeOwnBackup(ctx, backend, name)
			if err != nil {
				return fmt.Errorf("cannot remove %s: %w", file, err)
			}

			if t.output == "json" {
				err = printRecord(stdout, t.output, file, r)
			} else {
				_, err = fmt.Fprintln(stdout, snapshot.Removed(backend, name))
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
}

// removeOwnBackup removes a backup that we saved, and returns its record.
func removeOwnBackup(ctx context.Context, backend backup.Backend, name string) (backup.Record, error) {
	file, err := backend.Stat(ctx, name)
	if err != nil {
		return backup.Record{}, err
	}

	r, err := backup.ReadRecord(ctx, backend, file)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return r, err
	case !r.SavedByUs():
		return r, errors.New("it has no record that shows that ctl saved it")
	}
	return r, backup.Remove(ctx, backend, name)
}

// ctlForBackup returns the beginning of a printed command that works on a backup of c. Only an object store needs
// the configuration.
func (t *target) ctlForBackup(c config.Cluster, file string) string {
	if config.IsObjectAddress(file) && t.file != "" {
		return config.ConnectByFile(t.file, c).Ctl()
	}
	return "etcd-monitor ctl"
}
