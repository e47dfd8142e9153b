package disk

import (
	"cmp"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Save writes text to a path that the user has named. It accepts what os.WriteFile accepts, but replaces the file
// where it can, so that a full disk leaves the earlier content whole.
func Save(path string, text []byte) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return os.WriteFile(path, text, 0o644) // A device or a pipe has no content to lose.
	}

	// A file that is mounted into a container, or lies in another user's directory, can only be overwritten.
	err := replaceOne(path, text)
	for _, irreplaceable := range []error{syscall.EBUSY, syscall.EROFS, fs.ErrPermission, ErrReadersLost} {
		if errors.Is(err, irreplaceable) {
			return os.WriteFile(path, text, 0o644)
		}
	}
	return err
}

// replaceOne is like Replace, but does not lock the directory, which may be one such as /tmp that others lock too.
func replaceOne(path string, text []byte) error {
	dir, name := filepath.Split(path) // filepath.Dir would resolve ".." without regard to links.
	root, err := os.OpenRoot(cmp.Or(dir, "."))
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()

	f, draft := File{Path: name, Text: text}, ".etcd-monitor-"+rand.Text()+".tmp"
	defer func() { _ = root.Remove(draft) }() // It is gone unless a step has failed.

	if err := f.writeDraft(root, draft); err != nil {
		return f.failure(root, err)
	}
	if err := root.Rename(draft, f.Path); err != nil {
		return f.failure(root, err)
	}
	return nil
}
