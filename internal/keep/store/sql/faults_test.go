package sql

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/postgrestest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// keepUntilKilled writes to a file or, as PORT/NAME, to a database as fast as it can. It
// prints the number of each point once Flush has confirmed it, starting with first.
func keepUntilKilled(where, first string) {
	c := settings(where, nil)
	if port, name, _ := strings.Cut(where, "/"); port != "" {
		c = settings("", (&postgrestest.Server{}).Config(name))
		c.PostgreSQL.Port, _ = strconv.Atoi(port)
	}
	h, err := New(c, slog.Default())
	if err != nil {
		fmt.Println("error", err)
		return
	}
	go h.Run(context.Background())
	n, err := strconv.ParseInt(first, 10, 64)
	if err != nil {
		fmt.Println("error", err)
		return
	}
	for ; ; n++ {
		at := time.Unix(n*10, 0)
		h.Point("east", labels, interval, pointOf(at, map[cluster.ID]int64{1: 4096 * n, 2: 4096, 3: 4096}))
		r, err := store.NewRecord(store.ChangeKind, fmt.Sprint(n), at, "east", "", strings.Repeat("x", 2000))
		if err == nil {
			h.Keep(r)
			err = h.Flush(context.Background())
		}
		if err != nil {
			fmt.Println("error", err)
			return
		}
		fmt.Println(n)
	}
}

// TestFlushedRowsSurviveKill kills a process that is writing to a file, twenty times. Everything that was
// confirmed as written must be there.
func TestFlushedRowsSurviveKill(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	path := filepath.Join(t.TempDir(), "history.db")
	h := killed(t, path, settings(path, nil), 20)
	if state, err := queryColumn[string](t.Context(), h.db, `PRAGMA integrity_check`); err != nil || len(state) != 1 || state[0] != "ok" {
		t.Errorf("the file is damaged: %v %v", state, err)
	}
}

// TestFlushedRowsSurviveKillWithPgBouncer is TestFlushedRowsSurviveKill with PostgreSQL. Each process finds the sessions of
// those that were killed.
func TestFlushedRowsSurviveKillWithPgBouncer(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	pg := pooled(t)
	killed(t, fmt.Sprintf("%d/%s", pg.Port, pg.Database), settings("", pg), 4)
}

// killed kills processes that write to a database, and checks that everything is there that
// they have confirmed.
func killed(t *testing.T, where string, c config.Storage, runs int64) *History {
	t.Helper()
	random, acknowledged := suite.Random(t), map[string]bool{}
	const most = 500 // points per process, so that all of them fit into the two days for which points are kept
	first := time.Now().Unix()/10 - 20*most
	for run := range runs {
		cmd := suite.Command(t, os.Args[0])
		cmd.Env = append(os.Environ(), "ETCD_MONITOR_KILLED="+where, fmt.Sprint("ETCD_MONITOR_KILLED_FROM=", first+run*most))
		cmd.Stderr = logged{t}
		out, err := cmd.StdoutPipe()
		ok(t, err)
		ok(t, cmd.Start())
		lines := bufio.NewScanner(out)
		for left := 5 + random.IntN(40); lines.Scan(); left-- {
			if strings.HasPrefix(lines.Text(), "error") {
				t.Fatal(lines.Text())
			}
			acknowledged[lines.Text()] = true
			if left == 0 {
				ok(t, cmd.Process.Kill()) // while it writes the next one
			}
		}
		if err := cmd.Wait(); err == nil {
			t.Fatal("the process ended by itself")
		}
	}
	h := open(t, c)
	for n := range acknowledged {
		var records, points int64
		ok(t, h.db.QueryRowContext(t.Context(), `SELECT (SELECT count(*) FROM etcd_records WHERE id = $1), (SELECT count(*) FROM etcd_points WHERE at = 10 * CAST($1 AS bigint))`, n).Scan(&records, &points))
		if records != 1 || points != 4 {
			t.Errorf("%s was acknowledged, but there are only %d records and %d of 4 rows", n, records, points)
		}
	}
	t.Logf("%d moments were acknowledged", len(acknowledged))
	return h
}

// started runs a History as the application does, until the test ends.
func started(t *testing.T, h *History) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		h.Run(ctx)
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
}

