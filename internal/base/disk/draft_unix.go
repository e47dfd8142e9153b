//go:build unix

package disk

import (
	"errors"
	"io/fs"
	"os"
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

// giveToOwnerOf gives root's draft to the owner of a directory, unless that user could have created the directory
// unasked, as in /tmp.
func (d *draft) giveToOwnerOf(directory string) error {
	var owner unix.Stat_t
	if err := unix.Stat(directory, &owner); err != nil || os.Geteuid() != 0 || owner.Uid == 0 {
		return err
	}

	for above, last := owner, uint64(0); above.Ino != last; {
		last, directory = above.Ino, directory+"/.."
		if err := unix.Stat(directory, &above); err != nil {
			return err
		}

		if above.Uid == owner.Uid {
			continue
		}
		if above.Uid != 0 || above.Mode&0o022 != 0 {
			return nil
		}
		break
	}
	return d.file.Chown(int(owner.Uid), int(owner.Gid))
}
