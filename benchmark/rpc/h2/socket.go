package h2

import (
	"net"
	"sync"
	"sync/atomic"
	"syscall"

	sockets "github.com/etcd-monitor/etcd-monitor/benchmark/rpc/internal/socket"
)

// socket is a TCP connection whose Write never blocks. If the kernel does not accept all the data
// immediately, the rest is buffered and written by a temporary goroutine. Writes to a TLS connection
// layered on the socket therefore do not block either.
type socket struct {
	net.Conn
	// raw is used for non-blocking writes. If it is nil, all writes go through the drain goroutine.
	raw      syscall.RawConn
	rawWrite func(fd uintptr) bool
	drainer  sync.WaitGroup
	// flushing is true while the drain goroutine is running. It is modified only with mu held.
	flushing atomic.Bool

	mu sync.Mutex // guards the fields below
	// drained is called when the buffered data has been written or a write has failed.
	drained func(error)
	// p and n are the argument and result of rawWrite: the data to write and the number of bytes written.
	p            []byte
	n            int
	pendingData  []byte // buffered data
	writingBytes int    // number of bytes that the drain goroutine is currently writing
	err          error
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
		s.pendingData = append(s.pendingData, p[n:]...)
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
		p := s.pendingData
		s.pendingData, s.writingBytes = spare[:0], len(p)
		if len(p) == 0 || s.err != nil {
			s.pendingData, s.writingBytes = nil, 0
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

// Close implements net.Conn. It also prevents later writes from starting a drain goroutine.
func (s *socket) Close() error {
	s.mu.Lock()
	if s.err == nil {
		s.err = net.ErrClosed
	}
	s.mu.Unlock()
	return s.Conn.Close()
}

// onDrained sets the function to call once all buffered data has been written.
func (s *socket) onDrained(f func(error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drained = f
}

// backlog returns how many bytes the kernel has not accepted yet.
func (s *socket) backlog() int {
	if !s.flushing.Load() {
		return 0 // Avoid taking the lock, because backlog is called for every RPC.
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.pendingData) + s.writingBytes
}
