//go:build !unix

package socket

import "net"

// Direct returns c unchanged, because direct system calls are implemented only for Unix.
func Direct(c net.Conn) net.Conn { return c }

// WriteNow writes nothing and returns 0, because any write could block on this platform.
func WriteNow(uintptr, []byte) int { return 0 }
