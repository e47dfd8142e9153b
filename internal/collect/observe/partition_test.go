package observe

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestOneWayPartitionKeepsQuorum cuts a link between members in one direction. TestFaultScenariosOnFakeCluster cuts both.
func TestOneWayPartitionKeepsQuorum(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Proxied: true})
	c := newObserver(t, e.Endpoints())
	healthy3().check(t, "healthy", judge(t, c))

	name := func(i int) string { return e.Member(i).Name() }
	l, a, _ := leaderOf(t, e)
	etcdtest.OK(t, e.CutOneWay(l, a, etcdtest.Blackhole))
	etcdtest.Eventually(t, startsWithin, "a follower that receives nothing to be suspected", func() bool {
		v := judge(t, c)
		expect{"quorum": true, "split_leaders": false, "voters": 3}.check(t, "one way cut", v)
		return facts(v)["partition "+name(a)] == true
	})
	e.Heal()
	eventuallyHealthy(t, c)

	// A member that receives from its leader but cannot send sees no problem
	// itself.
	l, a, _ = leaderOf(t, e)
	etcdtest.OK(t, e.CutOneWay(a, l, etcdtest.Blackhole))
	for range 2 {
		expect{
			"quorum": true, "voters": 3, "voters_up": 3, "voters_confirmed": 2, "tolerance": 0, "split_leaders": false,
			"confirmed " + name(a): false, "partition m0": false, "partition m1": false, "partition m2": false,
		}.check(t, "one way cut, the other way", judge(t, c))
	}
	e.Heal()
	eventuallyHealthy(t, c)
}

// TestStaleAlarmOfIsolatedMemberIsIgnored: a member that is cut off still has the alarms as they
// were. Only what confirmed members report counts.
func TestStaleAlarmOfIsolatedMemberIsIgnored(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Proxied: true, QuotaBytes: 16 << 20})
	c := newObserver(t, e.Endpoints())
	etcdtest.OK(t, e.RaiseNoSpace(t.Context()))
	expect{"NOSPACE m0": true, "NOSPACE m1": true, "NOSPACE m2": true}.check(t, "full", judge(t, c))
	_, a, _ := leaderOf(t, e)
	etcdtest.OK(t, e.Isolate(a, etcdtest.Cut))
	etcdtest.OK(t, e.DisarmNoSpace(t.Context()))
	etcdtest.Eventually(t, startsWithin, "the other follower has applied it", func() bool {
		return facts(judge(t, c))["NOSPACE m0"] == false
	})
	for range 2 {
		expect{
			"NOSPACE m0": false, "NOSPACE m1": false, "NOSPACE m2": false, "quorum": true, "confirmed " + e.Member(a).Name(): false,
		}.check(t, "disarmed while a member is cut off", judge(t, c))
	}
}

// TestIsolatedLeaderIsNotSplitBrain starts a round about every 50 ms while a
// leader is cut off, another one is elected and the first one returns. For a
// while, two members claim to be the leader, in the same term. Some observers
// have the timeout of a usual scrape, and wait for the isolated member; the
// others have 1.2 s, so that new rounds start all the time.
func TestIsolatedLeaderIsNotSplitBrain(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Proxied: true})
	l, _, _ := leaderOf(t, e)
	before := judge(t, newObserver(t, e.Endpoints())).Leader

	ctx, stop := context.WithTimeout(t.Context(), 14*time.Second)
	defer stop()
	verdicts := make(chan cluster.Verdict)
	var observers sync.WaitGroup
	for i := range 10 {
		c := newObserver(t, e.Endpoints())
		limit := 9 * time.Second
		if i > 1 {
			limit = 1200 * time.Millisecond
		}
		observers.Go(func() { observeEvery(ctx, c, 500*time.Millisecond, limit, verdicts) })
	}
	go func() { observers.Wait(); close(verdicts) }()
	etcdtest.OK(t, e.Isolate(l, etcdtest.Blackhole))
	heal := time.AfterFunc(8*time.Second, e.Heal)
	defer heal.Stop()

	looks, elected, doubled := 0, false, 0
	for v := range verdicts {
		looks++
		elected = elected || v.Leader.Leader != 0 && v.Leader != before
		if v.LeaderClaims.V > 1 {
			doubled++
		}
		if v.Up { // if no member answered in time, a split brain cannot be judged
			expect{"split_leaders": false, "split_ids": false}.check(t, "leader isolated", v)
		}
		if v.HasQuorum == cluster.Known(false) {
			t.Errorf("quorum 0 in a round of %v: an election does not mean that the quorum is lost", v.Took)
		}
	}
	t.Logf("%d rounds, %d of which saw two members that claim to lead", looks, doubled)
	if looks < 100 || !elected {
		t.Errorf("%d rounds, new leader seen: %v: the test missed the election", looks, elected)
	}
	eventuallyHealthy(t, newObserver(t, e.Endpoints()))
}

// observeEvery runs a round at every interval until ctx ends, each with at most
// limit.
func observeEvery(ctx context.Context, c *Observer, interval, limit time.Duration, to chan<- cluster.Verdict) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	var looks sync.WaitGroup
	defer looks.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			looks.Go(func() {
				look, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
				defer cancel()
				to <- c.Observe(look).Verdict
			})
		}
	}
}

// TestPeerLatencyIsNotReportedAsPartition: 200 ms between the members is slow, but nothing is wrong.
func TestPeerLatencyIsNotReportedAsPartition(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Proxied: true})
	c := newObserver(t, e.Endpoints())
	healthy3().check(t, "healthy", judge(t, c))
	etcdtest.OK(t, e.Delay(200*time.Millisecond))
	for range 10 {
		v := judge(t, c)
		expect{
			"quorum": true, "split_leaders": false, "voters_confirmed": 3, "voters_up": 3,
			"partition m0": false, "partition m1": false, "partition m2": false,
		}.check(t, "200 ms between peers", v)
	}
}
