package h2

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc/grpc"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// engines returns our engine and the reference.
func engines() []rpc.Engine { return []rpc.Engine{Engine{}, grpc.Engine{}} }

// script returns valid and invalid calls of all methods. On an empty prefix, the
// responses are always the same.
func script(t *testing.T, prefix string) []*rpc.Call {
	t.Helper()
	all := []byte(prefix + "\xff")
	var calls []*rpc.Call
	add := func(m rpc.Method, request proto.Message) {
		calls = append(calls, &rpc.Call{Slot: len(calls), Method: m, Request: encode(t, request)})
	}
	for _, key := range []string{"a", "b", "c"} {
		add(rpc.Put, put(prefix+key, string(pattern(40000))))
	}
	add(rpc.Put, &pb.PutRequest{Key: []byte(prefix + "a"), PrevKv: true})
	add(rpc.Range, get(prefix+"b"))
	add(rpc.Range, &pb.RangeRequest{Key: []byte(prefix), RangeEnd: all, Serializable: true})
	add(rpc.Range, &pb.RangeRequest{Key: []byte(prefix), RangeEnd: all, CountOnly: true})
	add(rpc.Range, get(prefix+"none"))
	add(rpc.Txn, &pb.TxnRequest{
		Compare: []*pb.Compare{{Key: []byte(prefix + "b"), Target: pb.Compare_VERSION, TargetUnion: &pb.Compare_Version{Version: 1}}},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: get(prefix + "b")}}},
	})
	add(rpc.DeleteRange, &pb.DeleteRangeRequest{Key: []byte(prefix), RangeEnd: all})
	add(rpc.LeaseGrant, &pb.LeaseGrantRequest{ID: 4711, TTL: 600})
	add(rpc.LeaseRevoke, &pb.LeaseRevokeRequest{ID: 4711})
	add(rpc.LeaseRevoke, &pb.LeaseRevokeRequest{ID: 4711})                          // not found
	add(rpc.Put, put("", "v"))                                                      // no key
	add(rpc.Put, put(prefix+"large", string(pattern(3<<20))))                       // too large
	add(rpc.Range, &pb.RangeRequest{Key: []byte("k"), Revision: 1 << 40})           // in the future
	add(rpc.Txn, &pb.TxnRequest{Success: []*pb.RequestOp{{}}})                      // empty operation
	calls = append(calls, &rpc.Call{Slot: len(calls), Request: []byte("\xff\xff")}) // not a message
	return calls
}

// timeless returns a response without the fields that differ from run to run.
func timeless(t *testing.T, c *rpc.Call) string {
	t.Helper()
	if c.Code != codes.OK {
		return ""
	}
	answer := map[rpc.Method]proto.Message{
		rpc.Put: &pb.PutResponse{}, rpc.Range: &pb.RangeResponse{}, rpc.DeleteRange: &pb.DeleteRangeResponse{},
		rpc.Txn: &pb.TxnResponse{}, rpc.LeaseGrant: &pb.LeaseGrantResponse{}, rpc.LeaseRevoke: &pb.LeaseRevokeResponse{},
	}[c.Method]
	etcdtest.OK(t, proto.Unmarshal(c.Response, answer))
	etcdtest.OK(t, protorange.Range(answer.ProtoReflect(), func(v protopath.Values) error {
		m, ok := v.Index(-1).Value.Interface().(protoreflect.Message)
		if !ok {
			return nil
		}
		for _, name := range []protoreflect.Name{"header", "create_revision", "mod_revision"} {
			if f := m.Descriptor().Fields().ByName(name); f != nil {
				m.Clear(f)
			}
		}
		return nil
	}))
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(answer)
	etcdtest.OK(t, err)
	return string(b)
}

// Both engines get the same responses to the same calls, and etcd counts the same
// number of requests.
func TestEnginesAgreeOnResponses(t *testing.T) {
	suite.Integration(t)
	cl := etcdtest.New(t, etcdtest.Options{Members: 1})
	var answers [2][]*rpc.Call
	for i, e := range engines() {
		before := [2]float64{cl.Handled(t, "Put"), cl.Handled(t, "Range")}
		c, err := e.Dial(t.Context(), rpc.Target{Endpoint: cl.Endpoints()[0], Timeout: 20 * time.Second, InFlight: 10})
		etcdtest.OK(t, err)
		for _, call := range script(t, "prefix/") {
			answers[i] = append(answers[i], do(t, c, call)...)
		}
		etcdtest.OK(t, c.Close())
		if puts := cl.Handled(t, "Put") - before[0]; puts != 5 { // two fail before etcd counts them
			t.Errorf("%s: etcd counts %v puts", e.Name(), puts)
		}
		if ranges := cl.Handled(t, "Range") - before[1]; ranges != 5 {
			t.Errorf("%s: etcd counts %v ranges", e.Name(), ranges)
		}
	}
	for i, ours := range answers[0] {
		theirs := answers[1][i]
		if ours.Code != theirs.Code || ours.Message != theirs.Message || timeless(t, ours) != timeless(t, theirs) {
			t.Errorf("call %d: h2 got %s %q (%d bytes), grpc %s %q (%d bytes)", i,
				ours.Code, ours.Message, len(ours.Response), theirs.Code, theirs.Message, len(theirs.Response))
		}
	}
}

