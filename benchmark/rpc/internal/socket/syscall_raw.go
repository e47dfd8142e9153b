//go:build linux && !race

package socket

import (
	"syscall"
	"unsafe"
)

func read(fd int, p []byte) (int, error)  { return rawSyscall(syscall.SYS_READ, fd, p) }
func write(fd int, p []byte) (int, error) { return rawSyscall(syscall.SYS_WRITE, fd, p) }

func rawSyscall(trap uintptr, fd int, p []byte) (int, error) {
	n, _, errno := syscall.RawSyscall(trap, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)))
	if errno != 0 {
		return -1, errno
	}
	return int(n), nil
}
