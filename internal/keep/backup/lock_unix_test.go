//go:build unix

package backup

import (
	"os"
	"path/filepath"
	"testing"
)

func TestNothingIsClaimedWhereLocksExcludeNobody(t *testing.T) {
	grantAlways := func(*os.File) error { return nil }
	if f, err := claimWith(grantAlways, t.TempDir()); err == nil {
		f.Close()
		t.Error("a directory that may be in use was claimed for removal")
	}
}

// NFS shows other hosts the locks on files, but not those on directories.
func TestTempDirOfAnotherHostLastsUntilDone(t *testing.T) {
	own, done, err := TempDir(t.TempDir(), "work")
	if err != nil {
		t.Fatal(err)
	}
	files, err := os.ReadDir(own)
	if err != nil {
		t.Fatal(err)
	}

	seen := filepath.Join(t.TempDir(), ".work.etcd-monitor-00000000-1.part")
	if err := os.Mkdir(seen, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if err := os.Link(filepath.Join(own, f.Name()), filepath.Join(seen, f.Name())); err != nil {
			t.Fatal(err)
		}
	}

	RemoveStale(filepath.Dir(seen), "work")
	if _, err := os.Stat(seen); err != nil {
		t.Errorf("a directory in use was removed: %v", err)
	}

	done()
	RemoveStale(filepath.Dir(seen), "work")
	if _, err := os.Stat(seen); err == nil {
		t.Error("an abandoned directory was kept")
	}
}
