package ops

import (
	"errors"

	"golang.org/x/sys/windows"
)

// processRuns returns false only if there is certainly no process with that ID, which must be positive.
func processRuns(pid int) bool {
	process, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(pid))
	if err != nil {
		return !errors.Is(err, windows.ERROR_INVALID_PARAMETER)
	}
	defer func() { _ = windows.CloseHandle(process) }() // It was only looked at.

	// A process that has ended keeps its ID while any other has a handle to it.
	state, err := windows.WaitForSingleObject(process, 0)
	return err != nil || state != windows.WAIT_OBJECT_0
}
