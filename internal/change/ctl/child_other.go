//go:build !linux

package ctl

import "os/exec"

// runChild runs a process. If this one is killed, the child ends at its next write to it.
func runChild(cmd *exec.Cmd) error { return cmd.Run() }
