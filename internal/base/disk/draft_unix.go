//go:build unix

package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Lock waits until no other process has locked the file, and locks it until it is closed. It does nothing on a
// file system without locks.
func Lock(file *os.File) { _ = unix.Flock(int(file.Fd()), unix.LOCK_EX) }

// lockIfPresent locks a file, and reports whether it still has a name.
func lockIfPresent(file *os.File) bool {
	Lock(file)

	info, err := file.Stat()
	if err != nil || linkCount(info) > 0 {
		return true
	}
	_, err = os.Lstat(file.Name()) // Some file systems do not count links.
	return err == nil
}

func removeUnlessLocked(path string) {
	file, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return
	}
	defer func() { _ = file.Close() }()

	if err := unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB); err == nil {
		_ = os.Remove(path)
	}
}

// closeWith renames a file and then closes it, so that it stays locked for as long as it is a draft.
func closeWith(file *os.File, rename func() error) error {
	err := rename()
	return errors.Join(err, file.Close())
}

func linkCount(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Nlink) }

// inheritAccess gives a draft the owner and mode of its target. It reports whether the same users now have
// access to both.
func (d *draft) inheritAccess(target fs.FileInfo) bool {
	owner := target.Sys().(*syscall.Stat_t)
	modeErr := d.file.Chmod(target.Mode().Perm())
	ownerErr := d.file.Chown(int(owner.Uid), int(owner.Gid))
	aclSize, _ := unix.Getxattr(d.target, "system.posix_acl_access", nil)

	return modeErr == nil && ownerErr == nil && aclSize <= 0
}

// keepReaders lets those read a private draft who were given the file at path, or else its directory. It keeps a
// group's access only if the file was closed to all others.
func (d *draft) keepReaders(path string) error {
	var given unix.Stat_t
	isFile := unix.Lstat(path, &given) == nil && given.Mode&unix.S_IFMT == unix.S_IFREG
	forGroup := isFile && given.Mode&0o047 == 0o040
	if isGiven := isFile && int(given.Uid) != os.Geteuid(); !isGiven && !forGroup {
		if err := unix.Stat(filepath.Dir(path), &given); err != nil || os.Geteuid() != 0 || given.Uid == 0 {
			return err
		}
	}

	if mayBePlanted(filepath.Dir(path)) {
		return fmt.Errorf("%w, because any user could have created its directory", ErrReadersLost)
	}
	if err := d.file.Chown(int(given.Uid), int(given.Gid)); err != nil {
		return fmt.Errorf("%w, which only root can do", ErrReadersLost)
	}
	if forGroup {
		return d.file.Chmod(0o640)
	}
	return nil
}

// mayBePlanted reports whether a stranger could have created the directory's files unasked, as in /tmp.
func mayBePlanted(directory string) bool {
	isStrangers := true // The file itself may be.
	for last := (unix.Stat_t{}); ; directory += "/.." {
		var this unix.Stat_t
		if err := unix.Stat(directory, &this); err != nil || isStrangers && this.Mode&0o002 != 0 {
			return true
		}
		if this.Dev == last.Dev && this.Ino == last.Ino {
			return false
		}
		last, isStrangers = this, this.Uid != 0 && int(this.Uid) != os.Geteuid()
	}
}
