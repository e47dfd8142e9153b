package fake

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// ConnMode is how a member handles connections.
type ConnMode int

// The connection modes. Serve is normal operation, and the others are faults.
const (
	Serve   ConnMode = iota
	Refuse           // does not listen
	Reset            // accepts, and resets immediately
	Hang             // accepts, and never sends anything
	Trickle          // responds with one byte per second
)

// port accepts connections and hands them to the gRPC or HTTP server, unless the connection mode is a fault.
// Like etcd, it serves both protocols on one address. The real listener may be closed and reopened, while the
// two per-protocol listeners stay open.
type port struct {
	t       testing.TB
	addr    string
	rpc     protocolListener
	web     protocolListener // HTTP and all TLS connections; as in etcd, its handler also serves gRPC
	closing chan struct{}
	// tls is the TLS configuration, or nil for plain text. It is atomic because it may be read while it is
	// being set: a client left over from another test, which used the same port, can connect at any time.
	tls atomic.Pointer[tls.Config]
	// frozen is nil unless the member is frozen. The channel is closed when it thaws.
	frozen atomic.Pointer[chan struct{}]

	mu         sync.Mutex // guards the fields below
	ln         net.Listener
	mode       ConnMode
	conns      map[*conn]bool
	totalConns int
	closed     bool
}

// listen opens a listener on a reserved port, so that the member can listen on the same port again later.
func listen(t testing.TB) (net.Listener, error) {
	if simulated.Network(t) == nil {
		return freeport.Listen()
	}
	return simulated.Listen(t, "127.0.0.1:0")
}

func openPort(t testing.TB) (*port, error) {
	ln, err := listen(t)
	if err != nil {
		return nil, err
	}
	p := &port{
		t: t, addr: ln.Addr().String(), closing: make(chan struct{}), ln: ln, conns: map[*conn]bool{},
	}
	p.rpc, p.web = protocolListener{p, make(chan net.Conn)}, protocolListener{p, make(chan net.Conn)}
	go p.accept(ln)
	return p, nil
}

func (p *port) accept(ln net.Listener) {
	for {
		c, err := ln.Accept()
		if err != nil {
			return // closed
		}
		p.handleConn(&conn{Conn: c, p: p})
	}
}

func (p *port) handleConn(c *conn) {
	p.mu.Lock()
	p.totalConns++
	wire := p.mode
	if p.closed || wire == Reset || wire == Refuse {
		p.mu.Unlock()
		reset(c.Conn)
		return
	}
	p.conns[c] = true
	p.mu.Unlock()
	c.trickles = wire == Trickle
	if wire == Hang {
		go c.hang()
		return
	}
	go p.dispatch(c)
}

// dispatch reads the first bytes of a connection and hands it to the gRPC or HTTP listener.
func (p *port) dispatch(c *conn) {
	p.awaitThaw()
	config := p.tls.Load()
	if config != nil {
		p.mu.Lock() // dropAll reads c.Conn concurrently
		c.Conn = tls.Server(c.Conn, config)
		p.mu.Unlock()
	}
	first := make([]byte, len(http.MethodGet))
	if _, err := io.ReadFull(c.Conn, first); err != nil {
		_ = c.Close()
		return
	}
	c.in = io.MultiReader(bytes.NewReader(first), c.Conn)
	to := p.rpc
	if config != nil || string(first) == http.MethodGet {
		to = p.web
	}
	select {
	case to.incoming <- c:
	case <-p.closing:
		_ = c.Close()
	}
}

func (p *port) setMode(w ConnMode, keepOpen bool) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if w == Refuse && p.mode != Refuse {
		_ = p.ln.Close()
	}
	if w != Refuse && p.mode == Refuse {
		ln, err := simulated.Listen(p.t, p.addr)
		if err != nil {
			return fmt.Errorf("listen again: %w", err)
		}
		p.ln = ln
		go p.accept(ln)
	}
	p.mode = w
	if !keepOpen {
		p.dropAll()
	}
	return nil
}

func (p *port) freeze() { p.frozen.CompareAndSwap(nil, new(make(chan struct{}))) }

func (p *port) thaw() {
	if thawed := p.frozen.Swap(nil); thawed != nil {
		close(*thawed)
	}
}

func (p *port) awaitThaw() {
	if thawed := p.frozen.Load(); thawed != nil {
		select {
		case <-*thawed:
		case <-p.closing:
		}
	}
}

// dropAll resets every connection. The caller holds mu.
func (p *port) dropAll() {
	for c := range p.conns {
		delete(p.conns, c)
		reset(c.Conn)
	}
}

func (p *port) shut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed {
		p.closed = true
		close(p.closing)
		_ = p.ln.Close()
		p.dropAll()
	}
}

func (p *port) count() (open, ever int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.conns), p.totalConns
}

// protocolListener is a net.Listener that receives the port's connections for one protocol.
type protocolListener struct {
	*port
	incoming chan net.Conn
}

// Accept implements net.Listener.
func (d protocolListener) Accept() (net.Conn, error) {
	select {
	case c := <-d.incoming:
		return c, nil
	case <-d.closing:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (d protocolListener) Close() error {
	d.shut()
	return nil
}

// Addr implements net.Listener.
func (d protocolListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }

// reset closes a connection with a TCP reset.
func reset(c net.Conn) {
	if t, ok := c.(interface{ SetLinger(int) error }); ok {
		_ = t.SetLinger(0)
	}
	_ = c.Close()
}

// conn is a connection that is counted while it is open.
type conn struct {
	net.Conn
	p        *port
	trickles bool
	in       io.Reader // replays the peeked bytes, then reads from Conn
}

func (c *conn) Read(b []byte) (int, error) {
	n, err := c.in.Read(b)
	c.p.awaitThaw()
	return n, err
}

// hang sends nothing until the other end gives up.
func (c *conn) hang() {
	_, _ = io.Copy(io.Discard, c.Conn)
	_ = c.Close()
}

func (c *conn) Write(b []byte) (int, error) {
	c.p.awaitThaw()
	if !c.trickles {
		return c.Conn.Write(b)
	}
	for i := range b {
		if _, err := c.Conn.Write(b[i : i+1]); err != nil {
			return i, err
		}
		select {
		case <-time.After(time.Second):
		case <-c.p.closing:
			return i + 1, net.ErrClosed
		}
	}
	return len(b), nil
}

func (c *conn) Close() error {
	c.p.mu.Lock()
	delete(c.p.conns, c)
	c.p.mu.Unlock()
	return c.Conn.Close()
}
