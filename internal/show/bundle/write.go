package bundle

import (
	"errors"
	"fmt"
	"os"
	"path"
)

// Write writes files under dir, replacing existing files with the same names. It leaves other files untouched.
func Write(dir string, files []File) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir) // prevents symbolic links from escaping dir
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()

	for _, file := range files {
		if err := file.replace(root); err != nil {
			return fmt.Errorf("write to %s: %w", dir, err)
		}
	}
	return nil
}

// replace deletes and recreates the file instead of overwriting it, so that no other process can hold a
// secret file open from before its permissions were restricted.
func (f File) replace(root *os.Root) error {
	mode, dirMode := os.FileMode(0o644), os.FileMode(0o755)
	if f.Secret {
		mode, dirMode = 0o600, 0o700
	}
	if err := root.MkdirAll(path.Dir(f.Name), dirMode); err != nil {
		return err
	}

	if err := root.Remove(f.Name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	created, err := root.OpenFile(f.Name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = created.Write(f.Text)
	return errors.Join(err, created.Close())
}
