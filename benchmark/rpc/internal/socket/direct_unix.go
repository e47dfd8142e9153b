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
	await   func(try func(fd uintptr) bool) error // repeats try whenever the socket is ready
	try     func(fd uintptr) bool                 // the call method, bound once to avoid allocations

	mu  sync.Mutex // held by a Read or Write; guards the argument and the results of call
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

// transfer reads or writes some of p, which is not empty. The caller holds h.mu.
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
