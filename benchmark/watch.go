package benchmark

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// watchedWrites is the workload of the watch benchmark. Each write stores its operation number in
// the value. A watcher that receives the event uses this number to look up the write's scheduled
// time.
type watchedWrites struct {
	*singleCall
	opNumberOffset int                   // byte offset of the operation number in the encoded request
	measuredPhase  atomic.Pointer[phase] // nil until the measurement starts
	dueTimes       [recentWrites]struct {
		index, due atomic.Int64
	}
	receivedEvents, lateEvents atomic.Int64
}

// recentWrites is the size of the ring buffer that holds the scheduled time of each write. If a
// watcher lags by more than this many writes, its latency cannot be measured.
const recentWrites = 1 << 16

// opNumberSize is the size in bytes of the operation number stored in each value.
const opNumberSize = 8

// warmupBit is set in the operation number of warm-up writes, so that watchers can ignore their
// events.
const warmupBit = uint64(1) << 63

func (b *workloadBuilder) watchedWrites() *watchedWrites {
	s := b.writes()
	return &watchedWrites{singleCall: s, opNumberOffset: bytes.Index(s.request.bytes, b.value)}
}

func (w *watchedWrites) kinds() []kind {
	return []kind{{name: "write"}, {name: "delivery", derived: true}}
}

func (w *watchedWrites) begin(o *op) {
	w.singleCall.begin(o)
	number := uint64(o.index)
	if w.measuredPhase.Load() != nil {
		r := &w.dueTimes[o.index%recentWrites]
		r.due.Store(o.due)
		r.index.Store(o.index + 1) // add 1, because 0 marks an unused entry
	} else {
		number |= warmupBit
	}
	binary.BigEndian.PutUint64(o.Request[w.opNumberOffset:], number)
}

// watchers manages the streams of the watch benchmark. Each stream receives an event for every
// write.
type watchers struct {
	driver *driver
	work   *watchedWrites
	conns  []watchConn
	cancel context.CancelFunc
	wg     sync.WaitGroup
}

// watchConn is a connection that carries watch streams.
type watchConn struct {
	*grpc.ClientConn

	endpoint string
}

// newWatchers opens the watch streams on the run's keys, and waits until etcd has confirmed them all.
func newWatchers(d *driver, w *watchedWrites, k keyspace) (*watchers, error) {
	ctx, cancel := context.WithCancel(d.ctx)
	ws := &watchers{driver: d, work: w, cancel: cancel}
	for i := range d.c.Watchers {
		if err := ws.add(ctx, i, k); err != nil {
			ws.close()
			return nil, fmt.Errorf("cannot start a watch: %w", err)
		}
	}
	return ws, nil
}

// connect returns the connection for watcher i. The first watchers open the connections, and the rest share them.
func (ws *watchers) connect(i int) (watchConn, error) {
	if i >= ws.driver.c.Connections {
		return ws.conns[i%len(ws.conns)], nil
	}

	endpoint, err := ws.driver.observer.endpointFor(i)
	if err != nil {
		return watchConn{}, err
	}
	conn, err := ws.dial(endpoint)
	if err != nil {
		return watchConn{}, fmt.Errorf("endpoint %s: %w", endpoint, err)
	}
	ws.conns = append(ws.conns, watchConn{ClientConn: conn, endpoint: endpoint})
	return ws.conns[i], nil
}

// add starts watcher i. Its stream lasts for the whole run, so a timer limits the start instead of a deadline.
func (ws *watchers) add(ctx context.Context, i int, k keyspace) error {
	conn, err := ws.connect(i)
	if err != nil {
		return err
	}

	limit := ws.driver.c.Cluster.DialTimeout + ws.driver.c.Timeout
	timer := time.AfterFunc(limit, ws.cancel)
	l, err := ws.driver.login(ctx, conn.endpoint)
	if err == nil {
		err = l.do(ctx, func() error { return ws.start(ctx, conn, l.current(), i, k) })
	}
	if inTime := timer.Stop(); !inTime {
		return fmt.Errorf("endpoint %s: no response within %v", conn.endpoint, limit)
	}
	return err
}

