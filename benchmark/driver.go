package benchmark

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

// driver generates the load. It opens the connections, replaces them after a failure or a leader
// change, and runs each phase of the benchmark.
type driver struct {
	c        Config
	engine   rpc.Engine
	observer *observer
	workers  []*worker
	// ctx is cancelled when the run ends. context.Cause returns the reason.
	ctx        context.Context
	fail       context.CancelCauseFunc
	goroutines sync.WaitGroup // tracks the goroutines for connections, logins and the observer
	movedConns atomic.Int64   // connections that were moved to another member
	lostConns  atomic.Int64   // connections that were lost

	mu        sync.Mutex // guards the fields below
	recorders map[recorderKey]*recorder
	kinds     []kind // operation kinds of the current phase
	openLoop  bool   // whether the current phase runs at a fixed rate
	logins    map[string]*login
	closed    bool
	// lastConnLoss records when each endpoint last lost a connection. It is used to throttle logging.
	lastConnLoss map[string]time.Time
}

type recorderKey struct {
	endpoint string
	shard    int
}

// recorderShards is the number of recorders per endpoint. It is a trade-off between memory use and
// lock contention among connections.
const recorderShards = 4

func newDriver(ctx context.Context, c Config, e rpc.Engine, o *observer) *driver {
	d := &driver{c: c, engine: e, observer: o, logins: map[string]*login{}, lastConnLoss: map[string]time.Time{}}
	d.ctx, d.fail = context.WithCancelCause(ctx)
	for i := range c.Connections {
		d.workers = append(d.workers, newWorker(d, i, c.Clients))
	}
	return d
}

// connect opens all connections. It fails if one of them cannot be opened.
func (d *driver) connect(ctx context.Context) error {
	errs := make([]error, len(d.workers))
	slots := make(chan struct{}, 16)
	var wg sync.WaitGroup
	for i, w := range d.workers {
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			errs[i] = d.open(ctx, w)
		})
	}
	wg.Wait()
	// Return only the first error, because the connections usually fail for the same reason.
	return cmp.Or(errs...)
}

// open connects a worker to the endpoint that is currently assigned to it.
func (d *driver) open(ctx context.Context, w *worker) error {
	endpoint, err := d.observer.endpointFor(w.index)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, d.c.Cluster.DialTimeout)
	defer cancel()
	conn, l, err := d.dial(ctx, d.engine, endpoint, d.c.Clients, d.c.Timeout)
	if err != nil {
		return fmt.Errorf("endpoint %s: %w", endpoint, err)
	}

	c := w.attach(endpoint, conn, l)
	d.goroutines.Go(c.receive)

	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		_ = conn.Close() // d.close has already run, so it will not close this connection
	}
	return nil
}

// dial logs in if necessary and connects to the endpoint using engine e. The timeout applies to each
// RPC on the new connection.
func (d *driver) dial(ctx context.Context, e rpc.Engine, endpoint string, inFlight int, timeout time.Duration) (rpc.Conn, *login, error) {
	l, err := d.login(ctx, endpoint)
	if err != nil {
		return nil, nil, err
	}

	conn, err := e.Dial(ctx, rpc.Target{
		Endpoint: endpoint, TLS: d.observer.looker.Observer.Dialer().TLSConfig(endpoint), Token: l.current,
		Timeout: timeout, InFlight: inFlight, Dial: d.dialer(),
	})
	return conn, l, err
}

// dialer returns a dial function for the cluster's custom network, or nil to use the default dialer.
func (d *driver) dialer() func(context.Context, string) (net.Conn, error) {
	network := d.c.Cluster.Network
	if network == nil {
		return nil
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		return network.Dial(ctx, &net.Dialer{}, "tcp", address)
	}
}

// reconnect replaces the lost connection c, unless its worker already has a new one. It aborts the
// run if it cannot connect within the reconnect timeout.
func (d *driver) reconnect(c *connection, reason error) {
	w := c.worker
	if w.current() != nil || d.ended() {
		return
	}

	d.recordLostConn(c.endpoint, reason)
	deadline := time.Now().Add(d.reconnectTimeout())

	for !d.ended() {
		d.observer.observeSoon()
		err := d.open(d.ctx, w)
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			d.fail(fmt.Errorf("connection lost (%w), and reconnecting failed: %w", reason, err))
			return
		}
		background.Sleep(d.ctx, 100*time.Millisecond)
	}
}

// recordLostConn counts a lost connection. Connections tend to fail together, so it logs a warning
// only if the endpoint has lost no other connection in the last second.
func (d *driver) recordLostConn(endpoint string, reason error) {
	d.lostConns.Add(1)
	d.mu.Lock()
	recent := time.Since(d.lastConnLoss[endpoint]) < time.Second
	d.lastConnLoss[endpoint] = time.Now()
	d.mu.Unlock()
	if !recent {
		d.c.Logger.Warn("connections lost", "endpoint", endpoint, "err", reason)
	}
}

// reconnectTimeout returns how long a worker may spend trying to reconnect. If the choice of
// endpoint depends on which member is the leader, the timeout allows for an election.
func (d *driver) reconnectTimeout() time.Duration {
	if d.c.EndpointMode == AllEndpoints {
		return d.c.Cluster.DialTimeout
	}
	return max(d.c.Cluster.DialTimeout, 10*time.Second)
}

// followLeader reconnects each worker whose assigned endpoint has changed, as happens after a leader
// change.
func (d *driver) followLeader() {
	for _, w := range d.workers {
		want, err := d.observer.endpointFor(w.index)
		if err != nil {
			continue // there is no leader yet; try again after the next observation
		}
		if c := w.current(); c == nil || c.endpoint == want {
			continue
		}
		if err := d.open(d.ctx, w); err != nil {
			d.c.Logger.Warn("cannot move a connection after a leader change", "err", err)
			continue
		}
		d.movedConns.Add(1)
	}
}

// recorder returns the recorder of the current phase for a worker's connection to
// endpoint.
func (d *driver) recorder(w *worker, endpoint string) *recorder {
	d.mu.Lock()
	defer d.mu.Unlock()
	endpoints := len(d.observer.endpoints(d.c.EndpointMode))
	key := recorderKey{endpoint, w.index / max(1, endpoints) % recorderShards}
	r := d.recorders[key]
	if r == nil {
		r = newRecorder(endpoint, d.kinds, d.openLoop)
		d.recorders[key] = r
	}
	return r
}

// allRecorders returns the recorders of the current phase.
func (d *driver) allRecorders() []*recorder {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Collect(maps.Values(d.recorders))
}

func (d *driver) ended() bool { return d.ctx.Err() != nil }

var errRunEnded = errors.New("the run is over")

// close closes all connections, and waits until all goroutines of the driver
// have ended.
func (d *driver) close() {
	d.fail(errRunEnded)
	d.mu.Lock()
	d.closed = true
	d.mu.Unlock()
	for _, w := range d.workers {
		w.mu.Lock()
		if w.conn != nil {
			_ = w.conn.Close()
		}
		w.mu.Unlock()
	}
	d.goroutines.Wait()
}
