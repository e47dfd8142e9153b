package etcd

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Conn makes calls to one address over a persistent connection. A call made while
// that is down waits for an attempt to connect that started after the call did.
type Conn struct {
	Address

	// The services of etcd. Make their calls through Call.
	KV          pb.KVClient
	Maintenance pb.MaintenanceClient
	Cluster     pb.ClusterClient
	Lease       pb.LeaseClient
	Auth        pb.AuthClient

	opts    *Options
	trust   *trust
	channel *channel
	login   *login // nil without a password
	// withheld: there is a password, but it must not be sent to this address.
	withheld bool

	newConnection atomic.Pointer[newConnection] // nil before the first check
}

// Dial prepares a connection. It is not an error if the endpoint does not answer.
func (d *Dialer) Dial(a Address) (*Conn, error) {
	ch, err := d.channel(a)
	if err != nil {
		return nil, err
	}
	c := &Conn{
		Address: a, opts: &d.opts, trust: d.trust, channel: ch,
		KV: pb.NewKVClient(ch), Maintenance: pb.NewMaintenanceClient(ch),
		Cluster: pb.NewClusterClient(ch), Lease: pb.NewLeaseClient(ch), Auth: pb.NewAuthClient(ch),
	}
	// Only hosts that the operator has named, as endpoints or in etcd's settings, may get a password without TLS.
	switch {
	case !d.opts.Cluster.Auth.Enabled():
	case !a.Advertised, Secure(a.URL), slices.Contains(d.opts.Cluster.PeerHosts, HostOf(a.URL)):
		c.login = &login{conn: c, others: &d.logins}
		d.logins.add(c.login)
	default:
		c.withheld = true
	}
	return c, nil
}

// Close ends the connection and the calls on it.
func (c *Conn) Close() {
	if c.login != nil {
		c.login.others.remove(c.login)
	}
	c.channel.close()
}

// Reconnect closes the persistent connection, so that the next call opens another. Reads in flight are
// repeated there, and watches end.
func (c *Conn) Reconnect() {
	if l := c.channel.connected(); l != nil {
		c.channel.replace(l)
		_ = l.conn.Close() // A watch would keep it open for good.
	}
}

// Txn returns a transaction of etcd's client that is made on this connection, once.
// Commit it through Call.
func (c *Conn) Txn(ctx context.Context) clientv3.Txn {
	return clientv3.NewKVFromKVClient(c.KV, nil).Txn(ctx)
}

// Connected reports whether the connection is up.
func (c *Conn) Connected() bool { return c.channel.connected() != nil }

// ConnectedSince returns when the connection was opened; zero if it is not up.
func (c *Conn) ConnectedSince() time.Time {
	if l := c.channel.connected(); l != nil {
		return l.began
	}
	return time.Time{}
}

// AwaitDisconnect returns when the connection is not up, or when ctx ends.
func (c *Conn) AwaitDisconnect(ctx context.Context) {
	if l := c.channel.connected(); l != nil {
		background.Await(ctx, l.gone)
	}
}

// Failure returns why a call failed that was made on this connection at since.
func (c *Conn) Failure(err error, since time.Time) *cluster.Failure {
	own, _ := errors.AsType[connectError](err)
	f := FailureOf(err, own.err, time.Since(since))

	// After a failed login, the call itself only reports that it had no valid token.
	if f.Reason == cluster.ReasonAuth && f.Login == 0 && c.login != nil {
		if loginErr := c.login.lastErr(); loginErr != nil {
			f.Text = shorten(loginErr.Error())
		}
	}
	return f
}

// Call makes a call with the current token. If etcd requires a login, Call logs
// in and makes the call once more, as far as ctx allows. Errors have the code of
// gRPC, see status.Code, and errors.Is compares them with those of rpctypes.
func (c *Conn) Call(ctx context.Context, do func(context.Context) error) error {
	token := c.login.current()
	err := do(c.WithToken(ctx))
	if err != nil {
		err = c.renewToken(ctx, err, token)
		if err == nil {
			err = do(c.WithToken(ctx))
		}
	}

	if err != nil && ctx.Err() != nil && token != "" {
		c.login.renewAfterTimeout(ctx, token)
	}
	if etcdErr, ok := errors.AsType[rpctypes.EtcdError](err); ok { // from Txn
		return serverError{status.New(etcdErr.Code(), etcdErr.Error()), "/etcdserverpb.KV/Txn"}
	}
	return err
}

// CallRead is Call for a unary request that may be repeated. If it hangs because of its token (see
// renewAfterTimeout), it is repeated with a new one, well before the member would count as down.
func (c *Conn) CallRead(ctx context.Context, do func(context.Context) error) error {
	token := c.login.current()
	if token == "" {
		return c.Call(ctx, do)
	}

	attempt, abandon := context.WithCancel(ctx)
	defer abandon()
	var answered atomic.Bool // After a rejection, Call renews the token itself.
	overdue := time.AfterFunc(tokenPatience, func() {
		c.login.renewAfterTimeout(attempt, token)
		if c.login.current() != token && !answered.Load() {
			abandon()
		}
	})
	defer overdue.Stop()

	err := c.Call(attempt, func(ctx context.Context) error {
		defer answered.Store(true)
		return do(ctx)
	})
	abandoned := err != nil && attempt.Err() != nil && ctx.Err() == nil
	if abandoned {
		return c.Call(ctx, do)
	}
	return err
}

// Ask sends a request through [Conn.Call] to a method of one of c's services.
func Ask[Q, R any](ctx context.Context, c *Conn, method func(context.Context, Q, ...grpc.CallOption) (R, error), request Q) (R, error) {
	var response R
	err := c.Call(ctx, func(ctx context.Context) (err error) {
		response, err = method(ctx, request)
		return err
	})
	return response, err
}

// renewToken logs in again if etcd rejected a call because of its token. It returns nil if there is
// another token now, and otherwise the error of the call.
func (c *Conn) renewToken(ctx context.Context, err error, token string) error {
	if c.login == nil || !wantsLogin(reasonOf(err), token) {
		return err
	}

	c.login.ensure(ctx, token)
	if c.login.current() != token {
		return nil
	}
	return c.login.explain(err)
}

// LoginRejected reports whether an error text of etcd means that a new login is needed: etcd has
// forgotten the token, or a JWT is older than the last change of a user or role.
func LoginRejected(text string) bool { return reasonOf(errors.New(text)) == cluster.ReasonAuth }

// wantsLogin reports whether a login may help after a rejected call. Without a
// token, etcd identifies us by our certificate if it can, and that user may have
// fewer permissions than the one with the password.
func wantsLogin(r cluster.Reason, token string) bool {
	return r == cluster.ReasonAuth || r == cluster.ReasonDenied && token == ""
}

// WithToken adds the current token to ctx, if there is one. It may be sent only to the address of c.
func (c *Conn) WithToken(ctx context.Context) context.Context {
	if t := c.login.current(); t != "" {
		return metadata.AppendToOutgoingContext(ctx, "token", t)
	}
	return ctx
}
