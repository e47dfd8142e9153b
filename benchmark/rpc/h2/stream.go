package h2

import (
	"cmp"
	"slices"
	"time"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// stream holds the state of one RPC that is queued or in flight.
type stream struct {
	call          *rpc.Call
	id            uint32 // 0 until the stream is opened
	flushedAt     time.Time
	sentBytes     int   // request bytes sent so far, including the gRPC prefix
	window        int64 // flow-control window for sending
	retried       bool  // the RPC has already been retried after REFUSED_STREAM
	gotHeaders    bool  // the response headers have arrived
	prefix        [prefixLen]byte
	receivedBytes int    // response bytes received so far, including the gRPC prefix
	unackedBytes  uint32 // bytes received since the last window update
}

// prefixLen is the length of gRPC's message prefix: a compression flag and the
// message length.
const prefixLen = 5

// unsent returns how many bytes of the message are still to be sent.
func (s *stream) unsent() int { return prefixLen + len(s.call.Request) - s.sentBytes }

// outcome is the final status of an RPC.
type outcome struct {
	code    codes.Code
	message string
	// unsent is true if the connection is closing and the server has definitely not processed the RPC.
	unsent bool
}

// start sends a call or queues it. The caller holds the lock.
func (c *conn) start(call *rpc.Call, now time.Time) {
	s := c.newStream(call, now)
	switch {
	case c.err != nil || c.drainReason != nil:
		c.deliver(s, outcome{code: codes.Unavailable, message: cmp.Or(c.err, c.drainReason).Error(), unsent: true}, now)
	case len(c.queue) > 0 || !c.canOpenStream():
		c.queue = append(c.queue, s)
	default:
		c.open(s)
	}
}

// canOpenStream reports whether another stream may be opened.
func (c *conn) canOpenStream() bool { return uint32(len(c.streams)) < c.peer.maxStreams && c.canSend() }

// canSend reports whether the write buffers have room for more data.
func (c *conn) canSend() bool { return c.sock.backlog()+len(c.out) <= maxBacklog }

func (c *conn) newStream(call *rpc.Call, now time.Time) *stream {
	n := len(c.freeStreams)
	if n == 0 {
		return &stream{call: call, flushedAt: now}
	}
	s := c.freeStreams[n-1]
	c.freeStreams = c.freeStreams[:n-1]
	*s = stream{call: call, flushedAt: now}
	return s
}

// open assigns a stream ID and sends as much of the request as flow control allows.
func (c *conn) open(s *stream) {
	s.id, s.window = uint32(c.nextStreamID), c.peer.window
	c.nextStreamID += 2
	c.streams[s.id] = s
	c.sendHeaders(s)
	c.sendMessage(s)
	if s.unsent() > 0 {
		c.blockedStreams = append(c.blockedStreams, s)
	}
	if c.nextStreamID > maxStreamID {
		c.startDraining(errStreamIDsExhausted, maxStreamID, s.flushedAt)
	}
}

// resumeStreams sends more data on blocked streams and opens queued streams, as far as flow control and the
// peer's stream limit allow.
func (c *conn) resumeStreams() {
	if c.err != nil {
		return
	}
	if len(c.blockedStreams) > 0 {
		c.blockedStreams = slices.DeleteFunc(c.blockedStreams, func(s *stream) bool {
			if c.canSend() {
				c.sendMessage(s)
			}
			return s.unsent() == 0
		})
	}
	for len(c.queue) > 0 && c.drainReason == nil && c.canOpenStream() {
		s := c.queue[0]
		c.queue = slices.Delete(c.queue, 0, 1)
		c.open(s)
	}
}

// end completes an RPC that has an open stream. It sends RST_STREAM if part of the request is still unsent or
// if the peer has not closed the stream.
func (c *conn) end(s *stream, o outcome, now time.Time, closed bool) {
	delete(c.streams, s.id)
	if s.unsent() > 0 {
		c.blockedStreams = slices.DeleteFunc(c.blockedStreams, func(b *stream) bool { return b == s })
		closed = false
	}
	if !closed {
		_ = c.framer.WriteRSTStream(s.id, http2.ErrCodeCancel)
	}
	c.deliver(s, o, now)
}

// deliver records an RPC's outcome and queues the RPC for Receive to return.
func (c *conn) deliver(s *stream, o outcome, now time.Time) {
	// If the server notices the timeout before the client does, it may return Canceled or DeadlineExceeded.
	// Report both like a client-side timeout.
	if (o.code == codes.Canceled || o.code == codes.DeadlineExceeded) && c.timedOut(s, now) {
		o = c.timeoutOutcome()
	}

	call := s.call
	call.Code, call.Message, call.Unsent, call.Ended = o.code, o.message, o.unsent, now
	c.endedCalls = append(c.endedCalls, call)
	s.call = nil
	c.freeStreams = append(c.freeStreams, s)
	if c.drainReason != nil && len(c.streams) == 0 {
		c.closeWithError(c.drainReason)
	}
}
