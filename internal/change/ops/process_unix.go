//go:build unix

package ops

import (
	"errors"
	"syscall"
)

// processRuns reports whether a process with the given ID may be running. It returns false only if there is
// certainly no such process. pid must be positive.
func processRuns(pid int) bool {
	err := syscall.Kill(pid, 0)
	return !errors.Is(err, syscall.ESRCH)
}
