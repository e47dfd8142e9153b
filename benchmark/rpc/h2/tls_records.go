package h2

import "encoding/binary"

// tlsRecordReader wraps a socket so that Read never crosses a TLS record boundary. The connection
// can then check whether another complete record is buffered, and return responses that arrived
// together in one batch.
type tlsRecordReader struct {
	*socket
	buf        []byte
	start, end int // buf[start:end] holds the unread data
	remaining  int // remaining bytes of the current record
}

const recordHeaderLen = 5

func newTLSRecordReader(s *socket) *tlsRecordReader {
	return &tlsRecordReader{socket: s, buf: make([]byte, readBufferSize)}
}

// Read implements net.Conn.
func (r *tlsRecordReader) Read(p []byte) (int, error) {
	if r.remaining == 0 {
		for r.end-r.start < recordHeaderLen {
			r.end = copy(r.buf, r.buf[r.start:r.end])
			r.start = 0
			n, err := r.socket.Read(r.buf[r.end:])
			r.end += n
			if err != nil {
				return 0, err
			}
		}
		r.remaining = r.nextRecordLen()
	}

	if r.start == r.end {
		r.start, r.end = 0, 0
		n, err := r.socket.Read(r.buf)
		r.end = n
		if err != nil {
			return 0, err
		}
	}

	n := copy(p, r.buf[r.start:min(r.end, r.start+r.remaining)])
	r.start += n
	r.remaining -= n
	return n, nil
}

// nextRecordLen returns the length of the next record, whose header must be in buf.
func (r *tlsRecordReader) nextRecordLen() int {
	const lengthOffset = 3
	return recordHeaderLen + int(binary.BigEndian.Uint16(r.buf[r.start+lengthOffset:]))
}

// hasRecord reports whether another complete record has arrived.
func (r *tlsRecordReader) hasRecord() bool {
	buffered := r.end - r.start
	return r.remaining == 0 && buffered >= recordHeaderLen && buffered >= r.nextRecordLen()
}
