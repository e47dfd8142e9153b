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

// asUser calls the function do with a user's credentials, so that the kernel enforces that user's
// permissions. If root is not empty, the function runs chrooted to root, with dir as its working directory.
//
// Linux tracks credentials and the root directory per thread. The function runs on a dedicated thread that
// exits afterwards, so it must not start goroutines, directly or indirectly.
func asUser(user host.User, root, dir string, do func()) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // Never unlocked, so no other goroutine can reuse this thread.
		if unix.Gettid() == os.Getpid() {
			// The main thread's credentials must not be changed, because it never exits and /proc/self
			// reflects its state. Keep it locked during a recursive call, which therefore runs on another
			// thread.
			defer runtime.UnlockOSThread()
			done <- asUser(user, root, dir, do)
			return
		}

		err := switchUser(user, root, dir)
		if err == nil {
			do()
		}
		done <- err
	}()
	return <-done
}

// errNotRoot is returned if an unprivileged process tries to act as another user or to change its root directory.
var errNotRoot = fmt.Errorf("only root can check file access as another user: %w", fs.ErrPermission)

func switchUser(user host.User, root, dir string) error {
	if os.Geteuid() != 0 {
		if user.ID != os.Geteuid() || root != "" {
			return errNotRoot
		}
		return nil
	}

	if root != "" {
		if err := enterRoot(root, dir); err != nil {
			return fmt.Errorf("enter the root directory of the process: %w", err)
		}
	}
	if user.ID == 0 {
		return nil
	}

	// Use raw system calls, because the wrappers in package syscall change the IDs of every thread. Leave the
	// saved UID and GID unchanged, so that the kernel still treats the process as owned by root.
	const keep = ^uintptr(0)
	err := unix.Setgroups(user.Groups)
	_, _, groupErr := unix.RawSyscall(unix.SYS_SETRESGID, uintptr(user.Group), uintptr(user.Group), keep)
	_, _, userErr := unix.RawSyscall(unix.SYS_SETRESUID, uintptr(user.ID), uintptr(user.ID), keep)
	if err != nil || groupErr != 0 || userErr != 0 || unix.Geteuid() != user.ID || unix.Getegid() != user.Group {
		return errors.New("this process is not allowed to act as the user " + user.Name)
	}
	return nil
}

func enterRoot(root, dir string) error {
	if err := unix.Unshare(unix.CLONE_FS); err != nil {
		return err
	}
	if err := unix.Chdir(dir); err != nil { // dir is in the host's /proc, so resolve it before the chroot.
		return err
	}
	return unix.Chroot(root)
}

// The access modes that can be passed to checkAccess.
const (
	readAccess   = unix.R_OK
	writeAccess  = unix.R_OK | unix.W_OK
	searchAccess = unix.X_OK
)

// checkAccess returns an error unless the current thread's user has the given permissions on path. It does not
// open the file.
func checkAccess(path string, permissions uint32) error { return unix.Access(path, permissions) }

// anchor returns a /proc/self/fd path that reaches a file or directory without traversing its parent
// directories, as a bind mount would.
func anchor(path string) (_ string, release func(), _ error) {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_CLOEXEC, 0)
	return fmt.Sprintf("/proc/self/fd/%d", fd), func() { _ = unix.Close(fd) }, err
}

// ownerOf returns a file's UID and GID, and the major:minor:inode string that identifies it in /proc/locks.
func ownerOf(info fs.FileInfo) (uid, gid int, inLocks string) {
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return -1, -1, ""
	}
	device := uint64(s.Dev) //nolint:unconvert // the types differ between processors
	return int(s.Uid), int(s.Gid), fmt.Sprintf("%02x:%02x:%d", unix.Major(device), unix.Minor(device), s.Ino)
}

// spaceAt returns the free space on the file system that contains path. If forRoot is true, it includes the
// blocks reserved for root.
func spaceAt(path string, forRoot bool) (d host.Disk, readOnly bool, _ error) {
	var s unix.Statfs_t
	if err := unix.Statfs(path, &s); err != nil {
		return d, false, err
	}

	if s.Blocks == 0 { // ramfs and some FUSE file systems report no sizes.
		return d, false, errors.New("its file system does not report it")
	}

	blocks := s.Bavail
	if forRoot {
		blocks = s.Bfree
	}
	d.Free, d.NoInodes = int64(blocks)*int64(s.Bsize), s.Files > 0 && s.Ffree == 0 //nolint:unconvert // as above
	return d, s.Flags&unix.ST_RDONLY != 0, nil
}

// allocatedBytes returns the disk space of a file. bbolt extends its files without writing to them.
func allocatedBytes(info fs.FileInfo) int64 {
	const blockSize = 512
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Blocks * blockSize
	}
	return info.Size()
}
