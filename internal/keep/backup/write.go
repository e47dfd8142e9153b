package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
)

// partSuffix is the suffix of files that are still being written.
const partSuffix = ".part"

// Part is a file that is being written. It appears under its final name only when
// it is complete, and is removed unless Publish is called.
type Part struct {
	*os.File
	name string // final name
}

// NewPart creates a temporary file that will be published as name. It also removes temporary files for the
// same name that crashed processes left behind.
func NewPart(name string) (*Part, error) {
	directory, base := filepath.Split(name)
	prefix := "." + base + "."
	removeStale(filepath.Clean(directory), prefix)

	// CreateTemp creates a new file that only its owner can read, and follows no
	// link.
	f, err := os.CreateTemp(filepath.Clean(directory), prefix+"*"+partSuffix)
	if err != nil {
		return nil, err
	}
	if err := lock(f); err != nil {
		closeErr := f.Close()
		removeErr := os.Remove(f.Name())
		return nil, errors.Join(fmt.Errorf("lock %s: %w", f.Name(), err), closeErr, removeErr)
	}
	return &Part{f, name}, nil
}

// TempDir creates a temporary directory for working on the backup named base, and removes any that crashed
// processes left behind. The caller must call done.
func TempDir(directory, base string) (path string, done func(), err error) {
	prefix := "." + base + "."
	removeStale(directory, prefix)

	// Retry, because another process can remove the new directory as stale before it is locked.
	for range tempDirAttempts {
		if path, done, err = lockedTempDir(directory, base, prefix); err == nil {
			break
		}
	}
	return path, done, err
}

const tempDirAttempts = 20

// lockedTempDir makes one attempt for [TempDir].
func lockedTempDir(directory, base, prefix string) (path string, done func(), err error) {
	at := Directory{root: directory}
	err = preserveDirTime(at, base, func() (err error) {
		path, err = os.MkdirTemp(directory, prefix+"*"+partSuffix)
		return err
	})
	if err != nil {
		return "", nil, err
	}

	remove := func() error {
		return preserveDirTime(at, base, func() error { return os.RemoveAll(path) })
	}
	d, err := os.Open(path)
	if err != nil {
		return "", nil, errors.Join(err, remove())
	}
	done = func() { _ = release(d, remove) } // If this fails, the next run removes it.

	err = lock(d)
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		done()
		return "", nil, err
	}
	return path, done, nil
}

// removeStale removes the temporary files and directories of processes that have died. It skips those that
// are locked, because a running process locks the ones that it is using.
func removeStale(directory, prefix string) {
	entries, err := os.ReadDir(directory)
	if err != nil {
		return // the caller gets an error when it creates its file in this directory
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), prefix) || !strings.HasSuffix(e.Name(), partSuffix) || !e.Type().IsRegular() && !e.IsDir() {
			continue
		}
		f, err := claim(filepath.Join(directory, e.Name()))
		if err != nil {
			continue
		}
		_ = os.RemoveAll(f.Name())
		_ = f.Close()
	}
}

// Publish flushes the file to disk and gives it its final name. An existing file
// of that name is replaced.
func (p *Part) Publish() error {
	if err := p.Sync(); err != nil {
		return err
	}

	rename := func() error { return disk.Rename(p.Name(), p.name) }
	if err := release(p.File, rename); err != nil {
		return err
	}
	return disk.SyncDirectory(filepath.Dir(p.name))
}

// Discard removes the file unless it was published.
func (p *Part) Discard() {
	// Ignore the error. After Publish, the temporary name does not exist. After any other failure, the next
	// run removes the file.
	_ = release(p.File, func() error { return disk.Remove(p.Name()) })
}

// Remove removes a backup and its record. The backup goes first, because a record
// without a backup does no harm.
func Remove(ctx context.Context, backend Backend, name string) error {
	if err := backend.Remove(ctx, name); err != nil {
		return err
	}

	_, record, err := readFirst(ctx, locations(backend, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return record.backend.Remove(ctx, record.name)
}

// preserveDirTime calls change, which modifies the directory that contains the named file, and then restores the
// directory's modification time. Scripts that keep one directory per day prune by that time.
func preserveDirTime(backend Backend, name string, change func() error) error {
	if _, local := backend.(onDisk); !local {
		return change()
	}

	directory := filepath.Dir(backend.Path(name))
	if before, err := os.Stat(directory); err == nil {
		defer func() { _ = os.Chtimes(directory, time.Time{}, before.ModTime()) }() // fails unless we own the directory
	}
	return change()
}