// pause responds after the number of milliseconds in the key.
func pause(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	select {
	case <-time.After(time.Duration(binary.BigEndian.Uint64(r.Key)) * time.Millisecond):
		return &pb.RangeResponse{}, nil
	case <-ctx.Done():
		return nil, status.FromContextError(ctx.Err()).Err()
	}
}

// latencies makes calls at a fixed rate, a few of them slow. It alternates
// between the engines, so that disturbances affect both. It returns the
// latencies, measured from the time each call was due.
func latencies(t *testing.T, url string) (took [2][]time.Duration) {
	t.Helper()
	const (
		each     = 100
		interval = 8 * time.Millisecond
	)
	var conns [2]rpc.Conn
	for i, e := range engines() {
		c, err := e.Dial(t.Context(), rpc.Target{Endpoint: url, Timeout: 20 * time.Second, InFlight: each})
		etcdtest.OK(t, err)
		defer c.Close()
		conns[i] = c
	}
	start := time.Now()
	due := func(i int) time.Time { return start.Add(time.Duration(i) * interval) }
	var wg sync.WaitGroup
	wg.Go(func() {
		for i := range 2 * each {
			pause := uint64(30)
			if i/2%10 == 0 {
				pause = 150
			}
			<-time.After(time.Until(due(i)))
			conns[i%2].Send(&rpc.Call{Slot: i, Method: rpc.Range, Request: encode(t, &pb.RangeRequest{Key: binary.BigEndian.AppendUint64(nil, pause)})})
			conns[i%2].Flush()
		}
	})
	for i := range conns {
		wg.Go(func() {
			for len(took[i]) < each {
				done, err := conns[i].Receive(nil)
				if err != nil {
					t.Error(err)
					return
				}
				for _, got := range done {
					if got.Code != codes.OK {
						t.Errorf("%s %q", got.Code, got.Message)
					}
					took[i] = append(took[i], got.Ended.Sub(due(got.Slot)))
				}
			}
		})
	}
	wg.Wait()
	slices.Sort(took[0])
	slices.Sort(took[1])
	return took
}

// Both engines measure the same latencies. Other load on the machine may disturb
// one of them, but not three times in a row.
func TestEnginesAgreeOnLatency(t *testing.T) {
	_, url := grpcServer(t, pause)
	var differ []string
	for range 3 {
		differ = nil
		took := latencies(t, url)
		if t.Failed() {
			return
		}
		for _, q := range []float64{0, 0.5, 0.9, 0.97} {
			at := int(q * float64(len(took[0])-1))
			ours, theirs := took[0][at], took[1][at]
			text := fmt.Sprintf("quantile %v: h2 %v, grpc %v", q, ours, theirs)
			t.Log(text)
			if math.Abs(float64(ours-theirs)) > 0.2*float64(max(ours, theirs)) {
				differ = append(differ, text)
			}
		}
		if differ == nil {
			return
		}
	}
	t.Errorf("%q", differ)
}

// Receive appends to a list that already has calls, and still reports the end of the connection.
func TestEnginesAppend(t *testing.T) {
	_, url := grpcServer(t, echoKV)
	for _, e := range engines() {
		c, err := e.Dial(t.Context(), rpc.Target{Endpoint: url, Timeout: 20 * time.Second, InFlight: 1})
		etcdtest.OK(t, err)
		var done []*rpc.Call
		for _, call := range reads(t, 3, 1) {
			c.Send(call)
			c.Flush()
			done, err = c.Receive(done)
			etcdtest.OK(t, err)
		}
		etcdtest.OK(t, c.Close())
		var ended atomic.Bool
		go func() {
			_, err := c.Receive(nil)
			ended.Store(err != nil)
		}()
		etcdtest.Eventually(t, 20*time.Second, e.Name()+" reports that it is closed", ended.Load)
		if len(done) != 3 {
			t.Errorf("%s: %d calls, want 3", e.Name(), len(done))
		}
	}
}
