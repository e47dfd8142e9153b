//go:build unix

package sql

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/postgrestest"
)

// TestDatabaseFilesBelongToDirectoryOwner: the service can open what root has imported into its directory.
func TestDatabaseFilesBelongToDirectoryOwner(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ok(t, postgrestest.GiveToNobody(dir)) // if we are root
	path := filepath.Join(dir, "history.db")
	open(t, settings(path, nil))
	want, err := os.Stat(dir)
	ok(t, err)
	files, err := filepath.Glob(path + "*")
	ok(t, err)
	for _, file := range files {
		got, err := os.Stat(file)
		ok(t, err)
		if got.Sys().(*syscall.Stat_t).Uid != want.Sys().(*syscall.Stat_t).Uid || got.Mode().Perm() != 0o600 {
			t.Errorf("%s has the mode %v, or another owner than its directory", file, got.Mode())
		}
	}
}
