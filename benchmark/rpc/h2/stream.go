package h2

import (
	"cmp"
	"slices"
	"time"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// stream is a call in flight or in the queue.
type stream struct {
	call       *rpc.Call
	id         uint32 // 0 until the stream is opened
	flushedAt  time.Time
	sent       int   // bytes of the request message, including the prefix
	window     int64 // flow-control window for sending
	retried    bool  // the peer has refused it once
	gotHeaders bool  // the response headers have arrived
	prefix     [prefixLen]byte
	received   int    // bytes of the response message, including the prefix
	unacked    uint32 // bytes received since the last window update
}

// prefixLen is the length of gRPC's message prefix: a compression flag and the
// message length.
const prefixLen = 5

// unsent returns how many bytes of the message are still to be sent.
func (s *stream) unsent() int { return prefixLen + len(s.call.Request) - s.sent }

// outcome is how a call ended.
type outcome struct {
	code    codes.Code
	message string
	unsent  bool // the server has certainly not processed it, and the connection accepts no more calls
}

// start sends a call or queues it. The caller holds the lock.
func (c *conn) start(call *rpc.Call, now time.Time) {
	s := c.newStream(call, now)
	switch {
	case c.err != nil || c.draining != nil:
		c.deliver(s, outcome{code: codes.Unavailable, message: cmp.Or(c.err, c.draining).Error(), unsent: true}, now)
	case len(c.queue) > 0 || !c.canOpenStream():
		c.queue = append(c.queue, s)
	default:
		c.open(s)
	}
}

// canOpenStream reports whether another stream may be opened.
func (c *conn) canOpenStream() bool { return uint32(len(c.streams)) < c.peer.maxStreams && c.canSend() }

// canSend reports whether the backlog is small enough to send more.
func (c *conn) canSend() bool { return c.sock.backlog()+len(c.out) <= maxBacklog }

func (c *conn) newStream(call *rpc.Call, now time.Time) *stream {
	n := len(c.free)
	if n == 0 {
		return &stream{call: call, flushedAt: now}
	}
	s := c.free[n-1]
	c.free = c.free[:n-1]
	*s = stream{call: call, flushedAt: now}
	return s
}

// open assigns a stream ID, and sends as much of the request as allowed.
func (c *conn) open(s *stream) {
	s.id, s.window = uint32(c.nextStreamID), c.peer.window
	c.nextStreamID += 2
	c.streams[s.id] = s
	c.sendHeaders(s)
	c.sendMessage(s)
	if s.unsent() > 0 {
		c.blocked = append(c.blocked, s)
	}
	if c.nextStreamID > maxStreamID {
		c.startDraining(errStreamIDsExhausted, maxStreamID, s.flushedAt)
	}
}

// resumeStreams continues blocked and queued streams, as far as possible.
func (c *conn) resumeStreams() {
	if c.err != nil {
		return
	}
	if len(c.blocked) > 0 {
		c.blocked = slices.DeleteFunc(c.blocked, func(s *stream) bool {
			if c.canSend() {
				c.sendMessage(s)
			}
			return s.unsent() == 0
		})
	}
	for len(c.queue) > 0 && c.draining == nil && c.canOpenStream() {
		s := c.queue[0]
		c.queue = slices.Delete(c.queue, 0, 1)
		c.open(s)
	}
}

// end ends a call whose stream is open. It resets the stream unless the peer has
// closed it and received the whole request.
func (c *conn) end(s *stream, o outcome, now time.Time, closed bool) {
	delete(c.streams, s.id)
	if s.unsent() > 0 {
		c.blocked = slices.DeleteFunc(c.blocked, func(b *stream) bool { return b == s })
		closed = false
	}
	if !closed {
		_ = c.framer.WriteRSTStream(s.id, http2.ErrCodeCancel)
	}
	c.deliver(s, o, now)
}

// deliver passes a call to Receive.
func (c *conn) deliver(s *stream, o outcome, now time.Time) {
	// If the server notices the timeout first, it may return either code. Report both as the same timeout.
	if (o.code == codes.Canceled || o.code == codes.DeadlineExceeded) && c.timedOut(s, now) {
		o = c.timeoutOutcome()
	}

	call := s.call
	call.Code, call.Message, call.Unsent, call.Ended = o.code, o.message, o.unsent, now
	c.ended = append(c.ended, call)
	s.call = nil
	c.free = append(c.free, s)
	if c.draining != nil && len(c.streams) == 0 {
		c.closeWithError(c.draining)
	}
}
