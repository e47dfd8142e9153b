package h2

import (
	"errors"
	"net"
	"net/url"
	"sync"
	"time"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// conn is one HTTP/2 connection. The sender, the receiver and the goroutine that
// writes a backlog share the fields below mu. None of them holds the lock while
// it blocks.
type conn struct {
	net       net.Conn // either sock itself, or a TLS connection layered on records
	sock      *socket
	records   *tlsRecordReader // nil without TLS
	timeout   time.Duration
	tick      time.Duration // interval between deadline checks
	keepalive Engine        // ping settings, with defaults applied

	unflushed []*rpc.Call // calls waiting for Flush; used only by the sender
	buf       []byte      // read buffer holding bufLen bytes; used only by the receiver
	bufLen    int

	mu           sync.Mutex // guards the fields below
	out          []byte     // frames for the next write
	spareBuf     []byte     // swapped with out during a write
	writing      bool       // a write is in progress
	framer       *http2.Framer
	encoder      encoder
	decoder      decoder
	peer         settings
	window       int64  // flow-control window for sending
	unacked      uint32 // bytes received since the last window update
	flushNeeded  bool   // out has frames that the peer may be waiting for
	pendingAcks  int    // bytes of PING and SETTINGS acks queued since the backlog was last empty
	streams      map[uint32]*stream
	nextStreamID int64     // stream ID of the next call
	queue        []*stream // streams waiting to open, because of the peer's stream limit or a backlog
	blocked      []*stream // open streams that are blocked by flow control
	free         []*stream
	ended        []*rpc.Call
	gotSettings  bool  // the peer's settings have arrived
	draining     error // why no more calls are accepted; those in flight may finish
	err          error // why the connection has ended
	health       health
}

// maxStreamID is the highest stream ID.
const maxStreamID = 1<<31 - 1

// aLongTimeAgo is a deadline in the past. It interrupts a blocked read.
var aLongTimeAgo = time.Unix(1, 0)

var (
	errServerClosed       = errors.New("the server closed the connection")
	errStreamIDsExhausted = errors.New("the connection has used up its stream IDs")
)

func newConn(sock *socket, u *url.URL, t rpc.Target, e Engine) *conn {
	c := &conn{
		net: sock, sock: sock, timeout: t.Timeout, tick: tickFor(t.Timeout), keepalive: e.withDefaults(),
		buf:  make([]byte, readBufferSize),
		peer: defaultSettings, window: initialWindow, nextStreamID: 1,
		streams: make(map[uint32]*stream, t.InFlight),
	}
	c.framer = http2.NewFramer(appender{c}, nil)
	c.encoder.init(u, t)
	c.decoder.init()
	sock.onDrained(c.drained)
	return c
}

// appender makes the framer append to out. Only rare frames use the framer.
type appender struct{ c *conn }

func (a appender) Write(p []byte) (int, error) {
	a.c.out = append(a.c.out, p...)
	return len(p), nil
}

// Send implements rpc.Conn.
func (c *conn) Send(call *rpc.Call) { c.unflushed = append(c.unflushed, call) }

// Flush implements rpc.Conn.
func (c *conn) Flush() {
	now := time.Now()

	c.mu.Lock()
	before := len(c.ended)
	for _, call := range c.unflushed {
		call.Code, call.Message, call.Unsent = codes.OK, "", false
		call.Response = call.Response[:0]
		c.start(call, now)
	}
	clear(c.unflushed)
	c.unflushed = c.unflushed[:0]

	c.flush()
	wake := len(c.ended) > before
	c.mu.Unlock()
	if wake {
		_ = c.net.SetReadDeadline(aLongTimeAgo)
	}
}

// flush writes the frames in out. The caller holds the lock, which is released
// during the write.
func (c *conn) flush() {
	for len(c.out) > 0 && !c.writing && c.err == nil {
		p := c.out
		c.out, c.writing = c.spareBuf[:0], true
		c.mu.Unlock()
		_, err := c.net.Write(p)
		c.mu.Lock()
		c.spareBuf, c.writing = p, false
		if err != nil {
			c.closeWithError(socketError(err))
		}
		if len(c.queue) > 0 || len(c.blocked) > 0 {
			c.resumeStreams()
		}
	}
}

// drained is called by the socket when it has finished writing its backlog. It resumes sending, or
// closes the connection if the write failed.
func (c *conn) drained(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.closeWithError(socketError(err))
		return
	}
	c.resumeStreams()
	c.flush()
}

// Receive implements rpc.Conn.
func (c *conn) Receive(done []*rpc.Call) ([]*rpc.Call, error) {
	for {
		c.mu.Lock()
		if len(c.ended)+len(c.streams) == 0 {
			c.flush() // send control frames that were deferred until the next call
		}
		if n := len(c.ended); n > 0 {
			done = append(done, c.ended...)
			clear(c.ended)
			c.ended = c.ended[:0]
			c.mu.Unlock()
			return done, nil
		}
		err := c.err
		c.mu.Unlock()
		if err != nil {
			return done, err
		}
		c.read()
	}
}

// Close implements rpc.Conn.
func (c *conn) Close() error {
	c.mu.Lock()
	if c.err == nil && c.gotSettings {
		_ = c.framer.WriteGoAway(0, http2.ErrCodeNo, nil)
		c.flush()
	}
	c.closeWithError(net.ErrClosed)
	c.mu.Unlock()
	c.sock.drainer.Wait()
	return nil
}

// closeWithError ends the connection and its remaining calls. Only the first reason is kept.
// The caller holds the lock.
func (c *conn) closeWithError(reason error) {
	if c.err != nil {
		return
	}
	c.err = reason
	now := time.Now()
	for _, s := range c.queue {
		c.deliver(s, outcome{code: codes.Unavailable, message: reason.Error(), unsent: true}, now)
	}
	for _, s := range c.streams {
		c.deliver(s, outcome{code: codes.Unavailable, message: reason.Error()}, now)
	}
	clear(c.streams)
	c.queue, c.blocked, c.out, c.spareBuf = nil, nil, nil, nil
	_ = c.net.Close()
}
