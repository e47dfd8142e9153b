package observe

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestMain(m *testing.M) {
	etcdtest.Main()

	// The first lookup creates global channels in package net, which must not belong to one
	// simulated test. After etcdtest.Main, it reaches no name server.
	_, _ = net.DefaultResolver.LookupHost(context.Background(), "etcd.invalid")
	os.Exit(m.Run())
}

// trip is how long a call to a healthy fake member takes on simulated time.
const trip = simulated.RoundTrip

// simulate runs a subtest on simulated time.
func simulate(t *testing.T, name string, f func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { simulated.Run(t, f) })
}

// newFake starts fake members with the names of real ones: m0, m1, ...
func newFake(t *testing.T, n int) *fake.Cluster {
	t.Helper()
	f := fake.New(t, n)
	for i, s := range f.Servers() {
		s.Name = fmt.Sprint("m", i)
	}
	return f
}

// scriptAll gives all members the same script.
func scriptAll(f *fake.Cluster, script fake.Script) {
	for _, s := range f.Servers() {
		s.SetScript(script)
	}
}

// newObserver returns an Observer with default options, which is closed at the end of
// the test.
func newObserver(t testing.TB, endpoints []string, alter ...func(*Options)) *Observer {
	t.Helper()
	o := options(endpoints, alter...)
	o.Cluster.Network = simulated.Network(t)
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// options returns the default options.
func options(endpoints []string, alter ...func(*Options)) Options {
	o := Options{
		Cluster: config.Cluster{Name: "test", Endpoints: endpoints, DialTimeout: 5 * time.Second, DiscoverMembers: true},
		Logger:  slog.New(slog.DiscardHandler),
		control: (&dialled{}).control,
	}
	for _, f := range alter {
		f(&o)
	}
	return o
}

// dialled records the addresses to which connections would be opened, and permits only
// those on this host. So nothing leaves it, even if the product's own checks fail.
type dialled struct {
	mu        sync.Mutex
	elsewhere []string
}

func (d *dialled) control(_ context.Context, _, address string, _ syscall.RawConn) error {
	if etcd.Loopback("http://" + address) {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.elsewhere = append(d.elsewhere, address)
	return errors.New("tests dial only this host")
}

// judge runs one round, with the time that a scrape with a timeout of 10 s
// leaves.
func judge(t testing.TB, c *Observer) cluster.Verdict {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 9500*time.Millisecond)
	defer cancel()
	return c.Observe(ctx).Verdict
}

// expect has the expected fields of a verdict by name. nil means unknown.
type expect map[string]any

// check compares a verdict with the expectation. Members are identified by their
// label: "up m0".
func (e expect) check(t *testing.T, when string, v cluster.Verdict) {
	t.Helper()
	got := facts(v)
	for name, want := range e {
		have, ok := got[name]
		if want == nil {
			if ok {
				t.Errorf("%s: %s is %v, should be unknown", when, name, have)
			}
			continue
		}
		if !ok || have != want {
			t.Errorf("%s: %s is %v (known: %v), want %v", when, name, have, ok, want)
		}
	}
	if t.Failed() {
		for _, f := range v.Failed {
			t.Logf("%s: %s (%s): %s: %s", when, f.Endpoint, f.Member, f.Failure.Reason, f.Failure.Text)
		}
	}
}

func facts(v cluster.Verdict) map[string]any {
	got := map[string]any{"cluster_up": v.Up, "ids": len(v.ClusterIDs), "members": len(v.Members)}
	if !v.HasQuorum.OK {
		got["quorum_unknown"] = string(v.QuorumUnknown)
	}
	known(got, "quorum", v.HasQuorum)
	known(got, "leader", v.HasLeader)
	known(got, "voters", v.Voters)
	known(got, "voters_up", v.VotersUp)
	known(got, "voters_confirmed", v.VotersConfirmed)
	known(got, "tolerance", v.FailureTolerance)
	known(got, "learners", v.Learners)
	known(got, "unstarted", v.Unstarted)
	known(got, "stale", v.MembershipStale)
	known(got, "claims", v.LeaderClaims)
	known(got, "split_ids", v.SplitBrain.ClusterID)
	known(got, "split_leaders", v.SplitBrain.Leaders)
	for _, m := range v.Members {
		known(got, "up "+m.Label, m.Up)
		known(got, "confirmed "+m.Label, m.Confirmed)
		known(got, "partition "+m.Label, m.Partition)
		if m.Status != nil {
			got["has_leader "+m.Label] = m.Status.Leader != 0
		}
		got["configured "+m.Label] = m.Configured
		for alarm, on := range m.Alarms {
			got[alarm+" "+m.Label] = on
		}
	}
	for _, f := range v.Failed {
		got["reason "+f.Endpoint] = string(f.Failure.Reason)
	}
	return got
}

func known[T any](to map[string]any, name string, v cluster.Opt[T]) {
	if v.OK {
		to[name] = v.V
	}
}

// healthy3 returns the expectation for a healthy cluster of three.
func healthy3() expect {
	return expect{
		"cluster_up": true, "quorum": true, "leader": true, "voters": 3, "voters_up": 3, "voters_confirmed": 3,
		"tolerance": 1, "learners": 0, "unstarted": 0, "stale": false, "claims": 1, "ids": 1,
		"split_ids": false, "split_leaders": false,
		"up m0": true, "up m1": true, "up m2": true, "partition m0": false, "partition m1": false, "partition m2": false,
	}
}

// eventuallyHealthy repeats rounds until all three voters are confirmed again.
func eventuallyHealthy(t *testing.T, c *Observer) {
	t.Helper()
	etcdtest.Eventually(t, startsWithin, "three confirmed voters", func() bool {
		return judge(t, c).VotersConfirmed == cluster.Known(3)
	})
	healthy3().check(t, "healed", judge(t, c))
}

// leaderOf returns the indexes of the leader and of the two others.
func leaderOf(t *testing.T, e *etcdtest.Cluster) (leader, a, b int) {
	t.Helper()
	l, err := e.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	return l, (l + 1) % 3, (l + 2) % 3
}

// If an election interrupts a read, the whole waiting time counts.
func TestReadLatencyIncludesElectionRetry(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		const election = 300 * time.Millisecond
		f := fake.New(t, 1)
		var reads atomic.Int32
		f.Server(0).SetScript(fake.Script{Before: func(ctx context.Context, method string) error {
			if method != "KV/Range" || reads.Add(1) > 1 {
				return nil
			}
			background.Sleep(ctx, election)
			return status.Error(codes.Unavailable, "etcdserver: leader changed")
		}})
		m := memberOf(wantHealthy(t, newObserver(t, f.Endpoints()), 1), f.Server(0).ID)
		const pause = 20 * time.Millisecond // before the read is repeated
		if want := election + pause + 3*simulated.RoundTrip; reads.Load() != 2 || m.Read.Took != want {
			t.Errorf("%d reads took %v, want 2 that took %v", reads.Load(), m.Read.Took, want)
		}
	})
}
