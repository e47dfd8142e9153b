package observe

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// probed identifies a kind of sample from a member.
type probed struct {
	member cluster.ID
	op     string
}

// samples keeps all samples.
type samples struct {
	mu        sync.Mutex                  // guards the fields below
	at        map[probed][]time.Time      // of each request that was answered
	failed    map[probed][]cluster.Reason // of each probe
	latencies map[probed][]time.Duration  // of each probe
}

func (s *samples) Probed(r ProbeResult) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.at == nil {
		s.at = map[probed][]time.Time{}
		s.failed = map[probed][]cluster.Reason{}
		s.latencies = map[probed][]time.Duration{}
	}

	key := probed{r.Member, r.Op}
	s.latencies[key] = append(s.latencies[key], r.Latencies...)
	if r.Failure == "" {
		s.at[key] = append(s.at[key], r.Ended.Add(-r.Took))
		return
	}
	for range r.Latencies {
		s.failed[key] = append(s.failed[key], r.Failure)
	}
}

func (q *probeQueue) isBusy() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.busy
}

func (s *samples) times(m *etcdtest.Member, op string) []time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.at[probed{cluster.ID(m.ID()), op}])
}

// total returns the number of samples of that kind, and of all failures.
func (s *samples) total(op string) (taken, failed int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for p, at := range s.at {
		if p.op == op {
			taken += len(at)
		}
	}
	for _, reasons := range s.failed {
		failed += len(reasons)
	}
	return taken, failed
}

// probe runs the probes of an observer that has found its members, until stop is
// called or the test ends.
func probe(t *testing.T, c *Observer, o ProbeOptions) (s *samples, stop func()) {
	t.Helper()
	s = &samples{}
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	c.Probe(ctx, &wg, o, s.Probed)
	stop = func() {
		cancel()
		wg.Wait()
	}
	t.Cleanup(stop)
	return s, stop
}

// Ten samples in two seconds, so 200 ms between two of the same kind and member.
var often = ProbeOptions{Interval: 2 * time.Second, Samples: 10, Key: "/etcd-monitor/probe/test"}

const slot = 200 * ms

// This test checks the load that probes put on real members and the data that they leave behind.
// TestProbesFollowTheirSchedule checks their timing.
func TestProbesStayWithinBudgetOnRealEtcd(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{})
	t.Run("budget", func(t *testing.T) { probeBudget(t, e) })
	t.Run("write", func(t *testing.T) { writeProbe(t, e) })
}

// probeBudget: each member gets at most one read of each kind per slot, and
// nothing is written.
func probeBudget(t *testing.T, e *etcdtest.Cluster) {
	const turns = 20
	c := newObserver(t, e.Endpoints())
	wantHealthy(t, c, 3)
	state := stateOf(t, e)
	handled, before := e.HandledCalls(t, "Range"), c.Dialer().Calls()
	began := time.Now()
	// The probes halt between two turns. Stopping them would cancel reads that were counted.
	var enough, halted atomic.Bool
	o := often
	o.IntervalFactor = func() float64 {
		if enough.Load() {
			halted.Store(true)
			<-t.Context().Done()
		}
		return 1
	}
	s, _ := probe(t, c, o)
	etcdtest.Eventually(t, startsWithin, "twenty samples of each kind and member", func() bool {
		for _, m := range e.Members() {
			for _, op := range []string{OpReadLinearizable, OpReadSerializable} {
				if len(s.times(m, op)) < turns {
					return false
				}
			}
		}
		return true
	})
	enough.Store(true)
	etcdtest.Eventually(t, startsWithin, "the end of the last probes", func() bool {
		return halted.Load() && !slices.ContainsFunc(c.memberEndpoints(), func(e *endpoint) bool {
			return e.queues.serializable.isBusy() || e.queues.linearizable.isBusy()
		})
	})
	took := time.Since(began)

	sent := c.Dialer().Calls()
	serializable, failed := s.total(OpReadSerializable)
	linearizable, _ := s.total(OpReadLinearizable)
	if n := int(sent["KV/Range"] - before["KV/Range"]); n != serializable+linearizable || failed != 0 {
		t.Errorf("%d reads were sent for %d and %d samples, %d failed", n, serializable, linearizable, failed)
	}
	delete(sent, "KV/Range")
	delete(before, "KV/Range")
	if !maps.Equal(sent, before) {
		t.Errorf("probes called %v, before it was %v", sent, before)
	}
	if n := int(e.HandledCalls(t, "Range") - handled); n != serializable+linearizable {
		t.Errorf("etcd handled %d reads for %d and %d samples", n, serializable, linearizable)
	}
	for _, m := range e.Members() {
		for _, op := range []string{OpReadLinearizable, OpReadSerializable} {
			at := s.times(m, op)
			if most := int(took/slot) + 1; len(at) > most {
				t.Errorf("%s: %d samples of %s in %v, want at most %d", m.Name(), len(at), op, took, most)
			}
		}
	}
	if after := stateOf(t, e); after != state {
		t.Errorf("probes that only read changed %+v to %+v", state, after)
	}
}

