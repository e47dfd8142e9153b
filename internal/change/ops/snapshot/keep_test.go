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
			`leaves 2 backups of another cluster named "east"`,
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
			1, nil, "leaves 1 backup of another cluster",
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
			removed, err := Keep(t.Context(), at, backup.Found{Name: "east-20260505T030000.000Z.db", Record: changed(of("east", one, 5, true), func(r *backup.Record) { r.Job = &backup.Job{Keep: c.count} })}, "ctl", func(text string) { notices = append(notices, text) })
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

func TestRetentionDeletesOnlyBackupsOfSameJob(t *testing.T) {
	here := backup.Home{Host: "quince", Address: ":2379", Listener: "1"}
	job := func(keep int, home backup.Home) backup.Record {
		return backup.Record{Job: &backup.Job{Keep: keep, Home: home}, Endpoint: "http://127.0.0.1:2379", MemberID: "a"}
	}
	good := job(1, here)
	doubtful := func(r backup.Record, endpoint, member string) backup.Record {
		r.Doubt, r.Endpoint, r.MemberID = "it saw no quorum", endpoint, member
		return r
	}

	for name, c := range map[string]struct {
		older, saved backup.Record
		removed      bool
		notice       string
	}{
		"same job":                {older: good, saved: good, removed: true},
		"no job in the record":    {saved: good, removed: true},
		"by hand":                 {older: job(0, here), saved: good},
		"another --keep":          {older: job(30, here), saved: good, notice: "--keep=30, by another job or by this one in the past. If no longer needed, run: ctl snapshot remove"},
		"etcd has restarted":      {older: job(1, backup.Home{Host: "quince", Address: ":2379", Listener: "0"}), saved: good, removed: true},
		"another container":       {older: job(1, backup.Home{Host: "3f2a", Address: ":2379", Listener: "1"}), saved: good, removed: true},
		"twin on another host":    {older: job(1, backup.Home{Host: "medlar", Address: ":2379", Listener: "2"}), saved: good, notice: "another host"},
		"twin on another port":    {older: job(1, backup.Home{Host: "quince", Address: ":12379", Listener: "2"}), saved: good, notice: "another host"},
		"good after doubtful":     {older: doubtful(good, "x", "a"), saved: good, notice: "may be wrong"},
		"doubtful after good":     {older: good, saved: doubtful(good, good.Endpoint, "a")},
		"doubtful, same member":   {older: doubtful(good, "x", "a"), saved: doubtful(good, "x", "a"), removed: true},
		"doubtful, other member":  {older: doubtful(good, "x", "b"), saved: doubtful(good, "x", "a"), notice: "may be wrong"},
		"doubtful, other address": {older: doubtful(good, "y", "a"), saved: doubtful(good, "x", "a"), notice: "may be wrong"},
		"doubtful, by hand":       {older: doubtful(job(0, here), "x", "a"), saved: doubtful(good, "x", "a")},
	} {
		t.Run(name, func(t *testing.T) {
			at := backup.At(t.TempDir())
			var last backup.Found
			for day, r := range []backup.Record{c.older, c.saved} {
				r.Cluster, r.ClusterID, r.Size, r.Revision, r.TakenAt = "east", "c", 1, 7, time.Date(2026, 5, 1+day, 3, 0, 0, 0, time.UTC)
				last = backup.Found{Name: Name(r.Cluster, r.TakenAt), Record: r}
				put := func() error { return at.Put(t.Context(), last.Name, strings.NewReader("x"), 1) }
				if err := backup.Store(t.Context(), at, last.Name, r, put); err != nil {
					t.Fatal(err)
				}
			}

			said := ""
			removed, err := Keep(t.Context(), at, last, "ctl", func(text string) { said += text })
			if err != nil || (len(removed) == 1) != c.removed || !strings.Contains(said, c.notice) || (said == "") != (c.notice == "") {
				t.Errorf("removed %q and said %q: %v", removed, said, err)
			}
		})
	}
}

func TestBackupNameHasTimestampAndNoSlashes(t *testing.T) {
	taken := time.Date(2026, 5, 1, 3, 0, 0, 0, time.UTC)
	if Name("east", taken) != "east-20260501T030000.000Z.db" {
		t.Errorf("a backup is named %s", Name("east", taken))
	}
	if name := Name("../eu/east", taken); filepath.Base(name) != name || name[0] == '.' {
		t.Errorf("a backup is named %s", name)
	}
}
