package etcdtest

import (
	"bytes"
	"crypto/tls"
	"net"
	"sync"
	"time"
)

// proxy forwards connections to one member, according to the state of the
// network.
type proxy struct {
	net     *network
	address string
	ln      net.Listener // nil while the port is closed; guarded by the network's lock
	target  string       // host:port
	callee  int          // index of the member behind the proxy
	dialler int          // who connects to this proxy: dialledByClient or dialledByAnyPeer
}

func (p *proxy) addr() string { return p.address }

// open starts accepting connections on ln. The caller holds the network's lock.
func (p *proxy) open(ln net.Listener) {
	p.ln = ln
	p.net.wg.Go(func() { p.serve(ln) })
}

// shut closes the proxy's listener. It does nothing if p is nil.
func (p *proxy) shut() error {
	if p == nil {
		return nil
	}
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	ln := p.ln
	if p.ln = nil; ln == nil {
		return nil
	}
	return ln.Close()
}

// reopen undoes shut.
func (p *proxy) reopen() error {
	if p == nil {
		return nil
	}
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	if p.ln != nil {
		return nil
	}

	ln, err := net.Listen("tcp", p.address)
	if err == nil {
		p.open(ln)
	}
	return err
}

func (p *proxy) serve(ln net.Listener) {
	for {
		in, err := ln.Accept()
		if err != nil {
			return // closed
		}
		p.net.wg.Go(func() { p.forward(in) })
	}
}

// forward connects to the member and copies data in both directions until both sides have finished.
func (p *proxy) forward(in net.Conn) {
	c := &conn{net: p.net, callee: p.callee, dialler: p.dialler, aborted: make(chan struct{})}
	c.abort = sync.OnceFunc(func() {
		reset(in)
		close(c.aborted)
	})
	if !p.net.track(c) {
		reset(in)
		return
	}
	defer p.net.forget(c)
	defer c.abort()
	out, err := net.Dial("tcp", p.target)
	if err != nil {
		return
	}
	defer reset(out)
	from, to := in, out
	var sniff *sniffer
	if p.dialler == dialledByAnyPeer {
		sniff = &sniffer{}
		if p.net.tls != nil { // peers identify themselves only inside the encrypted connection
			from, to = tls.Server(in, p.net.tls), tls.Client(out, p.net.tls)
		}
	}
	var wg sync.WaitGroup
	wg.Go(func() { c.copy(to, from, sniff) })
	wg.Go(func() { c.copy(from, to, nil) })
	wg.Wait()
}

// conn is one connection through a proxy. The network's lock guards peerID and
// stream, which become known with the first request.
type conn struct {
	net             *network
	callee, dialler int
	peerID          string // hex ID of the dialling member, from its request header
	isRaftStream    bool   // true for a Raft stream, whose messages flow from callee to dialler

	abort   func()        // closes the connection immediately
	aborted chan struct{} // closed by abort
}

// chunk is data in transit, with its time of arrival.
type chunk struct {
	data []byte
	at   time.Time
}

// copy forwards data from src to dst and then closes dst. Depending on the link's state, the data may be
// delayed or never delivered. If sniff is not nil, it inspects the data to identify the peer that sent it.
func (c *conn) copy(dst, src net.Conn, sniff *sniffer) {
	queue := make(chan chunk, 256) // buffers data while the link is delayed
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { c.read(src, sniff, queue) })
	for ch := range queue {
		if !c.awaitDelivery(ch.at) {
			break
		}
		if len(ch.data) == 0 { // src has reached EOF
			if half, ok := dst.(interface{ CloseWrite() error }); ok && half.CloseWrite() == nil {
				return
			}
			break
		}
		if _, err := dst.Write(ch.data); err != nil {
			break
		}
	}
	c.abort()
	reset(dst)
	reset(src)
	for range queue { // drain the queue so that read can return
	}
}

// read queues the data from src, followed by an empty chunk at EOF.
func (c *conn) read(src net.Conn, sniff *sniffer, queue chan<- chunk) {
	defer close(queue)
	buf := make([]byte, 32<<10)
	for {
		n, err := src.Read(buf)
		if n > 0 {
			if sniff.feed(buf[:n]) {
				c.net.identify(c, sniff.senderID, sniff.isRaftStream)
			}
			queue <- chunk{bytes.Clone(buf[:n]), time.Now()}
		}
		if err != nil {
			queue <- chunk{nil, time.Now()}
			return
		}
	}
}

// awaitDelivery blocks until data that arrived at the given time may be delivered. It returns false if the
// connection is cut or closed first.
func (c *conn) awaitDelivery(at time.Time) bool {
	for {
		fault, delay, changed := c.net.linkState(c)
		wait := time.Until(at.Add(delay))
		var due <-chan time.Time
		switch {
		case fault == Cut:
			return false
		case fault == Blackhole:
		case wait <= 0:
			return true
		default:
			due = time.After(wait)
		}
		select {
		case <-due:
		case <-changed:
		case <-c.aborted:
			return false
		}
	}
}
