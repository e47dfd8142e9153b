package etcd

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// connTo returns a connection to that URL.
func connTo(t *testing.T, url string) *Conn {
	t.Helper()
	return connOf(t, dialerWith(t, Options{}), url)
}

// dialerWith returns a dialer for the network of the test, with the default timeouts.
func dialerWith(t *testing.T, o Options) *Dialer {
	t.Helper()
	o.Cluster.DialTimeout, o.Cluster.Network = 5*time.Second, simulated.Network(t)
	d, err := NewDialer(o)
	etcdtest.OK(t, err)
	t.Cleanup(d.Close)
	return d
}

func connOf(t *testing.T, d *Dialer, url string) *Conn {
	t.Helper()
	c, err := d.Dial(Address{URL: url})
	etcdtest.OK(t, err)
	t.Cleanup(c.Close)
	return c
}

// If a connection breaks on which calls were made before, a read is made again on
// a new one. A write is not: it may have been carried out.
func TestOnlyReadsAreRetried(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		for _, test := range []struct {
			name        string
			call        func(context.Context, *Conn) error
			connections int32
		}{
			{"a read", func(ctx context.Context, c *Conn) error {
				_, err := c.Maintenance.Status(ctx, &pb.StatusRequest{})
				return err
			}, 2},
			{"a write", func(ctx context.Context, c *Conn) error {
				_, err := c.KV.Put(ctx, &pb.PutRequest{Key: []byte("a")})
				return err
			}, 1},
		} {
			const opening = 70 // bytes that a client sends before its first call
			var connections atomic.Int32
			c := connTo(t, fake.StartTCPServer(t, func(conn net.Conn) {
				connections.Add(1)
				_, _ = conn.Write(fake.Preface)
				_, _ = io.ReadFull(conn, make([]byte, opening+20)) // and hangs up during the call
			}))
			<-c.channel.link().tried // the connection is older than the call
			if err := test.call(t.Context(), c); status.Code(err) != codes.Unavailable {
				t.Errorf("%s on a connection that breaks: %v", test.name, err)
			}
			if n := connections.Load(); n != test.connections {
				t.Errorf("%s used %d connections, want %d", test.name, n, test.connections)
			}
		}
	})
}

// A host may vanish while a call without a deadline is waiting, such as a
// defragmentation.
func TestCallWithoutDeadlineFailsIfHostVanishes(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		c := connTo(t, fake.StartTCPServer(t, func(conn net.Conn) {
			_, _ = conn.Write(fake.Preface)
			_, _ = io.Copy(io.Discard, conn)
		}))
		began := time.Now()
		_, err := c.Maintenance.Defragment(t.Context(), &pb.DefragmentRequest{})
		want := simulated.RoundTrip*3/2 + 15*time.Second // after the server's last byte
		if took := time.Since(began); status.Code(err) != codes.Unavailable || took != want {
			t.Errorf("the call ended with %v after %v, want %v", err, took, want)
		}
	})
}

// Streams carry messages both ways, end with the caller, and report errors.
func TestStreamsDeliverMessagesUntilCancelled(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	c := connTo(t, e.Endpoints()[0])
	snapshot, err := c.Maintenance.Snapshot(t.Context(), &pb.SnapshotRequest{})
	etcdtest.OK(t, err)
	var got uint64
	for {
		part, err := snapshot.Recv()
		if errors.Is(err, io.EOF) {
			break
		}
		etcdtest.OK(t, err)
		got += uint64(len(part.Blob))
		if part.RemainingBytes == 0 && got == 0 {
			t.Fatal("an empty snapshot")
		}
	}
	if got < 16<<10 {
		t.Errorf("the snapshot has %d bytes", got)
	}

	ctx, cancel := context.WithCancel(t.Context())
	watch, err := pb.NewWatchClient(c.channel).Watch(ctx)
	etcdtest.OK(t, err)
	for range 2 {
		etcdtest.OK(t, watch.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
			CreateRequest: &pb.WatchCreateRequest{Key: []byte("a")},
		}}))
		resp, err := watch.Recv()
		etcdtest.OK(t, err)
		if !resp.Created {
			t.Errorf("the answer is %v", resp)
		}
	}
	cancel()
	if _, err := watch.Recv(); status.Code(err) != codes.Canceled {
		t.Errorf("after the caller left: %v", err)
	}
	if c.channel.connected() == nil {
		t.Error("the end of a stream ended the connection")
	}
}

// Callers decide by the code of an error whether to repeat a transaction, and
// etcd's client does not keep it where they look.
func TestTransactionErrorsKeepTheirCode(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		for _, test := range []struct {
			code codes.Code
			text string
		}{
			{codes.Unavailable, "etcdserver: request timed out"},
			{codes.Unavailable, "etcdserver: no leader"},
			{codes.PermissionDenied, "etcdserver: permission denied"},
			{codes.Unknown, "raft proposal dropped"},
		} {
			c := connTo(t, fake.StartHTTP2Server(t, func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", contentType)
				w.Header().Set("Grpc-Status", strconv.Itoa(int(test.code)))
				w.Header().Set("Grpc-Message", test.text)
			}))
			err := c.Call(t.Context(), func(ctx context.Context) error {
				_, err := c.Txn(ctx).Then(clientv3.OpDelete("a")).Commit()
				return err
			})
			if s := status.Convert(err); s.Code() != test.code || s.Message() != test.text {
				t.Errorf("%s with code %v gives %v with code %v", test.text, test.code, err, s.Code())
			}
		}
	})
}
