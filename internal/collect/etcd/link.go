package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

var (
	// errAddressRefused: a member advertises an address that we do not dial.
	errAddressRefused = errors.New("refusing to dial an advertised address that is link-local, loopback, multicast or unspecified")
	errHTTP1          = errors.New("the server uses HTTP/1, but etcd's gRPC API requires HTTP/2")
	errTLSPort        = errors.New("the port expects TLS, but the endpoint is http")
	errPlainPort      = errors.New("the port does not use TLS, but the endpoint is https")
	errUnusable       = errors.New("the connection was closed before it was usable")
	errResolving      = errors.New("the name server is not responding")
	errClosed         = errors.New("the connection was closed")
)

// link is one TCP connection, from the attempt to open it to its end.
type link struct {
	address Address
	began   time.Time
	tried   chan struct{} // closed when the attempt has ended, successfully or not
	gone    chan struct{} // closed when there is no connection (any more)

	remote   net.Addr    // set before the link is up
	rerouted atomic.Bool // the last check of new connections reached another address than remote

	mu        sync.Mutex // guards the fields below
	conn      *http.ClientConn
	resolving bool        // the host's name is still being resolved
	err       error       // why there is no connection: the first error, which caused the others
	calls     int         // that are in flight
	retired   bool        // the link closes with its last call
	ended     bool        // gone is closed
	stop      func() bool // ends the wait for the owner to close; nil before there is a connection
}

func newLink(a Address) *link {
	return &link{address: a, began: time.Now(), resolving: hasHostName(a.URL), tried: make(chan struct{}), gone: make(chan struct{})}
}

// hasHostName reports whether an endpoint has a name to resolve, as opposed to an IP address or a socket.
func hasHostName(endpoint string) bool {
	network, address := Network(endpoint)
	_, err := netip.ParseAddrPort(address)
	return network == "tcp" && err != nil
}

// open connects, within timeout. If that fails, the link is gone when open
// returns.
func (l *link) open(ctx context.Context, dial dialFunc, config *tls.Config, timeout time.Duration) {
	defer close(l.tried)
	attempt, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	raw, err := establish(attempt, dial, config, l.resolved)
	if err != nil {
		l.end(err)
		return
	}

	h2, err := newHTTP2(attempt, &trackedConn{Conn: raw, ctx: ctx, link: l, dial: dial})
	if err != nil {
		l.end(err)
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.conn, l.remote = h2, raw.RemoteAddr()
	l.stop = context.AfterFunc(ctx, func() { _ = h2.Close() })
	if l.ended {
		l.stop()
	}
}

// resolved records that the host's name was resolved.
func (l *link) resolved() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.resolving = false
}

// recordError records why the connection is of no use. Only the first error counts.
func (l *link) recordError(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil {
		l.err, l.resolving = err, false
	}
}

// end records that there is no connection.
func (l *link) end(err error) {
	l.recordError(err)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended {
		return
	}
	l.ended = true
	close(l.gone)
	if l.stop != nil {
		l.stop()
	}
}

// up reports whether there is a connection.
func (l *link) up() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.conn != nil && !l.ended
}

// acquire counts a call and returns the connection, or nil if it takes no more
// calls. Unless it returns nil, the caller calls release afterwards.
func (l *link) acquire() *http.ClientConn {
	l.mu.Lock()
	conn := l.conn
	usable := conn != nil && !l.retired
	if usable {
		l.calls++
	}
	l.mu.Unlock()
	if !usable {
		return nil
	}
	if conn.Reserve() != nil {
		l.release()
		return nil
	}
	return conn
}

// release ends a call that acquire has counted.
func (l *link) release() {
	l.mu.Lock()
	l.calls--
	l.mu.Unlock()
	l.closeIfIdle()
}

// retire makes the link close with its last call.
func (l *link) retire() {
	l.mu.Lock()
	l.retired = true
	l.mu.Unlock()
	l.closeIfIdle()
}

func (l *link) closeIfIdle() {
	l.mu.Lock()
	idle := l.retired && l.calls == 0 && l.conn != nil
	l.mu.Unlock()
	if idle {
		_ = l.conn.Close()
	}
}

// failure returns the error of a call that ended because of the connection.
func (l *link) failure() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil { // the server said that it takes no more calls
		return connectError{errUnusable}
	}
	return connectError{l.err}
}

// unresolved reports whether the attempt waits for a name server.
func (l *link) unresolved() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.resolving
}

// connectError is the error of a call that failed because of its connection.
type connectError struct{ err error }

func (e connectError) Error() string { return e.err.Error() }

func (e connectError) Unwrap() error { return e.err }

// GRPCStatus makes status.Code return the code that gRPC itself would use.
func (e connectError) GRPCStatus() *status.Status {
	return status.New(codes.Unavailable, e.err.Error())
}

// dialFunc opens a connection to one address. It calls resolved when the
// host's name is resolved.
type dialFunc func(ctx context.Context, resolved func()) (net.Conn, error)

// dialFuncFor returns the function that dials the address.
func (d *Dialer) dialFuncFor(a Address) dialFunc {
	network, host := Network(a.URL)
	control := a.Control()
	return func(ctx context.Context, resolved func()) (net.Conn, error) {
		dialer := net.Dialer{Timeout: d.opts.Cluster.DialTimeout, Resolver: d.opts.Resolver}
		dialer.ControlContext = func(ctx context.Context, network, address string, raw syscall.RawConn) error {
			resolved()
			if err := control(ctx, network, address, raw); err != nil || d.opts.Control == nil {
				return err
			}
			return d.opts.Control(ctx, network, address, raw)
		}

		conn, err := DialHost(ctx, d.opts.Cluster.Network, &dialer, network, host)
		if err == nil && strings.HasPrefix(host, "localhost:") {
			d.logLocalhost(a.URL, conn.RemoteAddr().String())
		}
		return conn, err
	}
}

// connectTimeout is enough for the one retransmission of a lost SYN, and short enough for diagnose.
const connectTimeout = 1500 * time.Millisecond

// Connect opens a connection and closes it again, without sending anything. It returns why that
// failed, or nil.
func (d *Dialer) Connect(ctx context.Context, a Address) *cluster.Failure {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()

	conn, err := d.dialFuncFor(a)(ctx, func() {})
	if isErrno(err, syscall.ECONNRESET) {
		return nil // It was accepted first, as by a proxy. Whether we see the reset this early is chance.
	}
	if err != nil {
		return &cluster.Failure{Reason: ConnectionReason(err), Text: shorten(err.Error())}
	}
	_ = conn.Close() // Nothing was sent.
	return nil
}

// logLocalhost logs which of its addresses localhost has led to, if that is new.
func (d *Dialer) logLocalhost(url, address string) {
	before, _ := d.local.Swap(url, address)
	if before != address {
		d.log.Info("connected to etcd on this host", "endpoint", url, "address", address)
	}
}