// await waits until a condition is true.
func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("not within a minute: %s", what)
		}
	}
}

// TestWritesResumeAfterDatabaseOutage: while PostgreSQL is down or read-only, callers do not have
// to wait, and afterwards everything is stored exactly once.
func TestWritesResumeAfterDatabaseOutage(t *testing.T) {
	suite.Integration(t)
	t.Run("direct", func(t *testing.T) { databaseFails(t, server.Database(t)) })
	t.Run("pgbouncer", func(t *testing.T) {
		databaseFails(t, pooled(t))
	})
}

func databaseFails(t *testing.T, pg *config.PostgreSQL) {
	t.Helper()
	c := settings("", pg)
	c.Flush = 50 * time.Millisecond
	h, err := New(c, slog.New(slog.NewTextHandler(logged{t}, nil)))
	ok(t, err)
	started(t, h)
	first := time.Now().Truncate(interval).Add(-10 * time.Hour)
	n := 0
	keep := func(moments int) {
		for range moments {
			h.Point("east", labels, interval, pointOf(first.Add(time.Duration(n)*interval), map[cluster.ID]int64{1: 4096, 2: 4096, 3: 4096}))
			n++
		}
	}
	admin, err := openPostgres(server.Config(pg.Database))
	ok(t, err)
	defer func() { _ = admin.Close() }()
	rows := func() int64 { return number(t, admin, `SELECT count(*) FROM etcd_points`) }

	keep(100)
	ok(t, h.Flush(t.Context()))
	if rows() != 400 {
		t.Fatalf("%d rows", rows())
	}
	failures := h.Stats().Errors
	server.Halt()
	keep(100)
	await(t, "the failure is detected", func() bool { s := h.Stats(); return !s.Up && s.Errors > failures && s.Queue > 0 })
	if _, err := h.Past(t.Context(), store.Span{Cluster: "east", From: first, To: time.Now(), Most: 10}); err == nil {
		t.Error("the archive returns results while the database is down")
	}
	ok(t, server.Run())
	ok(t, h.Flush(t.Context()))
	if rows() != 800 {
		t.Errorf("%d rows after a restart, want 800", rows())
	}

	name := pg.Database
	_, err = admin.ExecContext(t.Context(), `ALTER DATABASE `+name+` SET default_transaction_read_only = on`)
	ok(t, err)
	endSessions := func() {
		_, err := admin.ExecContext(t.Context(), `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = $1 AND pid <> pg_backend_pid()`, name)
		ok(t, err)
	}
	endSessions()
	failures = h.Stats().Errors
	keep(100)
	await(t, "writes are rejected", func() bool { return h.Stats().Errors >= failures+3 }) // the first are of connections that ended
	_, err = admin.ExecContext(t.Context(), `SET default_transaction_read_only = off`)
	ok(t, err)
	_, err = admin.ExecContext(t.Context(), `ALTER DATABASE `+name+` RESET default_transaction_read_only`) // for new connections
	ok(t, err)
	if pg.Port != server.Port { // PgBouncer keeps its own until RECONNECT
		endSessions()
	}
	ok(t, h.Flush(t.Context()))
	if rows() != 1200 || h.Stats().Dropped["point"] != 0 {
		t.Errorf("%d rows, want 1200; %d dropped", rows(), h.Stats().Dropped["point"])
	}
}

// While nothing is written, keeping a point takes no time, even after the queue has filled.
func TestQueueingPointsNeverBlocksOnDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, err := New(settings(filepath.Join(t.TempDir(), "history.db"), nil), slog.New(slog.DiscardHandler))
		ok(t, err)
		defer func() { ok(t, h.Close()) }()
		h.points.capacity = 1000

		began := time.Now()
		for at := began; h.Stats().Dropped["point"] == 0; at = at.Add(interval) {
			h.Point("east", labels, interval, pointOf(at, map[cluster.ID]int64{1: 4096, 2: 4096, 3: 4096}))
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("the points have waited for %v", took)
		}
	})
}

