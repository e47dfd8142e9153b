//go:build unix && (!linux || race)

package socket

import "syscall"

// Use the standard wrappers here. Raw system calls are supported only on Linux, and they would hide
// the ordering between a write and its read from the race detector.
var read, write = syscall.Read, syscall.Write
