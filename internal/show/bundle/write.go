package bundle

import (
	"errors"
	"fmt"
	"os"
	"path"
)

// Write writes files below a directory, and replaces those of the same names. Others stay.
func Write(dir string, files []File) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir) // so that symbolic links cannot lead outside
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

// replace creates the file anew, so that nobody can have opened a secret before it had its mode.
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
