package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

var day = time.Date(2026, 5, 1, 3, 0, 0, 0, time.UTC)

// put creates a file of that size, with the time of the backup as its
// modification time.
func put(t *testing.T, name string, size int, taken time.Time) {
	t.Helper()
	if err := os.WriteFile(name, make([]byte, size), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(name, taken, taken); err != nil {
		t.Fatal(err)
	}
}

func record(t *testing.T, name string, r Record) {
	t.Helper()
	at, base := Of(name)
	if err := WriteRecord(t.Context(), at, base, r); err != nil {
		t.Fatal(err)
	}
}

func TestScanCountsAndDatesBackups(t *testing.T) {
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	put(t, at("east-1.db"), 100, day)
	record(t, at("east-1.db"), Record{TakenAt: day, Size: 100, ProvenAt: day.Add(time.Minute)})
	put(t, at("east-2.db"), 200, day.Add(5*time.Hour)) // copied later, so the file is newer than the backup
	record(t, at("east-2.db"), Record{TakenAt: day.Add(time.Hour), Size: 200})
	snapshot := database(t, true, "key", "lease")
	for name, taken := range map[string]time.Time{"etcd-snapshot-node1-1777": day.Add(2 * time.Hour), "east-3.db": day.Add(-time.Hour)} {
		put(t, at(name), 1, taken)
		snapshot[len(snapshot)-1]++ // An equal file would be a copy.
		if err := errors.Join(os.WriteFile(at(name), snapshot, 0o600), os.Chtimes(at(name), taken, taken)); err != nil {
			t.Fatal(err)
		}
	}
	record(t, at("east-3.db"), Record{TakenAt: day.Add(9 * time.Hour), Size: 400, ProvenAt: day}) // record of other content
	put(t, at("empty.db"), 0, day.Add(9*time.Hour))
	put(t, at(".east-4.db.1.part"), 500, day.Add(9*time.Hour))
	put(t, at("others.db.part"), 500, day.Add(9*time.Hour))
	if err := os.Mkdir(at("directory"), 0o700); err != nil {
		t.Fatal(err)
	}
	for place, want := range map[string]State{
		dir:          {Count: 4, Last: day.Add(2 * time.Hour), Size: int64(len(snapshot)), CountProven: 1, Proven: day},
		at("east-*"): {Count: 3, Last: day.Add(time.Hour), Size: 200, CountProven: 1, Proven: day},
		at("west-*"): {},
	} {
		got, err := new(Finder).Scan(t.Context(), At(place), Owner{})
		if err != nil || got.Count != want.Count || !got.Last.Equal(want.Last) || got.Size != want.Size || got.CountProven != want.CountProven || !got.Proven.Equal(want.Proven) {
			t.Errorf("%s: %+v, %v\nwant %+v", place, got, err, want)
		}
	}
	if _, err := new(Finder).Scan(t.Context(), At(at("[")), Owner{}); err == nil {
		t.Error("an invalid pattern was accepted")
	}
}

func TestBackupRecordIsWrittenAndRead(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.db")
	at, _ := Of(file)
	if _, err := ReadRecord(t.Context(), at, File{Name: "a.db"}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a record: %v", err)
	}
	record(t, file, Record{Cluster: "old"})
	record(t, file, Record{Cluster: "east", TakenAt: day, Members: []Member{{"m1", []string{"http://a:1"}}}})
	r, err := ReadRecord(t.Context(), at, File{Name: "a.db"})
	if err != nil || r.Cluster != "east" || !r.TakenAt.Equal(day) || !r.ProvenAt.IsZero() || len(r.Members) != 1 {
		t.Errorf("%+v, %v", r, err)
	}
	text, err := os.ReadFile(file + RecordSuffix)
	if err != nil || !strings.Contains(string(text), `"format": 1,`) {
		t.Errorf("the format is missing: %s %v", text, err)
	}
	for _, text := range []string{"", "{", `{"size_bytes": "x"}`, strings.Replace(string(text), `"format": 1`, `"format": 2`, 1)} {
		if err := os.WriteFile(file+RecordSuffix, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if r, err := ReadRecord(t.Context(), at, File{Name: "a.db"}); err == nil || !strings.Contains(err.Error(), "a.db.json") || r.Size != 0 {
			t.Errorf("a record of %q: %v", text, err)
		}
	}
	if err := os.WriteFile(file+RecordSuffix, []byte(`{"cluster": "old", "taken_at": "2026-05-01T03:00:00Z", "size_bytes": 1, "sha256": "00", "keys": 0}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if r, err := ReadRecord(t.Context(), at, File{Name: "a.db"}); err != nil || r.Cluster != "old" {
		t.Errorf("without a format: %+v, %v", r, err)
	}
}

// Files left behind by a dead process are removed by the next one. Those of a
// running process are not.
func TestOnlyStalePartFilesAreRemoved(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, "a.db")
	stale, other := filepath.Join(dir, ".a.db.1.part"), filepath.Join(dir, ".b.db.1.part")
	put(t, stale, 10, day)
	put(t, other, 10, day)
	put(t, name, 3, day)
	if err := os.MkdirAll(filepath.Join(dir, ".a.db.proof.1.part", "data"), 0o700); err != nil {
		t.Fatal(err)
	}
	first, err := NewPart(name)
	if err != nil {
		t.Fatal(err)
	}
	second, err := NewPart(name)
	if err != nil {
		t.Fatal(err)
	}
	work, done, err := TempDir(dir, "a.db.proof")
	if err != nil {
		t.Fatal(err)
	}
	if names := list(t, dir); len(names) != 5 || names[filepath.Base(stale)] || !names[filepath.Base(other)] {
		t.Errorf("want two parts, a workplace, a backup and the part of another backup: %v", names)
	}
	done()
	if _, err := os.Stat(work); err == nil {
		t.Error("the workplace is still there")
	}
	if _, err := first.WriteString("whole"); err != nil {
		t.Fatal(err)
	}
	if text, _ := os.ReadFile(name); len(text) != 3 {
		t.Errorf("before it is published: %q", text)
	}
	if err := first.Publish(); err != nil {
		t.Fatal(err)
	}
	first.Discard()
	second.Discard()
	if text, _ := os.ReadFile(name); string(text) != "whole" {
		t.Errorf("after it was published: %q", text)
	}
	if names := list(t, dir); len(names) != 2 {
		t.Errorf("files at the end: %v", names)
	}
}

func list(t *testing.T, dir string) map[string]bool {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]bool{}
	for _, e := range entries {
		names[e.Name()] = true
	}
	return names
}

// TestStoreKeepsRecordConsistentAfterCrash: whatever the last step was before a process died, the record that is read
// describes the file that is there.
func TestStoreKeepsRecordConsistentAfterCrash(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.db")
	at, name := Of(file)
	versions := map[string]Record{}
	for _, text := range []string{"old", "new", "one of another program"} {
		content := strings.Repeat("x", 100-len(text)) + text // all have the same size
		tail, err := Tail(strings.NewReader(content), 100)
		if err != nil {
			t.Fatal(err)
		}
		versions[content] = Record{Cluster: text, TakenAt: day, Size: 100, Tail: tail, ProvenAt: day}
	}
	put := func(text string, failure error) func() error {
		return func() error {
			return errors.Join(os.WriteFile(file, []byte(strings.Repeat("x", 100-len(text))+text), 0o600), failure)
		}
	}
	record := func(text string) Record { return versions[strings.Repeat("x", 100-len(text))+text] }
	died := errors.New("died")
	for _, step := range []struct {
		what, saved string
		put         func() error
		want        string // cluster of the record; "" for none
	}{
		{"the first one", "old", put("old", nil), "old"},
		{"died before it replaced the file", "new", func() error { return died }, "old"},
		{"died before it replaced the file again", "new", func() error { return died }, "old"},
		{"died before it wrote the record", "new", put("new", died), "new"},
		{"complete", "old", put("old", nil), "old"},
		{"another program replaced the file", "", put("one of another program", nil), ""},
	} {
		var err error
		if step.saved == "" {
			err = step.put()
		} else {
			err = Store(t.Context(), at, name, record(step.saved), step.put)
		}
		if err != nil && !errors.Is(err, died) {
			t.Fatal(err)
		}
		r, err := ReadRecord(t.Context(), at, File{Name: name, Size: 100})
		if r.Cluster != step.want || r.Replaces != nil || (err != nil) != (step.want == "") {
			t.Errorf("%s: read %+v, %v", step.what, r, err)
		}
		var f Finder
		for range 2 { // the second time from memory
			s, err := f.Scan(t.Context(), at, Owner{})
			if err != nil || (s.CountProven > 0) != (step.want != "") || len(s.All) > 0 && s.All[0].Record.Cluster != step.want {
				t.Errorf("%s: found %+v, %v", step.what, s, err)
			}
		}
	}
}

// noRecords is a backend where records cannot be written.
type noRecords struct{ Directory }

func (n noRecords) Put(ctx context.Context, name string, r io.Reader, size int64) error {
	if strings.HasSuffix(name, RecordSuffix) {
		return fs.ErrPermission
	}
	return n.Directory.Put(ctx, name, r, size)
}

// TestStoreSavesBackupIfRecordWriteFails: the error is reported, but the backup is kept.
func TestStoreSavesBackupIfRecordWriteFails(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.db")
	record(t, file, Record{Cluster: "old", Size: 1})
	at, name := Of(file)
	err := Store(t.Context(), noRecords{at}, name, Record{Cluster: "new", Size: 3}, func() error { return os.WriteFile(file, []byte("new"), 0o600) })
	if text, _ := os.ReadFile(file); string(text) != "new" || !errors.Is(err, fs.ErrPermission) {
		t.Errorf("%q, %v", text, err)
	}
}
