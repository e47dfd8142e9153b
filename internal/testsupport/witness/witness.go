// Package witness provides a client that sends requests to one etcd member and records their outcomes, so
// that tests can compare the exporter's figures with what an application sees. It imports no other
// etcd-monitor package.
//
// Requests are sent at random times, whether or not earlier ones have been answered.
package witness

import (
	"context"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
)

// The kinds of request. The first three match the names of the exporter's probes.
const (
	Linearizable = "read_linearizable"
	Serializable = "read_serializable"
	Write        = "write"
	Status       = "status"
)

const (
	// requestTimeout is the request timeout. It is longer than any stall that a test injects.
	requestTimeout = time.Minute
	// connectionLifetime is how long a connection is used for new requests before it is replaced.
	connectionLifetime = 45 * time.Second
)

// Options describe the client.
type Options struct {
	URL          string // client URL; TLS is not supported
	Dial         func(address string) (net.Conn, error)
	MeanInterval time.Duration // the mean time between two requests of one kind
	Kinds        []string
	Random       *rand.Rand // used only during Start, to seed the client's own generator
}

// Witness is a running client.
type Witness struct {
	opts    Options
	running sync.WaitGroup

	mu      sync.Mutex // guards records
	records []record   // ordered by completion time
}

// Start runs a client until the test ends.
func Start(t testing.TB, o Options) *Witness {
	w := &Witness{opts: o}
	random := rand.New(rand.NewPCG(o.Random.Uint64(), 0))
	t.Cleanup(w.running.Wait)

	w.running.Go(func() {
		for t.Context().Err() == nil {
			if err := w.useConnection(t.Context(), random); err != nil {
				t.Error(err)
				return
			}
		}
	})
	return w
}

// Sends reports whether the client sends that kind of request.
func (w *Witness) Sends(kind string) bool { return slices.Contains(w.opts.Kinds, kind) }

// useConnection opens a connection and sends requests on it for connectionLifetime.
func (w *Witness) useConnection(ctx context.Context, random *rand.Rand) error {
	conn, err := grpc.NewClient("passthrough:///"+strings.TrimPrefix(w.opts.URL, "http://"),
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(_ context.Context, address string) (net.Conn, error) { return w.opts.Dial(address) }),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: time.Second, Multiplier: 1, MaxDelay: time.Second},
			MinConnectTimeout: requestTimeout,
		}),
	)
	if err != nil {
		return err
	}

	var requests sync.WaitGroup
	for opened := time.Now(); time.Since(opened) < connectionLifetime && ctx.Err() == nil; {
		for _, kind := range w.opts.Kinds {
			requests.Go(func() { w.request(ctx, conn, kind) })
		}

		select {
		case <-time.After(time.Duration((0.5 + random.Float64()) * float64(w.opts.MeanInterval))):
		case <-ctx.Done():
		}
	}

	w.running.Go(func() {
		requests.Wait()
		_ = conn.Close()
	})
	return nil
}

// request sends one request and records its outcome. Like etcd's own client, it repeats a read that
// an election has interrupted.
func (w *Witness) request(ctx context.Context, conn *grpc.ClientConn, kind string) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	r := record{kind: kind, sent: time.Now()}
	r.status, r.err = send(ctx, conn, kind)
	for r.err != nil && strings.Contains(r.err.Error(), "leader changed") {
		r.status, r.err = send(ctx, conn, kind)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	r.ended = time.Now()
	w.records = append(w.records, r)
}

func send(ctx context.Context, conn *grpc.ClientConn, kind string) (status *pb.StatusResponse, err error) {
	key := []byte("witness")
	switch kind {
	case Status:
		status, err = pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{})
	case Write:
		_, err = pb.NewKVClient(conn).Put(ctx, &pb.PutRequest{Key: key})
	default:
		_, err = pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: key, Serializable: kind == Serializable})
	}
	return status, err
}
