package backup

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// snapshotAt returns a snapshot with one change for each revision up to last.
func snapshotAt(t *testing.T, last, compacted uint64) []byte {
	t.Helper()
	db, err := bolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, &bolt.Options{NoSync: true})
	must(t, err)
	defer func() { _ = db.Close() }()

	stored := func(revision uint64) []byte {
		return append(binary.BigEndian.AppendUint64(nil, revision), "_\x00\x00\x00\x00\x00\x00\x00\x00"...)
	}
	must(t, db.Update(func(tx *bolt.Tx) error {
		for _, name := range []string{"alarm", "key", "lease", "members", "meta"} {
			_, err := tx.CreateBucket([]byte(name))
			must(t, err)
		}
		for revision := uint64(2); revision <= last; revision++ {
			must(t, tx.Bucket([]byte("key")).Put(stored(revision), make([]byte, 100)))
		}
		must(t, tx.Bucket([]byte("meta")).Put([]byte("term"), make([]byte, 8)))
		return tx.Bucket([]byte("meta")).Put([]byte("scheduledCompactRev"), stored(compacted))
	}))

	var b bytes.Buffer
	must(t, db.View(func(tx *bolt.Tx) error { _, err := tx.WriteTo(&b); return err }))
	sum := sha256.Sum256(b.Bytes())
	return append(b.Bytes(), sum[:]...)
}

func TestPeekRevision(t *testing.T) {
	for _, c := range []struct{ last, compacted, want uint64 }{
		{last: 1, want: 1}, {last: 3, want: 3}, {last: 20000, compacted: 7, want: 20000}, {last: 3, compacted: 4, want: 4},
	} {
		if got := peekRevision(bytes.NewReader(snapshotAt(t, c.last, c.compacted))); got != int64(c.want) {
			t.Errorf("%+v: got %d", c, got)
		}
	}

	damaged := snapshotAt(t, 500, 0)
	copy(damaged[64:], noise(len(damaged)))
	if got := peekRevision(bytes.NewReader(damaged)); got != 0 {
		t.Errorf("a damaged file is at revision %d", got)
	}
}

// placed is a file in a backup directory. Its record is nil if it has none.
type placed struct {
	name     string
	day      int
	revision int64
	record   *Record
}

func mayDay(n int) time.Time { return time.Date(2026, 5, n, 3, 0, 0, 0, time.UTC) }

// place writes the backups to a new directory, and completes their records.
func place(t *testing.T, files ...placed) Directory {
	t.Helper()
	dir := At(t.TempDir())
	for _, f := range files {
		content, file := snapshotAt(t, uint64(f.revision), 0), dir.Path(f.name)
		writeFiles(t, dir.root, map[string][]byte{f.name: content})
		must(t, os.Chtimes(file, mayDay(f.day), mayDay(f.day)))

		if f.record != nil {
			r := *f.record
			r.TakenAt, r.ProvenAt, r.Revision, r.Size = mayDay(f.day), mayDay(f.day), f.revision, int64(len(content))
			r.SHA256, r.Tail = fmt.Sprintf("%x", sha256.Sum256(content)), hex.EncodeToString(content[len(content)-HashSize:])
			record(t, file, r)
		}
	}
	return dir
}

