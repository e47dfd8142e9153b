package observe

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// whileObserved monitors the cluster while do runs, and checks every verdict with
// want. In the end, the cluster must be healthy.
func whileObserved(t *testing.T, c *Observer, when string, want func(*testing.T, cluster.Verdict), do func(context.Context)) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	verdicts := make(chan cluster.Verdict)
	go func() {
		defer close(verdicts)
		observeEvery(ctx, c, 200*time.Millisecond, 9500*time.Millisecond, verdicts)
	}()
	first := make(chan struct{})
	go func() {
		defer stop()
		do(t.Context())
		select {
		case <-first: // do can be faster than a round
		case <-time.After(startsWithin):
		}
	}()
	looks := 0
	for v := range verdicts {
		if looks++; looks == 1 {
			close(first)
		}
		want(t, v)
		if v.HasQuorum.V && v.FailureTolerance.V < 0 {
			t.Errorf("%s: tolerance %d despite a quorum", when, v.FailureTolerance.V)
		}
	}
	t.Logf("%s: %d looks", when, looks)
	if looks == 0 {
		t.Errorf("%s: there was no round", when)
	}
}

// TestMembersBehindLoadBalancerAreNeverDown: one address leads to five members, which advertise
// addresses of their own private network. That these do not answer must not count
// against any member.
func TestMembersBehindLoadBalancerAreNeverDown(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := newFake(t, 5)
		inside := map[int]string{}
		for i := range 5 {
			inside[i] = "http://" + silent(t).Addr().String() // packets are dropped on the way
			if i%2 > 0 {
				inside[i] = deadEndpoint(t)
			}
		}
		advertiseFake(f, inside)
		c := newObserver(t, []string{newBalancer(t, f.Endpoints()...).url})
		outside := expect{
			"quorum": true, "leader": true, "voters": 5, "voters_up": nil, "voters_confirmed": nil, "tolerance": nil, "stale": false,
			"members": 5, "unstarted": 0, "split_leaders": false, "split_ids": false,
		}
		judge(t, c) // tries the advertised addresses
		for turn := range 2 {
			for range 5 {
				v := judge(t, c)
				outside.check(t, "behind the load balancer", v)
				if n := countQueried(c); n != 1 {
					t.Errorf("a round queries %d endpoints, although only one has ever answered", n)
				}
				for _, m := range v.Members {
					if m.Up.OK && !m.Up.V {
						t.Errorf("%s is down", m.Label)
					}
				}
			}
			if turn == 0 { // next, another member is behind it
				st, _ := c.currentEndpoints()[0].Status(t.Context())
				f.Server(int(uint64(st.MemberID) - f.Server(0).ID)).Kill()
				etcdtest.Eventually(t, 20*time.Second, "a member answers through the load balancer", func() bool {
					v := judge(t, c)
					return v.HasQuorum.V && !v.MembershipStale.V
				})
			}
		}
	})
}

// Seven members tolerate three failures, but not four.
func TestSevenMembersTolerateThreeFailures(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := newFake(t, 7)
		c := newObserver(t, f.Endpoints()[:1])
		wantHealthy(t, c, 7)
		for dead := range 4 {
			expect{
				"quorum": true, "voters": 7, "members": 7, "voters_up": 7 - dead, "tolerance": 3 - dead,
				"split_ids": false, "split_leaders": false, "stale": false,
			}.check(t, fmt.Sprintf("%d of seven are dead", dead), judge(t, c))
			f.Server(6 - dead).Kill()
		}
		expect{"quorum": false, "voters": 7, "voters_up": 3, "voters_confirmed": 0, "split_leaders": false}.
			check(t, "four of seven are dead", judge(t, c))
	})
}

// TestSharedClientURLLeavesOtherMembersUnknown: all members advertise the same name, which is also
// the configured one. It leads to one of them, and does not show the state of the
// others.
func TestSharedClientURLLeavesOtherMembersUnknown(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		for _, s := range f.Servers() {
			s.SetScript(fake.Script{List: func(r *pb.MemberListResponse) {
				for _, m := range r.Members {
					m.ClientURLs = []string{f.Endpoints()[0]}
				}
			}})
		}
		c := newObserver(t, f.Endpoints()[:1])
		for range 3 {
			v := judge(t, c)
			expect{"quorum": true, "voters": 3, "voters_up": nil, "tolerance": nil, "up fake-0": true, "up fake-1": nil, "up fake-2": nil}.
				check(t, "one name", v)
			if len(v.Failed) > 0 || len(discoveredEndpoints(c)) > 0 {
				t.Errorf("failures %+v, learned %v", v.Failed, discoveredEndpoints(c))
			}
		}
	})
}