// state has the values that a write changes.
type state struct {
	committed float64
	revision  int64
	leases    int
}

func stateOf(t *testing.T, e *etcdtest.Cluster) state {
	t.Helper()
	root := e.Client(t)
	got, err := root.Get(t.Context(), "x")
	etcdtest.OK(t, err)
	leases, err := root.Leases(t.Context())
	etcdtest.OK(t, err)
	return state{e.CommittedProposals(t), got.Header.Revision, len(leases.Leases)}
}

// writeProbe: the budget of writes is for the whole cluster. A single key is
// written, under a lease, and both are removed at the end.
func writeProbe(t *testing.T, e *etcdtest.Cluster) {
	const writes = 20
	root := e.Client(t)
	before := stateOf(t, e)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	events := root.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(before.revision+1))

	c := newObserver(t, e.Endpoints())
	wantHealthy(t, c, 3)
	began := time.Now()
	o := often
	o.Write = true
	s, stop := probe(t, c, o)
	etcdtest.Eventually(t, startsWithin, "twenty writes", func() bool {
		n, _ := s.total(OpWrite)
		return n >= writes
	})
	if leases := stateOf(t, e).leases; leases != before.leases+1 {
		t.Errorf("%d leases while it writes, %d before", leases, before.leases)
	}
	stop()
	taken, failed := s.total(OpWrite)
	if most := int(time.Since(began)/slot) + 1; taken > most || failed != 0 {
		t.Errorf("%d writes, want at most %d; %d probes failed", taken, most, failed)
	}
	for _, m := range e.Members() {
		if n := len(s.times(m, OpWrite)); n < taken/3-1 || n > taken/3+1 {
			t.Errorf("%d of %d writes went through %s", n, taken, m.Name())
		}
	}
	wantOneKey(t, events, taken)
	if after := stateOf(t, e); after.leases != before.leases {
		t.Errorf("%d leases are left", after.leases-before.leases)
	}
	rpcs := c.Dialer().Calls()
	if rpcs["Lease/LeaseGrant"] != 1 || rpcs["Lease/LeaseRevoke"] != 1 || rpcs["KV/Put"] < uint64(taken) {
		t.Errorf("calls were %v", rpcs)
	}
}

// wantOneKey checks everything that was written: the probe's key, that many
// times, and then its deletion.
func wantOneKey(t *testing.T, events clientv3.WatchChan, writes int) {
	t.Helper()
	puts := 0
	for {
		select {
		case resp, ok := <-events:
			if !ok || resp.Err() != nil {
				t.Fatalf("watch: %v", resp.Err())
			}
			for _, ev := range resp.Events {
				if string(ev.Kv.Key) != often.Key || ev.IsCreate() && ev.Kv.Lease == 0 {
					t.Errorf("%s of %q under lease %d", ev.Type, ev.Kv.Key, ev.Kv.Lease)
				}
				if ev.Type == clientv3.EventTypePut {
					puts++
					continue
				}
				if puts < writes || puts > writes+1 { // the last write may have been cancelled
					t.Errorf("%d writes for %d samples", puts, writes)
				}
				return
			}
		case <-time.After(startsWithin):
			t.Fatal("the key is not deleted")
		}
	}
}
