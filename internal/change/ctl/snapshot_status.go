package ctl

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/alecthomas/kingpin/v2"
	"github.com/dustin/go-humanize"
	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/tw"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

const snapshotStatusHelp = "Print the hash, revision, number of keys, size and storage version of a backup, as etcdutl does. " +
	"Unlike etcdutl, this command can read compressed backups and archive files, and it fails if the file has been modified or truncated. " +
	"To test whether a backup can be restored, use snapshot check."

func addSnapshotStatus(cmd *kingpin.CmdClause, t *target) cli.Action {
	file := cmd.Arg("FILE", "Backup file. It can also be in an object store: s3://bucket/name.").Required().String()
	flags := addBackupFlags(cmd, t, "Directory for a temporary copy, if the backup is compressed, "+
		"in an archive file or in an object store. Default: the backup's directory, or the system's temporary directory.")
	return func(ctx context.Context, stdout, stderr io.Writer) error {
		t.Warn(stderr, unusedConfigFlags(*file))
		return flags.read(ctx, *file, stderr, func(_, database string) error {
			status, err := snapshot.ReadStatus(ctx, database)
			if err != nil {
				return fmt.Errorf("%s: %w", *file, err)
			}
			return printStatus(stdout, t.output, status)
		})
	}
}

// printStatus prints the status in the same format as etcdutl, because scripts parse that output.
func printStatus(w io.Writer, form string, s snapshot.Status) error {
	row := []string{fmt.Sprintf("%x", s.Hash), fmt.Sprint(s.Revision), fmt.Sprint(s.TotalKey), humanize.Bytes(uint64(max(s.TotalSize, 0))), s.Version}
	switch form {
	case "json":
		return json.NewEncoder(w).Encode(s)
	case "fields":
		_, err := fmt.Fprintf(w, "\"Hash\" : %d\n\"Revision\" : %d\n\"Keys\" : %d\n\"Size\" : %d\n\"Version\" : %s\n", s.Hash, s.Revision, s.TotalKey, s.TotalSize, s.Version)
		return err
	case "table":
		table := tablewriter.NewTable(w, tablewriter.WithRowAlignment(tw.AlignRight))
		table.Header("hash", "revision", "total keys", "total size", "version")
		if err := table.Append(row); err != nil {
			return err
		}
		return table.Render()
	}
	_, err := fmt.Fprintln(w, strings.Join(row, ", "))
	return err
}