func (ws *watchers) start(ctx context.Context, conn watchConn, token string, i int, k keyspace) error {
	endpoint := conn.endpoint
	if token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "token", token)
	}

	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	if err != nil {
		return fmt.Errorf("endpoint %s: %s", endpoint, watchFailure(err.Error()))
	}

	// Without fragments, a watcher that lags gets up to 1,000 revisions in one response, whatever their size.
	err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
		CreateRequest: &pb.WatchCreateRequest{Key: []byte(k.prefix), RangeEnd: k.end(), Fragment: true},
	}})
	if err != nil {
		return fmt.Errorf("endpoint %s: %s", endpoint, watchFailure(err.Error()))
	}

	response, err := stream.Recv()
	if err != nil {
		return fmt.Errorf("endpoint %s: %s", endpoint, watchFailure(err.Error()))
	}
	if response.GetCanceled() {
		return fmt.Errorf("endpoint %s rejected the request: %s", endpoint, watchFailure(response.GetCancelReason()))
	}

	owner := ws.driver.workers[i%len(ws.driver.workers)]
	ws.wg.Go(func() { ws.receive(ctx, stream, owner, endpoint) })
	return nil
}

// watchFailure converts a watch error, or etcd's reason for cancelling a watch, into a readable message.
// Either may contain the text of a gRPC error.
func watchFailure(text string) string {
	if _, message, ok := strings.Cut(text, " desc = "); ok {
		text = message
	}
	return etcd.Plain(pb.Watch_Watch_FullMethodName, text)
}

func (ws *watchers) dial(endpoint string) (*grpc.ClientConn, error) {
	u, err := url.Parse(endpoint)
	if err != nil {
		return nil, err
	}
	creds := insecure.NewCredentials()
	if c := ws.driver.observer.looker.Observer.Dialer().TLSConfig(endpoint); c != nil {
		creds = credentials.NewTLS(c)
	}

	options := []grpc.DialOption{
		grpc.WithTransportCredentials(creds), grpc.WithDisableServiceConfig(),
		grpc.WithNoProxy(), // The watchers must take the same route as the writes, which ignore HTTPS_PROXY.
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1 << 30)),
	}
	if dial := ws.driver.dialer(); dial != nil {
		options = append(options, grpc.WithContextDialer(dial))
	}
	return grpc.NewClient("passthrough:///"+u.Host, options...)
}

// receive reads events from a watch stream until the stream ends. During the measurement, it records
// each event's delivery latency.
func (ws *watchers) receive(ctx context.Context, stream pb.Watch_WatchClient, w *worker, endpoint string) {
	for {
		response, err := stream.Recv()
		now := time.Now()
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			ws.driver.fail(fmt.Errorf("the watch on endpoint %s failed: %s", endpoint, watchFailure(err.Error())))
			return
		case response.GetCanceled():
			ws.driver.fail(fmt.Errorf("the watch on endpoint %s was cancelled: %s", endpoint, watchFailure(response.GetCancelReason())))
			return
		}

		p := ws.work.measuredPhase.Load()
		if p == nil {
			continue
		}
		r := ws.driver.recorder(w, endpoint)
		r.mu.Lock()
		for _, e := range response.GetEvents() {
			ws.work.recordEvent(r, p, e.GetKv().GetValue(), now)
		}
		r.mu.Unlock()
	}
}

// recordEvent records the delivery latency of one watch event. The caller must hold r.mu.
func (w *watchedWrites) recordEvent(r *recorder, p *phase, value []byte, now time.Time) {
	if len(value) < opNumberSize {
		return
	}
	number := binary.BigEndian.Uint64(value)
	if number&warmupBit != 0 {
		return
	}
	w.receivedEvents.Add(1)
	entry := &w.dueTimes[number%recentWrites]
	if entry.index.Load() != int64(number)+1 {
		w.lateEvents.Add(1)
		return
	}

	latency := time.Duration(p.since(now) - entry.due.Load())
	r.latency[1].Add(latency)
	r.slice.latency.Add(latency)
}

// drain waits until every watcher has received an event for every write, or until the time limit
// expires. It returns the number of events that are still missing.
func (ws *watchers) drain(writeCount int64, limit time.Duration) (missing int64) {
	want := writeCount * int64(ws.driver.c.Watchers)
	end := time.Now().Add(limit)
	for {
		missing = want - ws.work.receivedEvents.Load()
		if missing <= 0 || time.Now().After(end) || ws.driver.ended() {
			return max(0, missing)
		}
		background.Sleep(ws.driver.ctx, 5*time.Millisecond)
	}
}

func (ws *watchers) close() {
	ws.cancel()
	for _, c := range ws.conns {
		_ = c.Close()
	}
	ws.wg.Wait()
}
