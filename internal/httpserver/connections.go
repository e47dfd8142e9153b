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

// connections limits the number of connections. New ones are always accepted: beyond the
// limit, another one is closed, see victim. If new connections had to wait instead, anybody
// could block scrapes and health checks by opening connections.
type connections struct {
	limit int

	mu  sync.Mutex // guards what follows
	all map[net.Conn]*connection
}

type connection struct {
	client string // see ClientOf
	state  http.ConnState
	since  time.Time // of the state
	vital  bool      // its last request was for one of Options.Vital
}

// firstRequestGrace is the time within which clients send their first request.
const firstRequestGrace = time.Second

// idle reports whether nothing is lost if c is closed.
func (c *connection) idle(now time.Time) bool {
	return c.state == http.StateIdle || c.state == http.StateNew && now.Sub(c.since) > firstRequestGrace
}

// connectionsFor returns the maximum number of connections for a process that may have so
// many files open; 0 means that this is unknown. The other half is for members and
// storage: without it, a shortage of our own would look like an outage of etcd.
func connectionsFor(files int) int {
	if files <= 0 {
		return defaultMaxConnections
	}
	return min(defaultMaxConnections, max(files/2, 1))
}

func newConnections(limit int) *connections {
	return &connections{limit: limit, all: map[net.Conn]*connection{}}
}

// track is for http.Server.ConnState.
func (c *connections) track(conn net.Conn, state http.ConnState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	tracked := c.all[conn]
	switch {
	case state == http.StateClosed || state == http.StateHijacked:
		delete(c.all, conn)
	case tracked != nil:
		tracked.state, tracked.since = state, time.Now()
	case state == http.StateNew: // otherwise, it was closed here
		c.all[conn] = &connection{client: ClientOf(conn.RemoteAddr().String()), state: state, since: time.Now()}
		if len(c.all) > c.limit {
			c.close(c.victim(conn))
		}
	}
}

// victim selects the connection to close for the newest one. Idle ones come first. Then
// requests for Options.Vital and all others each have half of the connections, and may use those
// that the other half leaves free. The larger half gives up a connection of the client that
// has most, because one client must not use up what others need; of these, the oldest. In a
// flood, this may end a slow request, sooner behind an ingress, whose clients share an
// address. The caller holds mu.
func (c *connections) victim(newest net.Conn) net.Conn {
	now := time.Now()
	halves, clients := map[bool]int{}, map[connection]int{}
	groupOf := func(k *connection) connection { return connection{client: k.client, vital: k.vital} }
	for _, k := range c.all {
		if !k.idle(now) {
			halves[k.vital]++
			clients[groupOf(k)]++
		}
	}

	before := func(a, b *connection) bool {
		switch {
		case a.idle(now) != b.idle(now):
			return a.idle(now)
		case a.idle(now):
			return a.since.Before(b.since)
		}
		return cmp.Or(halves[a.vital]-halves[b.vital], clients[groupOf(a)]-clients[groupOf(b)], b.since.Compare(a.since)) > 0
	}

	var found net.Conn
	var worst *connection
	for conn, k := range c.all {
		if conn != newest && (worst == nil || before(k, worst)) {
			found, worst = conn, k
		}
	}
	return found
}

// close closes a connection; nil for none. The caller holds mu.
func (c *connections) close(conn net.Conn) {
	if conn == nil {
		return
	}
	delete(c.all, conn)
	if t, ok := conn.(*tls.Conn); ok {
		conn = t.NetConn() // closing the TLS connection may block
	}
	_ = conn.Close()
}

type connKey struct{}

// withConn is for http.Server.ConnContext.
func withConn(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, conn)
}

// mark records for which half of the connections the request with this context counts.
func (c *connections) mark(ctx context.Context, vital bool) {
	conn, _ := ctx.Value(connKey{}).(net.Conn)
	c.mu.Lock()
	defer c.mu.Unlock()
	if tracked := c.all[conn]; tracked != nil {
		tracked.vital = vital
	}
}

// ClientOf returns the host of a remote address. Of an IPv6 address, it returns the /64
// network, because one host can use all of it.
func ClientOf(address string) string {
	host := HostOf(address)
	ip, err := netip.ParseAddr(host)
	if err != nil || ip.Unmap().Is4() {
		return host
	}
	return netip.PrefixFrom(ip, 64).Masked().String()
}
