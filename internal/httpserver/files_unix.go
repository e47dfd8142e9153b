//go:build unix

package httpserver

import "syscall"

// maxFiles returns the process's open file limit, or 0 if it is unknown. The Go runtime has already raised
// the soft limit to the hard limit.
func maxFiles() int {
	var l syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &l); err != nil {
		return 0
	}
	return int(min(uint64(l.Cur), 1<<30)) //nolint:unconvert // the type depends on the platform
}
