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

// Flow-control windows that we grant to the peer, and renew early. Data is
// consumed immediately, so they need not limit anything.
const (
	initialWindow = 1<<16 - 1 // HTTP/2's default
	streamWindow  = 1 << 20
	connWindow    = 1 << 24
)

// complete reports whether the whole response message has arrived.
func (s *stream) complete() bool {
	return s.received >= prefixLen && s.received-prefixLen == s.length()
}

// length returns the length of the response message. Its prefix must have arrived.
func (s *stream) length() int { return int(binary.BigEndian.Uint32(s.prefix[1:])) }

// streamOf returns the stream of a frame, nil if it has ended. It fails if the
// stream was never opened.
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
		d.partial, d.stream, d.endsStream = append(d.partial[:0], p...), h.StreamID, endsStream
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
	case len(d.partial)+len(p) > maxHeaders:
		return connError(errEnhanceYourCalm, "headers exceed the limit of %d bytes", maxHeaders)
	case len(p) == 0 && h.Flags&http2.FlagContinuationEndHeaders == 0:
		return connError(errEnhanceYourCalm, "empty CONTINUATION frame")
	}
	d.partial = append(d.partial, p...)
	if h.Flags&http2.FlagContinuationEndHeaders == 0 {
		return nil
	}
	d.stream = 0
	return c.onBlock(h, d.partial, d.endsStream, now)
}

// onBlock handles a complete header block: the headers or the trailers of a response.
func (c *conn) onBlock(h http2.FrameHeader, block []byte, endsStream bool, now time.Time) error {
	list, err := c.decoder.decode(block) // also for ended streams, because it may change the HPACK table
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
	case strings.HasPrefix(list.status, "1"): // informational; the final headers follow
	case list.status != "200" || !isGRPC(list.contentType):
		c.end(s, notGRPC(list), now, false)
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

	c.unacked += h.Length
	if c.unacked >= connWindow/2 {
		_ = c.framer.WriteWindowUpdate(0, c.unacked)
		c.unacked, c.flushNeeded = 0, true
	}

	s, err := c.streamOf(h)
	if s == nil || err != nil {
		return err
	}

	s.unacked += h.Length
	o := s.appendData(p)
	switch {
	case o.code != codes.OK:
		c.end(s, o, now, h.Flags&http2.FlagDataEndStream != 0)
	case h.Flags&http2.FlagDataEndStream != 0:
		c.end(s, outcomeOfTrailers(&headers{}, false), now, true)
	case s.unacked >= streamWindow/2:
		_ = c.framer.WriteWindowUpdate(s.id, s.unacked)
		s.unacked, c.flushNeeded = 0, true
	}
	return nil
}

// appendData adds data to the response message. The outcome is OK unless the data is invalid.
func (s *stream) appendData(p []byte) outcome {
	if !s.gotHeaders {
		return outcome{code: codes.Internal, message: "the server sent data before headers"}
	}

	if s.received < prefixLen {
		n := copy(s.prefix[s.received:], p)
		s.received += n
		p = p[n:]
		if s.received < prefixLen {
			return outcome{}
		}
		switch {
		case s.prefix[0] != 0:
			return outcome{code: codes.Internal, message: "the server compressed its response, which the h2 engine does not support"}
		case s.length() > rpc.MaxResponse:
			return outcome{code: codes.ResourceExhausted, message: fmt.Sprintf("the response is larger than %d bytes", rpc.MaxResponse)}
		}
		// Do not allocate the announced length: it may be wrong.
		s.call.Response = slices.Grow(s.call.Response, min(s.length(), maxFrameSize))
	}

	if s.received-prefixLen+len(p) > s.length() {
		return outcome{code: codes.Internal, message: "the server sent more than one message"}
	}
	s.call.Response = append(s.call.Response, p...)
	s.received += len(p)
	return outcome{}
}
