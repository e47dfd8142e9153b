package h2

import (
	"encoding/binary"

	"golang.org/x/net/http2"
)

// maxBacklog is the limit on buffered outgoing bytes. Above this limit, new RPCs have to wait in the queue.
const maxBacklog = 1 << 20

func appendFrameHeader(b []byte, length int, t http2.FrameType, flags http2.Flags, id uint32) []byte {
	b = append(b, byte(length>>16), byte(length>>8), byte(length), byte(t), byte(flags))
	return binary.BigEndian.AppendUint32(b, id)
}

// sendHeaders appends the request headers to c.out. It adds CONTINUATION frames if the headers do not fit
// in one frame.
func (c *conn) sendHeaders(s *stream) {
	block := c.encoder.block(s.call.Method)
	t := http2.FrameHeaders
	for {
		n, flags := len(block), http2.FlagHeadersEndHeaders
		if n > c.peer.maxFrame {
			n, flags = c.peer.maxFrame, 0
		}
		c.out = appendFrameHeader(c.out, n, t, flags, s.id)
		c.out = append(c.out, block[:n]...)
		block = block[n:]
		if len(block) == 0 {
			return
		}
		t = http2.FrameContinuation
	}
}

// sendMessage appends DATA frames to c.out for as much of the request as flow control allows.
func (c *conn) sendMessage(s *stream) {
	request := s.call.Request
	for s.unsent() > 0 {
		n := int(min(int64(s.unsent()), int64(c.peer.maxFrame), s.window, c.window))
		if n <= 0 {
			return
		}

		var flags http2.Flags
		if n == s.unsent() {
			flags = http2.FlagDataEndStream
		}
		c.out = appendFrameHeader(c.out, n, http2.FrameData, flags, s.id)
		s.window -= int64(n)
		c.window -= int64(n)

		if s.sentBytes < prefixLen {
			var prefix [prefixLen]byte // The first byte stays 0, which means uncompressed.
			binary.BigEndian.PutUint32(prefix[1:], uint32(len(request)))
			k := min(prefixLen-s.sentBytes, n)
			c.out = append(c.out, prefix[s.sentBytes:s.sentBytes+k]...)
			s.sentBytes += k
			n -= k
		}

		from := s.sentBytes - prefixLen
		if n > 0 {
			c.out = append(c.out, request[from:from+n]...)
			s.sentBytes += n
		}
	}
}