func TestLockedFileDoesNotDelayTheStart(t *testing.T) {
	c := settings(filepath.Join(t.TempDir(), "history.db"), nil)
	lock, err := open(t, c).db.BeginTx(t.Context(), nil)
	ok(t, err)

	h, err := New(c, slog.New(slog.DiscardHandler))
	ok(t, err)
	if isStillTrying := !h.connecting.TryLock(); !isStillTrying {
		h.connecting.Unlock()
		t.Error("New has waited for the lock")
	}

	ok(t, lock.Rollback())
	ok(t, h.Open(t.Context()))
	ok(t, h.Close())
}

// TestWritesResumeAfterTablesAreDropped: a database that was restored from an old backup, or is
// empty, gets new history under the right names.
func TestWritesResumeAfterTablesAreDropped(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	pg := server.Database(t)
	c := settings("", pg)
	c.Flush = 50 * time.Millisecond
	h, err := New(c, slog.New(slog.NewTextHandler(logged{t}, nil)))
	ok(t, err)
	started(t, h)
	admin, err := openPostgres(pg)
	ok(t, err)
	defer func() { _ = admin.Close() }()
	at := time.Now().Truncate(interval).Add(-time.Hour)
	for _, name := range []string{"east", "west"} {
		h.Point(name, labels, interval, pointOf(at, map[cluster.ID]int64{1: 4096}))
	}
	ok(t, h.Flush(t.Context()))
	for range 10 { // the writer locks the tables in another order, and PostgreSQL may end either
		_, err = admin.ExecContext(t.Context(), `DROP TABLE etcd_schema, etcd_series, etcd_points, etcd_unsummed, etcd_records, etcd_sums_60, etcd_sums_3600, etcd_sums_86400`)
		if err == nil || !strings.Contains(err.Error(), "deadlock detected") {
			break
		}
	}
	ok(t, err)
	for _, name := range []string{"west", "east"} {
		h.Point(name, labels, interval, pointOf(at.Add(interval), map[cluster.ID]int64{1: 4096}))
		ok(t, h.Flush(t.Context()))
	}
	if n := number(t, admin, `SELECT count(*) FROM etcd_points JOIN etcd_series ON id = series WHERE cluster IN ('east', 'west')`); n != 4 {
		t.Errorf("%d rows, want 4", n)
	}
}

// TestWritesContinueDuringPgDump: while a backup of the database holds its tables, points of a new day
// are written. What has expired stays until later.
func TestWritesContinueDuringPgDump(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	pg := server.Database(t)
	h := open(t, settings("", pg))
	now := time.Now().Truncate(24 * time.Hour).Add(12 * time.Hour)
	h.Point("east", labels, interval, pointOf(now.AddDate(0, 0, -10), map[cluster.ID]int64{1: 4096}))
	ok(t, h.write(t.Context()))
	sumAll(t, h, now)
	dump, err := openPostgres(pg)
	ok(t, err)
	defer func() { _ = dump.Close() }()
	tx, err := dump.BeginTx(t.Context(), nil)
	ok(t, err)
	_, err = tx.ExecContext(t.Context(), `LOCK TABLE etcd_points, etcd_sums_60 IN ACCESS SHARE MODE`) // as pg_dump does
	ok(t, err)
	h.Point("east", labels, interval, pointOf(now, map[cluster.ID]int64{1: 4096}))
	ok(t, h.write(t.Context()))
	ok(t, h.expire(t.Context(), now))
	points := func() int64 { return number(t, h.db, `SELECT count(*) FROM etcd_points`) }
	if n := points(); n != 4 {
		t.Errorf("%d rows during the dump, want 4", n)
	}
	ok(t, tx.Rollback())
	ok(t, h.expire(t.Context(), now))
	if n := points(); n != 2 {
		t.Errorf("%d rows after it, want 2", n)
	}
}

