package backup

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// Two clusters share a directory. Which backups count depends on what is known of the
// cluster, and of the backup.
func TestScanExcludesBackupsOfOtherClusters(t *testing.T) {
	const one, other = "000000000000000a", "000000000000000b"
	at := func(cluster, id string, day int, revision int64) Record {
		return Record{Cluster: cluster, ClusterID: id, TakenAt: time.Date(2026, 5, day, 3, 0, 0, 0, time.UTC), Size: 1, Revision: revision}
	}
	east := Owner{Name: "east", ID: one, Revision: 250, Seen: time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)}
	for name, c := range map[string]struct {
		of      Owner
		records []Record // of 1.db, 2.db ...
		want    string   // the numbers of those that count
	}{
		"same name, other ID":                    {east, []Record{at("east", one, 1, 100), at("east", other, 2, 200)}, "1"},
		"same name, ID of the cluster not known": {Owner{Name: "east"}, []Record{at("east", one, 1, 100), at("west", other, 2, 200)}, "1"},
		"same ID, other name":                    {east, []Record{at("east", one, 1, 100), at("west", one, 2, 200)}, "1"},
		"renamed":                                {east, []Record{at("alpine", one, 1, 100), at("alpine", one, 2, 200)}, "12"},
		"renamed twice, and saved since":         {east, []Record{at("alpine", one, 1, 100), at("coastal", one, 2, 150), at("east", one, 3, 200)}, "123"},
		"other name, and ahead of the cluster":   {east, []Record{at("west", one, 1, 5000)}, ""},
		"other name, and ahead of later backups": {east, []Record{at("west", one, 1, 240), at("east", one, 2, 200)}, "2"},
		"other name of the configuration":        {Owner{Name: "east", ID: one, Configured: []string{"east", "west"}}, []Record{at("west", one, 1, 100)}, ""},
		"taken without the configuration":        {east, []Record{at("default", one, 1, 100), at("default", other, 2, 200)}, "1"},
		"taken by another tool":                  {east, []Record{at("", "", 1, 0), at("", "", 2, 200)}, "12"},
		"same name and ID, lower revisions":      {east, []Record{at("east", one, 1, 100), at("east", one, 2, 5), at("east", one, 3, 200), at("east", one, 4, 6)}, "13"},
		"same name and ID, higher revisions":     {east, []Record{at("east", one, 1, 100), at("east", one, 2, 5000), at("east", one, 3, 200), at("east", one, 4, 6000)}, "13"},
		"restored with its ID":                   {east, []Record{at("east", one, 1, 100), at("east", one, 2, 200), at("east", one, 3, 150)}, "13"},
		"restored, and past the old revision":    {east, []Record{at("east", one, 1, 100), at("east", one, 2, 200), at("east", one, 3, 150), at("east", one, 4, 240)}, "134"},
		"restored twice":                         {east, []Record{at("east", one, 1, 100), at("east", one, 2, 200), at("east", one, 3, 150), at("east", one, 4, 120)}, "14"},
		"restored again after a while":           {east, []Record{at("east", one, 1, 7), at("east", one, 2, 22), at("east", one, 3, 13), at("east", one, 4, 33), at("east", one, 5, 16)}, "135"},
		"restored, and saved by another tool":    {Owner{Name: "east", Revision: 170, Seen: east.Seen}, []Record{at("", "", 1, 200), at("", "", 2, 210), at("", "", 3, 150), at("", "", 4, 160)}, "34"},
		"taken after the revision was read":      {Owner{Name: "east", ID: one, Revision: 250, Seen: east.Seen.AddDate(0, -1, 0)}, []Record{at("east", one, 1, 100), at("east", one, 2, 5000)}, "12"},
	} {
		dir := At(t.TempDir())
		for i, r := range c.records {
			file := string(rune('1'+i)) + ".db"
			put(t, dir.Path(file), 1, r.TakenAt)
			record(t, dir.Path(file), r)
		}
		got, err := new(Finder).Scan(t.Context(), dir, c.of)
		var names strings.Builder
		for _, f := range got.All {
			names.WriteString(strings.TrimSuffix(f.Name, ".db"))
		}
		if err != nil || names.String() != c.want || got.Count != len(c.want) || len(got.LeftOut) != len(c.records)-len(c.want) {
			t.Errorf("%s: %s count, and not %s; want %s: %v", name, &names, reasons(got.LeftOut), c.want, err)
		}
		for _, n := range got.LeftOut {
			r := c.records[n.File[0]-'1']
			if (n.Reason == OtherCluster) != knownAndDifferent(c.of.ID, r.ClusterID) || n.Reason == OtherName && !strings.Contains(n.Text, r.Cluster) {
				t.Errorf("%s: wrong reason: %+v", name, n)
			}
		}
	}
}

