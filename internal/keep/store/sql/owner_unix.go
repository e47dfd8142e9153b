//go:build unix

package sql

import (
	"os"
	"path/filepath"
	"syscall"
)

// chownToDirOwner changes the owner of f to the owner of its directory when running as root. Otherwise the
// service could not open a history that an administrator has imported. SQLite does the same for the files
// that it creates.
func chownToDirOwner(f *os.File) error {
	if os.Geteuid() != 0 {
		return nil
	}
	info, err := os.Stat(filepath.Dir(f.Name()))
	if err != nil {
		return err
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok {
		return f.Chown(int(owner.Uid), int(owner.Gid))
	}
	return nil
}
