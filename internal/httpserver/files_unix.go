//go:build unix

package httpserver

import "syscall"

// maxFiles returns how many files and connections the process may have open; 0 if that is
// unknown. Go has raised the soft limit to the hard one.
func maxFiles() int {
	var l syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &l); err != nil {
		return 0
	}
	return int(min(uint64(l.Cur), 1<<30)) //nolint:unconvert // the type depends on the platform
}