// TestMembersAreQueriedAtTheirUniqueURLs: each member advertises its own address and that of a load balancer, which is
// also the configured one. Each member is queried at its own.
func TestMembersAreQueriedAtTheirUniqueURLs(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		balancer := newBalancer(t, f.Endpoints()...).url
		for _, s := range f.Servers() {
			s.SetScript(fake.Script{List: func(r *pb.MemberListResponse) {
				for _, m := range r.Members {
					m.ClientURLs = append(m.ClientURLs, balancer)
				}
			}})
		}
		c := newObserver(t, []string{balancer})
		expect{"quorum": true, "voters": 3, "voters_up": 3, "tolerance": 1}.check(t, "behind the load balancer", judge(t, c))
		var used []string
		for _, m := range c.Members() {
			used = append(used, m.URL)
		}
		if slices.Sort(used); !slices.Equal(used, slices.Sorted(slices.Values(f.Endpoints()))) {
			t.Errorf("the members are queried at %q, not at %q", used, f.Endpoints())
		}
	})
}

// TestPerCallBalancerLeavesMembersUnknown: a proxy sends each call to the next member. There is a
// quorum, and no time series may alternate between members.
func TestPerCallBalancerLeavesMembersUnknown(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		var calls atomic.Uint64
		next := func(h *pb.ResponseHeader) { h.MemberId = f.Server(int(calls.Add(1) % 3)).ID }
		f.Server(0).SetScript(fake.Script{
			Status: func(r *pb.StatusResponse) { next(r.Header) },
			Range:  func(_ *pb.RangeRequest, r *pb.RangeResponse) { next(r.Header) },
		})
		c := newObserver(t, f.Endpoints()[:1], func(o *Options) { o.Cluster.DiscoverMembers = false })
		etcdtest.Eventually(t, 10*time.Second, "the proxy is recognized", func() bool {
			judge(t, c)
			return c.currentEndpoints()[0].destination().PerCall
		})
		for range 10 {
			expect{
				"quorum": true, "voters": 3, "voters_up": nil, "tolerance": nil, "members": 3, "split_leaders": false,
				"up fake-0": nil, "up fake-1": nil, "up fake-2": nil,
			}.check(t, "each call balanced", judge(t, c))
		}
	})
}

// TestObserverFollowsRestoredCluster: a cluster is restored from a snapshot under its old
// addresses, while one member of the old cluster is still running. These are two
// clusters. When that member is stopped, its silent endpoint must not keep the
// old cluster alive.
func TestObserverFollowsRestoredCluster(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{})
	etcdtest.OK(t, e.Put(t.Context(), 20, 10))
	c := newObserver(t, e.Endpoints(), func(o *Options) { o.LinearizableTimeout = cluster.MinReadWait + time.Second })
	before := judge(t, c).MainCluster
	snapshot, err := e.Snapshot(t.Context())
	etcdtest.OK(t, err)
	etcdtest.OK(t, e.Restore(t.Context(), snapshot, 0, 1))
	for range 2 {
		expect{"ids": 2, "split_ids": true, "split_leaders": false, "quorum": true, "voters": 3}.
			check(t, "two of three restored, the third still running", judge(t, c))
	}
	etcdtest.OK(t, e.Member(2).Kill())
	for range 3 {
		v := judge(t, c)
		expect{
			"ids": 1, "split_ids": false, "split_leaders": false, "quorum": true, "voters": 3, "voters_confirmed": 2,
			"tolerance": 0, "unstarted": 1, "members": 3, "up m0": true, "up m1": true,
		}.check(t, "the third was stopped", v)
		if v.MainCluster == before {
			t.Error("the verdict still describes the old cluster")
		}
	}
	// The third member joins the restored cluster as a new, empty member.
	etcdtest.OK(t, e.Rejoin(t.Context(), 2))
	eventuallyHealthy(t, c)
}

