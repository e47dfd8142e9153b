//go:build unix

package disk

import (
	"errors"
	"os"
	"syscall"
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

// openPipe opens a named pipe for writing. It returns ENXIO if the pipe has no reader.
func openPipe(path string) (*os.File, error) {
	fd, err := syscall.Open(path, syscall.O_WRONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	if err := syscall.SetNonblock(fd, false); err != nil {
		return nil, errors.Join(err, syscall.Close(fd))
	}
	return os.NewFile(uintptr(fd), path), nil
}
