package sql

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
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
