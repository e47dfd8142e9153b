package etcd

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"testing"
	"testing/iotest"
)

// readerConn is a connection that only reads.
type readerConn struct {
	net.Conn
	io.Reader
}

func (c readerConn) Read(p []byte) (int, error) { return c.Reader.Read(p) }

// TestRecords: whatever the sizes of records and reads are, everything arrives, and no read goes
// beyond the end of a record.
func TestRecords(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var all []byte
	ends := map[int]bool{}
	for range 300 {
		length := []int{0, 1, 100, 506, 507, 508, 4000, 16401}[random.IntN(8)]
		all = append(all, 23, 3, 3, byte(length>>8), byte(length))
		for range length {
			all = append(all, byte(random.IntN(256)))
		}
		ends[len(all)] = true
	}
	for name, from := range map[string]io.Reader{
		"as much as fits": bytes.NewReader(all), "byte by byte": iotest.OneByteReader(bytes.NewReader(all)), "halves": iotest.HalfReader(bytes.NewReader(all)),
	} {
		r := &records{Conn: readerConn{Reader: from}}
		var got []byte
		for {
			p := make([]byte, 1+random.IntN(20_000))
			n, err := r.Read(p)
			for end := len(got) + 1; end < len(got)+n; end++ {
				if ends[end] {
					t.Fatalf("%s: a read goes from %d beyond the end of a record at %d", name, len(got), end)
				}
			}
			got = append(got, p[:n]...)
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
		if !bytes.Equal(got, all) {
			t.Errorf("%s: %d bytes, which differ from the %d that were sent", name, len(got), len(all))
		}
	}
}

// readFunc is a function as an io.Reader.
type readFunc func([]byte) (int, error)

func (f readFunc) Read(p []byte) (int, error) { return f(p) }

// TestRecordsInBulk: records that have arrived together are read together, and a connection that
// waits for the next one has returned the buffer for that.
func TestRecordsInBulk(t *testing.T) {
	const size, count = 4 << 10, 50
	from := bytes.NewReader(bytes.Repeat(append([]byte{23, 3, 3, size >> 8, 0}, make([]byte, size)...), count))
	r, reads := new(records), 0
	r.Conn = readerConn{Reader: readFunc(func(p []byte) (int, error) {
		if reads++; from.Len() == 0 && r.borrowed != nil {
			t.Error("an idle connection keeps its buffer")
		}
		return from.Read(p)
	})}
	if n, err := io.Copy(io.Discard, r); err != nil || n != from.Size() || reads > count/5 {
		t.Errorf("%d of %d bytes in %d reads, err %v", n, from.Size(), reads, err)
	}
}