// TestDamagedDatabaseDoesNotPreventStartup: a file that cannot be used does not keep the monitor from starting.
// That of another program stays as it is.
func TestDamagedDatabaseDoesNotPreventStartup(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "history.db")
	ok(t, open(t, settings(path, nil)).Close())
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	ok(t, err)
	_, err = f.WriteAt(make([]byte, 3000), 100) // behind the header
	ok(t, errors.Join(err, f.Close()))
	h, err := New(settings(path, nil), slog.New(slog.DiscardHandler))
	ok(t, err)
	started(t, h)
	await(t, "the damage is reported", func() bool { s := h.Stats(); return !s.Up && s.Errors > 0 })

	other := filepath.Join(t.TempDir(), "db")
	text := strings.Repeat("not ours ", 1000)
	ok(t, os.WriteFile(other, []byte(text), 0o600))
	h, err = New(settings(other, nil), slog.New(slog.DiscardHandler))
	ok(t, err)
	if err := h.write(t.Context()); err == nil || !strings.Contains(err.Error(), other) {
		t.Errorf("a file of another program: %v", err)
	}
	ok(t, h.Close())
	if after, err := os.ReadFile(other); err != nil || string(after) != text {
		t.Errorf("the file was changed: %v", err)
	}
}

// TestRecordsAreWrittenImmediately: records do not wait until a batch of points is due.
func TestRecordsAreWrittenImmediately(t *testing.T) {
	t.Parallel()
	c := settings(filepath.Join(t.TempDir(), "history.db"), nil)
	c.Flush = time.Hour
	h, err := New(c, slog.New(slog.NewTextHandler(logged{t}, nil)))
	ok(t, err)
	started(t, h)
	await(t, "the first attempt, which is at the start", func() bool { return h.Stats().Up })
	r, err := store.NewRecord(store.ChangeKind, "1", time.Now(), "east", "", "x")
	ok(t, err)
	h.Keep(r)
	await(t, "the change is written", func() bool { return h.Stats().Written["change"] == 1 })
}

// TestPointsAreStoredAfterClockIsSetBack: points are stored although their times repeat.
func TestPointsAreStoredAfterClockIsSetBack(t *testing.T) {
	t.Parallel()
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	now := time.Now().Truncate(interval)
	for _, intervals := range []int{0, 1, 2, -360, -359} {
		at := now.Add(time.Duration(intervals) * interval)
		h.Point("east", labels, interval, pointOf(at, map[cluster.ID]int64{1: 4096}))
	}
	ok(t, h.write(t.Context()))
	if n := number(t, h.db, `SELECT count(DISTINCT at) FROM etcd_points`); n != 5 {
		t.Errorf("%d of 5 points were stored", n)
	}
}

// TestFullDiskAndQueueDropOldestPoints: if the disk is full, new data wait in the queue. If the queue
// is full too, the oldest are dropped and counted.
func TestFullDiskAndQueueDropOldestPoints(t *testing.T) {
	t.Parallel()
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	h.db.SetMaxOpenConns(1)
	_, err := h.db.ExecContext(t.Context(), `PRAGMA max_page_count = 12`) // makes SQLite return SQLITE_FULL
	ok(t, err)
	h.points.capacity = 1000
	first := time.Now().Truncate(interval).Add(-20 * time.Hour)
	for n := range 1000 {
		h.Point("east", labels, interval, pointOf(first.Add(time.Duration(n)*interval), map[cluster.ID]int64{1: 4096, 2: 4096, 3: 4096}))
	}
	if err := h.write(t.Context()); err == nil || !strings.Contains(err.Error(), "full") {
		t.Fatalf("a full disk: %v", err)
	}
	s := h.Stats()
	if s.Dropped["point"] != 3000 {
		t.Errorf("%d rows of 4000 were dropped, with room for 1000", s.Dropped["point"])
	}
	_, err = h.db.ExecContext(t.Context(), `PRAGMA max_page_count = 100000`)
	ok(t, err)
	ok(t, h.write(t.Context()))
	if last := number(t, h.db, `SELECT max(at) FROM etcd_points`); last != first.Add(999*interval).Unix() {
		t.Errorf("the newest points were dropped: the last one has time %v", time.Unix(last, 0))
	}
}

// TestEventBurstIsStoredCompletely: many events of one moment are all stored. BenchmarkBurst shows what they cost.
func TestEventBurstIsStoredCompletely(t *testing.T) {
	t.Parallel()
	const events = 3000
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	burst(t, h, events)
	if n := number(t, h.db, `SELECT count(*) FROM etcd_records`); n != events {
		t.Errorf("%d events were stored", n)
	}
}

