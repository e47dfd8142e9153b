// Package postgrestest runs a real PostgreSQL server for tests.
package postgrestest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Server is a PostgreSQL server on the loopback interface. The zero value starts when its first database is created.
type Server struct {
	once      sync.Once
	err       error
	dir, bin  string
	Port      int
	process   *exec.Cmd
	databases atomic.Int64
}

const noPostgres = "*** NO POSTGRESQL (apt-get install postgresql): history in PostgreSQL is not tested ***"

// command returns the command for one of PostgreSQL's programs.
func (s *Server) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(s.bin, name), args...)
	cmd.Dir, cmd.Env = s.dir, append(os.Environ(), "HOME="+s.dir)
	AsNobody(cmd)
	return cmd
}

func (s *Server) begin() error {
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
	if err := GiveToNobody(s.dir); err != nil {
		return err
	}
	if out, err := s.command("initdb", "-D", s.dir+"/data", "-U", "test", "--auth=trust", "-E", "UTF8", "--locale=C", "--no-sync").CombinedOutput(); err != nil {
		return fmt.Errorf("initdb: %w\n%s", err, out)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	s.Port = l.Addr().(*net.TCPAddr).Port
	if err := l.Close(); err != nil {
		return err
	}
	return s.Run()
}

// Run starts the server and waits until it responds.
func (s *Server) Run() error {
	s.process = s.command("postgres", "-D", s.dir+"/data", "-k", s.dir, "-p", fmt.Sprint(s.Port), "-c", "listen_addresses=127.0.0.1", "-c", "fsync=off")
	log, err := os.OpenFile(filepath.Join(s.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	s.process.Stdout, s.process.Stderr = log, log
	if err := s.process.Start(); err != nil {
		return err
	}
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		if err = s.execute(context.Background(), "SELECT 1"); err == nil || time.Now().After(end) {
			return err
		}
	}
}

// Halt stops the server as in a crash.
func (s *Server) Halt() {
	_ = s.process.Process.Signal(syscall.SIGQUIT)
	_ = s.process.Wait()
}

// Stop stops the server, if it was started, and removes its files.
func (s *Server) Stop() {
	if s.process != nil {
		s.Halt()
	}
	if s.dir != "" {
		_ = os.RemoveAll(s.dir)
	}
}

// Config returns the settings for a connection to one of the server's databases.
func (s *Server) Config(database string) *config.PostgreSQL {
	return &config.PostgreSQL{Host: "127.0.0.1", Port: s.Port, Database: database, User: "test", SSLMode: "disable", MaxConnections: 5}
}

// Database creates a new database.
func (s *Server) Database(t testing.TB) *config.PostgreSQL {
	t.Helper()
	suite.Starts(t, "PostgreSQL")

	s.once.Do(func() { s.err = s.begin() })
	if s.err != nil {
		if s.err.Error() == noPostgres {
			t.Skip(noPostgres)
		}
		t.Fatal(s.err)
	}
	name := fmt.Sprintf("t%d", s.databases.Add(1))
	if err := s.execute(t.Context(), "CREATE DATABASE "+name); err != nil {
		t.Fatal(err)
	}
	return s.Config(name)
}

// URL returns the address of one of the server's databases.
func (s *Server) URL(database string) string {
	return fmt.Sprintf("postgres://test@127.0.0.1:%d/%s?sslmode=disable", s.Port, database)
}

// execute runs a statement on a new connection.
func (s *Server) execute(ctx context.Context, statement string) error {
	conn, err := pgx.Connect(ctx, s.URL("postgres"))
	if err != nil {
		return err
	}
	_, err = conn.Exec(ctx, statement)
	return errors.Join(err, conn.Close(ctx))
}
