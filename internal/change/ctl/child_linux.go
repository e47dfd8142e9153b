package ctl

import (
	"os/exec"
	"runtime"
	"syscall"
)

// runChild runs a process that ends with this one, even after SIGKILL.
func runChild(cmd *exec.Cmd) error {
	runtime.LockOSThread() // Linux sends the signal when the thread ends that started the child
	defer runtime.UnlockOSThread()

	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	return cmd.Run()
}
