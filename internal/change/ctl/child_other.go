//go:build !linux

package ctl

import "os/exec"

// runChild runs cmd as a child process. If this process is killed, the child exits the next time it writes to
// the pipe between them.
func runChild(cmd *exec.Cmd) error { return cmd.Run() }
