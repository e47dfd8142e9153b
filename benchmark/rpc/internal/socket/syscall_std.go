//go:build unix && (!linux || race)

package socket

import "syscall"

// This build uses the standard system call wrappers. Raw system calls are supported only on Linux, and they
// prevent the race detector from seeing that a write happens before the corresponding read.
var read, write = syscall.Read, syscall.Write
