package sql

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// atEnd is an empty reader that calls a function.
type atEnd func()

func (f atEnd) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

// Large rows are written before thousands of them have filled the memory.
func TestImportFlushesLargeRowsEarly(t *testing.T) {
	t.Parallel()
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	var rows strings.Builder
	for id := range 5 {
		fmt.Fprintf(&rows, `{"time":"2026-01-01T00:00:00Z","kind":"event","id":"%d","body":"%01000000d"}`+"\n", id, 0)
	}

	var written int64
	count := atEnd(func() { written = number(t, h.db, `SELECT count(*) FROM etcd_records`) })
	_, err := h.Import(t.Context(), io.MultiReader(strings.NewReader(rows.String()), count))
	if err != nil || written == 0 {
		t.Errorf("%d rows were written before the end of the input: %v", written, err)
	}
}

func TestImportAcceptsNullValues(t *testing.T) {
	t.Parallel()
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	for _, text := range []string{
		`{"kind":"point","time":"2026-01-01T00:00:00Z","cluster":"a","member":null,"values":null,"format":null}`,
		"kind,time,cluster,member,step_seconds,up,sums,format\npoint,2026-01-01T00:00:00Z,null,NULL,null,1,\\N,NULL\n",
	} {
		if rows, err := h.Import(t.Context(), strings.NewReader(text)); rows.Rows != 1 || err != nil {
			t.Errorf("%s: %d rows, %v", text, rows, err)
		}
	}
}

func TestImportRejectsCompressedFile(t *testing.T) {
	t.Parallel()
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	const want = "invalid UTF-8"
	for _, head := range []string{"\x1f\x8b\x08\x00", "\x28\xb5\x2f\xfd"} {
		if _, err := h.Import(t.Context(), strings.NewReader(head)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestImportExtendsPeriodThatHasGrownSinceEarlierExport(t *testing.T) {
	h := open(t, settings(filepath.Join(t.TempDir(), "history.db"), nil))
	from := time.Now().Add(-time.Hour).Truncate(time.Second).UTC()
	for _, length := range []time.Duration{time.Minute, 3 * time.Minute, 2 * time.Minute} {
		const row = `{"kind":"availability","id":"a","cluster":"lab","time":%[2]q,"body":{"from":%[1]q,"to":%[2]q,"status":"available"}}`
		_, err := h.Import(t.Context(), strings.NewReader(fmt.Sprintf(row, from.Format(time.RFC3339), from.Add(length).Format(time.RFC3339))))
		ok(t, err)
	}

	periods, _, err := h.Periods(t.Context(), store.Span{Cluster: "lab", From: from.Add(150 * time.Second), To: time.Now()})
	ok(t, err)
	if len(periods) != 1 || periods[0].To.Sub(from) != 3*time.Minute {
		t.Errorf("got %v, want the longest version", periods)
	}
}