// The ways in which people arrange their backups.
func TestDirectoryListMatchesPathsAndPatterns(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{
		"2026-05-01/etcd.db", "2026-05-02/etcd.db", "2026/05/03/etcd.db", "a/b/c/d/deep.db", "east/a.db", "east/a.db.json", "east/b.gz",
		"data/member/snap/db", ".hidden/x.db", "lost+found/x.db",
	} {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		put(t, file, 1, day)
	}
	for name, to := range map[string]string{"latest.db": "2026-05-02/etcd.db", "latest": "2026-05-02", "nowhere.db": "missing"} {
		if err := os.Symlink(to, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	for pattern, want := range map[string]string{
		"":                     "2026-05-01/etcd.db 2026-05-02/etcd.db 2026/05/03/etcd.db east/a.db east/a.db.json east/b.gz lost+found/x.db",
		"east":                 "a.db a.db.json b.gz",
		"east/*.db":            "a.db a.db.json",
		"east/a.db":            "a.db a.db.json",
		"2026-*/*.db":          "2026-05-01/etcd.db 2026-05-02/etcd.db",
		"2026-*":               "2026-05-01/etcd.db 2026-05-02/etcd.db",
		"latest.db":            "latest.db",
		"latest*":              "latest/etcd.db",
		"*/member/snap/db":     "data/member/snap/db",
		"missing":              "",
		"**/etcd.db":           "2026-05-01/etcd.db 2026-05-02/etcd.db 2026/05/03/etcd.db",
		"**/*.gz":              "east/b.gz",
		"missing/*/x-*":        "",
		"2026/05/[0-9]*/etcd*": "03/etcd.db",
	} {
		files, err := At(filepath.Join(dir, pattern)).List(t.Context())
		var names []string
		for _, f := range files {
			names = append(names, f.Name)
		}
		if !slices.Equal(names, strings.Fields(want)) || (err != nil) != strings.HasPrefix(pattern, "missing") {
			t.Errorf("%q: %v, %v\nwant %s", pattern, names, err, want)
		}
	}
}

var errRefused = &net.OpError{Op: "dial", Err: errors.New("refused")}

// unreliable is a backend that stops answering after some requests.
type unreliable struct {
	Directory

	left *atomic.Int64
	read *atomic.Bool // files can be read, and not only opened
}

type unreadable struct{ Content }

func (unreadable) ReadAt([]byte, int64) (int, error) { return 0, errRefused }

func (u unreliable) Open(ctx context.Context, name string) (Content, error) {
	if strings.HasSuffix(name, RecordSuffix) {
		return nil, os.ErrNotExist
	}
	if u.left.Add(-1) < 0 {
		return nil, errRefused
	}
	c, err := u.Directory.Open(ctx, name)
	if !u.read.Load() {
		c = unreadable{c}
	}
	return c, err
}

// While a backend does not answer, the state is unknown and not "no backups". The next look
// continues where it stopped.
func TestScanFailsThenResumesAfterBackendOutage(t *testing.T) {
	dir := t.TempDir()
	for i := range 10 {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), database(t, true, "key", "lease"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	place := unreliable{At(dir), &atomic.Int64{}, &atomic.Bool{}}
	var f Finder
	for i := range 5 { // Each file is opened twice: to recognise it, and to compare it.
		place.left.Store(5)
		place.read.Store(i > 0)
		if s, err := f.Scan(t.Context(), place, Owner{}); (err == nil) != (i == 4) || err == nil && s.Count != 10 {
			t.Errorf("look %d: %+v, %v", i+1, s, err)
		}
	}
}
