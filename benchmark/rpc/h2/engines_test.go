package h2

import (
	"context"
	"encoding/binary"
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
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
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

// normalisedResponse returns a response without the fields that differ from run to run.
func normalisedResponse(t *testing.T, c *rpc.Call) string {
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
		before := [2]float64{cl.HandledCalls(t, "Put"), cl.HandledCalls(t, "Range")}
		c, err := e.Dial(t.Context(), rpc.Target{Endpoint: cl.Endpoints()[0], Timeout: time.Minute, InFlight: 10})
		etcdtest.OK(t, err)
		for _, call := range script(t, "prefix/") {
			answers[i] = append(answers[i], do(t, c, call)...)
		}
		etcdtest.OK(t, c.Close())
		if puts := cl.HandledCalls(t, "Put") - before[0]; puts != 5 { // two fail before etcd counts them
			t.Errorf("%s: etcd counts %v puts", e.Name(), puts)
		}
		if ranges := cl.HandledCalls(t, "Range") - before[1]; ranges != 5 {
			t.Errorf("%s: etcd counts %v ranges", e.Name(), ranges)
		}
	}
	for i, ours := range answers[0] {
		theirs := answers[1][i]
		if ours.Code != theirs.Code || ours.Message != theirs.Message || normalisedResponse(t, ours) != normalisedResponse(t, theirs) {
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

// Both engines measure the true latency of each call, also if it overtakes a slow one.
func TestBothEnginesMeasurePerCallLatency(t *testing.T) {
	const total, interval = 50, 8 * time.Millisecond
	delays := []time.Duration{150 * time.Millisecond, 30 * time.Millisecond, 0}

	for _, e := range engines() {
		runSimulated(t, e.Name(), func(t *testing.T) {
			_, url := grpcServer(t, pause)
			c, err := e.Dial(t.Context(), targetAt(t, url))
			etcdtest.OK(t, err)
			defer c.Close()

			start := time.Now()
			go func() {
				for i := range total {
					time.Sleep(interval)
					key := binary.BigEndian.AppendUint64(nil, uint64(delays[i%len(delays)].Milliseconds()))
					c.Send(&rpc.Call{Slot: i, Method: rpc.Range, Request: encode(t, &pb.RangeRequest{Key: key})})
					c.Flush()
				}
			}()

			for _, got := range receive(t, c, total) {
				took := got.Ended.Sub(start) - time.Duration(got.Slot+1)*interval
				if want := delays[got.Slot%len(delays)] + simulated.RoundTrip; got.Code != codes.OK || took != want {
					t.Errorf("call %d: %s %q after %v, want %v", got.Slot, got.Code, got.Message, took, want)
				}
			}
		})
	}
}

// Receive appends to a list that already has calls, and still reports the end of the connection.
func TestReceiveAppendsToExistingCallList(t *testing.T) {
	_, url := grpcServer(t, echoKV)
	for _, e := range engines() {
		c, err := e.Dial(t.Context(), rpc.Target{Endpoint: url, Timeout: time.Minute, InFlight: 1})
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
		etcdtest.Eventually(t, time.Minute, e.Name()+" reports that it is closed", ended.Load)
		if len(done) != 3 {
			t.Errorf("%s: %d calls, want 3", e.Name(), len(done))
		}
	}
}
