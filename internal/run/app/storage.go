package app

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	promstore "github.com/etcd-monitor/etcd-monitor/internal/keep/store/prometheus"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store/sql"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
)

// storage holds the backends for persistent history. The zero value stores nothing.
type storage struct {
	history *sql.History  // the SQL database; nil if etcd-monitor stores nothing itself
	archive store.Archive // reads stored history; nil if there is none
	points  store.Keeper  // writes samples; nil if storage is off or they are in Prometheus
	records store.Keeper  // writes records such as events; nil if there is no database
	host    string        // see fleet.Options.Host
}

// openStorage opens the configured storage. A file that is not writable is an error.
func openStorage(c config.Storage, naming *config.Naming, log *slog.Logger) (storage, error) {
	var s storage
	if c.HasDatabase() {
		history, err := sql.New(c, log)
		if err != nil {
			return storage{}, fmt.Errorf("storage: %w", err)
		}
		s = storage{history: history, archive: history, points: history, records: history}
		if isShared := c.Path == ""; isShared { // A file stays with its exporter, even if a new pod has another name.
			if s.host, err = os.Hostname(); err != nil {
				s.discard()
				return storage{}, fmt.Errorf("storage: %w", err)
			}
		}
		log.Info("persistent history enabled", "home", history.Name())
	}
	if c.Prometheus == nil {
		return s, nil
	}
	reader, err := promstore.New(*c.Prometheus, naming, log)
	if err != nil {
		s.discard()
		return storage{}, fmt.Errorf("storage.prometheus: %w", err)
	}
	// Do not store samples that Prometheus already has.
	s.points, s.archive = nil, splitArchive{reader, s.history}
	return s, nil
}

// checkStorage validates the storage configuration without opening anything.
func checkStorage(c config.Storage) error {
	if err := sql.Check(c); err != nil {
		return fmt.Errorf("storage: %w", err)
	}
	if c.Prometheus != nil {
		if _, err := promstore.New(*c.Prometheus, nil, slog.New(slog.DiscardHandler)); err != nil {
			return fmt.Errorf("storage.prometheus: %w", err)
		}
	}
	return nil
}

// discard closes a storage that will not be used.
func (s storage) discard() {
	if s.history != nil {
		_ = s.history.Close() // Nothing was written, so an error loses no data.
	}
}

// splitArchive reads samples from Prometheus, and records from the database if there is one.
type splitArchive struct {
	*promstore.Reader

	history *sql.History
}

// Records implements store.Archive.
func (b splitArchive) Records(ctx context.Context, f store.RecordFilter) ([]store.Record, error) {
	if b.history == nil {
		return nil, nil
	}
	return b.history.Records(ctx, f)
}

// startHistoryWriter starts writing history in the background. The returned function stops the writer and
// waits until everything is written.
func (a *App) startHistoryWriter() (stop func()) {
	if a.storage.history == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var writer sync.WaitGroup
	writer.Go(func() { a.storage.history.Run(ctx) })
	return func() {
		cancel()
		writer.Wait()
	}
}

const (
	maxLoadedRecords  = 1000 // maximum number of records of each kind to load at startup
	loadRetryInterval = 5 * time.Second
)

// loadStoredRecords loads the records stored by earlier runs into memory, retrying until the database responds.
func (a *App) loadStoredRecords(ctx context.Context) {
	if a.storage.history == nil {
		return
	}

	// Backup records are not loaded, because backups are listed directly from their storage location.
	for _, r := range []struct {
		kind   store.Kind
		limit  int
		refill func([]store.Record)
	}{
		{kind: store.EventKind, limit: maxLoadedRecords, refill: func(r []store.Record) { a.events.Refill(store.DecodeRecords[store.Event](r)) }},
		{kind: store.AlertKind, limit: maxLoadedRecords, refill: func(r []store.Record) { a.alerts.Refill(store.DecodeRecords[alert.Alert](r)) }},
		{kind: store.ChangeKind, limit: maxLoadedRecords, refill: func(r []store.Record) { a.auditor.Kept().Refill(store.DecodeRecords[store.Change](r)) }},
		// Fewer benchmarks are loaded, because their reports may be large.
		{kind: store.BenchmarkKind, limit: jobs.Kept, refill: func(r []store.Record) { a.benchmarks.Refill(store.DecodeRecords[jobs.Run](r)) }},
	} {
		for level := slog.LevelWarn; ; level = slog.LevelDebug { // Only the first failure is worth a warning.
			records, err := a.storage.history.Records(ctx, store.RecordFilter{Kind: r.kind, Before: a.startTime, Limit: r.limit})
			if err == nil {
				slices.Reverse(records)
				r.refill(records)
				break
			}

			if ctx.Err() != nil {
				return
			}
			a.opts.Logger.Log(ctx, level, "cannot load stored history, retrying", "kind", r.kind, "err", err)
			if !background.Sleep(ctx, loadRetryInterval) {
				return
			}
		}
	}
}
