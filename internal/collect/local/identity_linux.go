package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// asUser runs a function with the rights of a user, so that the kernel decides what it may see. With a root,
// its paths are those of the process that has that root and that working directory.
//
// Linux keeps both for each thread. The function gets one of its own, which ends with it. So it must not
// start goroutines, or call what does.
func asUser(user host.User, root, dir string, do func()) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // Without an unlock, no other goroutine ever gets this thread.
		if unix.Gettid() == os.Getpid() {
			// The first thread never ends, and /proc/self shows what it is. While we hold it, the next try gets another.
			defer runtime.UnlockOSThread()
			done <- asUser(user, root, dir, do)
			return
		}

		err := become(user, root, dir)
		if err == nil {
			do()
		}
		done <- err
	}()
	return <-done
}

// errNotRoot is why one user cannot look through the eyes of another.
var errNotRoot = fmt.Errorf("only root can check file access as another user: %w", fs.ErrPermission)

func become(user host.User, root, dir string) error {
	if os.Geteuid() != 0 {
		if user.ID != os.Geteuid() || root != "" {
			return errNotRoot
		}
		return nil
	}

	if root != "" {
		if err := enter(root, dir); err != nil {
			return fmt.Errorf("enter the root directory of the process: %w", err)
		}
	}
	if user.ID == 0 {
		return nil
	}

	// The functions of package syscall would change all threads. The saved ID stays, as a mark of root's process.
	const keep = ^uintptr(0)
	err := unix.Setgroups(user.Groups)
	_, _, groupErr := unix.RawSyscall(unix.SYS_SETRESGID, uintptr(user.Group), uintptr(user.Group), keep)
	_, _, userErr := unix.RawSyscall(unix.SYS_SETRESUID, uintptr(user.ID), uintptr(user.ID), keep)
	if err != nil || groupErr != 0 || userErr != 0 || unix.Geteuid() != user.ID || unix.Getegid() != user.Group {
		return errors.New("this process is not allowed to act as the user " + user.Name)
	}
	return nil
}

func enter(root, dir string) error {
	if err := unix.Unshare(unix.CLONE_FS); err != nil {
		return err
	}
	if err := unix.Chdir(dir); err != nil { // The link is in our /proc.
		return err
	}
	return unix.Chroot(root)
}

// The permissions that mayUse asks for.
const (
	toRead   = unix.R_OK
	toChange = unix.R_OK | unix.W_OK
	toEnter  = unix.X_OK
)

// mayUse returns an error unless the user of this thread has these permissions. It does not open the file.
func mayUse(path string, permissions uint32) error { return unix.Access(path, permissions) }

// anchor returns a path that leads to a file or directory without passing those above it, as a mount does.
func anchor(path string) (_ string, release func(), _ error) {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_CLOEXEC, 0)
	return fmt.Sprintf("/proc/self/fd/%d", fd), func() { _ = unix.Close(fd) }, err
}

// ownerOf returns the user and the group of a file, and its name in /proc/locks.
func ownerOf(info fs.FileInfo) (uid, gid int, inLocks string) {
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return -1, -1, ""
	}
	device := uint64(s.Dev) //nolint:unconvert // the types differ between processors
	return int(s.Uid), int(s.Gid), fmt.Sprintf("%02x:%02x:%d", unix.Major(device), unix.Minor(device), s.Ino)
}

// spaceAt returns what is left on a file system. Some of it is reserved for root.
func spaceAt(path string, forRoot bool) (d host.Disk, readOnly bool, _ error) {
	var s unix.Statfs_t
	if err := unix.Statfs(path, &s); err != nil {
		return d, false, err
	}

	blocks := s.Bavail
	if forRoot {
		blocks = s.Bfree
	}
	d.Free, d.NoInodes = int64(blocks)*int64(s.Bsize), s.Files > 0 && s.Ffree == 0 //nolint:unconvert // as above
	return d, s.Flags&unix.ST_RDONLY != 0, nil
}
