package sql

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// TestExportImportRoundTrip moves a history to another database and back, in both formats.
func TestExportImportRoundTrip(t *testing.T) {
	t.Parallel()
	onEachDatabase(t, func(t *testing.T, c config.Storage) {
		t.Parallel()
		h := open(t, c)
		now := time.Now().Truncate(time.Minute)
		for at := now.Add(-time.Hour); at.Before(now); at = at.Add(2 * interval) {
			h.Point("=east", labels, interval, pointOf(at, map[cluster.ID]int64{1: at.Unix(), 3: 4096}))
		}
		for id, body := range map[string]any{"1": map[string]string{"a": "<b>\r\n,\"c\""}, "+2": "=HYPERLINK();=1+1", "'3": -1} {
			r, err := store.NewRecord(store.EventKind, id, now.Add(time.Millisecond), "=east", "'quorum_lost "+id, body)
			ok(t, err)
			h.Keep(r)
		}
		ok(t, h.write(t.Context()))
		sumAll(t, h, now)
		for _, format := range []Format{JSONLines, CSV} {
			var first, second bytes.Buffer
			ok(t, h.Export(t.Context(), &first, format))
			other := open(t, settings(filepath.Join(t.TempDir(), "other.db"), nil))
			rows, err := other.Import(t.Context(), bytes.NewReader(first.Bytes()))
			ok(t, err)
			if want := bytes.Count(first.Bytes(), []byte("\n")); rows.Rows != want && rows.Rows != want-1 || want < 700 { // CSV has a header
				t.Errorf("%s: %d rows of %d", format, rows, want)
			}
			if _, err := other.Import(t.Context(), bytes.NewReader(first.Bytes())); err != nil { // a second time
				t.Fatal(err)
			}
			ok(t, other.Export(t.Context(), &second, format))
			if !bytes.Equal(first.Bytes(), second.Bytes()) {
				t.Errorf("%s: the exported history differs from the imported one", format)
			}
		}
	})
}

// TestCSVExportEscapesFormulas: a spreadsheet gets a rectangle of cells, none of which it takes
// for a formula. It may save them with a byte order mark.
func TestCSVExportEscapesFormulas(t *testing.T) {
	t.Parallel()
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	h.Point("=1+1", map[cluster.ID]string{1: "@SUM(A1)"}, interval, pointOf(time.Unix(1_800_000_000, 0), map[cluster.ID]int64{1: 1 << 40}))
	r, err := store.NewRecord(store.ChangeKind, "-1", time.Unix(1_800_000_000, 0), "", "+x", -5)
	ok(t, err)
	h.Keep(r)
	ok(t, h.write(t.Context()))
	var out strings.Builder
	ok(t, h.Export(t.Context(), &out, CSV))
	rows, err := csv.NewReader(strings.NewReader(out.String())).ReadAll() // fails if rows differ in length
	ok(t, err)
	for _, row := range rows {
		for _, cell := range row {
			if cell != "" && strings.ContainsRune("=+-@", rune(cell[0])) {
				t.Errorf("%q would be a formula", cell)
			}
		}
	}
	const want = "point,2027-01-15T08:00:00Z,'=1+1,1,'@SUM(A1),,1,1,1099511627776,549755813888,2,776,,,,,,,2"
	if len(rows) != 4 || strings.Join(rows[2], ",") != want {
		t.Errorf("%q, want %s", rows, want)
	}
	if n, err := h.Import(t.Context(), strings.NewReader("\ufeff"+out.String())); err != nil || n.Rows != 3 {
		t.Errorf("with a mark: %d rows, %v", n, err)
	}
}