func TestOnlyANewGoodBackupResetsTheAge(t *testing.T) {
	here, there := Home{Host: "quince", Address: ":2379"}, Home{Host: "medlar", Address: ":2379"}
	from := func(h Home, keep int) *Record {
		return &Record{Cluster: "east", ClusterID: "a", Job: &Job{Keep: keep, Home: h}}
	}
	saved, checked := from(Home{}, 14), &Record{}
	doubted := &Record{Cluster: "east", ClusterID: "a", Doubt: "it saw no quorum"}

	for name, c := range map[string]struct {
		revision int64 // of the cluster
		homes    []Home
		files    []placed
		newest   int // day
		leftOut  string
	}{
		"doubtful":               {revision: 50, files: []placed{{"a", 1, 20, saved}, {"b", 2, 30, saved}, {"c", 3, 5, doubted}}, newest: 2, leftOut: "c:doubtful"},
		"copy of a doubtful one": {revision: 50, files: []placed{{"a", 1, 20, saved}, {"b", 2, 30, doubted}, {"c", 3, 30, checked}, {"d", 4, 30, nil}}, newest: 1, leftOut: "b:doubtful c:doubtful d:doubtful"},

		"old copy, checked":             {revision: 30, files: []placed{{"a", 1, 20, saved}, {"b", 2, 30, saved}, {"c", 9, 5, checked}}, newest: 2, leftOut: "c:other_history"},
		"old copies, unchecked":         {revision: 30, files: []placed{{"a", 1, 20, saved}, {"b", 8, 5, nil}, {"c", 9, 6, nil}}, newest: 1, leftOut: "b:other_history c:other_history"},
		"old copy among another tool's": {revision: 40, files: []placed{{"a", 1, 20, checked}, {"b", 2, 30, nil}, {"c", 9, 25, checked}}, newest: 2, leftOut: "c:other_history"},
		"old copy among dated ones":     {revision: 40, files: []placed{{"etcd-20260502T030000Z.db", 2, 30, nil}, {"c", 9, 25, nil}}, newest: 2, leftOut: "c:other_history"},
		"old copy of a large one":       {revision: 9000, files: []placed{{"a", 1, 8000, nil}, {"b", 9, 7999, nil}}, newest: 1, leftOut: "b:other_history"},
		"rebuilt, and now down":         {files: []placed{{"a", 1, 30, nil}, {"b", 9, 12, nil}}, newest: 9},
		"copy of the newest":            {revision: 40, files: []placed{{"a", 1, 20, saved}, {"b", 8, 20, nil}, {"c", 9, 20, checked}}, newest: 1},
		"idle cluster":                  {revision: 20, files: []placed{{"a", 1, 20, saved}, {"b", 9, 20, nil}}, newest: 9},
		"copies of another tool's":      {revision: 40, files: []placed{{"a", 1, 20, nil}, {"b", 8, 20, nil}, {"c", 9, 20, nil}}, newest: 1},
		"copy of a checked one":         {revision: 40, files: []placed{{"a", 1, 20, checked}, {"b", 9, 20, nil}}, newest: 1},
		"copies by day":                 {revision: 40, files: []placed{{"01/a", 1, 20, nil}, {"09/a", 9, 20, checked}}, newest: 1},
		"copy with a time in its name":  {revision: 40, files: []placed{{"20260501T030000Z", 1, 20, saved}, {"20260502T030000Z", 2, 30, nil}, {"20260509T030000Z", 9, 20, nil}}, newest: 2},
		"copies, and now down":          {files: []placed{{"a", 1, 20, nil}, {"b", 9, 20, nil}}, newest: 1},
		"idle, with another tool":       {revision: 20, files: []placed{{"a", 1, 20, nil}, {"b", 9, 20, nil}}, newest: 9},
		"idle until we saved again":     {revision: 40, files: []placed{{"a", 1, 20, nil}, {"b", 3, 20, saved}, {"c", 9, 20, nil}}, newest: 3},
		"all members at once":           {revision: 40, files: []placed{{"a", 1, 21, nil}, {"b", 1, 20, nil}}, newest: 1},

		"restored":                    {revision: 15, files: []placed{{"a", 1, 10, saved}, {"b", 2, 30, saved}, {"c", 3, 12, checked}, {"d", 4, 14, nil}}, newest: 4, leftOut: "b:other_history"},
		"restored, nothing recorded":  {revision: 15, files: []placed{{"a", 1, 30, nil}, {"b", 2, 12, nil}}, newest: 2},
		"restored, and past the old":  {revision: 40, files: []placed{{"a", 1, 30, saved}, {"b", 2, 12, saved}, {"c", 3, 14, checked}}, newest: 3, leftOut: "a:other_history"},
		"restored, dated by the name": {revision: 40, files: []placed{{"a", 1, 30, saved}, {"b-20260502T030000Z", 2, 12, checked}}, newest: 2},

		"twin with lower revisions":  {revision: 40, files: []placed{{"a", 1, 30, from(here, 3)}, {"b", 2, 5, from(there, 3)}, {"c", 3, 6, from(there, 3)}}, newest: 1, leftOut: "b:other_history c:other_history"},
		"twin with higher revisions": {revision: 40, homes: []Home{here}, files: []placed{{"a", 1, 10, from(here, 3)}, {"b", 2, 20, from(there, 3)}}, newest: 1, leftOut: "b:other_cluster"},
		"twin at another address":    {revision: 40, homes: []Home{{Address: "10.0.0.1:2379"}}, files: []placed{{"a", 1, 10, from(Home{Address: "10.0.0.1:2379"}, 3)}, {"b", 2, 20, from(Home{Address: "10.0.0.2:2379"}, 3)}}, newest: 1, leftOut: "b:other_cluster"},
		"reached by name and by IP":  {revision: 40, homes: []Home{{Address: "10.0.0.1:2379"}}, files: []placed{{"a", 1, 10, from(Home{Address: "10.0.0.1:2379"}, 3)}, {"b", 2, 20, from(Home{Address: "etcd:2379"}, 3)}}, newest: 2},
		"job in a container":         {revision: 40, homes: []Home{here}, files: []placed{{"a", 1, 10, from(here, 0)}, {"b", 2, 20, from(there, 3)}}, newest: 2},
		"exporter in a container":    {revision: 40, homes: []Home{there}, files: []placed{{"a", 1, 10, from(here, 3)}}, newest: 1},

		"in a nested cluster's directory": {revision: 40, files: []placed{{"a", 1, 10, nil}, {"orders/b", 2, 20, nil}}, newest: 1, leftOut: "orders/b:other_name"},
	} {
		for form, pack := range packers {
			t.Run(name+"/"+form, func(t *testing.T) {
				dir := place(t, c.files...)
				for _, f := range c.files {
					if f.record == nil {
						repack(t, dir.Path(f.name), pack, mayDay(f.day))
					}
				}

				of := Owner{Name: "east", ID: "a", Revision: c.revision, Seen: mayDay(20), Homes: c.homes, Configured: []string{"east", "east/orders"}}
				finder := new(Finder)
				for range 2 { // the second time from memory
					s, err := finder.Scan(t.Context(), dir, of)
					must(t, err)

					if !s.Last.Equal(mayDay(c.newest)) || s.Proven.After(s.Last) || reasons(s.LeftOut) != c.leftOut {
						t.Errorf("the newest is of %v, the newest tested of %v, and %q is left out; want day %d and %q", s.Last, s.Proven, reasons(s.LeftOut), c.newest, c.leftOut)
					}
				}
			})
		}
	}
}

