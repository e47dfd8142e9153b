//go:build unix

package disk

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// Rename renames a file, replacing the destination if it exists.
func Rename(from, to string) error { return os.Rename(from, to) }

// Remove removes a file.
func Remove(name string) error { return os.Remove(name) }

// SyncDirectory makes sure that the result of [Rename] survives a crash.
func SyncDirectory(name string) error {
	d, err := os.Open(name)
	if err != nil {
		return err
	}

	err = d.Sync()
	return errors.Join(err, d.Close())
}

// Full reports whether err means that the disk is full or the user's disk quota is exhausted.
func Full(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// Lock waits until no other process has locked the file, and locks it until it is closed. It does nothing on a
// file system without locks.
func Lock(file *os.File) { _ = unix.Flock(int(file.Fd()), unix.LOCK_EX) }

// UseCommonUmask lets other users read the files that this process creates, as far as their modes allow, until
// restore is called.
func UseCommonUmask() (restore func()) {
	previous := unix.Umask(0o022)
	return func() { unix.Umask(previous) }
}
