package etcdtest

import (
	"fmt"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// disk intercepts every fdatasync of this process and delays it. Both etcd's
// write-ahead log and its database wait for fdatasync. This requires neither
// privileges nor a special file system.
type disk struct {
	intercepted bool         // fdatasync is being intercepted
	delay       atomic.Int64 // a time.Duration
}

// slow delays each fdatasync of this process from now on. Calls must not overlap.
func (d *disk) slow(delay time.Duration) error {
	if !d.intercepted {
		listener, err := listenFdatasync()
		if err != nil {
			return err
		}
		d.intercepted = true
		go d.serve(listener)
	}
	d.delay.Store(int64(delay))
	return nil
}

// listenFdatasync installs a system call filter in all threads, and returns the
// descriptor that reports the intercepted calls.
func listenFdatasync() (int, error) {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: 0}, // system call number
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_FDATASYNC, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_USER_NOTIF},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	// The kernel requires no_new_privs to be set before a seccomp filter is installed. The setting also
	// spreads to the other threads when they receive the filter.
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, fmt.Errorf("renounce new privileges: %w", err)
	}
	flags := uintptr(unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH)
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return 0, fmt.Errorf("filter system calls: %w", errno)
	}
	return int(fd), nil
}

// seccompNotif mirrors the kernel's struct seccomp_notif.
type seccompNotif struct {
	id         uint64
	pid, flags uint32
	nr, arch   uint32
	ip         uint64
	args       [6]uint64
}

// seccompNotifResp mirrors the kernel's struct seccomp_notif_resp.
type seccompNotifResp struct {
	id    uint64
	value int64
	errno int32
	flags uint32
}

// serve lets each intercepted call continue after the delay.
func (d *disk) serve(listener int) {
	for {
		var c seccompNotif // the kernel requires a zeroed struct
		_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(listener), unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&c)))
		switch errno {
		case 0:
		case unix.EINTR, unix.ENOENT, unix.EAGAIN: // the caller was interrupted and will retry
			continue
		default:
			fatal(fmt.Errorf("receive a system call: %w", errno))
		}
		time.AfterFunc(time.Duration(d.delay.Load()), func() {
			v := seccompNotifResp{id: c.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
			// Ignore the error: the ioctl fails if the thread that called fdatasync has exited, which is harmless.
			_, _, _ = unix.Syscall(unix.SYS_IOCTL, uintptr(listener), unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&v)))
		})
	}
}
