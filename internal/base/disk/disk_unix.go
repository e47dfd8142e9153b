//go:build unix

package disk

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// Of returns the space of the file system that contains dir. ok is false if it cannot be determined.
func Of(dir string) (space Space, ok bool) {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil {
		return Space{}, false
	}
	block := int64(s.Bsize) //nolint:unconvert // the types differ between systems
	return Space{Free: int64(s.Bavail) * block, Size: int64(s.Blocks) * block}, true
}

// access returns an error if this process lacks write permission for the file or directory.
func access(path string) error {
	if err := unix.Access(path, unix.W_OK); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
