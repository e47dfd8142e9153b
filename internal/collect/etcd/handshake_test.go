package etcd

import (
	"bytes"
	"encoding/binary"
	"net"
	"slices"
	"testing"
)

// writesConn keeps what is written to it.
type writesConn struct {
	net.Conn

	writes [][]byte
}

func (c *writesConn) Write(b []byte) (int, error) {
	c.writes = append(c.writes, slices.Clone(b))
	return len(b), nil
}

// Small window updates share a write, but none is lost, and nothing else waits behind them.
func TestSmallWindowUpdatesAreCoalesced(t *testing.T) {
	update := func(n uint32) []byte { return binary.BigEndian.AppendUint32([]byte{0, 0, 4, 8, 0, 0, 0, 0, 1}, n) }
	reset := []byte{0, 0, 4, 3, 0, 0, 0, 0, 1, 0, 0, 0, 8}
	for name, c := range map[string]struct {
		frames [][]byte
		writes int
	}{
		"many small ones":        {slices.Repeat([][]byte{update(4096)}, 34), 2},
		"a large one":            {[][]byte{update(4096), update(1 << 20)}, 1},
		"before another frame":   {[][]byte{update(4096), reset, reset}, 2},
		"with another frame":     {[][]byte{append(update(4096), reset...)}, 1},
		"a part of another kind": {[][]byte{update(4096)[:12]}, 1},
	} {
		conn := &writesConn{}
		w := &trackedConn{Conn: conn}
		for _, f := range c.frames {
			if n, err := w.Write(f); n != len(f) || err != nil {
				t.Fatalf("%s: %d of %d bytes: %v", name, n, len(f), err)
			}
		}
		if len(conn.writes) != c.writes || !bytes.Equal(slices.Concat(conn.writes...), slices.Concat(c.frames...)) {
			t.Errorf("%s: %x, want all frames in %d writes", name, conn.writes, c.writes)
		}
	}
}
