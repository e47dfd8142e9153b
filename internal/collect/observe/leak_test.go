package observe

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// resources are the resources that the process uses.
type resources struct {
	goroutines, connections int
	heap                    int64
}

// countedNetwork counts the connections that observers have not closed.
type countedNetwork struct {
	config.Network

	open atomic.Int64
}

func (n *countedNetwork) Dial(ctx context.Context, d *net.Dialer, network, address string) (net.Conn, error) {
	conn, err := n.Network.Dial(ctx, d, network, address)
	if err != nil {
		return nil, err
	}
	n.open.Add(1)
	return &countedConn{Conn: conn, closed: sync.OnceFunc(func() { n.open.Add(-1) })}, nil
}

type countedConn struct {
	net.Conn

	closed func()
}

func (c *countedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

// observer returns an Observer that the caller closes. A clean-up function would keep its memory.
func (n *countedNetwork) observer(t *testing.T, f *fake.Cluster) *Observer {
	t.Helper()
	c, err := New(options(f.Endpoints(), func(o *Options) { o.Cluster.Network = n }))
	etcdtest.OK(t, err)
	return c
}

func (n *countedNetwork) inUse() resources {
	elapse(time.Second) // The members notice closed connections.
	return resources{heap: heap(), goroutines: runtime.NumGoroutine(), connections: int(n.open.Load())}
}

// heap returns the size of live heap objects, in bytes.
func heap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func (h resources) String() string {
	return fmt.Sprintf("%d goroutines, %d connections, %d KiB on the heap", h.goroutines, h.connections, h.heap>>10)
}

// wantInUse checks that the process uses no more resources than before. Memory takes
// longer: net/http does not stop the idle timer of a broken connection, which holds
// its buffers for another 35 seconds.
func (n *countedNetwork) wantInUse(t *testing.T, when string, before resources) {
	t.Helper()
	now := n.inUse()
	elapse(35 * time.Second)
	now.heap = heap()

	// The runtime runs finalizers in goroutines, and keeps memory for reuse. If one of our
	// goroutines never ends, simulated.Run fails.
	if now.connections != before.connections || now.goroutines > before.goroutines+3 || now.heap > before.heap+8<<20 {
		t.Errorf("%s: %v, before: %v", when, now, before)
	}
}

// misbehave has the different ways in which a member can fail.
var misbehave = []func(*testing.T, *fake.Server){
	func(t *testing.T, s *fake.Server) { etcdtest.OK(t, s.SetConnMode(fake.Refuse)) },
	func(t *testing.T, s *fake.Server) { etcdtest.OK(t, s.SetConnMode(fake.Reset)) },
	func(t *testing.T, s *fake.Server) { etcdtest.OK(t, s.SetConnMode(fake.Hang)) },
	func(t *testing.T, s *fake.Server) {
		etcdtest.OK(t, s.SetConnMode(fake.Serve))
		s.SetScript(fake.Script{Before: fake.Silent})
	},
	func(_ *testing.T, s *fake.Server) { s.SetScript(fake.Script{}) },
}

// Ten thousand rounds with members that refuse, reset, hang and return, each in
// turn, leave nothing behind. (Not parallel, because it measures the whole
// process.)
func TestNoLeaksInManyRounds(t *testing.T) {
	suite.Rules(t)
	simulated.Run(t, func(t *testing.T) { noLeaks(t, 67, 10) })
}

func TestNoLeaksInFewRounds(t *testing.T) {
	simulated.Run(t, func(t *testing.T) { noLeaks(t, 2, 2) })
}

// noLeaks lets each observer run that many rounds per cycle and entry of misbehave.
func noLeaks(t *testing.T, clients, rounds int) {
	const cycles = 3 // through all entries of misbehave
	f := fake.New(t, 5)
	network := &countedNetwork{Network: simulated.Network(t)}
	idle := network.inUse()
	all := make([]*Observer, clients)
	for i := range all {
		all[i] = network.observer(t, f)
	}
	observe := func() {
		var wg sync.WaitGroup
		for _, c := range all {
			wg.Go(func() {
				for range rounds {
					if v := judge(t, c); len(v.Members) == 0 && v.Up {
						t.Errorf("a round without members: %s", summary(v))
					}
				}
			})
		}
		wg.Wait()
	}
	cycle := func() {
		for n := range misbehave {
			for i, s := range f.Servers()[1:] {
				misbehave[(n+i)%len(misbehave)](t, s)
			}
			observe()
		}
	}
	// settled waits until each observer is connected to all members. Before that,
	// the number of connections keeps changing.
	settled := func() {
		for _, s := range f.Servers() {
			etcdtest.OK(t, s.SetConnMode(fake.Serve))
			s.SetScript(fake.Script{})
		}
		for _, c := range all {
			wantHealthy(t, c, 5)
		}
	}
	cycle()
	settled()
	warm := network.inUse()
	for range cycles - 1 {
		cycle()
	}
	settled()
	var sum uint64
	for _, c := range all {
		sum += c.Rounds()
	}
	if sum < uint64(clients*rounds*cycles*len(misbehave)) {
		t.Errorf("%d rounds", sum)
	}
	network.wantInUse(t, "after all rounds", warm)
	for _, c := range all {
		c.Close()
	}
	clear(all)
	network.wantInUse(t, "after Close", idle)
}

// Closing an Observer releases everything, even while rounds and probes are
// running and members hang.
func TestCloseDuringRoundReleasesResources(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		network := &countedNetwork{Network: simulated.Network(t)}
		idle := network.inUse()
		for range 10 {
			f.Server(1).SetScript(fake.Script{})
			f.Server(2).SetScript(fake.Script{})
			c := network.observer(t, f)
			wantHealthy(t, c, 3)
			etcdtest.OK(t, f.Server(1).SetConnMode(fake.Hang))
			f.Server(2).SetScript(fake.Script{Before: fake.Silent})
			var wg sync.WaitGroup
			wg.Go(func() { c.Observe(context.Background()) })
			ctx, cancel := context.WithCancel(t.Context())
			c.Probe(ctx, &wg, ProbeOptions{Interval: time.Second, Samples: 100}, new(samples).Probed)
			etcdtest.Eventually(t, 10*time.Second, "probes of all", func() bool { return c.Dialer().Calls()["KV/Range"] > 9 })
			wantTakes(t, 0, func() {
				c.Close()
				cancel()
				wg.Wait()
			})
			etcdtest.OK(t, f.Server(1).SetConnMode(fake.Serve))
		}
		network.wantInUse(t, "after Close in the middle", idle)
	})
}
