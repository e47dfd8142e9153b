package sql

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/postgrestest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const noPgBouncer = "*** NO PGBOUNCER (apt-get install pgbouncer): history through a connection pooler is not tested ***"

// pooled returns a new database that is reached through a PgBouncer of its own. Each
// transaction runs in any of two sessions, so nothing may rely on the previous one.
func pooled(t *testing.T) *config.PostgreSQL {
	t.Helper()
	suite.Integration(t)

	program, err := exec.LookPath("pgbouncer")
	if err != nil {
		if program = "/usr/sbin/pgbouncer"; exec.Command(program, "--version").Run() != nil { // not in the PATH of all users
			t.Skip(noPgBouncer)
		}
	}
	direct := server.Database(t)
	dir, err := os.MkdirTemp("", "pgbouncer") // nobody cannot enter the test's directory
	ok(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	_, port, _ := strings.Cut(freeport.For(t), ":")
	file := filepath.Join(dir, "pgbouncer.ini")
	ok(t, os.WriteFile(file, fmt.Appendf(nil, `[databases]
* = host=127.0.0.1 port=%d user=test
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %s
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = 2
server_login_retry = 1
query_wait_timeout = 5
`, direct.Port, port), 0o644))
	ok(t, postgrestest.GiveToNobody(dir))
	process := exec.Command(program, "--quiet", file)
	process.Stderr = logged{t}
	postgrestest.AsNobody(process)
	ok(t, process.Start())
	t.Cleanup(func() {
		_ = process.Process.Kill()
		_ = process.Wait()
	})
	c := *direct
	c.Port, err = strconv.Atoi(port)
	ok(t, err)
	db, err := openPostgres(&c)
	ok(t, err)
	defer func() { _ = db.Close() }()
	for end := time.Now().Add(time.Minute); db.PingContext(t.Context()) != nil; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("PgBouncer does not respond within a minute")
		}
	}
	return &c
}
