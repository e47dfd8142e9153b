package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// CheckWritable returns an error if this process could neither write to the file nor create it along with any
// missing parent directories. It does not modify the file system.
func CheckWritable(path string) error {
	info, err := os.Stat(path)
	switch {
	case err == nil && info.IsDir():
		return fmt.Errorf("%s: %w", path, syscall.EISDIR)
	case err == nil:
		return access(path)
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	dir := filepath.Dir(path)
	for errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		if info, err = os.Stat(dir); err != nil {
			dir = filepath.Dir(dir)
		}
	}
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case err == nil && !info.IsDir():
		return fmt.Errorf("%s: %w", dir, syscall.ENOTDIR)
	}
	return access(dir)
}
