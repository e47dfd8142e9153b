package census

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// FuzzReader: a damaged database gives an error, or values that can be read again from their places.
func FuzzReader(f *testing.F) {
	f.Add(small(f, 100))
	f.Add(small(f, 1)) // Its bucket is inside of another page.
	f.Fuzz(func(t *testing.T, text []byte) {
		file := filepath.Join(t.TempDir(), "db")
		etcdtest.OK(t, os.WriteFile(file, sealed(text), 0o600))
		r, err := NewReader(file)
		if err != nil {
			return
		}
		defer func() { _ = r.Close() }()

		_, _ = r.Compacted()
		_, _ = r.Leases()
		_ = r.Revisions(func(revision Revision) error {
			if again, err := r.Locate(revision).Value(); err != nil || !bytes.Equal(again, revision.Value) {
				t.Errorf("%q was read again as %q: %v", revision.Value, again, err)
			}
			return nil
		})
	})
}

func TestStoredValueFailsIfFileHasChanged(t *testing.T) {
	file, text := filepath.Join(t.TempDir(), "db"), small(t, 100)
	etcdtest.OK(t, os.WriteFile(file, text, 0o600))
	r, err := NewReader(file)
	etcdtest.OK(t, err)
	defer func() { _ = r.Close() }()

	var last StoredValue
	etcdtest.OK(t, r.Revisions(func(revision Revision) error {
		last = r.Locate(revision)
		return nil
	}))
	etcdtest.OK(t, os.WriteFile(file, make([]byte, len(text)), 0o600))
	if value, err := last.Value(); err == nil {
		t.Errorf("read %q", value)
	}
}
