package simulated

import (
	"context"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Routes is a config.Network on which a test decides where each URL leads, as DNS records, tunnels and
// load balancers do. A URL without a route leads to its own address. Routes also works outside [Run].
type Routes struct {
	below config.Network // nil for the real network

	mu      sync.Mutex // guards the fields below, whose keys are addresses
	targets map[string][]string
	dials   map[string]int
	opened  map[string][]net.Conn
}

// NewRoutes returns the test's network, without any routes.
func NewRoutes(t testing.TB) *Routes {
	return &Routes{below: Network(t), targets: map[string][]string{}, dials: map[string]int{}, opened: map[string][]net.Conn{}}
}

// Point makes new connections to the URL lead to the target URLs in turn. Without targets, the name does not
// resolve. Open connections stay where they are.
func (r *Routes) Point(url string, targets ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.targets[addressOf(url)] = targets
}

// Disconnect closes all connections that were opened to the URL.
func (r *Routes) Disconnect(url string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.opened[addressOf(url)] {
		_ = c.Close() // Most of them are closed already.
	}
	delete(r.opened, addressOf(url))
}

// Dial implements config.Network.
func (r *Routes) Dial(ctx context.Context, d *net.Dialer, network, address string) (net.Conn, error) {
	target, err := r.next(address)
	if err != nil {
		return nil, err
	}

	var c net.Conn
	if r.below == nil {
		c, err = d.DialContext(ctx, network, target)
	} else {
		c, err = r.below.Dial(ctx, d, network, target)
	}
	if err != nil {
		return nil, err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.opened[address] = append(r.opened[address], c)
	return c, nil
}

// next returns where the next connection to the address leads.
func (r *Routes) next(address string) (string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	targets, routed := r.targets[address]
	if !routed {
		return address, nil
	}
	if len(targets) == 0 {
		return "", opError("dial", nil, &net.DNSError{Err: "no such host", Name: address, IsNotFound: true})
	}

	r.dials[address]++
	return addressOf(targets[r.dials[address]%len(targets)]), nil
}

func addressOf(url string) string {
	_, address, _ := strings.Cut(url, "://")
	return address
}
