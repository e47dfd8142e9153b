package ctl

import (
	"os/exec"
	"runtime"
	"syscall"
)

// runChild runs cmd as a child process that receives SIGTERM when this process exits, even if this process is
// killed with SIGKILL.
func runChild(cmd *exec.Cmd) error {
	runtime.LockOSThread() // Linux sends Pdeathsig when the thread that started the child exits
	defer runtime.UnlockOSThread()

	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	return cmd.Run()
}
