package h2

import (
	"net"
	"sync"
	"sync/atomic"
	"syscall"

	sockets "github.com/etcd-monitor/etcd-monitor/benchmark/rpc/internal/socket"
)

// socket is a TCP connection whose Write never blocks. Data that the kernel does
// not accept immediately is buffered, and written by a temporary goroutine. A TLS
// connection on top of it does not block either.
type socket struct {
	net.Conn
	raw      syscall.RawConn // if nil, the goroutine writes everything
	rawWrite func(fd uintptr) bool
	drainer  sync.WaitGroup
	flushing atomic.Bool // whether the goroutine is running; changed only with the lock held

	mu      sync.Mutex  // guards the fields below
	drained func(error) // called when all buffered data was written, or with the error
	p       []byte      // input to rawWrite, which stores the number of bytes written in n
	n       int
	pending []byte // buffered data
	writing int    // bytes that the goroutine is writing
	err     error
}

func newSocket(c net.Conn) *socket {
	s := &socket{Conn: sockets.Direct(c), drained: func(error) {}}
	if sc, ok := c.(syscall.Conn); ok {
		s.raw, _ = sc.SyscallConn()
	}
	s.rawWrite = func(fd uintptr) bool {
		s.n = sockets.WriteNow(fd, s.p)
		return true
	}
	return s
}

// Write implements net.Conn. It buffers whatever it cannot write immediately.
func (s *socket) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return 0, s.err
	}
	n := 0
	if !s.flushing.Load() {
		n = s.tryWrite(p)
	}
	if n < len(p) && s.err == nil {
		s.pending = append(s.pending, p[n:]...)
		if s.flushing.CompareAndSwap(false, true) {
			s.drainer.Go(s.drain)
		}
	}
	return len(p), s.err
}

// tryWrite writes as much as possible without blocking. The caller holds the lock.
func (s *socket) tryWrite(p []byte) int {
	if s.raw == nil {
		return 0
	}
	s.p, s.n = p, 0
	err := s.raw.Write(s.rawWrite)
	s.p = nil
	if err != nil {
		s.err = err
		return 0
	}
	return s.n
}

// drain writes the buffered data, and blocks as long as necessary.
func (s *socket) drain() {
	var spare []byte
	for {
		s.mu.Lock()
		p := s.pending
		s.pending, s.writing = spare[:0], len(p)
		if len(p) == 0 || s.err != nil {
			s.pending, s.writing = nil, 0
			s.flushing.Store(false)
			drained, err := s.drained, s.err
			s.mu.Unlock()
			drained(err)
			return
		}
		s.mu.Unlock()

		_, err := s.Conn.Write(p)
		spare = p
		s.mu.Lock()
		if s.err == nil {
			s.err = err
		}
		s.mu.Unlock()
	}
}

// Close implements net.Conn. No goroutine starts after it.
func (s *socket) Close() error {
	s.mu.Lock()
	if s.err == nil {
		s.err = net.ErrClosed
	}
	s.mu.Unlock()
	return s.Conn.Close()
}

// onDrained sets the function to call after a backlog was written.
func (s *socket) onDrained(f func(error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drained = f
}

// backlog returns how many bytes the kernel has not accepted yet.
func (s *socket) backlog() int {
	if !s.flushing.Load() {
		return 0 // without the lock, because this runs for each call
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.pending) + s.writing
}
