package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store/sql"
)

// addHistory adds the commands that move history from one database to another.
func addHistory(app *kingpin.Application) []command {
	export := app.Command("export", "Export the stored history.")
	format := export.Flag("format", "Output format: jsonl (one JSON object per line) or csv (for spreadsheets).").
		Default(string(sql.JSONLines)).Enum(string(sql.JSONLines), string(sql.CSV))
	from := addSettings(export, "storage")

	importCmd := app.Command("import", "Import exported history into a database. Both export formats are accepted. Existing data is kept.")
	to := addSettings(importCmd, "storage")
	file := importCmd.Arg("file", "File to import; - for standard input.").Default("-").String()

	return []command{
		{name: export.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
			return withHistory(ctx, from, true, stderr, func(h *sql.History, _ *config.File) error { return h.Export(ctx, stdout, sql.Format(*format)) })
		}},
		{name: importCmd.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
			return withHistory(ctx, to, false, stderr, func(h *sql.History, _ *config.File) error {
				from := os.Stdin
				if *file != "-" {
					var err error
					if from, err = textfile.Await(ctx, func() (*os.File, error) { return os.Open(*file) }); err != nil {
						return err
					}
				}

				in := textfile.Until(ctx, from)
				defer func() { _ = in.Close() }()
				count, err := h.Import(ctx, in)
				if err != nil {
					return fmt.Errorf("%s: %w", *file, err)
				}

				if count.Expired > 0 {
					fmt.Fprintf(stderr, "%sthe exporter will delete %d of these rows as too old, unless storage.retention "+
						"and storage.rollups keep them for longer\n", cli.WarningPrefix, count.Expired)
				}
				_, err = fmt.Fprintf(stdout, "%d rows imported\n", count.Rows)
				return err
			})
		}},
	}
}

var errNoStorage = errors.New("no database is configured: use --storage.path, or --config.file with a storage section")

// withHistory opens the configured database and calls fn. A missing database file is created unless mustExist
// is set.
func withHistory(ctx context.Context, s *settings, mustExist bool, stderr io.Writer, fn func(*sql.History, *config.File) error) error {
	s.Warn(stderr, cli.NoEffectRule{When: true, Flags: "storage.prometheus-url", Why: "this command uses only the database"})
	c, err := s.loadAndWarn(ctx, stderr, "storage")
	if err != nil {
		return err
	}

	storage := c.Storage()
	if !storage.HasDatabase() {
		return cli.UsageError(errNoStorage)
	}
	if mustExist && storage.Path != "" {
		if _, err := os.Stat(storage.Path); err != nil {
			return err
		}
	}

	if storage.Path != "" && sql.IsForeign(ctx, storage.Path) {
		if mustExist {
			return fmt.Errorf("%s contains no history: it is the database of another program", storage.Path)
		}
		fmt.Fprintf(stderr, "%s%s is the database of another program: the history's tables (etcd_*) are added to it\n", cli.WarningPrefix, storage.Path)
	}

	h, err := sql.New(storage, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	return errors.Join(fn(h, c), h.Close())
}
