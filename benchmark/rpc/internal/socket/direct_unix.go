//go:build unix

package socket

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
)

// Direct wraps c so that reads and writes bypass the Go scheduler's system call handling. Deadlines
// and errors are unchanged. If c is not a socket, Direct returns c itself.
func Direct(c net.Conn) net.Conn {
	sc, ok := c.(syscall.Conn)
	if !ok {
		return c
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return c
	}
	d := &directConn{Conn: c}
	d.in = halfConn{name: "read", syscall: read, await: raw.Read, try: d.in.call}
	d.out = halfConn{name: "write", syscall: write, await: raw.Write, try: d.out.call}
	return d
}

// WriteNow writes as much as the non-blocking socket accepts and returns the number of bytes
// written. On error it returns 0, and leaves the error for a later write to report.
func WriteNow(fd uintptr, p []byte) int {
	n, _ := write(int(fd), p)
	return max(n, 0)
}

type directConn struct {
	net.Conn
	in, out halfConn
}

// halfConn is one direction of a connection.
type halfConn struct {
	name    string
	syscall func(fd int, p []byte) (int, error)
	// await calls the given function each time the socket is ready, until the function returns true.
	await func(try func(fd uintptr) bool) error
	// try caches the method value for halfConn.call, to avoid an allocation on every read or write.
	try func(fd uintptr) bool

	// mu is held throughout a Read or Write. It guards the system call's buffer and results below.
	mu  sync.Mutex
	p   []byte
	n   int
	err error
}

// call makes the system call, and returns false if the socket is not ready.
func (h *halfConn) call(fd uintptr) bool {
	for h.err = syscall.EINTR; errors.Is(h.err, syscall.EINTR); {
		h.n, h.err = h.syscall(int(fd), h.p)
	}
	return !errors.Is(h.err, syscall.EAGAIN)
}

// transfer performs one read or write, which may be partial. The buffer must not be empty, and the caller
// must hold h.mu.
func (d *directConn) transfer(h *halfConn, p []byte) (int, error) {
	h.p = p
	err := h.await(h.try)
	h.p = nil
	if op, ok := errors.AsType[*net.OpError](err); ok {
		op.Op = h.name // report "read" or "write" rather than "raw-read" or "raw-write"
	}
	if err == nil && h.err != nil {
		remote := d.RemoteAddr()
		err = &net.OpError{Op: h.name, Net: remote.Network(), Source: d.LocalAddr(), Addr: remote, Err: os.NewSyscallError(h.name, h.err)}
	}
	if err != nil {
		return 0, err
	}
	return h.n, nil
}

// Read implements net.Conn.
func (d *directConn) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	d.in.mu.Lock()
	defer d.in.mu.Unlock()
	n, err := d.transfer(&d.in, p)
	if n == 0 && err == nil {
		err = io.EOF
	}
	return n, err
}

// Write implements net.Conn.
func (d *directConn) Write(p []byte) (written int, err error) {
	d.out.mu.Lock()
	defer d.out.mu.Unlock()
	for n := 0; written < len(p) && err == nil; written += n {
		n, err = d.transfer(&d.out, p[written:])
	}
	return written, err
}
