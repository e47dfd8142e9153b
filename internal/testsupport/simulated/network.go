package simulated

import (
	"context"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

const (
	firstPort = 20000
	// backlog is how many connections can wait to be accepted, as on Linux.
	backlog = 4096
)

// network connects listeners and clients in memory. It returns the same error types as real TCP, because
// etcd-monitor classifies failures by error type.
type network struct {
	mu        sync.Mutex // guards the fields below
	listeners map[string]*listener
	portCount uint16 // number of ports allocated so far
}

func (n *network) listen(address string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	if at.Port() == 0 {
		at = netip.AddrPortFrom(at.Addr(), firstPort+n.portCount)
		n.portCount++
	}
	addr := net.TCPAddrFromAddrPort(at)
	if n.listeners[addr.String()] != nil {
		return nil, opError("listen", addr, os.NewSyscallError("bind", syscall.EADDRINUSE))
	}

	l := &listener{network: n, addr: addr, waiting: make(chan *conn, backlog)}
	n.listeners[addr.String()] = l
	return l, nil
}

// Dial implements config.Network. It honours the dialer's Timeout, Resolver and ControlContext.
func (n *network) Dial(ctx context.Context, d *net.Dialer, network, address string) (net.Conn, error) {
	if d.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d.Timeout)
		defer cancel()
	}

	addr, err := resolve(ctx, d.Resolver, address)
	if err != nil {
		return nil, opError("dial", nil, err)
	}
	if d.ControlContext != nil {
		if err := d.ControlContext(ctx, network, addr.String(), nil); err != nil {
			return nil, opError("dial", addr, err)
		}
	}

	select {
	case <-time.After(RoundTrip):
		return n.connect(addr)
	case <-ctx.Done():
		return nil, opError("dial", addr, ctx.Err())
	}
}

// resolve parses an address. The only host name it resolves is localhost, unless the test supplies a resolver.
func resolve(ctx context.Context, resolver *net.Resolver, address string) (*net.TCPAddr, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}

	switch _, notIP := netip.ParseAddr(host); {
	case notIP == nil:
	case host == "localhost":
		host = "127.0.0.1"
	case resolver == nil:
		return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	default:
		found, err := resolver.LookupIPAddr(ctx, host)
		if err != nil {
			return nil, err
		}
		host = found[0].String()
	}

	at, err := netip.ParseAddrPort(net.JoinHostPort(host, port))
	return net.TCPAddrFromAddrPort(at), err
}

func (n *network) connect(addr *net.TCPAddr) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[addr.String()]
	if l == nil || len(l.waiting) == backlog {
		return nil, opError("dial", addr, os.NewSyscallError("connect", syscall.ECONNREFUSED))
	}

	client, server := newConns(&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: firstPort - 1}, addr)
	l.waiting <- server
	return client, nil
}

func opError(op string, addr net.Addr, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Addr: addr, Err: err}
}

type listener struct {
	network *network
	addr    *net.TCPAddr
	waiting chan *conn // closed with the listener
}

func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) Accept() (net.Conn, error) {
	if c, open := <-l.waiting; open {
		return c, nil
	}
	return nil, opError("accept", l.addr, net.ErrClosed)
}

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.network.listeners[l.addr.String()] != l {
		return opError("close", l.addr, net.ErrClosed)
	}

	delete(l.network.listeners, l.addr.String())
	close(l.waiting)
	for c := range l.waiting {
		_ = c.SetLinger(0)
		_ = c.Close()
	}
	return nil
}
