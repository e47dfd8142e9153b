//go:build unix

package runner

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

func statOf(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }

func ownerOf(info fs.FileInfo) (user, group int) { return int(statOf(info).Uid), int(statOf(info).Gid) }

// allocated returns the bytes that a file takes on its disk.
func allocated(info fs.FileInfo) int64 { return statOf(info).Blocks * 512 }

// deviceOf identifies the file system of a file.
func deviceOf(info fs.FileInfo) any { return statOf(info).Dev }

// mayWrite reports false only if a permission is lacking. Any other obstacle gets its own message later.
func mayWrite(dir string) bool {
	return !errors.Is(unix.Access(dir, unix.W_OK|unix.X_OK), fs.ErrPermission)
}

// tryLock reports false if another process has locked the file. The lock ends when the file is closed.
func tryLock(f *os.File) bool {
	return !errors.Is(unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK)
}

// isLocked reports whether a database is locked, or may be.
func isLocked(database string) bool {
	f, err := os.Open(database)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR)
	}
	defer func() { _ = f.Close() }()
	return !tryLock(f)
}
