package sql

import (
	"bufio"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const noTimescale = "*** NO TIMESCALEDB to be had by npm: history in TimescaleDB is not tested ***"

// timescale starts a TimescaleDB server that is stopped at the end of the test.
func timescale(t *testing.T) config.Storage {
	t.Helper()
	suite.Starts(t, "TimescaleDB")

	install := suite.Command(t, "../../../../tools/timescale.sh")
	install.Stderr = logged{t}
	script, err := install.Output()
	if err != nil {
		t.Skip(noTimescale, err)
	}
	address := freeport.For(t)
	_, port, _ := strings.Cut(address, ":")
	server := exec.Command("node", strings.TrimSpace(string(script)), port)
	server.Stderr = logged{t}
	out, err := server.StdoutPipe()
	ok(t, err)
	ok(t, server.Start())
	t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
	})
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "ready\n" {
		t.Fatalf("%q %v", line, err)
	}
	c := settings("", &config.PostgreSQL{Timescale: true, Host: "127.0.0.1", Database: "postgres", User: "postgres", Password: "password", SSLMode: "disable", MaxConnections: 1})
	_, err = fmt.Sscan(port, &c.PostgreSQL.Port)
	ok(t, err)
	return c
}

// TestTimescaleStoresCompressesAndExpires: hypertables accept the same data as plain tables and return the
// same results. Data are compressed after a day, and dropped when they are too old.
// SQL can read the hours of each member, also those whose points were dropped.
func TestTimescaleStoresCompressesAndExpires(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	h := open(t, timescale(t))
	if h.engine.name() != "timescaledb" {
		t.Fatalf("the engine is %s", h.engine.name())
	}
	ok(t, migrate(t.Context(), h.db, h.engine, h.levels)) // a second time it does nothing
	plain := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	const day = 24 * time.Hour
	now := time.Now().Truncate(day).Add(9 * time.Hour)
	from := now.Add(-4 * day)
	for _, one := range []*History{h, plain} {
		for at := from; at.Before(now); at = at.Add(30 * time.Minute) {
			one.Point("east", labels, interval, pointOf(at, map[cluster.ID]int64{1: at.Unix(), 2: 4096}))
		}
		ok(t, one.write(t.Context()))
		sumAll(t, one, now)
	}
	for _, step := range []time.Duration{time.Minute, time.Hour, day} {
		span := store.Span{Cluster: "east", From: from, To: now, Step: step}
		got, err := h.Past(t.Context(), span)
		ok(t, err)
		want, err := plain.Past(t.Context(), span)
		ok(t, err)
		if fmt.Sprint(got.Rows) != fmt.Sprint(want.Rows) || len(got.Rows) == 0 {
			t.Errorf("%v: %d rows differ from the %d rows of a file", step, len(got.Rows), len(want.Rows))
		}
	}
	_, err := h.db.ExecContext(t.Context(), fmt.Sprintf(`CALL refresh_continuous_aggregate('etcd_hourly', NULL, %d)`, now.Unix()))
	ok(t, err)
	const hours = `SELECT count(*) FROM etcd_hourly h JOIN etcd_series s ON s.id = h.series WHERE s.label = 'one' AND points = 2 AND size_max = h.at + 1800 AND size_last = size_max`
	if n := number(t, h.db, hours); n != 4*24 {
		t.Errorf("%d hours of 96 can be read with SQL", n)
	}

	for range 2 { // the second time with compressed data
		ok(t, h.expire(t.Context(), now))
	}
	if first := number(t, h.db, `SELECT min(at) FROM etcd_points`); first != now.Truncate(day).Add(-2*day).Unix() {
		t.Errorf("the oldest point has time %v", time.Unix(first, 0).UTC())
	}
	if n := number(t, h.db, `SELECT count(*) FROM timescaledb_information.chunks WHERE hypertable_name = 'etcd_points' AND is_compressed`); n != 1 {
		t.Errorf("%d days of points are compressed, want 1", n)
	}
	before := number(t, h.db, `SELECT before_compression_total_bytes FROM hypertable_compression_stats('etcd_points')`)
	after := number(t, h.db, `SELECT after_compression_total_bytes FROM hypertable_compression_stats('etcd_points')`)
	if after >= before {
		t.Errorf("%d bytes of points were compressed to %d", before, after)
	}
	job := number(t, h.db, `SELECT job_id FROM timescaledb_information.jobs WHERE proc_name = 'policy_refresh_continuous_aggregate'`)
	_, err = h.db.ExecContext(t.Context(), fmt.Sprintf(`CALL run_job(%d)`, job))
	ok(t, err)
	if n := number(t, h.db, hours); n != 4*24 {
		t.Errorf("%d hours of 96 are left after the points of two days were dropped", n)
	}

	clear(h.lastSlots)
	late := now.Truncate(day).Add(-40 * time.Hour).Add(interval)
	h.Point("east", labels, interval, pointOf(late, map[cluster.ID]int64{1: 1})) // into a compressed chunk
	ok(t, h.write(t.Context()))
	if n := number(t, h.db, `SELECT count(*) FROM etcd_points WHERE at = $1`, late.Unix()); n != 2 {
		t.Errorf("%d rows of a late point", n)
	}

	_, err = h.db.ExecContext(t.Context(), `ALTER TABLE etcd_points DROP COLUMN confirmed`)
	ok(t, err)
	ok(t, migrate(t.Context(), h.db, h.engine, h.levels))
	if n := number(t, h.db, `SELECT count(*) - count(confirmed) FROM etcd_points`); n == 0 {
		t.Error("a table with compressed data did not get the column of a new figure")
	}
}

