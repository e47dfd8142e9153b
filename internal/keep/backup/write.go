package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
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

// NewPart creates a temporary file that will be published as name. It also calls [RemoveStale].
func NewPart(name string) (p *Part, err error) {
	RemoveStale(filepath.Dir(name), filepath.Base(name))

	for range lockAttempts {
		if p, err = lockedPart(name); err == nil {
			break
		}
	}
	return p, err
}

// lockedPart makes one attempt for [NewPart].
func lockedPart(name string) (*Part, error) {
	// CreateTemp creates a new file that only its owner can read, and follows no link.
	f, err := os.CreateTemp(filepath.Dir(name), partPattern(filepath.Base(name)))
	if err != nil {
		return nil, err
	}
	p := &Part{f, name}

	err = lock(f)
	if err == nil {
		_, err = os.Stat(f.Name())
	}
	if err != nil {
		p.Discard()
		return nil, fmt.Errorf("lock %s: %w", f.Name(), err)
	}
	return p, nil
}

// TempDir creates a temporary directory for working on the backup named base, and removes any that crashed
// processes left behind. The caller must call done.
func TempDir(directory, base string) (path string, done func(), err error) {
	RemoveStale(directory, base)

	for range lockAttempts {
		if path, done, err = lockedTempDir(directory, base); err == nil {
			break
		}
	}
	return path, done, err
}

// lockAttempts allows for other processes, which can remove a new file or directory as stale before it is locked.
const lockAttempts = 20

// lockName is a locked file in each temporary directory, because NFS does not show the lock on a directory to other hosts.
const lockName = ".lock"

// lockedTempDir makes one attempt for [TempDir].
func lockedTempDir(directory, base string) (path string, done func(), err error) {
	at := Directory{root: directory}
	err = preserveDirTime(at, base, func() (err error) {
		path, err = os.MkdirTemp(directory, partPattern(base))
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
	var inner *os.File
	done = func() {
		_ = inner.Close()
		_ = release(d, remove) // If this fails, the next run removes it.
	}

	err = lock(d)
	if err == nil { // This fails if the directory was removed before it was locked.
		inner, err = os.OpenFile(filepath.Join(path, lockName), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	}
	if err == nil {
		_ = lock(inner) // A file system without a lock service must remain usable.
	}
	if err != nil {
		done()
		return "", nil, err
	}
	return path, done, nil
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
	if errors.Is(err, fs.ErrNotExist) || isForeign(backend, err) {
		return nil
	}
	return record.backend.Remove(ctx, record.name)
}

// preserveDirTime calls change, which modifies the directory that contains the named file, and then restores the
// directory's modification time. Scripts that keep one directory per day prune by that time.
func preserveDirTime(backend Backend, name string, change func() error) error {
	if !isOnDisk(backend) {
		return change()
	}

	directory := filepath.Dir(backend.Path(name))
	if before, err := os.Stat(directory); err == nil {
		defer func() { _ = os.Chtimes(directory, time.Time{}, before.ModTime()) }() // fails unless we own the directory
	}
	return change()
}
