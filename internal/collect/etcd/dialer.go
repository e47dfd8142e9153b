package etcd

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Default deadlines of calls; Options can change them.
const (
	LocalTimeout        = 2 * time.Second // Status, MemberList: answered from memory
	LinearizableTimeout = 5 * time.Second // two elections and some slack
)

// Options of a Dialer. Zero timeouts mean the defaults.
type Options struct {
	// Cluster has the TLS files, the user and the dial timeout. Its endpoints are
	// ignored.
	Cluster config.Cluster
	Logger  *slog.Logger

	LocalTimeout        time.Duration
	LinearizableTimeout time.Duration

	// Handshakes is from NewHandshakeLimiter, and shared by the clusters of a fleet; nil means one of its own.
	Handshakes *rate.Limiter

	Resolver *net.Resolver // nil means the system's
	// Control, if set, has the last word before each connection, after the checks of
	// advertised addresses. With it, tests of these checks record instead of dialling.
	Control Control
}

// Dialer opens connections to the members of one cluster, with its certificates
// and its user. It is safe for concurrent use.
type Dialer struct {
	opts       Options
	log        *slog.Logger
	trust      *trust
	calls      counters
	logins     logins
	local      sync.Map        // address behind each URL with localhost
	ctx        context.Context // ends with Close
	cancel     context.CancelFunc
	background background.Group // handshakes that refresh the certificates
}

// NewDialer returns an error if the TLS files cannot be used now. If they break
// later, their last good content stays in use.
func NewDialer(o Options) (*Dialer, error) {
	o.LocalTimeout = cmp.Or(o.LocalTimeout, LocalTimeout)
	o.LinearizableTimeout = cmp.Or(o.LinearizableTimeout, LinearizableTimeout)
	o.Handshakes = cmp.Or(o.Handshakes, NewHandshakeLimiter())
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	log := o.Logger.With("cluster", o.Cluster.Name)
	trust, err := newTrust(o.Cluster.TLS, log)
	if err != nil {
		return nil, err
	}
	d := &Dialer{opts: o, log: log, trust: trust}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	d.calls.init()
	return d, nil
}

// Close ends the Dialer's own work. Callers close the connections that they
// dialled.
func (d *Dialer) Close() {
	d.cancel()
	d.background.Close()
}

// TLSConfig returns the TLS configuration for that URL, for callers that open
// their own connections, such as benchmarks. It is nil for http.
func (d *Dialer) TLSConfig(url string) *tls.Config {
	if !Secure(url) {
		return nil
	}
	return d.clientConfig(url)
}

func (d *Dialer) clientConfig(url string) *tls.Config {
	return d.trust.clientConfig(url, config.ServerName(d.opts.Cluster, url))
}

// Token logs in at that URL and returns a new token, which is not shared. It is
// empty if no password is configured.
func (d *Dialer) Token(ctx context.Context, url string) (string, error) {
	if !d.opts.Cluster.Auth.Enabled() {
		return "", nil
	}
	c, err := d.Dial(Address{URL: url})
	if err != nil {
		return "", err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, d.opts.LinearizableTimeout)
	defer cancel()
	return c.login.authenticate(ctx)
}

// Calls returns the number of calls sent, by service and method, such as
// "KV/Range".
func (d *Dialer) Calls() map[string]uint64 { return d.calls.all() }
