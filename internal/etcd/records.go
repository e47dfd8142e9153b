package etcd

import (
	"encoding/binary"
	"net"
)

// records is the connection below TLS. Its Read never goes beyond the end of a TLS record:
// crypto/tls keeps for good a buffer as large as everything that it ever held at once, and
// would read half of the next record together with one of 16 KB.
type records struct {
	net.Conn
	head [512]byte // read ahead, so that a record takes one call
	from int       // the part of head that was not returned yet
	fill int
	left int // remaining bytes of the current record
}

// recordHeader is the size of what precedes a record; its last two bytes are the length.
const recordHeader = 5

// Read implements net.Conn.
func (r *records) Read(p []byte) (int, error) {
	if r.left == 0 {
		for r.fill-r.from < recordHeader {
			r.fill = copy(r.head[:], r.head[r.from:r.fill])
			r.from = 0
			n, err := r.Conn.Read(r.head[r.fill:])
			r.fill += n
			if err != nil {
				return 0, err
			}
		}
		r.left = recordHeader + int(binary.BigEndian.Uint16(r.head[r.from+recordHeader-2:]))
	}
	var n int
	var err error
	if r.from < r.fill {
		n = copy(p[:min(len(p), r.left)], r.head[r.from:r.fill])
		r.from += n
	} else if n, err = r.Conn.Read(p[:min(len(p), r.left+len(r.head))]); n > r.left {
		r.from, r.fill = 0, copy(r.head[:], p[r.left:n])
		n = r.left
	}
	r.left -= n
	return n, err
}
