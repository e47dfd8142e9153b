package etcdtest

import (
	"crypto/tls"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

// Fault is the way in which a link is broken.
type Fault int

// The kinds of fault.
const (
	// Cut closes connections and refuses new ones. Both ends notice.
	Cut Fault = iota + 1
	// Blackhole leaves connections open but delivers nothing until it is
	// healed, like a network that drops packets.
	Blackhole
)

// These values stand in for a member index when the side that opened a connection is not a known member.
const (
	dialledByClient  = -1 // a client of the cluster
	dialledByAnyPeer = -2 // a peer that has not identified itself yet
)

// directedLink is a one-way link from one member to another, or from a client to a member.
type directedLink struct{ from, to int }

// network holds a cluster's proxies and the state of its links.
type network struct {
	tls *tls.Config // peer TLS configuration; nil for plain HTTP

	mu           sync.Mutex // guards the fields below
	ids          map[string]int
	faults       map[directedLink]Fault
	clientDelays map[int]time.Duration // one-way delay of client links, by member index
	peerDelay    time.Duration         // one-way delay of every peer link
	changed      chan struct{}         // closed and replaced with each change
	conns        map[*conn]struct{}
	proxies      []*proxy
	wg           sync.WaitGroup
}

func newNetwork() *network {
	return &network{
		ids: map[string]int{}, faults: map[directedLink]Fault{}, clientDelays: map[int]time.Duration{},
		changed: make(chan struct{}), conns: map[*conn]struct{}{},
	}
}

// registerMember records the index of the member with the given ID. Peers identify themselves by ID in their requests.
func (n *network) registerMember(id uint64, index int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ids[strconv.FormatUint(id, 16)] = index
}

// change calls alter under the lock, closes the connections whose link is cut as a result, and wakes all
// waiting goroutines.
func (n *network) change(alter func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	alter()
	for c := range n.conns {
		if n.faultOf(c) == Cut {
			c.abort()
		}
	}
	close(n.changed)
	n.changed = make(chan struct{})
}

// faultOf returns the fault that affects a connection. It depends on the
// direction in which the connection carries raft messages: for a stream, the
// receiver opens the connection. The caller holds mu.
func (n *network) faultOf(c *conn) Fault {
	dialler, known := n.ids[c.peerID]
	switch {
	case c.dialler == dialledByClient:
		return n.faults[directedLink{dialledByClient, c.callee}]
	case !known:
		return n.faultOfUnknownPeer(c.callee)
	case c.isRaftStream:
		return n.faults[directedLink{c.callee, dialler}]
	}
	return n.faults[directedLink{dialler, c.callee}]
}

// faultOfUnknownPeer returns the fault for the few peer requests that do not identify their sender, such as version
// checks and lease renewals. They get through unless no peer can reach the member.
func (n *network) faultOfUnknownPeer(callee int) Fault {
	worst := Fault(0)
	for _, from := range n.ids {
		if from == callee {
			continue
		}
		f := n.faults[directedLink{from, callee}]
		if f == 0 {
			return 0
		}
		worst = max(worst, f)
	}
	return worst
}

// linkState returns a connection's current fault and delay, and a channel that is closed at the next change to the
// network.
func (n *network) linkState(c *conn) (Fault, time.Duration, <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delay := n.peerDelay
	if c.dialler == dialledByClient {
		delay = n.clientDelays[c.callee]
	}
	return n.faultOf(c), delay, n.changed
}

// identify records which member opened a connection, and closes it if that link
// is cut.
func (n *network) identify(c *conn, peerID string, stream bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	c.peerID, c.isRaftStream = peerID, stream
	if n.faultOf(c) == Cut {
		c.abort()
	}
}

// track registers a connection, so that it can be closed later. It returns
// false if the link is already cut or the network is closed.
func (n *network) track(c *conn) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.conns == nil || n.faultOf(c) == Cut {
		return false
	}
	n.conns[c] = struct{}{}
	return true
}

func (n *network) forget(c *conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.conns, c)
}

// listen starts a proxy in front of a member's address. If port is 0, it picks a free port.
func (n *network) listen(port int, target string, callee, dialler int) (*proxy, error) {
	open := freeport.Listen
	if port != 0 {
		open = func() (net.Listener, error) { return net.Listen("tcp", freeport.Loopback(port)) }
	}
	ln, err := open()
	if err != nil {
		return nil, err
	}
	p := &proxy{net: n, address: ln.Addr().String(), target: target, callee: callee, dialler: dialler}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.proxies = append(n.proxies, p)
	p.open(ln)
	return p, nil
}

// close stops all proxies and waits for their goroutines.
func (n *network) close() {
	n.mu.Lock()
	for _, p := range n.proxies {
		if p.ln != nil {
			_ = p.ln.Close()
		}
	}
	for c := range n.conns {
		c.abort()
	}
	n.conns = nil
	n.mu.Unlock()
	n.wg.Wait()
}

// reset closes a connection with a TCP reset instead of a graceful shutdown.
func reset(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = c.Close()
}
