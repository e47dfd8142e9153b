package disk

import (
	"errors"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/windows"
)

// Rename renames a file, replacing the destination if it exists. The caller must have closed both files.
func Rename(from, to string) error {
	err := retryWhileOpen(func() error { return move(from, to) })
	if err != nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
	return nil
}

// move is like os.Rename, but asks Windows to flush the change to disk before returning.
func move(from, to string) error {
	source, err := windows.UTF16PtrFromString(from)
	if err != nil {
		return err
	}
	target, err := windows.UTF16PtrFromString(to)
	if err != nil {
		return err
	}

	return windows.MoveFileEx(source, target, windows.MOVEFILE_REPLACE_EXISTING|windows.MOVEFILE_WRITE_THROUGH)
}

// Remove removes a file. The caller must have closed it.
func Remove(name string) error {
	return retryWhileOpen(func() error { return os.Remove(name) })
}

// maxWaitForReaders is how long a rename or removal waits for other programs to close the file.
const maxWaitForReaders = 2 * time.Second

// retryWhileOpen retries an operation that Windows rejects while the file is open. Virus scanners briefly open
// every new file, and so does an exporter that monitors the backups.
func retryWhileOpen(change func() error) error {
	deadline := time.Now().Add(maxWaitForReaders)
	for {
		err := change()
		open := errors.Is(err, windows.ERROR_SHARING_VIOLATION) || errors.Is(err, windows.ERROR_ACCESS_DENIED)
		if !open || time.Now().After(deadline) {
			return err
		}

		time.Sleep(20 * time.Millisecond)
	}
}

// SyncDirectory does nothing on Windows, because [Rename] already flushes the change to disk.
func SyncDirectory(string) error { return nil }

// Full reports whether err means that the disk is full or the user's disk quota is exhausted.
func Full(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || // Our own checks of the free space return this on every system.
		errors.Is(err, windows.ERROR_DISK_FULL) ||
		errors.Is(err, windows.ERROR_HANDLE_DISK_FULL) ||
		errors.Is(err, windows.ERROR_DISK_QUOTA_EXCEEDED)
}

// Lock does nothing on Windows, where a lock would also keep readers out.
func Lock(*os.File) {}

// keepAccess has nothing to do on Windows, where files inherit their permissions from the directory.
func keepAccess(*os.File, string, bool) error { return nil }

// UseCommonUmask does nothing on Windows, which has no umask.
func UseCommonUmask() (restore func()) { return func() {} }
