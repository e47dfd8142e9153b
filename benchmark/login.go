package benchmark

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// login holds the auth token for one endpoint. All connections to the endpoint share it, because each login costs
// etcd about 100 ms of CPU time. A nil login has no token, and stands for a run without credentials.
//
// A token can expire or be revoked at any time, which says nothing about etcd's health. Like etcd's own client, the
// benchmark then logs in again and repeats the request. That is safe, because etcd applies no request that it rejects.
type login struct {
	dialer   *etcd.Dialer
	endpoint string
	patience time.Duration // how long a request is repeated if etcd rejects the new tokens too

	token    atomic.Pointer[string] // nil until a login has succeeded
	attempts atomic.Int64           // logins that have ended
	turn     chan struct{}          // held during a login; guards err
	err      error                  // of the latest login
}

// login returns the endpoint's login, which has a token, or nil if no credentials are configured.
func (d *driver) login(ctx context.Context, endpoint string) (*login, error) {
	if !d.c.Cluster.Auth.Enabled() {
		return nil, nil
	}

	d.mu.Lock()
	l := d.logins[endpoint]
	if l == nil {
		l = &login{dialer: d.observer.looker.Observer.Dialer(), endpoint: endpoint, patience: d.c.Timeout, turn: make(chan struct{}, 1)}
		d.logins[endpoint] = l
	}
	d.mu.Unlock()

	if l.token.Load() != nil {
		return l, nil
	}
	return l, l.renew(ctx, "")
}

// current returns the token, or "" if there is none.
func (l *login) current() string {
	if l == nil {
		return ""
	}
	if token := l.token.Load(); token != nil {
		return *token
	}
	return ""
}

// renew logs in, unless the stale token has already been replaced. Concurrent callers share one attempt.
func (l *login) renew(ctx context.Context, stale string) error {
	attempts := l.attempts.Load()
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}

	if l.current() != stale {
		return nil
	}
	if l.attempts.Load() != attempts {
		return l.err
	}

	token, err := l.dialer.Token(ctx, l.endpoint)
	l.attempts.Add(1)
	l.err = err
	if err == nil {
		l.token.Store(&token)
	}
	return err
}

// mayHelp reports whether a request that failed with this message may succeed after another login.
func (l *login) mayHelp(message string) bool { return l != nil && etcd.LoginRejected(message) }

// recoverFrom handles the rejection of a request with the stale token. since is when that request was first rejected.
// It returns nil if the request should be repeated with a new token, and otherwise the error to report.
func (l *login) recoverFrom(ctx context.Context, rejection error, stale string, since time.Time) error {
	if time.Since(since) > l.patience {
		return rejection
	}
	if err := l.renew(ctx, stale); err != nil {
		return err
	}
	if l.current() == stale { // A configured token cannot be replaced.
		return rejection
	}
	return nil
}

// do calls send, and repeats the call with a new token if etcd rejects the current one.
func (l *login) do(ctx context.Context, send func() error) error {
	var since time.Time
	for {
		token := l.current()
		err := send()
		if err == nil || !l.mayHelp(err.Error()) {
			return err
		}

		if since.IsZero() {
			since = time.Now()
		}
		if err := l.recoverFrom(ctx, err, token, since); err != nil {
			return err
		}
	}
}

// maxLoginDelay returns how much longer than Config.Timeout an RPC can take if it is repeated with a new token.
func (c Config) maxLoginDelay() time.Duration {
	if !c.Cluster.Auth.Enabled() {
		return 0
	}
	return 2*c.Timeout + etcd.LinearizableTimeout
}
