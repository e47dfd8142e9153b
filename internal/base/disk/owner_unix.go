//go:build unix

package disk

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Bits of a file's mode.
const (
	ownerReadsAndWrites = 0o600
	groupReads          = 0o040
	othersRead          = 0o004
	othersMayAccess     = 0o007
	everyoneReads       = groupReads | othersRead
)

// keepAccess gives a draft the owner, group, ACL and mode of the file at path, if there is one.
func keepAccess(draft *os.File, path string, secret bool) error {
	dir := filepath.Dir(path)
	var old unix.Stat_t
	exists := unix.Lstat(path, &old) == nil && old.Mode&unix.S_IFMT == unix.S_IFREG
	if !exists && secret {
		return giveToOwnerOf(dir, draft)
	}
	if !exists {
		return nil
	}

	mode := fs.FileMode(old.Mode).Perm()
	switch {
	case secret && mode&othersMayAccess == 0: // Its group may have been given access on purpose.
		mode &= ownerReadsAndWrites | groupReads
	case secret:
		mode &= ownerReadsAndWrites
	}

	isOurs := int(old.Uid) == os.Geteuid()
	onlyWeRead := isOurs && mode&groupReads == 0
	var err error
	switch {
	case secret && onlyWeRead:
		err = giveToOwnerOf(dir, draft)
	case isOurs && !secret:
		err = chown(draft, old)
	default:
		err = giveAway(draft, dir, old)
	}

	// Colleagues may replace each other's files as long as nobody loses the right to read them.
	sameReaders := mode&everyoneReads == everyoneReads || (onlyWeRead && !secret)
	if err != nil && sameReaders {
		mode, err = mode&(ownerReadsAndWrites|everyoneReads), nil
	}
	if err != nil {
		return err
	}

	if err := copyACL(draft, path); err != nil {
		return err
	}
	// A file system on which all files have the same mode may refuse to set it.
	if now, err := draft.Stat(); err != nil || now.Mode().Perm() == mode {
		return err
	}
	return draft.Chmod(mode)
}

// copyACL copies a POSIX ACL, if the file has one. Its mode then shows the ACL's mask in place of the group's
// rights, so the mode alone would open the file to the group, and close it to those whom the ACL names.
func copyACL(draft *os.File, path string) error {
	const attribute = "system.posix_acl_access"
	acl := make([]byte, 64<<10)
	if size, err := unix.Lgetxattr(path, attribute, acl); err == nil {
		return unix.Fsetxattr(int(draft.Fd()), attribute, acl[:size], 0)
	}
	return nil
}

// giveToOwnerOf lets root write a secret for the user who was given its directory.
func giveToOwnerOf(dir string, draft *os.File) error {
	var owner unix.Stat_t
	if err := unix.Stat(dir, &owner); err != nil || os.Geteuid() != 0 || owner.Uid == 0 {
		return err
	}
	return giveAway(draft, dir, owner)
}

// giveAway changes the owner, unless a stranger could have asked for that by planting a file.
func giveAway(draft *os.File, dir string, to unix.Stat_t) error {
	if mayBePlanted(dir) {
		return fmt.Errorf("%w, because any user could have created its directory", ErrReadersLost)
	}
	return chown(draft, to)
}

func chown(draft *os.File, to unix.Stat_t) error {
	if err := draft.Chown(int(to.Uid), int(to.Gid)); err != nil {
		return fmt.Errorf("%w, which only root can do", ErrReadersLost)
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
