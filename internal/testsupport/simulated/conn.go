package simulated

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// maxUnreadBytes is the number of unread bytes at which a writer blocks. An unbuffered connection such as net.Pipe
// would deadlock HTTP/2 and TLS, in which both sides write at once.
const maxUnreadBytes = 1 << 20

// conn is one end of a connection.
type conn struct {
	addr net.Addr
	peer *conn

	// changed is shared by both ends. Its lock guards the fields below on both ends.
	changed *sync.Cond

	incoming                    []segment
	unread                      int // bytes in incoming
	readDeadline, writeDeadline time.Time
	closed, resetOnClose        bool
}

// segment is the data or end-of-stream marker sent by one Write or Close.
type segment struct {
	arrives time.Time
	data    []byte
	end     error // if set, returned by this and every later Read
}

func newConns(from, to net.Addr) (client, server *conn) {
	changed := sync.NewCond(new(sync.Mutex))
	client = &conn{addr: from, changed: changed}
	server = &conn{addr: to, changed: changed, peer: client}
	client.peer = server
	return client, server
}

func (c *conn) Read(b []byte) (int, error) {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	for {
		switch {
		case c.closed:
			return 0, opError("read", c.peer.addr, net.ErrClosed)
		case reached(c.readDeadline):
			return 0, opError("read", c.peer.addr, os.ErrDeadlineExceeded)
		case len(c.incoming) == 0:
			c.wait(c.readDeadline)
		case !reached(c.incoming[0].arrives):
			c.wait(c.readDeadline, c.incoming[0].arrives)
		case c.incoming[0].end != nil:
			return 0, c.incoming[0].end
		default:
			return c.receive(b), nil
		}
	}
}

func (c *conn) receive(b []byte) int {
	first := &c.incoming[0]
	n := copy(b, first.data)
	first.data = first.data[n:]
	if len(first.data) == 0 {
		c.incoming = c.incoming[1:]
	}

	c.unread -= n
	c.changed.Broadcast()
	return n
}

func (c *conn) Write(b []byte) (int, error) {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	for {
		// As with TCP, writes keep succeeding until the peer's close has had time to propagate.
		var broken time.Time
		if c.peer.closed {
			broken = c.incoming[len(c.incoming)-1].arrives.Add(RoundTrip / 2)
		}

		switch {
		case c.closed:
			return 0, opError("write", c.peer.addr, net.ErrClosed)
		case reached(c.writeDeadline):
			return 0, opError("write", c.peer.addr, os.ErrDeadlineExceeded)
		case reached(broken):
			return 0, opError("write", c.peer.addr, os.NewSyscallError("write", syscall.EPIPE))
		case len(b) == 0:
			return 0, nil
		case c.peer.unread >= maxUnreadBytes:
			c.wait(c.writeDeadline, broken)
		default:
			c.send(segment{data: bytes.Clone(b)})
			return len(b), nil
		}
	}
}

func (c *conn) send(s segment) {
	s.arrives = time.Now().Add(RoundTrip / 2)
	c.peer.incoming = append(c.peer.incoming, s)
	c.peer.unread += len(s.data)
	c.changed.Broadcast()
}

func (c *conn) Close() error {
	return c.change(func() {
		end := io.EOF
		if c.resetOnClose {
			end = opError("read", c.addr, os.NewSyscallError("read", syscall.ECONNRESET))
		}
		c.send(segment{end: end})
		c.closed = true
	})
}

// SetLinger with 0 makes Close reset the connection, as it does for a net.TCPConn.
func (c *conn) SetLinger(seconds int) error {
	return c.change(func() { c.resetOnClose = seconds == 0 })
}

func (c *conn) SetReadDeadline(t time.Time) error { return c.change(func() { c.readDeadline = t }) }

func (c *conn) SetWriteDeadline(t time.Time) error { return c.change(func() { c.writeDeadline = t }) }

func (c *conn) SetDeadline(t time.Time) error {
	return c.change(func() { c.readDeadline, c.writeDeadline = t, t })
}

func (c *conn) LocalAddr() net.Addr  { return c.addr }
func (c *conn) RemoteAddr() net.Addr { return c.peer.addr }

// change calls f and wakes all waiters, unless the connection is closed.
func (c *conn) change(f func()) error {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	if c.closed {
		return net.ErrClosed
	}

	f()
	c.changed.Broadcast()
	return nil
}

// wait blocks until the connection changes or the earliest non-zero time is reached. The caller holds the lock.
func (c *conn) wait(times ...time.Time) {
	for _, t := range times {
		if !t.IsZero() {
			defer time.AfterFunc(time.Until(t), func() { _ = c.change(func() {}) }).Stop()
		}
	}
	c.changed.Wait()
}

// reached reports whether t has passed. The zero time means never.
func reached(t time.Time) bool { return !t.IsZero() && !time.Now().Before(t) }
