package observe

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// resources are the resources that the process uses.
type resources struct {
	goroutines, descriptors int
	heap                    int64
}

func resourcesInUse() resources {
	return resources{goroutines: runtime.NumGoroutine(), descriptors: descriptors(), heap: heap()}
}

// descriptors returns how many file descriptors are open; 0 if the system does
// not report it.
func descriptors() int {
	open, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return 0
	}
	return len(open)
}

// heap returns the size of live heap objects, in bytes.
func heap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func (h resources) String() string {
	return fmt.Sprintf("%d goroutines, %d descriptors, %d KiB on the heap", h.goroutines, h.descriptors, h.heap>>10)
}

// eventuallyInUse waits until the process uses no more resources than before,
// allowing for a few connections that come and go. Memory takes longer: net/http
// does not stop the idle timer of a broken connection, which holds its buffers for
// another 35 seconds.
func eventuallyInUse(t *testing.T, when string, before resources, slack int) {
	t.Helper()
	var now resources
	defer func() { t.Logf("%s: %v (before: %v)", when, now, before) }()
	etcdtest.Eventually(t, 20*time.Second, "connections "+when, func() bool {
		now = resourcesInUse()
		return now.goroutines <= before.goroutines+slack && now.descriptors <= before.descriptors+slack
	})
	etcdtest.Eventually(t, time.Minute, "memory "+when, func() bool {
		now = resourcesInUse()
		return now.heap <= before.heap+8<<20 // memory that goroutines leave for reuse
	})
}

// misbehave has the different ways in which a member can fail.
var misbehave = []func(*testing.T, *fake.Server){
	func(t *testing.T, s *fake.Server) { etcdtest.OK(t, s.Wire(fake.Refuse)) },
	func(t *testing.T, s *fake.Server) { etcdtest.OK(t, s.Wire(fake.Reset)) },
	func(t *testing.T, s *fake.Server) { etcdtest.OK(t, s.Wire(fake.Hang)) },
	func(t *testing.T, s *fake.Server) {
		etcdtest.OK(t, s.Wire(fake.Serve))
		s.Tell(fake.Script{Before: fake.Silent})
	},
	func(_ *testing.T, s *fake.Server) { s.Tell(fake.Script{}) },
}

// Ten thousand rounds with members that refuse, reset, hang and return, each in
// turn, leave nothing behind. (Not parallel, because it measures the whole
// process.)
func TestNoLeaks(t *testing.T) {
	suite.Integration(t)
	const (
		clients = 67
		cycles  = 3  // through all entries of misbehave
		rounds  = 10 // per observer and entry
	)
	f := fake.New(t, 5)
	idle := resourcesInUse()
	all := make([]*Observer, clients)
	for i := range all {
		c, err := New(options(f.Endpoints(), func(o *Options) {
			o.LocalTimeout, o.LinearizableTimeout = 20*ms, 20*ms
			o.Cluster.DialTimeout = 20 * ms
		}))
		etcdtest.OK(t, err)
		all[i] = c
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
			etcdtest.OK(t, s.Wire(fake.Serve))
			s.Tell(fake.Script{})
		}
		// On a busy machine, the first ones may have closed their idle connections before the last is done.
		etcdtest.Eventually(t, 5*time.Minute, "all observers to be connected", func() bool {
			for _, c := range all {
				etcdtest.Eventually(t, time.Minute, "all members to be confirmed", func() bool { return judge(t, c).VotersConfirmed.V == 5 })
			}
			return !slices.ContainsFunc(f.Servers(), func(s *fake.Server) bool {
				open, _ := s.Connections()
				return open < clients
			})
		})
	}
	cycle()
	settled()
	warm := resourcesInUse()
	for range cycles - 1 {
		cycle()
	}
	settled()
	var sum uint64
	for _, c := range all {
		sum += c.Rounds()
	}
	if sum < 10_000 {
		t.Errorf("%d rounds", sum)
	}
	eventuallyInUse(t, "after ten thousand observations", warm, 10)
	for _, c := range all {
		c.Close()
	}
	clear(all)
	eventuallyInUse(t, "after Close", idle, 0)
}

// Closing an Observer releases everything, even while rounds and probes are
// running and members hang.
func TestCloseInTheMiddle(t *testing.T) {
	f := fake.New(t, 3)
	idle := resourcesInUse()
	for range 10 {
		f.Server(1).Tell(fake.Script{})
		f.Server(2).Tell(fake.Script{})
		c := newObserver(t, f.Endpoints())
		wantHealthy(t, c, 3)
		etcdtest.OK(t, f.Server(1).Wire(fake.Hang))
		f.Server(2).Tell(fake.Script{Before: fake.Silent})
		var wg sync.WaitGroup
		wg.Go(func() { c.Observe(context.Background()) })
		ctx, cancel := context.WithCancel(t.Context())
		c.Probe(ctx, &wg, ProbeOptions{Interval: time.Second, Samples: 100}, &samples{})
		etcdtest.Eventually(t, 10*time.Second, "probes of all", func() bool { return c.Dialer().Calls()["KV/Range"] > 9 })
		c.Close()
		cancel()
		wg.Wait()
		etcdtest.OK(t, f.Server(1).Wire(fake.Serve))
	}
	eventuallyInUse(t, "after Close in the middle", idle, 0)
}
