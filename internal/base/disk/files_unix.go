//go:build unix

package disk

import (
	"errors"
	"os"
	"syscall"
)

// Rename gives a file another name, and replaces a file that has it.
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

// Full reports whether an error means that the disk, or the user's quota on it, has no room.
func Full(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
