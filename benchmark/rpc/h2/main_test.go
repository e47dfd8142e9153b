package h2

import (
	"context"
	"net"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}

// targetAt returns a target on the network of the test.
func targetAt(t testing.TB, endpoint string) rpc.Target {
	target := rpc.Target{Endpoint: endpoint, Timeout: time.Minute, InFlight: 64}
	if network := simulated.Network(t); network != nil {
		target.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return network.Dial(ctx, &net.Dialer{}, "tcp", address)
		}
	}
	return target
}

// runSimulated runs a subtest on simulated time.
func runSimulated(t *testing.T, name string, f func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { simulated.Run(t, f) })
}

// takes checks how much simulated time f takes.
func takes(t *testing.T, want time.Duration, f func()) {
	t.Helper()
	start := time.Now()
	f()
	if took := time.Since(start); took != want {
		t.Errorf("it took %v, want %v", took, want)
	}
}

// dial connects to an endpoint; change may modify the target. At the end of the
// test, it checks that no goroutines are left.
func dial(t testing.TB, endpoint string, change func(*rpc.Target)) *conn {
	t.Helper()
	target := targetAt(t, endpoint)
	if change != nil {
		change(&target)
	}
	return dialWith(t, Engine{}, target)
}

func dialWith(t testing.TB, e Engine, target rpc.Target) *conn {
	t.Helper()
	c, err := e.Dial(t.Context(), target)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = c.Close()
		awaitGoroutineExit(t)
	})
	return c.(*conn)
}

// awaitGoroutineExit waits until no goroutines of connections are left.
func awaitGoroutineExit(t testing.TB) {
	t.Helper()
	var left string
	for start := time.Now(); time.Since(start) < time.Minute; {
		left = ""
		buf := make([]byte, 1<<20)
		for g := range strings.SplitSeq(string(buf[:runtime.Stack(buf, true)]), "\n\n") {
			if strings.Contains(g, "h2.(*socket)") || strings.Contains(g, "h2.(*conn)") {
				left += g + "\n\n"
			}
		}
		if left == "" {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Errorf("goroutines are left:\n%s", left)
}

func encode(t testing.TB, m proto.Message) []byte {
	t.Helper()
	b, err := proto.Marshal(m)
	etcdtest.OK(t, err)
	return b
}

// do makes concurrent calls, and returns them when all have ended.
func do(t testing.TB, c rpc.Conn, calls ...*rpc.Call) []*rpc.Call {
	t.Helper()
	for _, call := range calls {
		c.Send(call)
	}
	c.Flush()
	return receive(t, c, len(calls))
}

// receive waits until n calls have ended.
func receive(t testing.TB, c rpc.Conn, n int) []*rpc.Call {
	t.Helper()
	var done []*rpc.Call
	for len(done) < n {
		var err error
		if done, err = c.Receive(done); err != nil {
			t.Fatalf("received %d of %d calls: %v", len(done), n, err)
		}
	}
	if len(done) > n {
		t.Fatalf("received %d calls, sent %d", len(done), n)
	}
	return done
}

// okay makes a call that must succeed, and decodes its response into out.
func okay(t testing.TB, c rpc.Conn, m rpc.Method, request, out proto.Message) {
	t.Helper()
	call := do(t, c, &rpc.Call{Method: m, Request: encode(t, request)})[0]
	if call.Code != codes.OK {
		t.Fatalf("%s: %s: %s", m.Path(), call.Code, call.Message)
	}
	etcdtest.OK(t, proto.Unmarshal(call.Response, out))
}

func put(key, value string) *pb.PutRequest {
	return &pb.PutRequest{Key: []byte(key), Value: []byte(value)}
}

func get(key string) *pb.RangeRequest { return &pb.RangeRequest{Key: []byte(key)} }