// BenchmarkBurst reports how much longer an event takes in a burst of ten times as many. It was
// ten times as long when the time grew with the square of their number.
func BenchmarkBurst(b *testing.B) {
	took := map[int]time.Duration{}
	for b.Loop() {
		for _, events := range []int{1000, 10_000} {
			h := open(b, settings(filepath.Join(b.TempDir(), "history.db"), nil))
			began := time.Now()
			burst(b, h, events)
			took[events] += time.Since(began)
		}
	}
	b.ReportMetric(took[10_000].Seconds()/took[1000].Seconds()/10, "10000/1000")
	b.ReportMetric(0, "ns/op") // of two bursts
}

func burst(t testing.TB, h *History, events int) {
	t.Helper()
	now := time.Now()
	for n := range events {
		r, err := store.NewRecord(store.EventKind, fmt.Sprint(n), now, "east", fmt.Sprint("member_down ", n), n)
		ok(t, err)
		h.Keep(r)
		if n%1000 == 999 {
			ok(t, h.write(t.Context()))
		}
	}
}

// TestRejectedRowDoesNotBlockOthers: a row that the database always rejects does not delay the others.
func TestRejectedRowDoesNotBlockOthers(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	h := open(t, settings("", server.Database(t)))
	_, err := h.db.ExecContext(t.Context(), `ALTER TABLE etcd_records ADD CHECK (id <> 'bad')`)
	ok(t, err)
	for _, id := range []string{"a", "bad", "b\x00\xff"} {
		r, err := store.NewRecord(store.ChangeKind, id, time.Now(), "east\x00", "", id)
		ok(t, err)
		h.Keep(r)
	}
	ok(t, h.write(t.Context()))
	s := h.Stats()
	if n := number(t, h.db, `SELECT count(*) FROM etcd_records`); n != 2 || s.Dropped["change"] != 1 || s.Written["change"] != 2 {
		t.Errorf("%d records were written; %+v", n, s)
	}
}

// TestMigrateUpgradesAndRejectsNewerSchema upgrades a database from every version of the schema to the
// latest, and checks that one with a newer schema is not touched.
func TestMigrateUpgradesAndRejectsNewerSchema(t *testing.T) {
	t.Parallel()
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		h := open(t, c)
		versions := len(h.engine.schema())
		if n := number(t, h.db, `SELECT max(version) FROM etcd_schema`); int(n) != versions {
			t.Errorf("version %d, want %d", n, versions)
		}
		ok(t, migrate(t.Context(), h.db, h.engine, h.levels)) // a second time it does nothing
		_, err := h.db.ExecContext(t.Context(), `INSERT INTO etcd_schema (version) VALUES ($1)`, versions+1)
		ok(t, err)
		if err := migrate(t.Context(), h.db, h.engine, h.levels); !errors.Is(err, errNewerSchema) {
			t.Errorf("a newer database: %v", err)
		}
	})
}

// TestDeletedDatabaseFileIsRecreated: if somebody deletes the file, history goes on in a new one.
// Without a check, it would go to the deleted file until the process ends.
func TestDeletedDatabaseFileIsRecreated(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "history.db")
	h := open(t, settings(path, nil))
	at := time.Now().Truncate(interval).Add(-time.Hour)
	h.Point("east", labels, interval, pointOf(at, map[cluster.ID]int64{1: 4096}))
	ok(t, h.write(t.Context()))
	files, err := filepath.Glob(path + "*")
	ok(t, err)
	for _, f := range files {
		ok(t, os.Remove(f))
	}
	err = new(maintenance).run(t.Context(), h)
	if err == nil || !strings.Contains(err.Error(), "the database file was deleted") {
		t.Fatalf("after the file was deleted: %v", err)
	}
	h.resetAfterFailure(err)
	h.Point("east", labels, interval, pointOf(at.Add(interval), map[cluster.ID]int64{1: 4096}))
	if err := h.write(t.Context()); !isMissingTable(err) {
		t.Fatalf("with a new file: %v", err)
	} else {
		h.resetAfterFailure(err)
	}
	ok(t, h.write(t.Context()))
	again := open(t, settings(path, nil))
	if n := number(t, again.db, `SELECT count(*) FROM etcd_points JOIN etcd_series ON id = series WHERE cluster = 'east'`); n != 2 {
		t.Errorf("the new file has %d rows, want 2", n)
	}
}
