package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// A File is the new content of a path.
type File struct {
	Path   string // relative to the root
	Text   []byte
	Secret bool // only its owner may read it, and a group that was given the old file
}

// ErrReadersLost means that those who can read a file could not read its replacement.
var ErrReadersLost = errors.New("its owner and group cannot be kept")

// Replace writes all files under temporary names and then renames them, so a full disk changes nothing, and a
// killed process leaves each file either old or new. A file keeps its owner, and its mode is never widened. A
// symbolic link is replaced, not followed.
func Replace(root *os.Root, files []File) error {
	// Drafts have fixed names, so that the next run clears those of a killed one. Runs must therefore take turns.
	dir, err := root.Open(".")
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	Lock(dir)

	defer func() {
		for _, f := range files {
			_ = root.Remove(f.draft()) // It is gone unless a step has failed.
		}
	}()

	for _, f := range files {
		if err := f.writeDraft(root, f.draft()); err != nil {
			return f.failure(root, err)
		}
	}
	for _, f := range files {
		if err := root.Rename(f.draft(), f.Path); err != nil {
			return f.failure(root, err)
		}
	}
	return nil
}

// draft returns the temporary name, which patterns such as *.yml and etcd-* do not match.
func (f File) draft() string {
	return filepath.Join(filepath.Dir(f.Path), "."+filepath.Base(f.Path)+".etcd-monitor.tmp")
}

func (f File) writeDraft(root *os.Root, name string) (err error) {
	// Whoever opens the draft before it has the old file's mode could go on reading it.
	mode := fs.FileMode(0o644)
	if old, err := root.Lstat(f.Path); f.Secret || (err == nil && old.Mode().IsRegular()) {
		mode = 0o600
	}

	if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	draft, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, draft.Close()) }()

	if err := keepAccess(draft, filepath.Join(root.Name(), f.Path), f.Secret); err != nil {
		return err
	}
	if _, err := draft.Write(f.Text); err != nil {
		return err
	}
	if err := draft.Sync(); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}

// failure names the user's file in err instead of the draft.
func (f File) failure(root *os.Root, err error) error {
	if cause, ok := errors.AsType[syscall.Errno](err); ok {
		err = cause
	}
	return fmt.Errorf("write %s: %w", filepath.Join(root.Name(), f.Path), err)
}
