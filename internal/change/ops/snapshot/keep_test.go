package snapshot

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

func TestRetentionDeletesOnlyOldBackupsOfSameCluster(t *testing.T) {
	first := time.Date(2026, 5, 1, 3, 0, 0, 0, time.UTC)
	const one, other = "000000000000000a", "000000000000000b"
	// of returns the record of the backup of a day; revisions are a hundred a day.
	of := func(cluster, id string, day int, proven bool) backup.Record {
		r := backup.Record{Cluster: cluster, ClusterID: id, TakenAt: first.AddDate(0, 0, day), Size: 1, Revision: int64(100 * day)}
		if proven {
			r.ProvenAt = r.TakenAt
		}
		return r
	}
	changed := func(r backup.Record, change func(*backup.Record)) backup.Record {
		change(&r)
		return r
	}
	for name, c := range map[string]struct {
		records map[string]backup.Record
		count   int
		removed []string
		notice  string // part of what is reported; empty if nothing is
	}{
		"the oldest go, but not the last proven one": {
			map[string]backup.Record{
				"east-20260501T030000.000Z.db": of("east", one, 1, true), "east-20260502T030000.000Z.db": of("east", one, 2, true), "east-20260503T030000.000Z.db": of("east", one, 3, false), "east-20260504T030000.000Z.db": of("east", one, 4, false),
				"before-upgrade.db": of("east", one, 1, true), "east-west-20260501T030000.000Z.db": of("east-west", one, 1, true), "east-20260430T030000.000Z.db": {},
			}, 1, []string{"east-20260501T030000.000Z.db", "east-20260503T030000.000Z.db"}, "",
		},
		"those that somebody has named stay": {
			records: map[string]backup.Record{"east-weekly.db": of("east", one, 1, true), "east-2.db": of("east", one, 2, true), "east-20260503T030000Z.db": of("east", one, 3, true), "east-20260504T030000.000Z.db": of("east", one, 4, true)},
			count:   1, removed: []string{"east-20260503T030000Z.db"},
		},
		"another cluster with the same name": {
			map[string]backup.Record{"east-20260501T030000.000Z.db": of("east", other, 1, true), "east-20260502T030000.000Z.db": of("east", other, 2, true), "east-20260503T030000.000Z.db": of("east", one, 3, true), "east-20260504T030000.000Z.db": of("east", one, 4, true)},
			1,
			[]string{"east-20260503T030000.000Z.db"},
			`2 backups were not removed: they belong to another cluster named "east"`,
		},
		"another cluster with the same name and ID": {
			map[string]backup.Record{
				"east-20260501T030000.000Z.db": of("east", one, 1, true), "east-20260502T030000.000Z.db": changed(of("east", one, 2, true), func(r *backup.Record) { r.Revision = 7 }),
				"east-20260503T030000.000Z.db": of("east", one, 3, true), "east-20260504T030000.000Z.db": of("east", one, 4, true),
			}, 1, nil, "east-20260502T030000.000Z.db ends at revision 7, but the older east-20260501T030000.000Z.db ends at 100",
		},
		"a truncated one does not count": {
			map[string]backup.Record{"east-20260501T030000.000Z.db": of("east", one, 1, true), "east-20260502T030000.000Z.db": of("east", one, 2, true), "east-20260503T030000.000Z.db": changed(of("east", one, 3, true), func(r *backup.Record) { r.Size = 9 })},
			1,
			[]string{"east-20260501T030000.000Z.db"},
			"",
		},
		"a damaged one displaces no other": {
			records: map[string]backup.Record{
				"east-20260501T030000.000Z.db": changed(of("east", one, 1, false), func(r *backup.Record) { r.Damage, r.DamagedSize, r.DamagedTail = "torn", 1, "78" }),
				"east-20260502T030000.000Z.db": of("east", one, 2, false),
				"east-20260503T030000.000Z.db": changed(of("east", one, 3, false), func(r *backup.Record) { r.Damage, r.DamagedSize, r.DamagedTail = "torn", 1, "78" }),
			},
			count: 1, removed: []string{"east-20260501T030000.000Z.db"},
		},
		"one from the future that the cluster has not reached": {
			records: map[string]backup.Record{"east-20260501T030000.000Z.db": of("east", one, 1, true), "east-20260502T030000.000Z.db": of("east", one, 90000, true)},
			count:   1, notice: "the older east-20260502T030000.000Z.db ends at",
		},
		"without a revision": {
			map[string]backup.Record{"east-20260501T030000.000Z.db": changed(of("east", one, 1, false), func(r *backup.Record) { r.Revision = 0 }), "east-20260502T030000.000Z.db": of("east", one, 2, true)},
			1, nil, "east-20260501T030000.000Z.db was not removed: its revision is unknown",
		},
		"without a cluster ID": {
			map[string]backup.Record{"east-20260501T030000.000Z.db": of("east", "", 1, true), "east-20260502T030000.000Z.db": of("east", one, 2, true)},
			1, nil, "1 backups were not removed",
		},
	} {
		t.Run(name, func(t *testing.T) {
			at := backup.At(t.TempDir())
			for file, r := range c.records {
				if err := at.Put(t.Context(), file, strings.NewReader("x"), 1); err != nil {
					t.Fatal(err)
				}
				if r.Size == 0 { // created by another tool
					continue
				}
				if err := backup.WriteRecord(t.Context(), at, file, r); err != nil {
					t.Fatal(err)
				}
			}
			var notices []string
			removed, err := Keep(t.Context(), at, backup.Found{Name: "east-20260505T030000.000Z.db", Record: of("east", one, 5, true)}, c.count, func(text string) { notices = append(notices, text) })
			slices.Sort(removed)
			if err != nil || !slices.Equal(removed, c.removed) {
				t.Errorf("removed %v, %v; want %v", removed, err, c.removed)
			}
			if all := strings.Join(notices, "\n"); !strings.Contains(all, c.notice) || (c.notice == "") != (all == "") {
				t.Errorf("reported %q, want %q", all, c.notice)
			}
			left, err := at.List(t.Context())
			if want := len(c.records) - len(c.removed); err != nil || len(slices.DeleteFunc(left, func(f backup.File) bool { return strings.HasSuffix(f.Name, backup.RecordSuffix) })) != want {
				t.Errorf("%d backups should be left, but %v, %v", want, left, err)
			}
		})
	}
}

func TestBackupNameHasTimestampAndNoSlashes(t *testing.T) {
	taken := time.Date(2026, 5, 1, 3, 0, 0, 0, time.UTC)
	if Name("east", taken) != "east-20260501T030000.000Z.db" {
		t.Errorf("a backup is named %s", Name("east", taken))
	}
	if name := Name("../eu/east", taken); filepath.Base(name) != name {
		t.Errorf("a backup is named %s", name)
	}
}