// TestObserverFollowsReplacedMember: a member is replaced by another one with the same
// name and address.
func TestObserverFollowsReplacedMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{})
	c := newObserver(t, e.Endpoints())
	healthy3().check(t, "healthy", judge(t, c))
	old := e.Member(2).ID()
	whileObserved(t, c, "replaced", func(t *testing.T, v cluster.Verdict) {
		t.Helper()
		expect{"quorum": true, "split_ids": false, "split_leaders": false, "up m0": true, "up m1": true}.check(t, "a member is replaced", v)
		if v.Voters.V < 2 || v.Voters.V > 3 {
			t.Errorf("%d voters", v.Voters.V)
		}
	}, func(ctx context.Context) { etcdtest.OK(t, e.ReplaceMember(ctx, 2)) })
	eventuallyHealthy(t, c)
	v := judge(t, c)
	if m := memberOf(v, e.Member(2).ID()); e.Member(2).ID() == old || len(v.Members) != 3 || m.Label != "m2" || !m.Configured {
		t.Errorf("the new member is %+v, one of %d", m, len(v.Members))
	}
}

// TestObserverFollowsMemberToNewAddress: a member gets another address, and nothing answers at the
// configured one any more.
func TestObserverFollowsMemberToNewAddress(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := newFake(t, 3)
		c := newObserver(t, f.Endpoints())
		healthy3().check(t, "healthy", judge(t, c))
		m2 := f.Server(2)
		for range 2 {
			m2.Kill()
			m2 = newFake(t, 3).Server(2) // It has the same IDs.
			url := m2.URL
			advertiseFake(f, map[int]string{2: url})
			eventuallyHealthy(t, c)
			for range 5 {
				v := judge(t, c)
				healthy3().check(t, "moved to "+url, v)
				if len(v.Members) != 3 || len(v.Failed) != 1 || v.Took != trip {
					t.Errorf("%d members, %v, failures %+v", len(v.Members), v.Took, v.Failed)
				}
			}
		}
		m2.Kill()
		expect{"up m2": false, "voters_up": 2, "tolerance": 0, "configured m2": false}.check(t, "killed", judge(t, c))
		f.Server(2).Restart() // at its old address
		advertiseFake(f, nil)
		eventuallyHealthy(t, c)
		if n := len(discoveredEndpoints(c)); n > 0 {
			t.Errorf("%d endpoints were learned, although all members answer at the configured ones", n)
		}
	})
}

// TestRollingRestartUnderLoadKeepsQuorum: members are restarted one after the other, with an
// election in between. The quorum is never lost.
func TestRollingRestartUnderLoadKeepsQuorum(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{})
	stop := e.StartWriters(t, 4, 256)
	defer stop()
	c := newObserver(t, e.Endpoints())
	healthy3().check(t, "healthy", judge(t, c))
	whileObserved(t, c, "rolling restart", func(t *testing.T, v cluster.Verdict) {
		t.Helper()
		expect{"quorum": true, "split_ids": false, "split_leaders": false, "voters": 3, "unstarted": 0, "members": 3}.check(t, "rolling restart", v)
	}, func(ctx context.Context) {
		for _, m := range e.Members() {
			etcdtest.OK(t, m.Stop(ctx))
			etcdtest.OK(t, m.Restart(ctx))
			_, err := e.WaitLeader(ctx)
			etcdtest.OK(t, err)
		}
	})
	eventuallyHealthy(t, c)
}

// TestHighLatencyClusterIsHealthy: three sites with a latency of 250 ms in each direction, and
// matching timeouts.
func TestHighLatencyClusterIsHealthy(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Proxied: true, HeartbeatInterval: 500 * time.Millisecond, ElectionTimeout: 5 * time.Second})
	etcdtest.OK(t, e.Delay(250*time.Millisecond))
	c := newObserver(t, e.Endpoints())
	var scrapes sync.WaitGroup
	for range 2 { // two Prometheus servers
		scrapes.Go(func() {
			for range 4 {
				healthy3().check(t, "250 ms apart", judge(t, c))
			}
		})
	}
	scrapes.Wait()
}

// TestQuorumLossIsDetectedFromLocalEndpoint: on Kubernetes the endpoint is 127.0.0.1,
// which no member advertises. A monitor that starts while the quorum is lost must
// notice by itself that the other members should be reachable from here.
func TestQuorumLossIsDetectedFromLocalEndpoint(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := newFake(t, 3)
		beside := newBalancer(t, f.Server(0).URL).url
		f.Server(1).Kill()
		f.Server(2).Kill()
		c := newObserver(t, []string{beside})
		etcdtest.Eventually(t, 30*time.Second, "the quorum is reported as lost", func() bool {
			v := judge(t, c)
			return v.HasQuorum.OK && !v.HasQuorum.V
		})
	})
}
