package ops

import (
	"errors"

	"golang.org/x/sys/windows"
)

// processRuns reports whether a process with the given ID may be running. It returns false only if there is
// certainly no such process. pid must be positive.
func processRuns(pid int) bool {
	process, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(pid))
	if err != nil {
		return !errors.Is(err, windows.ERROR_INVALID_PARAMETER)
	}
	defer func() { _ = windows.CloseHandle(process) }() // The handle was only queried.

	// A process that has exited keeps its ID for as long as another process holds a handle to it.
	state, err := windows.WaitForSingleObject(process, 0)
	return err != nil || state != windows.WAIT_OBJECT_0
}
