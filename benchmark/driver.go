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
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// driver opens the connections of a run, keeps them on the right members, and
// runs the phases of the load.
type driver struct {
	c          Config
	engine     rpc.Engine
	observer   *observer
	workers    []*worker
	ctx        context.Context // ends with the run; the cause says why
	fail       context.CancelCauseFunc
	running    sync.WaitGroup // tracks the goroutines for connections, logins and the observer
	movedConns atomic.Int64   // connections that were moved to another member
	lostConns  atomic.Int64   // connections that were lost

	mu          sync.Mutex // guards the fields below
	recorders   map[recorderKey]*recorder
	kinds       int  // number of operation kinds in the current phase
	scheduled   bool // the phase has a rate
	logins      map[string]*login
	closed      bool
	lastLossLog map[string]time.Time // when a lost connection was last seen, by endpoint; used to throttle logging
}

type recorderKey struct {
	endpoint string
	shard    int
}

// recorderShards is the number of recorders per endpoint. More would cost memory; with
// fewer, connections would wait for each other.
const recorderShards = 4

func newDriver(ctx context.Context, c Config, e rpc.Engine, o *observer) *driver {
	d := &driver{c: c, engine: e, observer: o, logins: map[string]*login{}, lastLossLog: map[string]time.Time{}}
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
	return cmp.Or(errs...) // one is enough: the others fail for the same reason
}

// open connects a worker to the endpoint that is currently assigned to it.
func (d *driver) open(ctx context.Context, w *worker) error {
	endpoint, err := d.observer.endpointFor(w.index)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, d.c.Cluster.DialTimeout)
	defer cancel()
	conn, err := d.dial(ctx, d.engine, endpoint, d.c.Clients, d.c.Timeout)
	if err != nil {
		return fmt.Errorf("endpoint %s: %w", endpoint, err)
	}

	c := w.attach(endpoint, conn)
	d.running.Go(c.receive)

	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		_ = conn.Close() // close has already closed the others
	}
	return nil
}

// dial logs in if necessary, and connects an engine to an endpoint. timeout
// applies to each call.
func (d *driver) dial(ctx context.Context, e rpc.Engine, endpoint string, inFlight int, timeout time.Duration) (rpc.Conn, error) {
	token, err := d.login(ctx, endpoint)
	if err != nil {
		return nil, err
	}
	return e.Dial(ctx, rpc.Target{
		Endpoint: endpoint, TLS: d.observer.source.Dialer().TLSConfig(endpoint), Token: token,
		Timeout: timeout, InFlight: inFlight, Dial: d.dialer(),
	})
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
	recent := time.Since(d.lastLossLog[endpoint]) < time.Second
	d.lastLossLog[endpoint] = time.Now()
	d.mu.Unlock()
	if !recent {
		d.c.Logger.Warn("connections lost", "endpoint", endpoint, "err", reason)
	}
}

// reconnectTimeout is how long a worker may be without a connection: long enough for an
// election, if connections follow the leader.
func (d *driver) reconnectTimeout() time.Duration {
	if d.c.EndpointMode == AllEndpoints {
		return d.c.Cluster.DialTimeout
	}
	return max(d.c.Cluster.DialTimeout, 10*time.Second)
}

// followLeader moves the connections that belong on another member after a
// leader change.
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
		r = newRecorder(endpoint, d.kinds, d.scheduled)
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
	d.running.Wait()
}

// login holds the token for one endpoint.
type login struct {
	token        atomic.Pointer[string]
	renewing     atomic.Bool
	initialLogin sync.Mutex // held during the first login, so that other connections wait for its token
}

// login returns the source of tokens for an endpoint, nil if none is needed.
// All connections to the endpoint share one login, because each costs etcd a
// tenth of a second of CPU time.
func (d *driver) login(ctx context.Context, endpoint string) (func() string, error) {
	if !d.c.Cluster.Auth.Enabled() {
		return nil, nil
	}

	d.mu.Lock()
	l := d.logins[endpoint]
	if l == nil {
		l = new(login)
		d.logins[endpoint] = l
	}
	d.mu.Unlock()

	l.initialLogin.Lock()
	defer l.initialLogin.Unlock()
	if l.token.Load() == nil {
		if err := d.renew(ctx, endpoint, l); err != nil {
			return nil, err
		}
	}
	return func() string { return *l.token.Load() }, nil
}

func (d *driver) renew(ctx context.Context, endpoint string, l *login) error {
	token, err := d.observer.source.Dialer().Token(ctx, endpoint)
	if err != nil {
		return err
	}
	l.token.Store(&token)
	return nil
}

// loginFor returns the login for an endpoint, nil if none was needed.
func (d *driver) loginFor(endpoint string) *login {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.logins[endpoint]
}

// renewLogin logs in again if an operation failed because of its token.
func (d *driver) renewLogin(endpoint string, o *op) {
	if !etcd.LoginRejected(o.Message) {
		return
	}
	l := d.loginFor(endpoint)
	if l == nil || !l.renewing.CompareAndSwap(false, true) {
		return
	}
	d.running.Go(func() {
		defer l.renewing.Store(false)
		if err := d.renew(d.ctx, endpoint, l); err != nil {
			d.c.Logger.Warn("cannot renew the auth token", "endpoint", endpoint, "err", err)
		}
	})
}
