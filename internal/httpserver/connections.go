package httpserver

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"
)

// connLimiter limits the number of open connections. A new connection is always accepted, and an existing one
// is closed if the limit is exceeded (see selectVictim). If new connections had to wait instead, anyone could
// block scrapes and health checks by opening connections.
type connLimiter struct {
	limit int

	mu    sync.Mutex // guards the fields below
	conns map[net.Conn]*connInfo
}

type connInfo struct {
	client     string // client's IP address or IPv6 network (see ClientOf)
	state      http.ConnState
	stateSince time.Time // when the connection entered its current state
	priority   bool      // the last request was for a path in Options.PriorityPaths
}

// firstRequestGrace is how long a new connection may go without a request before it counts as idle.
const firstRequestGrace = time.Second

// idle reports whether c can be closed without interrupting a request.
func (c *connInfo) idle(now time.Time) bool {
	return c.state == http.StateIdle || c.state == http.StateNew && now.Sub(c.stateSince) > firstRequestGrace
}

// maxConnectionsFor returns the connection limit for a process with the given open file limit, where 0 means
// unknown. Half of the file descriptors are left for etcd members and storage, because running out of
// descriptors would otherwise look like an etcd outage.
func maxConnectionsFor(files int) int {
	if files <= 0 {
		return defaultMaxConnections
	}
	return min(defaultMaxConnections, max(files/2, 1))
}

func newConnLimiter(limit int) *connLimiter {
	return &connLimiter{limit: limit, conns: map[net.Conn]*connInfo{}}
}

// track is the http.Server.ConnState hook. It records state changes and enforces the limit.
func (c *connLimiter) track(conn net.Conn, state http.ConnState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	tracked := c.conns[conn]
	switch {
	case state == http.StateClosed || state == http.StateHijacked:
		delete(c.conns, conn)
	case tracked != nil:
		tracked.state, tracked.stateSince = state, time.Now()
	case state == http.StateNew: // an untracked connection in any other state was evicted
		c.conns[conn] = &connInfo{client: ClientOf(conn.RemoteAddr().String()), state: state, stateSince: time.Now()}
		if len(c.conns) > c.limit {
			c.close(c.selectVictim(conn))
		}
	}
}

// selectVictim selects the connection to close to make room for newest. The caller must hold mu.
//
// Idle connections are closed first. Busy connections are divided into two classes: those for
// Options.PriorityPaths and all others. Each class is entitled to half of the limit and may use whatever the
// other leaves free. Within the larger class, the victim is the oldest connection of the client that has the
// most connections, so that one client cannot starve the others.
//
// During a flood, this may interrupt a slow request. That is more likely behind an ingress, where all
// clients share one address.
func (c *connLimiter) selectVictim(newest net.Conn) net.Conn {
	now := time.Now()
	halves, clients := map[bool]int{}, map[connInfo]int{}
	groupOf := func(k *connInfo) connInfo { return connInfo{client: k.client, priority: k.priority} }
	for _, k := range c.conns {
		if !k.idle(now) {
			halves[k.priority]++
			clients[groupOf(k)]++
		}
	}

	before := func(a, b *connInfo) bool {
		switch {
		case a.idle(now) != b.idle(now):
			return a.idle(now)
		case a.idle(now):
			return a.stateSince.Before(b.stateSince)
		}
		return cmp.Or(halves[a.priority]-halves[b.priority], clients[groupOf(a)]-clients[groupOf(b)], b.stateSince.Compare(a.stateSince)) > 0
	}

	var found net.Conn
	var worst *connInfo
	for conn, k := range c.conns {
		if conn != newest && (worst == nil || before(k, worst)) {
			found, worst = conn, k
		}
	}
	return found
}

// close closes conn and stops tracking it. It does nothing if conn is nil. The caller must hold mu.
func (c *connLimiter) close(conn net.Conn) {
	if conn == nil {
		return
	}
	delete(c.conns, conn)
	if t, ok := conn.(*tls.Conn); ok {
		conn = t.NetConn() // close the underlying connection, because tls.Conn.Close may block
	}
	_ = conn.Close()
}

type connKey struct{}

// withConn is the http.Server.ConnContext hook. It stores conn in the context.
func withConn(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, conn)
}

// setPriority records whether the connection stored in ctx is serving a path in Options.PriorityPaths.
func (c *connLimiter) setPriority(ctx context.Context, vital bool) {
	conn, _ := ctx.Value(connKey{}).(net.Conn)
	c.mu.Lock()
	defer c.mu.Unlock()
	if tracked := c.conns[conn]; tracked != nil {
		tracked.priority = vital
	}
}

// ClientOf returns the host part of a remote address, to identify the client. For IPv6 it returns the /64
// network, because a single host can use any address in that network.
func ClientOf(address string) string {
	host := HostOf(address)
	ip, err := netip.ParseAddr(host)
	if err != nil || ip.Unmap().Is4() {
		return host
	}
	return netip.PrefixFrom(ip, 64).Masked().String()
}
