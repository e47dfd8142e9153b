package etcd

import (
	"encoding/binary"
	"net"
	"sync"
)

// records is the connection below TLS. Its Read never goes beyond the end of a TLS record:
// crypto/tls keeps for good a buffer as large as everything that it ever held at once, and
// would read half of the next record together with one of 16 KB.
type records struct {
	net.Conn
	head     [512]byte // for waiting, and enough for the usual response
	borrowed *bulk     // only while long records arrive
	ahead    []byte    // the part of head or borrowed that was not returned yet
	left     int       // remaining bytes of the current record
}

// bulk takes many records with one system call. The metrics of a member are fifty.
type bulk [32 << 10]byte

var bulks = sync.Pool{New: func() any { return new(bulk) }}

// recordHeader is the size of what precedes a record; its last two bytes are the length.
const recordHeader = 5

// Read implements net.Conn.
func (r *records) Read(p []byte) (int, error) {
	if r.left == 0 {
		if err := r.awaitRecord(); err != nil {
			return 0, err
		}
	}
	if len(r.ahead) == 0 {
		if r.borrowed == nil {
			r.borrowed = bulks.Get().(*bulk)
		}
		n, err := r.Conn.Read(r.borrowed[:])
		if r.ahead = r.borrowed[:n]; n == 0 {
			return 0, err
		}
	}
	n := copy(p[:min(len(p), r.left)], r.ahead)
	r.ahead, r.left = r.ahead[n:], r.left-n
	return n, nil
}

// awaitRecord reads until the length of the next record is known.
func (r *records) awaitRecord() error {
	for len(r.ahead) < recordHeader {
		kept := copy(r.head[:], r.ahead)
		r.ahead = r.head[:kept]
		if r.borrowed != nil {
			bulks.Put(r.borrowed)
			r.borrowed = nil
		}
		n, err := r.Conn.Read(r.head[kept:])
		if r.ahead = r.head[:kept+n]; n == 0 {
			return err
		}
	}
	r.left = recordHeader + int(binary.BigEndian.Uint16(r.ahead[recordHeader-2:]))
	return nil
}
