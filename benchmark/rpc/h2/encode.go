package h2

import (
	"bytes"
	"net/url"
	"strconv"
	"time"

	"golang.org/x/net/http2/hpack"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// encoder encodes request headers. The first RPC for a method adds its header fields to the peer's HPACK
// table. Later RPCs send only references to that table, so their header block is cached until the table
// changes.
type encoder struct {
	scheme, authority, timeout string
	token                      func() string

	hpack  *hpack.Encoder
	buf    bytes.Buffer
	blocks []block // cached header blocks, indexed by rpc.Method
}

// block is a cached header block, together with the auth token that it was encoded for.
type block struct {
	bytes []byte // nil if not cached
	token string
}

func (e *encoder) init(u *url.URL, t rpc.Target) {
	e.scheme, e.authority, e.timeout, e.token = u.Scheme, u.Host, grpcTimeout(t.Timeout), t.Token
	e.hpack = hpack.NewEncoder(&e.buf)
	e.blocks = make([]block, len(rpc.Methods()))
}

// block returns the encoded headers for an RPC to method m.
func (e *encoder) block(m rpc.Method) []byte {
	token := ""
	if e.token != nil {
		token = e.token()
	}
	b := &e.blocks[m]
	if b.bytes != nil && b.token == token {
		return b.bytes
	}

	e.buf.Reset()
	e.field(":method", "POST")
	e.field(":scheme", e.scheme)
	e.field(":path", m.Path())
	e.field(":authority", e.authority)
	e.field("content-type", "application/grpc")
	e.field("te", "trailers")
	e.field("user-agent", "etcd-monitor")
	if e.timeout != "" {
		e.field("grpc-timeout", e.timeout)
	}
	if token != "" {
		e.field("token", token)
	}

	if !onlyIndexed(e.buf.Bytes()) {
		// The HPACK table has changed, so the references in the cached blocks are no longer valid.
		clear(e.blocks)
		return e.buf.Bytes()
	}
	*b = block{bytes.Clone(e.buf.Bytes()), token}
	return b.bytes
}

// field appends a header field to e.buf. The error is ignored, because writing to a bytes.Buffer cannot
// fail.
func (e *encoder) field(name, value string) {
	_ = e.hpack.WriteField(hpack.HeaderField{Name: name, Value: value})
}

// setMaxTableSize applies the peer's limit on the HPACK table size. Any resulting size change is signalled
// in the next header block.
func (e *encoder) setMaxTableSize(size uint32) {
	e.hpack.SetMaxDynamicTableSizeLimit(size)
	clear(e.blocks)
}

// onlyIndexed reports whether a header block consists only of references to the HPACK table. Such a block
// does not modify the table.
func onlyIndexed(block []byte) bool {
	for i := 0; i < len(block); i++ {
		switch {
		case block[i]&0x80 == 0: // a literal header field or a table size update
			return false
		case block[i]&0x7f == 0x7f: // the index continues in the following bytes
			for i++; i < len(block) && block[i]&0x80 != 0; i++ {
			}
		}
	}
	return true
}

// grpcTimeout formats d for the grpc-timeout header, which allows at most eight digits and a unit. It
// rounds up if necessary, and returns "" if d is not positive.
func grpcTimeout(d time.Duration) string {
	if d <= 0 {
		return ""
	}
	const maxValue = 1e8
	for _, u := range []struct {
		name string
		unit time.Duration
	}{{"n", time.Nanosecond}, {"u", time.Microsecond}, {"m", time.Millisecond}, {"S", time.Second}, {"M", time.Minute}} {
		if n := (d + u.unit - 1) / u.unit; n < maxValue {
			return strconv.FormatInt(int64(n), 10) + u.name
		}
	}
	return strconv.FormatInt(int64((d+time.Hour-1)/time.Hour), 10) + "H"
}
