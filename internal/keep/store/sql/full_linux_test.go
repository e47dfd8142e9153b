package sql

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// onSmallDisk returns the settings for a file on its own disk, and a function that fills that disk except for
// some bytes.
func onSmallDisk(t *testing.T) (c config.Storage, fill func(left int64)) {
	t.Helper()
	c = fileWith(t)
	dir := filepath.Dir(c.Path)
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=32m"); err != nil {
		t.Skipf("cannot mount a small disk: %v", err)
	}
	t.Cleanup(func() { syscall.Unmount(dir, syscall.MNT_DETACH) })

	return c, func(left int64) {
		space, _ := disk.Of(dir)
		ok(t, os.WriteFile(filepath.Join(dir, "filler"), make([]byte, space.Free-left), 0o600))
	}
}

func TestHistoryOnFullDiskCanBeExported(t *testing.T) {
	suite.Integration(t)
	c, fill := onSmallDisk(t)
	h := open(t, c)
	writeSamples(t, h, "east", time.Now(), time.Hour)
	want := exported(t, h, CSV)
	ok(t, h.Close())
	fill(0)

	h, err := New(c, h.log)
	ok(t, err)
	defer h.Close()
	if got := exported(t, h, CSV); string(got) != string(want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The space that is left is too small to delete all old rows in one transaction.
func TestExpiryMakesRoomOnNearlyFullDisk(t *testing.T) {
	suite.Integration(t)
	c, fill := onSmallDisk(t)
	h := open(t, c)
	writeSamples(t, h, "east", time.Now(), 10*oneDay)
	const numbers = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5000) `
	for _, statement := range []string{
		numbers + `INSERT INTO etcd_points (series, at, size) SELECT series, at - i, i FROM etcd_points, n`,
		numbers + `INSERT INTO etcd_records SELECT 'event', i, i % 2 * 9e12, '', '', '', hex(zeroblob(100)) FROM n`,
	} {
		_, err := h.db.ExecContext(t.Context(), statement)
		ok(t, err)
	}
	ok(t, h.Close())
	fill(200 << 10)

	h = open(t, c)
	ok(t, new(maintenance).run(t.Context(), h))
	if n := number(t, h.db, `SELECT count(*) + (SELECT count(*) FROM etcd_points) FROM etcd_records WHERE at = 0`); n != 0 {
		t.Errorf("%d expired rows are left", n)
	}
}

func TestExpiryRunsWhileDatabaseIsTooFullForWrites(t *testing.T) {
	t.Parallel()
	h := open(t, fileWith(t))
	h.db.SetMaxOpenConns(1)
	queue := func(from time.Time) {
		for i := range 250 {
			h.Point("east", labels, interval, pointOf(from.Add(time.Duration(i)*interval), map[cluster.ID]int64{1: 4096}))
		}
	}
	queue(time.Now().Add(-10 * oneDay))
	ok(t, h.write(t.Context()))
	_, err := h.db.ExecContext(t.Context(), `PRAGMA max_page_count = 1`) // The file keeps its present size.
	ok(t, err)

	queue(time.Now().Add(-time.Hour))
	started(t, h)
	await(t, "the write fails", func() bool { return h.Stats().Errors > 0 })

	if n := number(t, h.db, `SELECT count(*) FROM etcd_points WHERE at < $1`, time.Now().Add(-oneDay).Unix()); n != 0 {
		t.Errorf("%d expired points are left", n)
	}
}