// TestTimescaleRollsUpLatePoints: what arrives late changes compressed data of all series, which is more
// than TimescaleDB allows in a transaction. It is stored and summed up all the same.
func TestTimescaleRollsUpLatePoints(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	h := open(t, timescale(t))
	const series, each = 200, 100
	now := time.Now().Truncate(24 * time.Hour).Add(9 * time.Hour)
	first := now.Add(-46 * time.Hour)
	keep := func(at time.Time) {
		t.Helper()
		clear(h.lastSlots)
		for i := range series / 4 {
			h.Point(fmt.Sprint("c", i), labels, interval, pointOf(at, map[cluster.ID]int64{1: 4096, 2: 4096, 3: 4096}))
		}
		ok(t, h.write(t.Context()))
		sumAll(t, h, now)
	}
	keep(first)
	for _, statement := range []string{ // a tenth of the usual limit, and of a usual day
		`SET timescaledb.max_tuples_decompressed_per_dml_transaction = 10000`,
		`INSERT INTO etcd_points (series, at, up) SELECT series, at + 60 * i, 1 FROM etcd_points, generate_series(1, ` + fmt.Sprint(each) + `) i`,
		`INSERT INTO etcd_sums_60 (series, at, sums) SELECT series, at + 60 * i, sums FROM etcd_sums_60, generate_series(1, ` + fmt.Sprint(each) + `) i`,
	} {
		_, err := h.db.ExecContext(t.Context(), statement)
		ok(t, err)
	}
	ok(t, h.expire(t.Context(), now)) // compresses
	late := first.Add(10 * time.Minute)
	keep(late.Add(interval))
	if n := number(t, h.db, `SELECT count(*) FROM etcd_points WHERE at = $1`, late.Add(interval).Unix()); n != series {
		t.Errorf("%d of %d late rows were stored", n, series)
	}
	for _, r := range rowsAt(t, h, &h.levels[1], late) {
		if r.Sums[store.Up].N != 2 {
			t.Fatalf("%d values are in the sum of a minute, want 2", r.Sums[store.Up].N)
		}
	}
}

// rowsAt returns the rows of all series at that time.
func rowsAt(t *testing.T, h *History, l *rollupLevel, at time.Time) []store.Row {
	t.Helper()
	ids, err := queryColumn[int64](t.Context(), h.db, `SELECT id FROM etcd_series`)
	ok(t, err)
	var rows []store.Row
	ok(t, readRows(t.Context(), h.db, l, ids, at.Unix(), at.Unix()+1, fullDetail, func(_ int64, r *store.Row) { rows = append(rows, *r) }))
	if len(rows) != len(ids) {
		t.Fatalf("%d rows of %d series", len(rows), len(ids))
	}
	return rows
}

// TestApacheEditionIsTreatedAsPostgreSQL: the edition of TimescaleDB that some providers have cannot
// compress, and is used as PostgreSQL.
func TestApacheEditionIsTreatedAsPostgreSQL(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	pg := server.Database(t)
	admin, err := openPostgres(pg)
	ok(t, err)
	defer func() { _ = admin.Close() }()
	admin.SetMaxOpenConns(1)
	for _, statement := range []string{
		`SET allow_system_table_mods = on`,
		`INSERT INTO pg_extension (oid, extname, extowner, extnamespace, extrelocatable, extversion) VALUES (99999, 'timescaledb', 10, 2200, false, '2')`,
		`ALTER DATABASE ` + pg.Database + ` SET timescaledb.license = 'apache'`,
	} {
		_, err := admin.ExecContext(t.Context(), statement)
		ok(t, err)
	}
	h := open(t, settings("", pg))
	if h.engine.name() != "postgresql" {
		t.Errorf("the engine is %s", h.engine.name())
	}
	if _, err := detectPostgresEngine(t.Context(), h.db, true); !errors.Is(err, errApacheEdition) {
		t.Errorf("with TimescaleDB required: %v", err)
	}
}
