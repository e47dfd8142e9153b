package sql

import (
	"database/sql"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/postgrestest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestMain(m *testing.M) {
	if path := os.Getenv("ETCD_MONITOR_KILLED"); path != "" {
		keepUntilKilled(path, os.Getenv("ETCD_MONITOR_KILLED_FROM"))
		return
	}
	code := m.Run()
	server.Stop()
	os.Exit(code)
}

// server is the PostgreSQL server for all tests. It is started by the first test
// that needs it.
var server postgrestest.Server

// settings returns the default settings for a database at that place.
func settings(path string, pg *config.PostgreSQL) config.Storage {
	const day = 24 * time.Hour
	return config.Storage{
		Path: path, PostgreSQL: pg, Metrics: 90 * day, Alerts: 30 * day, Events: 30 * day, Audit: 365 * day, Benchmarks: 365 * day, Backups: 365 * day,
		Rollups: []time.Duration{time.Minute, time.Hour, day}, Batch: 500, Flush: 10 * time.Second,
	}
}

// onEachDatabase runs a test with every database that is available to tests, each
// time in a new one.
func onEachDatabase(t *testing.T, test func(t *testing.T, c config.Storage)) {
	t.Run("sqlite", func(t *testing.T) { test(t, settings(filepath.Join(t.TempDir(), "a b%?#", "history.db"), nil)) })
	t.Run("postgresql", func(t *testing.T) {
		suite.Integration(t)
		test(t, settings("", server.Database(t)))
	})
}

// open opens a History without starting Run, so that the test controls it.
func open(t testing.TB, c config.Storage) *History {
	t.Helper()
	h, err := New(c, slog.New(slog.NewTextHandler(logged{t}, &slog.HandlerOptions{Level: slog.LevelDebug})))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.Close() })
	if err := h.connect(t.Context()); err != nil {
		t.Fatal(err)
	}
	return h
}

// logged writes to the test's log.
type logged struct{ testing.TB }

func (l logged) Write(b []byte) (int, error) {
	l.Log(strings.TrimSpace(string(b)))
	return len(b), nil
}

// ok fails the test at once if there is an error.
func ok(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// number returns the single number in the result of a query.
func number(t testing.TB, db *sql.DB, query string, args ...any) int64 {
	t.Helper()
	list, err := queryColumn[int64](t.Context(), db, query, args...)
	ok(t, err)
	if len(list) != 1 {
		t.Fatalf("%s: %d rows", query, len(list))
	}
	return list[0]
}
