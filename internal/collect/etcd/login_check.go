package etcd

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// loginRecheck is how often a connection that needed a login checks that etcd still wants one.
const loginRecheck = 5 * time.Minute

// unused reports whether a login is configured, and etcd has not asked for it. It is meant for
// the moment after a read was served, which etcd rejects if it wants a user and has none.
func (l *login) unused() bool {
	if l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.token == "" && l.err == nil && l.inFlight == nil
}

// LoginCheckDue reports whether it is time for CheckLogin, at most once every few minutes. It
// never is with a client certificate, from which etcd may take the user instead.
func (c *Conn) LoginCheckDue() bool {
	l := c.login
	if l == nil || c.opts.Cluster.TLS.CertFile != "" {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	used := l.token != "" || l.err != nil
	if !used || time.Since(l.tried) < loginRecheck || time.Since(l.checked) < loginRecheck {
		return false
	}
	l.checked = time.Now()
	return true
}

// CheckLogin drops the token if etcd serves a read without it. Once authentication is turned off,
// etcd ignores tokens, so nothing else would show that. AuthStatus would cost a raft proposal.
func (c *Conn) CheckLogin(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, c.opts.LocalTimeout)
	defer cancel()
	err := Identified(c.KV.Range(ctx, &pb.RangeRequest{Key: []byte(HealthKey), CountOnly: true, Serializable: true}))
	if err != nil {
		return // A rejection is the usual answer, and rounds report a member that does not answer.
	}

	c.login.mu.Lock()
	defer c.login.mu.Unlock()
	c.login.token, c.login.err = "", nil
}
