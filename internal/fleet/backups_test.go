package fleet

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

func TestCheckBackupsInDirectory(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a.db"), []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	at, name := backup.Of(filepath.Join(dir, "a.db"))
	if err := backup.WriteRecord(t.Context(), at, name, backup.Record{TakenAt: time.Unix(1, 0), Size: 1}); err != nil {
		t.Fatal(err)
	}
	m := &monitor{log: slog.New(slog.DiscardHandler)}
	for _, c := range []config.Backups{{}, {Place: dir}, {Watched: true}} {
		if b := m.checkBackups(t.Context(), c, backup.Owner{}); b != nil {
			t.Errorf("%+v: no backups are monitored, but the result is %+v", c, b)
		}
	}
	if b := m.checkBackups(t.Context(), config.Backups{Place: dir, Watched: true, Proven: true}, backup.Owner{}); b == nil || !b.OK || b.Count != 1 || !b.Proof {
		t.Errorf("one backup: %+v", b)
	}
	if b := m.checkBackups(t.Context(), config.Backups{Place: dir + "/[", Watched: true}, backup.Owner{}); b == nil || b.OK {
		t.Errorf("unreadable directory: %+v", b)
	}
}

// The log has each problem once, with its reason.
func TestBackupProblemsAreLoggedOnce(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "snapshots")
	var log strings.Builder
	m := &monitor{log: slog.New(slog.NewTextHandler(&log, nil))}
	write := func(name, text string) {
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct{ file, text, want string }{
		{"", "", "not mounted"},
		{"a.db", "Error: context deadline exceeded", `level=WARN msg="some files are not counted as backups"`},
		{"a.db.json", `{"cluster_id": "b", "size_bytes": 32, "taken_at": "2026-05-01T03:00:00Z"}`, "reason=other_cluster"},
		{"b.db.gpg", strings.Repeat("\xff", 999), "reason=sealed"},
		{"etcd-snapshot-birch-1777604400.json", `{"size_bytes": 1, "sha256": "00", "keys": 0, "taken_at": "2026-05-01T03:00:00Z"}`, "removes real snapshots"},
	} {
		if step.file != "" {
			write(step.file, step.text)
		}
		for _, first := range []bool{true, false} {
			log.Reset()
			m.backups.Store(m.checkBackups(t.Context(), config.Backups{Place: dir, Watched: true}, backup.Owner{ID: "a"}))
			if first && !strings.Contains(log.String(), step.want) || !first && log.Len() > 0 {
				t.Errorf("after %q, first time %v: %s", step.file, first, &log)
			}
		}
	}
}

// While no member is responding, backups are matched with the last known cluster identity.
func TestBackupOwnerKeepsLastKnownIdentity(t *testing.T) {
	start := time.Date(2026, 5, 1, 3, 0, 0, 0, time.UTC)
	member := func(id cluster.ID, revision int64) cluster.Member {
		return cluster.Member{ClusterID: id, Status: &cluster.Status{Revision: cluster.Known(revision)}}
	}
	v := cluster.Verdict{Start: start, MainCluster: 0xab, Members: []cluster.Member{member(0xab, 7), member(0xcd, 90), member(0xab, 9), {ClusterID: 0xab}}}
	want := backup.Owner{Name: "east", ID: cluster.ID(0xab).String(), Revision: 9, Seen: start}
	if got := backupOwner(v, backup.Owner{Name: "east"}); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := backupOwner(cluster.Verdict{Start: start.Add(time.Hour)}, want); !reflect.DeepEqual(got, want) {
		t.Errorf("when no member answers: %+v, want %+v", got, want)
	}
}

// records collects records.
type records struct {
	store.Keeper

	list []store.Record
}

func (r *records) Keep(more ...store.Record) { r.list = append(r.list, more...) }

// TestBackupIsPersistedWhenNewOrRestoreTested: a backup is stored when it is new, and again when it was proven.
func TestBackupIsPersistedWhenNewOrRestoreTested(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.db")
	if err := os.WriteFile(file, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	kept := &records{}
	m := &monitor{name: "east", log: slog.New(slog.DiscardHandler), opts: Options{Records: kept}}
	known := map[string]store.Backup{}
	taken := time.Date(2026, 5, 1, 3, 0, 0, 0, time.UTC)
	record := backup.Record{TakenAt: taken, Size: 1, By: "root@job", SHA256: "ab", Keys: 4}
	for i, proven := range []time.Time{{}, {}, taken.Add(time.Hour), taken.Add(time.Hour)} {
		record.ProvenAt = proven
		at, name := backup.Of(file)
		if err := backup.WriteRecord(t.Context(), at, name, record); err != nil {
			t.Fatal(err)
		}
		known = m.persistBackups(m.checkBackups(t.Context(), config.Backups{Place: file, Watched: true}, backup.Owner{Name: "east"}).List, known)
		if want := 1 + i/2; len(kept.list) != want {
			t.Fatalf("after look %d: %d records, want %d", i+1, len(kept.list), want)
		}
	}
	first, last := kept.list[0], store.DecodeRecords[store.Backup](kept.list)[1]
	want := store.Backup{Time: taken, Cluster: "east", File: "a.db", By: "root@job", Size: 1, SHA256: "ab", Keys: 4, Proven: taken.Add(time.Hour)}
	if last != want || first.ID != kept.list[1].ID || first.Cluster != "east" || !first.Time.Equal(taken) {
		t.Errorf("%+v, %+v", first, last)
	}
}

// A read from a dead network file system ignores its deadline.
func TestHungBackupCheckFailsAndDoesNotBlockANewLocation(t *testing.T) {
	for _, goodChecks := range []int32{0, 1} {
		synctest.Test(t, func(t *testing.T) {
			m := &monitor{log: slog.New(slog.DiscardHandler), store: store.New(store.Options{}), clusterNames: func() []string { return nil }}
			m.cfg.Backups = config.Backups{Place: "/dead", Watched: true}
			m.store.Record(cluster.Verdict{Start: time.Now()})

			var wg sync.WaitGroup
			t.Cleanup(wg.Wait)
			var checks atomic.Int32
			m.monitorBackups(t.Context(), &wg, func(_ context.Context, c config.Backups, _ backup.Owner) *Backups {
				n := checks.Add(1)
				if c.Place == "/dead" && n > goodChecks {
					<-t.Context().Done()
				}
				return &Backups{OK: true}
			})

			time.Sleep(2 * backupCheckTimeout)
			if b := m.backups.Load(); b == nil || b.OK || !strings.Contains(b.Failure, "/dead") || checks.Load() != goodChecks+1 {
				t.Errorf("after %d checks: %+v", checks.Load(), b)
			}

			m.mu.Lock()
			m.cfg.Backups.Place = "/new"
			m.mu.Unlock()
			time.Sleep(2 * backupInterval)
			if b := m.backups.Load(); b == nil || !b.OK {
				t.Errorf("at the new location: %+v", b)
			}
		})
	}
}
