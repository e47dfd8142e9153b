package sql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestMain(m *testing.M) {
	if path := os.Getenv("ETCD_MONITOR_KILLED"); path != "" {
		keepUntilKilled(path, os.Getenv("ETCD_MONITOR_KILLED_FROM"))
		return
	}
	code := m.Run()
	server.stop()
	os.Exit(code)
}

// server is the PostgreSQL server for all tests. It is started by the first test
// that needs it.
var server postgresServer

type postgresServer struct {
	once      sync.Once
	err       error
	dir, bin  string
	port      int
	process   *exec.Cmd
	databases atomic.Int64
}

const noPostgres = "*** NO POSTGRESQL (apt-get install postgresql): history in PostgreSQL is not tested ***"

// command returns the command for one of PostgreSQL's programs.
func (s *postgresServer) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(s.bin, name), args...)
	cmd.Dir, cmd.Env = s.dir, append(os.Environ(), "HOME="+s.dir)
	asNobody(cmd)
	return cmd
}

func (s *postgresServer) begin() error {
	found, err := filepath.Glob("/usr/lib/postgresql/*/bin")
	if path, lookErr := exec.LookPath("initdb"); lookErr == nil {
		found = append(found, filepath.Dir(path))
	}
	if err != nil || len(found) == 0 {
		return errors.New(noPostgres)
	}
	slices.Sort(found)
	s.bin = found[len(found)-1]
	if s.dir, err = os.MkdirTemp("", "postgres"); err != nil {
		return err
	}
	if err := giveToNobody(s.dir); err != nil {
		return err
	}
	if out, err := s.command("initdb", "-D", s.dir+"/data", "-U", "test", "--auth=trust", "-E", "UTF8", "--locale=C", "--no-sync").CombinedOutput(); err != nil {
		return fmt.Errorf("initdb: %w\n%s", err, out)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	s.port = l.Addr().(*net.TCPAddr).Port
	if err := l.Close(); err != nil {
		return err
	}
	return s.run()
}

// run starts the server and waits until it responds.
func (s *postgresServer) run() error {
	s.process = s.command("postgres", "-D", s.dir+"/data", "-k", s.dir, "-p", fmt.Sprint(s.port), "-c", "listen_addresses=127.0.0.1", "-c", "fsync=off")
	log, err := os.OpenFile(filepath.Join(s.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	s.process.Stdout, s.process.Stderr = log, log
	if err := s.process.Start(); err != nil {
		return err
	}
	db, err := openPostgres(s.config("postgres"))
	if err != nil {
		return err
	}
	defer func() { _ = db.Close() }()
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		if err = db.PingContext(context.Background()); err == nil || time.Now().After(end) {
			return err
		}
	}
}

// halt stops the server as in a crash.
func (s *postgresServer) halt() {
	_ = s.process.Process.Signal(syscall.SIGQUIT)
	_ = s.process.Wait()
}

func (s *postgresServer) stop() {
	if s.process != nil {
		s.halt()
	}
	if s.dir != "" {
		_ = os.RemoveAll(s.dir)
	}
}

func (s *postgresServer) config(database string) *config.PostgreSQL {
	return &config.PostgreSQL{Host: "127.0.0.1", Port: s.port, Database: database, User: "test", SSLMode: "disable", MaxConnections: 5}
}

// database creates a new database.
func (s *postgresServer) database(t testing.TB) *config.PostgreSQL {
	t.Helper()
	suite.Starts(t, "PostgreSQL")

	s.once.Do(func() { s.err = s.begin() })
	if s.err != nil {
		if s.err.Error() == noPostgres {
			t.Skip(noPostgres)
		}
		t.Fatal(s.err)
	}
	db, err := openPostgres(s.config("postgres"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	name := fmt.Sprintf("t%d", s.databases.Add(1))
	if _, err := db.ExecContext(t.Context(), "CREATE DATABASE "+name); err != nil {
		t.Fatal(err)
	}
	return s.config(name)
}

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
		test(t, settings("", server.database(t)))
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
