package sql

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// The files of a release: its database, and what it exported from it.
const (
	savedHistory = "history.db.gz"
	exportedJSON = "history.jsonl"
	exportedCSV  = "history.csv"
)

// TestPromiseReleasedHistoriesAreReadable: this version opens the database of each released version, and
// imports its exports, without losing anything.
func TestPromiseReleasedHistoriesAreReadable(t *testing.T) {
	for _, file := range promise.Samples(t, exportedJSON, func() []byte { return converted(t, exportedJSON) }) {
		want := rowsIn(t, read(t, file))
		if len(want) == 0 {
			t.Errorf("%s is empty", file)
		}
		dir := filepath.Dir(file)
		for _, saved := range []string{savedHistory, exportedJSON, exportedCSV} {
			h := historyOf(t, filepath.Join(dir, saved))
			got := rowsIn(t, exported(t, h, JSONLines))
			for _, row := range want {
				if !slices.ContainsFunc(got, func(other []byte) bool { return promise.CheckJSONPreserved(row, other) == nil }) {
					t.Errorf("%s: a released version wrote this row, and it is lost or changed: %s", filepath.Join(dir, saved), row)
				}
			}
		}
	}
	for _, name := range []string{savedHistory, exportedCSV} { // only to record them
		promise.Samples(t, name, func() []byte { return converted(t, name) })
	}
}

func read(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(file)
	ok(t, err)
	return text
}

// historyOf returns a database with the content of a file.
func historyOf(t *testing.T, file string) *History {
	t.Helper()
	if filepath.Base(file) == savedHistory {
		return open(t, settings(promise.Unzip(t, file), nil))
	}
	path := filepath.Join(t.TempDir(), "history.db")
	h := open(t, settings(path, nil))
	_, err := h.Import(t.Context(), bytes.NewReader(read(t, file)))
	ok(t, err)
	return h
}

func exported(t *testing.T, h *History, f Format) []byte {
	t.Helper()
	var out bytes.Buffer
	ok(t, h.Export(t.Context(), &out, f))
	return out.Bytes()
}

// rowsIn returns the rows of an export with a time. Others describe the file.
func rowsIn(t *testing.T, export []byte) [][]byte {
	t.Helper()
	var rows [][]byte
	for line := range bytes.Lines(export) {
		var row struct{ Time time.Time }
		ok(t, json.Unmarshal(line, &row))
		if !row.Time.IsZero() {
			rows = append(rows, line)
		}
	}
	return rows
}

// converted returns the history of the last release as this version writes it.
func converted(t *testing.T, name string) []byte {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(promise.Dir(t), "released", "*", savedHistory))
	ok(t, err)
	h := historyOf(t, files[len(files)-1])
	switch name {
	case exportedJSON:
		return exported(t, h, JSONLines)
	case exportedCSV:
		return exported(t, h, CSV)
	}
	copied := filepath.Join(t.TempDir(), "copy.db")
	_, err = h.db.ExecContext(t.Context(), `VACUUM INTO $1`, copied)
	ok(t, err)
	return promise.Zip(t, read(t, copied))
}
