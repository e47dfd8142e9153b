package fleet

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup/objectstore"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/s3test"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Backups in an object store are watched like those in a directory. While the store does
// not answer, their state is unknown.
func TestCheckBackupsInObjectStore(t *testing.T) {
	suite.Integration(t)
	server := s3test.Start(t, "etcd")
	c := config.Backups{Place: "s3://etcd/east", Watched: true}
	at, err := objectstore.At(c.Place, c.Store)
	if err != nil {
		t.Fatal(err)
	}
	day := time.Date(2026, 5, 1, 3, 0, 0, 0, time.UTC)
	record := backup.Record{TakenAt: day, Size: 1, Cluster: "east", ProvenAt: day}
	for _, name := range []string{"a.db", "b.db"} {
		if err := at.Put(t.Context(), name, strings.NewReader("x"), 1); err != nil {
			t.Fatal(err)
		}
		if err := backup.WriteRecord(t.Context(), at, name, record); err != nil {
			t.Fatal(err)
		}
		record.Cluster = "west"
	}
	m := &monitor{name: "east", log: slog.New(slog.DiscardHandler)}
	look := func() *Backups { return m.checkBackups(t.Context(), c, backup.Owner{Name: "east"}) }
	for range 2 { // the second time, the record is known
		if b := look(); !b.OK || b.Count != 1 || b.CountProven != 1 || len(b.LeftOut) != 1 || !b.Last.Equal(day) {
			t.Errorf("%+v", b)
		}
	}
	server.Kill()
	if b := look(); b.OK || b.Count != 0 {
		t.Errorf("without the store: %+v", b)
	}
	server.Restart()
	if b := look(); !b.OK || b.Count != 1 {
		t.Errorf("when it is back: %+v", b)
	}
}
