package backup

import (
	"errors"
	"math"
	"os"

	"golang.org/x/sys/windows"
)

// lock does nothing on Windows, because [claim] already fails while the file is open.
func lock(*os.File) error { return nil }

// claim reserves a file or directory for removal until the returned file is closed. It fails if a process has
// the path open, because os.Open does not grant FILE_SHARE_DELETE.
func claim(path string) (*os.File, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return nil, err
	}

	const shared = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
	const alsoDirectories = windows.FILE_FLAG_BACKUP_SEMANTICS
	handle, err := windows.CreateFile(name, windows.DELETE, shared, nil, windows.OPEN_EXISTING, alsoDirectories, 0)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(handle), path), nil
}

// release closes a locked file and calls change, which renames or removes it. Windows allows neither
// while the file is open.
func release(f *os.File, change func() error) error {
	if err := f.Close(); err != nil && !errors.Is(err, os.ErrClosed) {
		return err
	}
	return change()
}

// InUse reports whether a file is the database of a running member, by checking whether it is locked.
func InUse(name string) bool {
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // This also releases our lock.

	// bbolt locks only the last byte that a file could have, so that its content stays readable.
	lastByte := windows.Overlapped{Offset: math.MaxUint32, OffsetHigh: math.MaxUint32}
	err = windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, &lastByte)
	return errors.Is(err, windows.ERROR_LOCK_VIOLATION)
}
