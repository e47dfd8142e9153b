//go:build unix

package ops

import (
	"errors"
	"syscall"
)

// processRuns returns false only if there is certainly no process with that ID, which must be positive.
func processRuns(pid int) bool {
	err := syscall.Kill(pid, 0)
	return !errors.Is(err, syscall.ESRCH)
}
