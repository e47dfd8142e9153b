package benchmark

import (
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
)

// recordingConn records the calls that are sent.
type recordingConn struct {
	rpc.Conn

	sent    []*rpc.Call
	flushes int
}

func (c *recordingConn) Send(call *rpc.Call) { c.sent = append(c.sent, call) }
func (c *recordingConn) Flush()              { c.flushes++ }
func (c *recordingConn) Close() error        { return nil }

// TestUnsentCallIsRetriedOnNewConnection: a call that a connection could not send goes to its replacement,
// and waits for it if necessary.
func TestUnsentCallIsRetriedOnNewConnection(t *testing.T) {
	for _, moved := range []bool{true, false} {
		d := &driver{observer: &observer{initialEndpoints: []string{"a"}}, recorders: map[recorderKey]*recorder{}, kinds: []kind{{}}}
		w := newWorker(d, 0, 1)
		w.phase = newPhase(&singleCall{}, 1)
		w.freeSlots = nil
		o := &w.ops[0]
		first, second := &recordingConn{}, &recordingConn{}
		c := w.attach("a", first, nil)
		w.send(o)
		if moved {
			w.attach("a", second, nil)
		}
		o.Code, o.Unsent = codes.Unavailable, true
		w.complete(c, []*rpc.Call{&o.Call})
		if !moved {
			if len(first.sent) != 1 {
				t.Errorf("sent %d times on a connection that accepts no calls", len(first.sent))
			}
			w.detach(c)
			w.attach("a", second, nil)
		}
		if len(second.sent) != 1 || second.flushes == 0 || c.inFlight != 0 || w.conn.inFlight != 1 {
			t.Errorf("moved %v: sent %d times, %d flushes, %d and %d in flight", moved, len(second.sent), second.flushes, c.inFlight, w.conn.inFlight)
		}
	}
}
