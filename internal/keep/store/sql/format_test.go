package sql

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/storedtest"
)

// TestVersion1DatabaseAndExportsAreReadable opens what the first version of etcd-monitor has stored and exported:
// testdata/history-1.db.gz is its database, the other two files are its exports of it.
func TestVersion1DatabaseAndExportsAreReadable(t *testing.T) {
	t.Parallel()
	want, err := os.ReadFile("testdata/history-1.jsonl")
	ok(t, err)
	whole := func(name string, h *History) {
		t.Helper()
		var out bytes.Buffer
		ok(t, h.Export(t.Context(), &out, JSONLines))
		var got bytes.Buffer
		for d, e := json.NewDecoder(&out), json.NewEncoder(&got); d.More(); { // without what is new
			var l line
			ok(t, d.Decode(&l))
			if l.Source == "" && l.ID != "" {
				t.Errorf("%s: %s %s has no source", name, l.Kind, l.ID)
			}
			l.Source, l.Format = "", 0
			ok(t, e.Encode(&l))
		}
		if !bytes.Equal(got.Bytes(), want) {
			t.Errorf("%s: %d bytes instead of %d", name, got.Len(), len(want))
		}
	}

	path := storedtest.Unzip(t, "testdata/history-1.db.gz")
	ok(t, Inspect(t.Context(), path))
	whole("the database", open(t, settings(path, nil)))

	for _, name := range []string{"testdata/history-1.jsonl", "testdata/history-1.csv"} {
		text, err := os.ReadFile(name)
		ok(t, err)
		h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
		_, err = h.Import(t.Context(), bytes.NewReader(text))
		ok(t, err)
		whole(name, h)
	}
}

// TestImportRejectsNewerFormat: an export of a newer version is refused because of its version, not
// because of what is new in it.
func TestImportRejectsNewerFormat(t *testing.T) {
	t.Parallel()
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	const good = `{"time":"2026-01-01T00:00:00Z","kind":"event","id":"1","body":{},"format":2}` + "\n"
	for _, text := range []string{
		good + `{"time":"2026-01-01T00:00:00Z","kind":"mood","colour":{"red":7},"format":9}`,
		good + `{"time":"2026-01-01T00:00:00Z","kind":"event","id":"2","body":{},"format":9}`,
		"kind,time,mood,format\nevent,2026-01-01T00:00:00Z,good,9\n",
		"kind,time,id,body,format\nevent,2026-01-01T00:00:00Z,2,{},9\n",
	} {
		if _, err := h.Import(t.Context(), strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), "format 9 by a newer version") {
			t.Errorf("%s: %v", text, err)
		}
	}
	if n := number(t, h.db, `SELECT count(*) FROM etcd_records`); n != 1 {
		t.Errorf("%d events were imported, want the one before the newer row", n)
	}
}

// TestInspectDoesNotModifyFiles: Inspect checks the history without creating or changing a file, whether or
// not another process is using it.
func TestInspectDoesNotModifyFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "history.db")
	try := func(when, want string) {
		t.Helper()
		before, err := filepath.Glob(dir + "/*")
		ok(t, err)
		text, _ := os.ReadFile(path)
		if err := Inspect(t.Context(), path); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", when, err, want)
		}
		after, err := filepath.Glob(dir + "/*")
		ok(t, err)
		if now, _ := os.ReadFile(path); len(after) != len(before) || !bytes.Equal(now, text) {
			t.Errorf("%s: the files changed from %v to %v", when, before, after)
		}
	}
	try("without a file", "")
	h := open(t, settings(path, nil))
	try("in use", "")
	_, err := h.db.ExecContext(t.Context(), `INSERT INTO etcd_schema (version) VALUES (9)`)
	ok(t, err)
	try("upgraded while in use", "a newer version of etcd-monitor has upgraded")
	ok(t, h.Close())
	try("upgraded", "a newer version of etcd-monitor has upgraded")
	ok(t, os.WriteFile(path, []byte("something else, which is long enough for a header and a page"), 0o600))
	try("of another program", "not a database")
	ok(t, os.WriteFile(path, nil, 0o600))
	try("empty", "")
}

// TestReadOnlyHistoryCanBeExported: a history that may only be read can be exported, and stays as it is.
func TestReadOnlyHistoryCanBeExported(t *testing.T) {
	t.Parallel()
	c := settings(filepath.Join(t.TempDir(), "history.db"), nil)
	h := open(t, c)
	h.Point("east", labels, interval, pointOf(time.Unix(1_800_000_000, 0), map[cluster.ID]int64{1: 4096}))
	ok(t, h.write(t.Context()))
	var want bytes.Buffer
	ok(t, h.Export(t.Context(), &want, CSV))
	for _, when := range []string{"in use", "after the end"} {
		reader := open(t, c)
		ok(t, reader.reopenReadOnly(t.Context()))
		if _, err := reader.db.ExecContext(t.Context(), `DELETE FROM etcd_points`); err == nil {
			t.Errorf("%s: the file can be written to", when)
		}
		var got bytes.Buffer
		ok(t, reader.Export(t.Context(), &got, CSV))
		if !bytes.Equal(got.Bytes(), want.Bytes()) {
			t.Errorf("%s: the export is %s, want %s", when, got.Bytes(), want.Bytes())
		}
		ok(t, reader.Close())
		ok(t, h.Close())
	}
}

// TestImportKeepsMissingValuesUnknown: a value that the export does not have is unknown. It is neither 0
// nor an outage, and it gives way to a value that is known.
func TestImportKeepsMissingValuesUnknown(t *testing.T) {
	t.Parallel()
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	for _, text := range []string{
		`{"kind":"point","time":"2026-01-01T00:00:00Z","cluster":"a","values":{"up":null,"confirmed":1}}`,
		`{"kind":"point","time":"2026-01-01T00:00:10Z","cluster":"a"}`,
		`{"kind":"point","time":"2026-01-01T00:00:20Z","cluster":"a","values":null}`,
		"kind,time,cluster,up,confirmed,size\npoint,2026-01-01T00:00:30Z,a,,NaN,NULL\npoint,2026-01-01T00:00:40Z,a,n/a,NA,\\N\n",
	} {
		_, err := h.Import(t.Context(), strings.NewReader(text))
		ok(t, err)
	}
	if n := number(t, h.db, `SELECT count(*) FROM etcd_points WHERE up IS NULL AND size IS NULL`); n != 5 {
		t.Errorf("%d of 5 points are unknown", n)
	}
	var past store.Past
	ok(t, readRows(t.Context(), h.db, &h.levels[0], []int64{1}, 0, 1<<40, fullDetail, func(_ int64, r *store.Row) { past.Add(r) }))
	for _, p := range store.PointsOf(past.Rows) {
		if p.Values[store.Up].OK {
			t.Errorf("%v: %+v", p.At, p.Values)
		}
	}
	down := `{"kind":"point","time":"2026-01-01T00:00:10Z","cluster":"a","values":{"up":0}}`
	for _, text := range []string{down, strings.Replace(down, "0}", "null}", 1)} {
		_, err := h.Import(t.Context(), strings.NewReader(text))
		ok(t, err)
		if n := number(t, h.db, `SELECT count(*) FROM etcd_points WHERE up = 0`); n != 1 {
			t.Errorf("after %s: %d points are down, want 1", text, n)
		}
	}
}
