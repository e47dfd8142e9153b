//go:build unix

package backup

import (
	"errors"
	"os"
	"syscall"
)

// lock locks a file for this process until the file is closed or the process
// ends. It returns an error at once if another process holds the lock.
func lock(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }

// claim reserves a file or directory for removal until the returned file is closed. It fails if another
// process has locked the path, or if that cannot be told.
func claim(path string) (*os.File, error) { return claimWith(lock, path) }

func claimWith(lock func(*os.File) error, path string) (*os.File, error) {
	f, err := openLocked(lock, path)
	if err != nil {
		return nil, err
	}

	// On a file system that grants every lock, even the file that this process is writing would look abandoned.
	if again, err := openLocked(lock, path); err == nil {
		return nil, errors.Join(errors.ErrUnsupported, again.Close(), f.Close())
	}
	return f, nil
}

func openLocked(lock func(*os.File) error, path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0) // NFS grants an exclusive lock on a file only to a writer.
	if errors.Is(err, syscall.EISDIR) {
		f, err = os.Open(path)
	}
	if err != nil {
		return nil, err
	}
	if err := lock(f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// release calls change, which renames or removes a locked file, and then closes the file. The lock is held
// during the change so that no other process treats the file as stale.
func release(f *os.File, change func() error) error {
	err := change()
	return errors.Join(err, f.Close())
}

// InUse reports whether a file is the database of a running member, by checking whether it is locked.
func InUse(name string) bool {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() { // opening a pipe could block
		return false
	}
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()

	// A shared lock conflicts with a member, but not with another command that reads the file.
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	return errors.Is(err, syscall.EWOULDBLOCK)
}
