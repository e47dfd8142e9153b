package h2

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/net/http2"
)

const (
	frameHeaderLen = 9
	maxFrameSize   = 16 << 10 // HTTP/2's default
	readBufferSize = 64 << 10 // space for several frames

	// maxDeferredBytes limits how many bytes of control frames are held back to be batched with the next RPCs.
	maxDeferredBytes = 4 << 10
)

// Shorter names for HTTP/2 error codes.
const (
	errProtocol        = http2.ErrCodeProtocol
	errFlow            = http2.ErrCodeFlowControl
	errFrameSize       = http2.ErrCodeFrameSize
	errCompression     = http2.ErrCodeCompression
	errEnhanceYourCalm = http2.ErrCodeEnhanceYourCalm
)

// connectionError is a protocol violation by the peer, which ends the connection.
type connectionError struct {
	code http2.ErrCode
	text string
}

func (e *connectionError) Error() string { return "the server violated the HTTP/2 protocol: " + e.text }

func connError(code http2.ErrCode, format string, args ...any) error {
	return &connectionError{code, fmt.Sprintf(format, args...)}
}

// socketError converts a socket error into the reason reported for closing the connection.
func socketError(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errServerClosed
	}
	return fmt.Errorf("connection lost: %w", err)
}

// read waits for data and processes the frames that arrive. If the read deadline expires, it calls onTick.
func (c *conn) read() {
	n, err := c.receive()
	now := time.Now()

	c.mu.Lock()
	defer c.mu.Unlock()
	if n > 0 && c.err == nil {
		c.health.gotData = true
		used, err := c.consume(c.buf[:c.bufLen], now)
		c.bufLen = copy(c.buf, c.buf[used:c.bufLen])
		if err != nil {
			c.abort(err)
			return
		}
		c.flushPending()
	}

	switch {
	case err == nil:
	case errors.Is(err, os.ErrDeadlineExceeded):
		c.onTick(now)
	default:
		c.closeWithError(socketError(err))
	}
}

// receive waits for data and appends it to c.buf.
func (c *conn) receive() (n int, err error) {
	for {
		k, err := c.net.Read(c.buf[c.bufLen:])
		c.bufLen += k
		n += k
		if err != nil || c.records == nil || !c.records.hasRecord() || c.bufLen == len(c.buf) {
			return n, err
		}
	}
}

// flushPending sends any frames that the peer may be waiting for. PING and SETTINGS acknowledgements are
// held back and batched with the next RPCs, which usually follow soon. If the connection goes idle instead,
// Receive sends the acknowledgements.
func (c *conn) flushPending() {
	if len(c.queue) > 0 || len(c.blockedStreams) > 0 {
		c.resumeStreams()
		c.flushNeeded = true
	}
	if !c.flushNeeded && len(c.streams)+len(c.endedCalls) > 0 && len(c.out) < maxDeferredBytes {
		return
	}
	c.flushNeeded = false
	c.flush()
	if c.pendingAckBytes == 0 {
		return
	}
	if c.sock.backlog() == 0 {
		c.pendingAckBytes = 0
	} else if c.pendingAckBytes > maxPendingAckBytes {
		c.abort(connError(errEnhanceYourCalm, "too many PING and SETTINGS acknowledgements are unread"))
	}
}

// abort closes the connection. If err is a protocol violation, it first sends a GOAWAY frame with the error
// code.
func (c *conn) abort(err error) {
	if f, ok := errors.AsType[*connectionError](err); ok && c.err == nil {
		_ = c.framer.WriteGoAway(0, f.code, nil)
		c.flush()
	}
	c.closeWithError(err)
}

// consume processes the complete frames at the start of p and returns the number of bytes consumed.
func (c *conn) consume(p []byte, now time.Time) (used int, err error) {
	if !c.gotSettings && len(p) > 3 && (http2.FrameType(p[3]) != http2.FrameSettings || p[0] != 0) {
		return 0, fmt.Errorf("the server does not speak HTTP/2: it responded with %.16q", p)
	}

	for len(p)-used >= frameHeaderLen && c.err == nil {
		h := parseFrameHeader(p[used:])
		if h.Length > maxFrameSize {
			return used, connError(errFrameSize, "%s frame of %d bytes exceeds the maximum frame size", h.Type, h.Length)
		}
		end := used + frameHeaderLen + int(h.Length)
		if end > len(p) {
			break
		}
		if err := c.onFrame(h, p[used+frameHeaderLen:end], now); err != nil {
			return used, err
		}
		used = end
	}
	return used, nil
}

func parseFrameHeader(p []byte) http2.FrameHeader {
	return http2.FrameHeader{
		Length: uint32(p[0])<<16 | uint32(p[1])<<8 | uint32(p[2]),
		Type:   http2.FrameType(p[3]), Flags: http2.Flags(p[4]),
		StreamID: binary.BigEndian.Uint32(p[5:]) & maxStreamID,
	}
}

func (c *conn) onFrame(h http2.FrameHeader, p []byte, now time.Time) error {
	if d := &c.decoder; d.stream != 0 && (h.Type != http2.FrameContinuation || h.StreamID != d.stream) {
		return connError(errProtocol, "%s frame on stream %d inside the headers of stream %d", h.Type, h.StreamID, d.stream)
	}

	switch h.Type {
	case http2.FrameData:
		return c.onData(h, p, now)
	case http2.FrameHeaders:
		return c.onHeaders(h, p, now)
	case http2.FrameContinuation:
		return c.onContinuation(h, p, now)
	case http2.FrameRSTStream:
		return c.onReset(h, p, now)
	case http2.FrameSettings:
		return c.onSettings(h, p)
	case http2.FramePing:
		return c.onPing(h, p)
	case http2.FrameGoAway:
		return c.onGoAway(h, p, now)
	case http2.FrameWindowUpdate:
		return c.onWindowUpdate(h, p, now)
	case http2.FramePriority:
		return checkFixedFrame(h, 5)
	case http2.FramePushPromise:
		return connError(errProtocol, "PUSH_PROMISE frame, although push is disabled")
	}
	return nil // unknown frames must be ignored
}

// checkFixedFrame returns an error unless the frame has a stream ID and the given length.
func checkFixedFrame(h http2.FrameHeader, length uint32) error {
	switch {
	case h.StreamID == 0:
		return connError(errProtocol, "%s frame without a stream ID", h.Type)
	case h.Length != length:
		return connError(errFrameSize, "%s frame has an invalid length of %d bytes", h.Type, h.Length)
	}
	return nil
}

// unpad removes the padding from a payload.
func unpad(h http2.FrameHeader, p []byte) ([]byte, error) {
	if h.Flags&http2.FlagDataPadded == 0 { // DATA and HEADERS frames use the same bit for the PADDED flag.
		return p, nil
	}
	if len(p) == 0 || int(p[0]) > len(p)-1 {
		return nil, connError(errProtocol, "%s frame with more padding than payload", h.Type)
	}
	return p[1 : len(p)-int(p[0])], nil
}
