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

// Callers that are not a known member.
const (
	client  = -1 // a client of the cluster
	anyPeer = -2 // a peer that has not identified itself yet
)

// hop is a direction between two members, or from a client to a member.
type hop struct{ from, to int }

// network has the proxies of a cluster, and the state of the links.
type network struct {
	tls *tls.Config // of peers; nil for plain HTTP

	mu      sync.Mutex // guards the fields below
	ids     map[string]int
	faults  map[hop]Fault
	delays  map[int]time.Duration // of a client's link, by member
	delay   time.Duration         // of every peer link, each way
	changed chan struct{}         // closed and replaced with each change
	conns   map[*conn]struct{}
	proxies []*proxy
	wg      sync.WaitGroup
}

func newNetwork() *network {
	return &network{
		ids: map[string]int{}, faults: map[hop]Fault{}, delays: map[int]time.Duration{},
		changed: make(chan struct{}), conns: map[*conn]struct{}{},
	}
}

// introduce maps a member's ID, with which peers identify themselves, to its
// index.
func (n *network) introduce(id uint64, index int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ids[strconv.FormatUint(id, 16)] = index
}

// change changes the state, closes the connections that are now cut, and wakes
// everything that waits.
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
	case c.dialler == client:
		return n.faults[hop{client, c.callee}]
	case !known:
		return n.faultOfAll(c.callee)
	case c.stream:
		return n.faults[hop{c.callee, dialler}]
	}
	return n.faults[hop{dialler, c.callee}]
}

// faultOfAll is for the few requests between peers without a sender (versions,
// lease renewals). They get through unless no peer can reach the member.
func (n *network) faultOfAll(callee int) Fault {
	worst := Fault(0)
	for _, from := range n.ids {
		if from == callee {
			continue
		}
		f := n.faults[hop{from, callee}]
		if f == 0 {
			return 0
		}
		worst = max(worst, f)
	}
	return worst
}

// look returns the current state of a connection, and a channel that is closed
// when it changes.
func (n *network) look(c *conn) (Fault, time.Duration, <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delay := n.delay
	if c.dialler == client {
		delay = n.delays[c.callee]
	}
	return n.faultOf(c), delay, n.changed
}

// identify records which member opened a connection, and closes it if that link
// is cut.
func (n *network) identify(c *conn, peerID string, stream bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	c.peerID, c.stream = peerID, stream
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

// listen starts a proxy on port (0: any) in front of a member's address.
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

// reset closes a connection with a TCP reset instead of a regular end.
func reset(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = c.Close()
}