var packers = map[string]func([]byte) []byte{
	"plain":  func(b []byte) []byte { return b },
	"gzip":   gzipped,
	"zstd":   zstandard,
	"zip":    func(b []byte) []byte { return zipped("a.db", b) },
	"tar.gz": func(b []byte) []byte { return gzipped(tarred("a.db", b)) },
}

func repack(t *testing.T, file string, pack func([]byte) []byte, modified time.Time) {
	t.Helper()
	content, err := os.ReadFile(file)
	must(t, err)
	must(t, os.WriteFile(file, pack(content), 0o600))
	must(t, os.Chtimes(file, modified, modified))
}

func TestDoubtSurvivesCompression(t *testing.T) {
	dir := place(t, placed{"a.db", 1, 20, &Record{ClusterID: "a", Doubt: "it saw no quorum"}})
	content, err := os.ReadFile(dir.Path("a.db"))
	must(t, err)
	must(t, os.Remove(dir.Path("a.db")))

	wantDoubt := func(when string) {
		t.Helper()
		if s, err := new(Finder).Scan(t.Context(), dir, Owner{}); err != nil || s.Count != 0 || reasons(s.LeftOut) != "a.db.gz:doubtful" {
			t.Errorf("%s: %+v, %v", when, s, err)
		}
	}

	packed := gzipped(content)
	writeFiles(t, dir.root, map[string][]byte{"a.db.gz": packed})
	wantDoubt("unchecked")

	must(t, UpdateRecord(t.Context(), dir, "a.db.gz", Record{TakenAt: day, ProvenAt: day, Size: int64(len(packed)), SHA256: "00"}))
	wantDoubt("checked")
}

func TestHomeTellsOnlyPossibleTwinsApart(t *testing.T) {
	host, err := os.Hostname()
	must(t, err)
	peers := func(urls ...string) (members []Member) {
		for _, u := range urls {
			members = append(members, Member{PeerURLs: []string{u}})
		}
		return members
	}

	for _, c := range []struct {
		endpoint string
		members  []Member
		want     Home
	}{
		{endpoint: "http://localhost:1", members: peers("http://localhost:2380"), want: Home{Host: host, Address: ":1"}},
		{endpoint: "http://127.0.0.1:1", members: peers("http://127.0.0.1:2", "http://[::1]:3"), want: Home{Host: host}},
		{endpoint: "http://etcd:2379", members: peers("http://localhost:2380"), want: Home{Address: "etcd:2379"}},
		{endpoint: "http://127.0.0.1:1", members: peers("https://10.0.0.1:2380")},
	} {
		if got := HomeOf(c.endpoint, c.members); got != c.want {
			t.Errorf("%s, %v: %#v, want %#v", c.endpoint, c.members, got, c.want)
		}
	}
}

func TestContainersOfOneMemberHaveOneHome(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux lists its sockets")
	}
	listen := func(address string) net.Listener {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
		must(t, err)
		t.Cleanup(func() { _ = l.Close() })
		return l
	}
	member := listen("127.0.0.1:0")
	seenFrom := func(host string) Home {
		h := HomeOf("http://"+member.Addr().String(), nil)
		h.Host = host
		return h
	}

	first := seenFrom("3f2a")
	if second := seenFrom("9c1b"); second.Differs(first) {
		t.Errorf("%#v differs from %#v", second, first)
	}

	must(t, member.Close())
	listen(member.Addr().String())
	if !seenFrom("9c1b").Differs(first) || seenFrom("3f2a").Differs(first) {
		t.Error("with another process on the port, only the host name may decide")
	}
}
