package sql

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/storedtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// rowsOf180 is the export of the SQLite and the PostgreSQL database that 1.8.0 has written.
const rowsOf180 = "testdata/export-format2.jsonl"

func TestStoredExportsOpenWhole(t *testing.T) {
	for _, name := range []string{"testdata/export-format1", "testdata/export-format2"} {
		for _, extension := range []string{".jsonl", ".csv"} {
			t.Run(filepath.Base(name)+extension, func(t *testing.T) {
				h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
				_, err := h.Import(t.Context(), bytes.NewReader(read(t, name+extension)))
				ok(t, err)
				wantRowsOf(t, name+".jsonl", h)
			})
		}
	}
}

func TestStoredSQLiteDatabaseOpensWhole(t *testing.T) {
	wantRowsOf(t, rowsOf180, open(t, settings(storedtest.Unzip(t, "testdata/history-1.8.0.db.gz"), nil)))
}

// The fixture is the output of pg_dump --inserts --no-owner --no-privileges, without comments and psql's commands.
func TestStoredPostgreSQLDatabaseOpensWhole(t *testing.T) {
	suite.Integration(t)
	database := server.Database(t)
	conn, err := pgx.Connect(t.Context(), server.URL(database.Database))
	ok(t, err)
	_, err = conn.Exec(t.Context(), string(read(t, "testdata/history-1.8.0.postgresql.sql")))
	ok(t, err)
	ok(t, conn.Close(t.Context()))

	wantRowsOf(t, rowsOf180, open(t, settings("", database)))
}

// wantRowsOf checks that the history has every row of an export.
func wantRowsOf(t *testing.T, export string, h *History) {
	t.Helper()
	got, want := rowsIn(t, exported(t, h, JSONLines)), rowsIn(t, read(t, export))
	if len(want) == 0 {
		t.Errorf("%s is empty", export)
	}

	for _, row := range want {
		if !slices.ContainsFunc(got, func(other []byte) bool { return storedtest.CheckJSONPreserved(row, other) == nil }) {
			t.Errorf("this row is lost or changed: %s", row)
		}
	}
}

// rowsIn returns the rows of an export that have a time, without their format. The other rows describe the file.
func rowsIn(t *testing.T, export []byte) [][]byte {
	t.Helper()
	var rows [][]byte
	for text := range bytes.Lines(export) {
		var row map[string]json.RawMessage
		ok(t, json.Unmarshal(text, &row))
		var at struct{ Time time.Time }
		ok(t, json.Unmarshal(text, &at))
		if at.Time.IsZero() {
			continue
		}

		delete(row, "format")
		text, err := json.Marshal(row)
		ok(t, err)
		rows = append(rows, text)
	}
	return rows
}

func exported(t *testing.T, h *History, f Format) []byte {
	t.Helper()
	var out bytes.Buffer
	ok(t, h.Export(t.Context(), &out, f))
	return out.Bytes()
}

func read(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(file)
	ok(t, err)
	return text
}

// These are rows as 1.9.0 has written them.
func TestStoredPeriodsWithoutLeadershipLeaveTheirGapsOut(t *testing.T) {
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	begin := time.Now().Add(-time.Hour).Truncate(time.Second).UTC()
	at := func(minute int) string { return begin.Add(time.Duration(minute) * time.Minute).Format(time.RFC3339) }
	for _, minute := range []int{0, 2} {
		const row = `{"kind":"availability","time":%[2]q,"cluster":"lab","id":%[1]q,"subject":"available",` +
			`"body":{"from":%[1]q,"to":%[2]q,"status":"available"},"source":"a","format":2}`
		_, err := h.Import(t.Context(), strings.NewReader(fmt.Sprintf(row, at(minute), at(minute+1))))
		ok(t, err)
	}

	leadership, end := cluster.Leadership{Cluster: 1, Leader: 1, Term: 2}, begin.Add(5*time.Minute)
	recent := []cluster.Period{{From: begin.Add(4 * time.Minute), To: end, Status: cluster.Available, First: leadership, Last: leadership}}
	earlier, _, err := store.EarlierPeriods(t.Context(), h, store.Span{Cluster: "lab", From: begin, To: end}, recent)
	ok(t, err)
	if a := store.AvailabilityOf(earlier, recent, begin, end); a.Available != 3*time.Minute || a.Gaps != 0 {
		t.Errorf("got %+v", a)
	}
}
