package backup

import (
	"errors"
	"math"
	"os"

	"golang.org/x/sys/windows"
)

// lock has nothing to do, because [claim] fails for as long as the file is open.
func lock(*os.File) error { return nil }

// claim reserves a file or directory for removal until the result is closed. It fails if a process has
// it open, because os.Open does not share the right to delete.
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

// InUse reports whether a file is the database of a running member, which locks it.
func InUse(name string) bool {
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // This also ends our lock.

	// bbolt locks only the last byte that a file could have, so that its content stays readable.
	lastByte := windows.Overlapped{Offset: math.MaxUint32, OffsetHigh: math.MaxUint32}
	err = windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, &lastByte)
	return errors.Is(err, windows.ERROR_LOCK_VIOLATION)
}
