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
	// Prometheus, Alertmanager and Grafana run as other users. Secrets have their own modes.
	defer disk.UseCommonUmask()()

	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir) // prevents symbolic links from escaping dir
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()

	var all []disk.File
	for _, file := range files {
		dirMode := os.FileMode(0o755)
		if file.Secret {
			dirMode = 0o700
		}
		if err := makeWay(root, file.Name, dirMode); err != nil {
			return fmt.Errorf("write to %s: %w", dir, err)
		}
		all = append(all, disk.File{Path: file.Name, Text: file.Text, Secret: file.Secret})
	}

	err = disk.Replace(root, all)
	if errors.Is(err, disk.ErrReadersLost) {
		return fmt.Errorf("%w, so its readers would lose it: render as root, or as its owner and a member of its group, or, "+
			"if it is a secret, put that into a file of its own and use the _file form of its key", err)
	}
	return err
}

// makeWay creates the directory for a file. It removes an empty directory that has the file's name, which Docker
// creates when it mounts a missing file.
func makeWay(root *os.Root, name string, dirMode os.FileMode) error {
	if info, err := root.Lstat(name); err == nil && info.IsDir() {
		return root.Remove(name)
	}
	return root.MkdirAll(path.Dir(name), dirMode)
}
