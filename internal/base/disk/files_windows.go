package disk

import (
	"errors"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/windows"
)

// Rename gives a file another name, and replaces a file that has it. The caller must have closed both.
func Rename(from, to string) error {
	err := whenClosed(func() error { return move(from, to) })
	if err != nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
	return nil
}

// move differs from os.Rename in that it asks Windows to write the change to the disk at once.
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
	return whenClosed(func() error { return os.Remove(name) })
}

// readerLimit is how long a change waits for other programs to close the file.
const readerLimit = 2 * time.Second

// whenClosed repeats a change that Windows refuses while a file is open. Virus scanners open every new
// file for a moment, and so does an exporter that watches the backups.
func whenClosed(change func() error) error {
	deadline := time.Now().Add(readerLimit)
	for {
		err := change()
		open := errors.Is(err, windows.ERROR_SHARING_VIOLATION) || errors.Is(err, windows.ERROR_ACCESS_DENIED)
		if !open || time.Now().After(deadline) {
			return err
		}

		time.Sleep(20 * time.Millisecond)
	}
}

// SyncDirectory does nothing, because [Rename] has asked for its result to be written.
func SyncDirectory(string) error { return nil }

// Full reports whether an error means that the disk, or the user's quota on it, has no room.
func Full(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || // Our own checks of the free space return this on every system.
		errors.Is(err, windows.ERROR_DISK_FULL) ||
		errors.Is(err, windows.ERROR_HANDLE_DISK_FULL) ||
		errors.Is(err, windows.ERROR_DISK_QUOTA_EXCEEDED)
}
