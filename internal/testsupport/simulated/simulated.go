// Package simulated runs a test on simulated time, with a network in memory.
//
// The clock of testing/synctest moves only while every goroutine waits. So a busy machine cannot
// change a duration, and a test can keep the default timeouts and compare times with ==.
//
//	simulated.Run(t, func(t *testing.T) {
//		members := fake.New(t, 3) // They listen in memory.
//		c := config.Cluster{Endpoints: members.Endpoints(), Network: simulated.Network(t)}
//
// Waiting for a mutex, a real socket or a process does not count as waiting, and stops the clock.
package simulated

import (
	"context"
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// RoundTrip is the simulated network round-trip time, which is also how long it takes to connect. It is
// non-zero so that an effect never has the same timestamp as its cause.
const RoundTrip = time.Millisecond

// networks maps each test that is inside Run to its network.
var networks sync.Map

// Run runs f in simulated time, which begins on 1 January 2000. All goroutines that f starts must have exited
// by the end of its cleanup. f must not call t.Run or t.Parallel.
func Run(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		networks.Store(t, &network{listeners: map[string]*listener{}})
		t.Cleanup(func() {
			time.Sleep(RoundTrip) // Let the last connections close before the clock stops.
			networks.Delete(t)
		})
		f(t)
	})
}

// Network returns the test's in-memory network. Outside [Run] it returns nil, which means the real network.
func Network(t testing.TB) config.Network {
	if n, ok := networks.Load(t); ok {
		return n.(*network)
	}
	return nil
}

// Listen listens on the network of the test, at an IP address and a port. Port 0 means a free one.
func Listen(t testing.TB, address string) (net.Listener, error) {
	if n, ok := Network(t).(*network); ok {
		return n.listen(address)
	}
	return net.Listen("tcp", address)
}

// Dial connects to a host and port on the network of the test.
func Dial(t testing.TB, address string) (net.Conn, error) {
	if n := Network(t); n != nil {
		return n.Dial(t.Context(), &net.Dialer{}, "tcp", address)
	}
	return (&net.Dialer{}).DialContext(t.Context(), "tcp", address)
}

// Client returns an HTTP client for the network of the test.
func Client(t testing.TB) *http.Client {
	transport := &http.Transport{}
	if n := Network(t); n != nil {
		transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			return n.Dial(ctx, &net.Dialer{}, network, address)
		}
	}

	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}
