package h2

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// These are the flow-control windows for incoming data. Responses are consumed immediately and need no
// back-pressure, so the windows are large and are replenished when half used.
const (
	initialWindow = 1<<16 - 1 // HTTP/2's default
	streamWindow  = 1 << 20
	connWindow    = 1 << 24
)

// complete reports whether the whole response message has arrived.
func (s *stream) complete() bool {
	return s.receivedBytes >= prefixLen && s.receivedBytes-prefixLen == s.length()
}

// length returns the length of the response message. Call it only after the whole gRPC prefix has been
// received.
func (s *stream) length() int { return int(binary.BigEndian.Uint32(s.prefix[1:])) }

// streamOf returns the stream that a frame belongs to, or nil if that stream has ended. It returns an error
// if the stream was never opened.
func (c *conn) streamOf(h http2.FrameHeader) (*stream, error) {
	s := c.streams[h.StreamID]
	if s == nil && (h.StreamID%2 == 0 || int64(h.StreamID) >= c.nextStreamID) {
		return nil, connError(errProtocol, "%s frame on stream %d, which was never opened", h.Type, h.StreamID)
	}
	return s, nil
}

func (c *conn) onHeaders(h http2.FrameHeader, p []byte, now time.Time) error {
	p, err := unpad(h, p)
	if err != nil {
		return err
	}

	if h.Flags&http2.FlagHeadersPriority != 0 {
		if len(p) < 5 {
			return connError(errFrameSize, "HEADERS frame too short for its priority")
		}
		p = p[5:]
	}

	endsStream := h.Flags&http2.FlagHeadersEndStream != 0
	if h.Flags&http2.FlagHeadersEndHeaders == 0 {
		d := &c.decoder
		d.partialBlock, d.stream, d.endsStream = append(d.partialBlock[:0], p...), h.StreamID, endsStream
		if h.StreamID == 0 {
			return connError(errProtocol, "HEADERS frame without a stream ID")
		}
		return nil
	}
	return c.onBlock(h, p, endsStream, now)
}

func (c *conn) onContinuation(h http2.FrameHeader, p []byte, now time.Time) error {
	d := &c.decoder
	switch {
	case d.stream == 0:
		return connError(errProtocol, "CONTINUATION frame without a preceding HEADERS frame")
	case len(d.partialBlock)+len(p) > maxHeaderBytes:
		return connError(errEnhanceYourCalm, "headers exceed the limit of %d bytes", maxHeaderBytes)
	case len(p) == 0 && h.Flags&http2.FlagContinuationEndHeaders == 0:
		return connError(errEnhanceYourCalm, "empty CONTINUATION frame")
	}
	d.partialBlock = append(d.partialBlock, p...)
	if h.Flags&http2.FlagContinuationEndHeaders == 0 {
		return nil
	}
	d.stream = 0
	return c.onBlock(h, d.partialBlock, d.endsStream, now)
}

// onBlock handles a complete header block: the headers or the trailers of a response.
func (c *conn) onBlock(h http2.FrameHeader, block []byte, endsStream bool, now time.Time) error {
	// Decode the block even if its stream has ended, because it may update the HPACK table.
	list, err := c.decoder.decode(block)
	if err != nil {
		return err
	}
	s, err := c.streamOf(h)
	switch {
	case s == nil || err != nil:
		return err
	case endsStream:
		c.end(s, outcomeOfTrailers(list, s.complete()), now, true)
	case s.gotHeaders:
		c.end(s, outcome{code: codes.Internal, message: "the server sent headers in the middle of a response"}, now, false)
	case strings.HasPrefix(list.status, "1"): // Skip a 1xx response and wait for the final headers.
	case list.status != "200" || !isGRPC(list.contentType):
		c.end(s, nonGRPCOutcome(list), now, false)
	default:
		s.gotHeaders = true
	}
	return nil
}

func (c *conn) onData(h http2.FrameHeader, p []byte, now time.Time) error {
	p, err := unpad(h, p)
	if err != nil {
		return err
	}

	c.unackedBytes += h.Length
	if c.unackedBytes >= connWindow/2 {
		_ = c.framer.WriteWindowUpdate(0, c.unackedBytes)
		c.unackedBytes, c.flushNeeded = 0, true
	}

	s, err := c.streamOf(h)
	if s == nil || err != nil {
		return err
	}

	s.unackedBytes += h.Length
	o := s.appendData(p)
	switch {
	case o.code != codes.OK:
		c.end(s, o, now, h.Flags&http2.FlagDataEndStream != 0)
	case h.Flags&http2.FlagDataEndStream != 0:
		c.end(s, outcomeOfTrailers(&headers{}, false), now, true)
	case s.unackedBytes >= streamWindow/2:
		_ = c.framer.WriteWindowUpdate(s.id, s.unackedBytes)
		s.unackedBytes, c.flushNeeded = 0, true
	}
	return nil
}

// appendData adds data to the response message. The outcome is OK unless the data is invalid.
func (s *stream) appendData(p []byte) outcome {
	if !s.gotHeaders {
		return outcome{code: codes.Internal, message: "the server sent data before headers"}
	}

	if s.receivedBytes < prefixLen {
		n := copy(s.prefix[s.receivedBytes:], p)
		s.receivedBytes += n
		p = p[n:]
		if s.receivedBytes < prefixLen {
			return outcome{}
		}
		switch {
		case s.prefix[0] != 0:
			return outcome{code: codes.Internal, message: "the server compressed its response, which the h2 engine does not support"}
		case s.length() > rpc.MaxResponse:
			return outcome{code: codes.ResourceExhausted, message: fmt.Sprintf("the response is larger than %d bytes", rpc.MaxResponse)}
		}
		// Limit the initial allocation, because the length in the prefix may be wrong.
		s.call.Response = slices.Grow(s.call.Response, min(s.length(), maxFrameSize))
	}

	if s.receivedBytes-prefixLen+len(p) > s.length() {
		return outcome{code: codes.Internal, message: "the server sent more than one message"}
	}
	s.call.Response = append(s.call.Response, p...)
	s.receivedBytes += len(p)
	return outcome{}
}