// TestImportStopsAtFirstInvalidLine: an import ends at the first error, which names the line.
// Everything before it is imported.
func TestImportStopsAtFirstInvalidLine(t *testing.T) {
	t.Parallel()
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	const good = `{"time":"2026-01-01T00:00:00Z","kind":"event","id":"1","body":{}}` + "\n"
	for text, want := range map[string]string{
		"{}\n":                                  "line 1: the time field is missing",
		good + "\n{}\n":                         "line 3: the time field is missing",
		`{"time":"2026-01-01T00:00:00Z"` + "\n": "line 1: unexpected",
		good + `{"time":"2026-01-01T00:00:00Z","kind":"event","idd":"1"}`:                            `line 2: json: unknown field "idd"`,
		`{"time":"1969-01-01T00:00:00Z","kind":"point","cluster":"a"}`:                               "before 1970",
		`{"time":"2026-01-01T00:00:00Z","kind":"x"}`:                                                 `line 1: unknown kind "x"`,
		`{"time":"2026-01-01T00:00:00Z","kind":"event","body":{}}`:                                   "has no id",
		`{"time":"2026-01-01T00:00:00Z","kind":"event","id":"1"}`:                                    "the body of the event is missing",
		`{"time":"2026-01-01T00:00:00Z","kind":"point"}`:                                             "the cluster field is missing",
		`{"time":"2026-01-01T00:00:00Z","kind":"point","cluster":"a","member":"12z"}`:                "not a member ID",
		`{"time":"2026-01-01T00:00:00Z","kind":"point","cluster":"a","values":{"sise":1}}`:           `unknown value name "sise"`,
		`{"time":"2026-01-01T00:00:00Z","kind":"point","cluster":"a","values":{"size":-1}}`:          "line 1: size must be at least 0",
		`{"time":"2026-01-01T00:00:00Z","kind":"sum","cluster":"a","step_seconds":60,"sums":"/w=="}`: "invalid encoding of downsampled",
		`{"time":"2026-01-01T00:00:01Z","kind":"sum","cluster":"a","step_seconds":60}`:               "in a row of kind sum, step_seconds (60)",
		good + good[:len(good)-1] + good:                                                             "line 2: unexpected data after",
		"time|kind\n":                                                                                "line 1: unknown CSV column",
		"time,kind,time\n":                                                                           `duplicate CSV column "time"`,
		"kind,time,id,body\nevent,2026-01-01T00:00:00Z,1,\"a\nb\"\n":                                 "line 2: the body of the event",
		"kind,time,id,body\nevent,2026-01-01T00:00:00Z,1,\"1\n\"\nevent,yesterday,,\n":               "line 4: time: parsing",
		"kind,time,id,body\nevent,2026-01-01T00:00:00Z\n":                                            "line 2: wrong number of fields",
		"kind,time,cluster,size\npoint,2026-01-01T00:00:00Z,a,Inf\n":                                 "line 2: size must be at least 0",
		`{"time":"2026-01-01T00:00:00Z","kind":"event","id":"1","body":null}`:                        "the body of the event is missing",
		`{"time":"2026-01-01T00:00:00Z","kind":"sum","cluster":"a","step_seconds":60,"sums":null}`:   "requires the sums field",
	} {
		if _, err := h.Import(t.Context(), strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
	if n := number(t, h.db, `SELECT count(*) FROM etcd_records`); n != 1 {
		t.Errorf("%d events before the mistakes were imported, want 1", n)
	}
	const timeless = `{"kind":"event","time":"0001-01-01T00:00:00Z","cluster":"","id":"1841245559596496-GY2DZQ4T","subject":"keys_changed ","body":{}}`
	_, err := h.Import(t.Context(), strings.NewReader(timeless))
	ok(t, err)
	if at := number(t, h.db, `SELECT at FROM etcd_records WHERE subject = 'keys_changed '`); at != 1841245559596496>>10 {
		t.Errorf("an event without a time has %v", time.UnixMilli(at))
	}
	if n, err := h.Import(t.Context(), strings.NewReader("")); n.Rows != 0 || err != nil {
		t.Errorf("an empty file: %d rows, %v", n, err)
	}
}

// TestImportReadsCSVSavedBySpreadsheets: a table is read as spreadsheets save it.
func TestImportReadsCSVSavedBySpreadsheets(t *testing.T) {
	const table = "kind,time,cluster,up\npoint,2026-01-01T00:00:00Z,prod,1\npoint,2026-01-01T00:01:00Z,prod,0\n"
	for name, text := range map[string]string{
		"semicolons": strings.ReplaceAll(table, ",", ";"), "tabs": strings.ReplaceAll(table, ",", "\t"), "spaces": strings.ReplaceAll(table, ",", ", "),
		"a title": "History of prod\n\n" + table, "the separator first": "sep=;\r\n" + strings.ReplaceAll(table, ",", ";"),
		"capitals": strings.Replace(table, "kind,time", "Kind ,TIME", 1), "an empty column": strings.ReplaceAll(table, "\n", ",\n"),
		"empty rows": strings.ReplaceAll(table, "\n", "\n,,,\n  \n"), "a space in the time": strings.ReplaceAll(table, "T0", " 0"),
		"in quotes": `"` + strings.ReplaceAll(strings.ReplaceAll(strings.TrimSpace(table), ",", `","`), "\n", "\"\n\"") + `"`,
	} {
		next, err := newRowReader(bufio.NewReader(strings.NewReader(text)))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var got []string
		for {
			l, _, err := next()
			if err != nil {
				if !errors.Is(err, io.EOF) {
					t.Errorf("%s: %v", name, err)
				}
				break
			}
			got = append(got, fmt.Sprint(l.Kind, l.Time.Unix(), l.Cluster, *l.Values["up"]))
		}
		if want := []string{"point1767225600prod1", "point1767225660prod0"}; !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	for text, want := range map[string]string{
		"{}\r{}\r": "classic Mac OS", "[{}]": "JSON array", "Title\nkind,time\npoint,x\n": "line 3: time: ",
	} {
		next, err := newRowReader(bufio.NewReader(strings.NewReader(text)))
		if err == nil {
			var at int
			_, at, err = next()
			err = fmt.Errorf("line %d: %w", at, err)
		}
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}
