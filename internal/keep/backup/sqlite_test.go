package backup

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
)

// guardedHistory is a directory whose history files must not be opened.
type guardedHistory struct {
	Directory
	t *testing.T
}

func (g guardedHistory) Open(ctx context.Context, name string) (Content, error) {
	if name == "history.db" || strings.HasSuffix(name, "-shm") {
		g.t.Errorf("closing %s would drop SQLite's locks", name)
	}
	return g.Directory.Open(ctx, name)
}

func TestScanDoesNotOpenLiveSQLiteFiles(t *testing.T) {
	dir := t.TempDir()
	writeFiles(t, dir, map[string][]byte{
		"a.db": database(t, true, "key", "lease"), "history.db": {1}, "history.db-shm": {1}, "history.db-wal": {1},
	})

	for _, place := range []string{dir, filepath.Join(dir, "*.db")} {
		state, err := new(Finder).Scan(t.Context(), guardedHistory{Directory: At(place), t: t}, Owner{})
		if err != nil || state.Count != 1 {
			t.Errorf("%s: %+v, %v", place, state, err)
		}
	}
}
