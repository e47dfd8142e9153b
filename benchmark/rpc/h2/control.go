package h2

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/codes"
)

// settings are the peer's HTTP/2 settings.
type settings struct {
	maxStreams uint32
	window     int64 // initial flow-control window of a stream
	maxFrame   int
}

var defaultSettings = settings{maxStreams: math.MaxUint32, window: initialWindow, maxFrame: maxFrameSize}

const (
	maxWindow = 1<<31 - 1
	// maxPendingAckBytes limits how many bytes of PING and SETTINGS acknowledgements are buffered for a peer that
	// has stopped reading.
	maxPendingAckBytes = 64 << 10
)

func (c *conn) onSettings(h http2.FrameHeader, p []byte) error {
	ack := h.Flags&http2.FlagSettingsAck != 0
	switch {
	case h.StreamID != 0:
		return connError(errProtocol, "SETTINGS frame with a non-zero stream ID")
	case len(p)%6 != 0, ack && len(p) > 0:
		return connError(errFrameSize, "SETTINGS frame has an invalid length of %d bytes", len(p))
	case ack && !c.gotSettings:
		return connError(errProtocol, "SETTINGS acknowledged before the server sent its own")
	case ack:
		return nil
	}

	for ; len(p) > 0; p = p[6:] {
		if err := c.applySetting(http2.SettingID(binary.BigEndian.Uint16(p)), binary.BigEndian.Uint32(p[2:])); err != nil {
			return err
		}
	}

	c.gotSettings = true
	_ = c.framer.WriteSettingsAck()
	c.pendingAckBytes += frameHeaderLen
	return nil
}

func (c *conn) applySetting(id http2.SettingID, v uint32) error {
	switch id {
	case http2.SettingHeaderTableSize:
		c.encoder.setMaxTableSize(v)
	case http2.SettingEnablePush:
		if v != 0 {
			return connError(errProtocol, "a server must not set ENABLE_PUSH")
		}
	case http2.SettingMaxConcurrentStreams:
		c.peer.maxStreams = v
	case http2.SettingInitialWindowSize:
		if v > maxWindow {
			return connError(errFlow, "initial window of %d bytes is too large", v)
		}

		delta := int64(v) - c.peer.window
		c.peer.window = int64(v)
		for _, s := range c.streams {
			s.window += delta
			if s.window > maxWindow {
				return connError(errFlow, "initial window of %d overflows stream %d", v, s.id)
			}
		}
	case http2.SettingMaxFrameSize:
		if v < maxFrameSize || v > 1<<24-1 {
			return connError(errProtocol, "maximum frame size of %d is out of range", v)
		}
		c.peer.maxFrame = int(v)
	}
	return nil
}

func (c *conn) onPing(h http2.FrameHeader, p []byte) error {
	switch {
	case h.StreamID != 0:
		return connError(errProtocol, "PING frame with a non-zero stream ID")
	case len(p) != 8:
		return connError(errFrameSize, "PING frame has an invalid length of %d bytes", len(p))
	case h.Flags&http2.FlagPingAck != 0:
		// A ping acknowledgement needs no handling, because any incoming data counts as a sign of life.
		return nil
	}
	_ = c.framer.WritePing(true, [8]byte(p))
	c.pendingAckBytes += frameHeaderLen + 8
	return nil
}

func (c *conn) onWindowUpdate(h http2.FrameHeader, p []byte, now time.Time) error {
	if len(p) != 4 {
		return connError(errFrameSize, "WINDOW_UPDATE frame has an invalid length of %d bytes", len(p))
	}
	delta := int64(binary.BigEndian.Uint32(p) & maxWindow)
	if h.StreamID == 0 {
		c.window += delta
		if delta == 0 || c.window > maxWindow {
			return connError(errFlow, "invalid connection window update of %d (new size %d)", delta, c.window)
		}
		return nil
	}

	s, err := c.streamOf(h)
	if s == nil || err != nil {
		return err
	}
	s.window += delta
	if delta == 0 || s.window > maxWindow {
		c.end(s, outcome{code: codes.Internal, message: fmt.Sprintf("invalid window update of %d for the stream", delta)}, now, false)
	}
	return nil
}

func (c *conn) onReset(h http2.FrameHeader, p []byte, now time.Time) error {
	if err := checkFixedFrame(h, 4); err != nil {
		return err
	}
	s, err := c.streamOf(h)
	if s == nil || err != nil {
		return err
	}

	o := outcomeOfReset(http2.ErrCode(binary.BigEndian.Uint32(p)))
	switch {
	case o.unsent && c.drainReason == nil && !s.retried:
		c.retry(s)
		return nil
	case o.unsent && c.drainReason == nil:
		// The stream has been refused twice. Report an ordinary failure, or the caller would retry the RPC forever.
		o.unsent = false
	}
	c.end(s, o, now, true)
	return nil
}

// retry requeues a call whose stream was refused. The peer may refuse a new stream while it is
// still closing earlier ones, for example after timeouts.
func (c *conn) retry(s *stream) {
	delete(c.streams, s.id)
	c.blockedStreams = slices.DeleteFunc(c.blockedStreams, func(b *stream) bool { return b == s })
	s.call.Response = s.call.Response[:0]
	*s = stream{call: s.call, flushedAt: s.flushedAt, retried: true}
	c.queue = append(c.queue, s) // flushPending will reopen the stream.
}

func (c *conn) onGoAway(h http2.FrameHeader, p []byte, now time.Time) error {
	switch {
	case h.StreamID != 0:
		return connError(errProtocol, "GOAWAY frame with a non-zero stream ID")
	case len(p) < 8:
		return connError(errFrameSize, "GOAWAY frame has an invalid length of %d bytes", len(p))
	}
	lastStreamID, code := binary.BigEndian.Uint32(p)&maxStreamID, http2.ErrCode(binary.BigEndian.Uint32(p[4:]))
	reason := fmt.Errorf("the server is closing the connection: %s", code)
	if debug := p[8:]; len(debug) > 0 {
		reason = fmt.Errorf("%w %.100q", reason, debug)
	}
	c.startDraining(reason, lastStreamID, now)
	return nil
}

// startDraining stops the connection from accepting new RPCs. It fails the RPCs that the peer has not
// processed: those still queued and those with a stream ID above lastStreamID. The others may finish.
func (c *conn) startDraining(reason error, lastStreamID uint32, now time.Time) {
	if c.drainReason == nil {
		c.drainReason = reason
	}
	o := outcome{code: codes.Unavailable, message: reason.Error(), unsent: true}
	queue := c.queue
	c.queue = nil
	for _, s := range queue {
		c.deliver(s, o, now)
	}
	for id, s := range c.streams {
		if id > lastStreamID {
			c.end(s, o, now, false)
		}
	}
	if len(c.streams) == 0 {
		c.closeWithError(c.drainReason)
	}
}
