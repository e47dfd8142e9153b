package bundle

import (
	"errors"
	"fmt"
	"os"
	"path"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
)

// Write writes files under dir, replacing existing files with the same names. It leaves other files untouched.
// If there is no room for all files, it replaces none.
func Write(dir string, files []File) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir) // prevents symbolic links from escaping dir
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()

	var batch disk.Batch
	defer batch.Close()

	for _, file := range files {
		mode, dirMode := os.FileMode(0o644), os.FileMode(0o755)
		if file.Secret {
			mode, dirMode = 0o600, 0o700
		}
		if err := makeWay(root, file.Name, dirMode); err != nil {
			return fmt.Errorf("write to %s: %w", dir, err)
		}

		// The file is recreated so that no other process can hold a secret open from before its permissions
		// were restricted.
		err := batch.Recreate(root, disk.File{Path: file.Name, Text: file.Text, Mode: mode, KeepReaders: file.Secret})
		if errors.Is(err, disk.ErrReadersLost) {
			return fmt.Errorf("%w, so Alertmanager could no longer read it: put the secret into a file of its own, and use the _file form of its key", err)
		}
		if err != nil {
			return err
		}
	}
	return batch.Commit()
}

// makeWay creates the directory for a file. It removes an empty directory that has the file's name, which Docker
// creates when it mounts a missing file.
func makeWay(root *os.Root, name string, dirMode os.FileMode) error {
	if info, err := root.Lstat(name); err == nil && info.IsDir() {
		return root.Remove(name)
	}
	return root.MkdirAll(path.Dir(name), dirMode)
}
