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

// conn is one HTTP/2 connection. Three goroutines use it: the caller of Flush, the caller of Receive, and
// the socket's background writer. None of them holds mu while blocked on I/O.
type conn struct {
	// net is the TLS connection if TLS is enabled. Otherwise it is the same as sock.
	net       net.Conn
	sock      *socket
	records   *tlsRecordReader // nil without TLS
	timeout   time.Duration
	tick      time.Duration // interval between deadline checks
	keepalive Engine        // ping settings, with defaults applied

	// unflushedCalls holds the RPCs that are waiting for Flush. Only the sending goroutine uses it.
	unflushedCalls []*rpc.Call
	// buf is the read buffer. Its first bufLen bytes are valid. Only the receiving goroutine uses it.
	buf    []byte
	bufLen int

	mu           sync.Mutex // guards the fields below
	out          []byte     // frames for the next write
	spareBuf     []byte     // replaces c.out while a write is in progress
	writing      bool       // a write is in progress
	framer       *http2.Framer
	encoder      encoder
	decoder      decoder
	peer         settings
	window       int64  // flow-control window for sending
	unackedBytes uint32 // bytes received since the last window update
	flushNeeded  bool   // c.out contains frames that the peer may be waiting for
	// pendingAckBytes is the total size of the PING and SETTINGS acknowledgements that have been queued since the
	// socket's write buffer was last empty.
	pendingAckBytes int
	streams         map[uint32]*stream
	nextStreamID    int64 // stream ID of the next call
	// queue holds the streams that cannot be opened yet, because the peer's stream limit has been reached or
	// too much data is waiting to be written.
	queue          []*stream
	blockedStreams []*stream // open streams that are blocked by flow control
	freeStreams    []*stream
	endedCalls     []*rpc.Call
	gotSettings    bool // the peer's settings have arrived
	// drainReason is non-nil once the connection has stopped accepting new RPCs, and gives the reason. RPCs that
	// are already in flight may still finish.
	drainReason error
	err         error // why the connection has ended
	health      health
}

// maxStreamID is the highest stream ID that HTTP/2 allows.
const maxStreamID = 1<<31 - 1

// aLongTimeAgo is a deadline in the past. It interrupts a blocked read.
var aLongTimeAgo = time.Unix(1, 0)

var (
	errServerClosed       = errors.New("the server closed the connection")
	errStreamIDsExhausted = errors.New("the connection has used up its stream IDs")
)

func newConn(sock *socket, u *url.URL, t rpc.Target, e Engine) *conn {
	c := &conn{
		net: sock, sock: sock, timeout: t.Timeout, tick: tickInterval(t.Timeout), keepalive: e.withDefaults(),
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

// appender is an io.Writer that appends the framer's output to c.out. The framer is used only for control
// frames. HEADERS and DATA frames are encoded by hand for speed.
type appender struct{ c *conn }

func (a appender) Write(p []byte) (int, error) {
	a.c.out = append(a.c.out, p...)
	return len(p), nil
}

// Send implements rpc.Conn.
func (c *conn) Send(call *rpc.Call) { c.unflushedCalls = append(c.unflushedCalls, call) }

// Flush implements rpc.Conn.
func (c *conn) Flush() {
	now := time.Now()

	c.mu.Lock()
	before := len(c.endedCalls)
	for _, call := range c.unflushedCalls {
		call.Code, call.Message, call.Unsent = codes.OK, "", false
		call.Response = call.Response[:0]
		c.start(call, now)
	}
	clear(c.unflushedCalls)
	c.unflushedCalls = c.unflushedCalls[:0]

	c.flush()
	wake := len(c.endedCalls) > before
	c.mu.Unlock()
	if wake {
		_ = c.net.SetReadDeadline(aLongTimeAgo)
	}
}

// flush writes the frames in c.out to the connection. The caller must hold c.mu, which is released during
// the write.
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
		if len(c.queue) > 0 || len(c.blockedStreams) > 0 {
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
		if len(c.endedCalls)+len(c.streams) == 0 {
			// The connection is idle, so send any control frames that were waiting to be batched with the next RPC.
			c.flush()
		}
		if n := len(c.endedCalls); n > 0 {
			done = append(done, c.endedCalls...)
			clear(c.endedCalls)
			c.endedCalls = c.endedCalls[:0]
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

// closeWithError closes the connection and fails its remaining RPCs. It does nothing if the connection is
// already closed. The caller must hold c.mu.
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
	c.queue, c.blockedStreams, c.out, c.spareBuf = nil, nil, nil, nil
	_ = c.net.Close()
}
