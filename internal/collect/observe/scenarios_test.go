package observe

import (
	"cmp"
	"context"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// A scenario is what happens to a healthy cluster, and what the rounds must then show. Members are
// named by their roles, see stage.index.
type scenario struct {
	name       string
	learners   int
	configured string        // the only member with a configured endpoint; all if empty
	scrape     time.Duration // the time that a round gets; 9.5 s if 0

	dead, frozen, isolated string
	noSpace                bool

	want   expect        // of the very first round
	took   time.Duration // by that round, on simulated time
	next   expect        // of the second round
	cold   expect        // of an observer that starts now
	repair expect        // of each round right after the faults end
}

const (
	// redial is how long a call takes to find its connection reset, and a new one refused.
	redial = trip/2 + trip
	// silence is how long a round waits for a member that answers nothing.
	silence = 2050 * ms
	// noQuorum is how long a round waits for a read, after which it asks for the status again.
	noQuorum = 5*time.Second + trip
)

var scenarios = []scenario{
	{name: "healthy", want: healthy3(), took: trip, cold: healthy3()},
	{
		name: "follower dead", dead: "A", took: redial,
		want: expect{
			"quorum": true, "voters": 3, "voters_up": 2, "voters_confirmed": 2, "tolerance": 0, "stale": false,
			"up A": false, "confirmed A": false, "partition A": nil, "split_leaders": false,
		},
		next: expect{"reason A": "refused"}, // The first round may use the connection while it breaks.
	},
	{
		// The election ends the reads. They are repeated after a pause, and then so is Status.
		name: "leader dead", dead: "L", took: fake.ElectionTimeout + trip/2 + 20*ms + 2*trip,
		want: expect{
			"quorum": true, "leader": true, "voters_up": 2, "voters_confirmed": 2, "tolerance": 0, "up L": false,
			"split_leaders": false, "claims": 1,
		},
	},
	{
		name: "follower frozen", frozen: "B", took: silence,
		want: expect{
			"quorum": true, "voters_up": 2, "tolerance": 0, "up B": false, "partition B": nil, "reason B": "timeout",
			"split_leaders": false,
		},
	},
	{
		name: "leader frozen", frozen: "L", took: silence + trip,
		want: expect{
			"quorum": true, "leader": true, "voters_up": 2, "tolerance": 0, "up L": false, "split_leaders": false, "claims": 1,
		},
		// A real member still claims to be the leader, and that claim must be ignored.
		repair: expect{"quorum": true, "split_leaders": false, "partition A": false, "partition B": false},
	},
	{
		name: "follower isolated", isolated: "A", took: noQuorum,
		want: expect{
			"quorum": true, "leader": true, "voters_up": 3, "voters_confirmed": 2, "tolerance": 0, "split_leaders": false,
			"up A": true, "confirmed A": false, "has_leader A": false, "partition A": true, "partition B": false,
		},
	},
	{
		name: "leader isolated", isolated: "L", took: noQuorum,
		want: expect{
			"quorum": true, "leader": true, "voters_up": 3, "voters_confirmed": 2, "tolerance": 0, "split_leaders": false,
			"confirmed L": false, "has_leader L": false, "has_leader A": true, "partition L": true, "partition A": false,
		},
	},
	{
		name: "all isolated", isolated: "L A B", took: noQuorum,
		want: expect{
			"quorum": false, "leader": false, "voters": 3, "voters_up": 3, "voters_confirmed": 0, "tolerance": -2, "stale": true,
			"partition L": true, "partition A": true, "partition B": true, "split_leaders": false,
		},
	},
	{
		// When the round begins, the survivor still claims to be the leader.
		name: "quorum lost", configured: "L", dead: "A B", took: noQuorum,
		want: expect{"quorum": false, "leader": false, "voters": 3, "voters_up": 1, "tolerance": -2, "has_leader L": false},
	},
	{
		name: "one frozen and one dead", frozen: "A", dead: "B", took: noQuorum,
		want: expect{
			"cluster_up": true, "quorum": false, "leader": false, "voters": 3, "voters_up": 1, "voters_confirmed": 0,
			"tolerance": -2, "stale": true, "up L": true, "partition L": false, "split_ids": false, "split_leaders": false,
		},
	},
	{
		// The member that would be asked for the list is dead too, and reads take longer than the scrape waits.
		name: "quorum lost in a short scrape", configured: "L", dead: "L A", scrape: 3500 * ms, took: 3500 * ms,
		want: expect{"quorum": false, "voters": 3, "voters_up": 1, "tolerance": -2},
		next: expect{"quorum": false, "voters": 3, "voters_up": 1, "tolerance": -2},
	},
	{
		name: "all dead", configured: "L", dead: "L A B", took: redial + trip, // The others are asked for the list, too.
		want: expect{
			"cluster_up": false, "quorum": nil, "quorum_unknown": "no_answer", "leader": nil, "voters": nil, "tolerance": nil,
			"claims": nil, "split_ids": nil, "split_leaders": nil, "up L": false, "up A": false, "up B": false, "ids": 0,
		},
		cold: expect{"cluster_up": false, "quorum": nil, "quorum_unknown": "no_answer", "voters": nil, "members": 0},
	},
	{
		name: "learner and a dead follower", learners: 1, dead: "A", took: redial,
		want: expect{
			"quorum": true, "voters": 3, "voters_up": 2, "learners": 1, "members": 4, "tolerance": 0,
			"up m3": true, "confirmed m3": nil, "partition m3": nil,
		},
	},
	{
		name: "NOSPACE", noSpace: true, took: trip,
		want: expect{
			"quorum": true, "voters_confirmed": 3,
			"NOSPACE L": true, "NOSPACE A": true, "NOSPACE B": true, "CORRUPT L": false, "CORRUPT B": false,
		},
	},
	{
		name: "NOSPACE without a quorum", noSpace: true, dead: "A B", took: noQuorum,
		want: expect{
			"quorum": false, "NOSPACE L": true, "NOSPACE A": true, "NOSPACE B": true, "CORRUPT L": false, "CORRUPT B": false,
		},
	},
}

func TestFaultScenariosOnFakeCluster(t *testing.T) {
	for _, s := range scenarios {
		simulate(t, s.name, func(t *testing.T) {
			if took := s.play(t, fakeStage(t, s)); took != s.took {
				t.Errorf("the round took %v, want %v", took, s.took)
			}
		})
	}
}

// Real etcd meets the same expectations, so tests may rely on the faults of the fake.
func TestFaultScenariosOnRealEtcd(t *testing.T) {
	suite.Integration(t)
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.play(t, realStage(t, s))
		})
	}
}

// play checks the cluster before, with and after the faults. It returns how long the first round
// with them took.
func (s scenario) play(t *testing.T, on stage) time.Duration {
	endpoints := on.endpoints
	on.each(s.configured, func(i int) { endpoints = endpoints[i : i+1] })
	c := newObserver(t, endpoints)
	well := healthy3()
	well["learners"] = s.learners

	v := wantHealthy(t, c, 3)
	well.check(t, "before", v)
	if got := v.Members[0].Status.Quota; got != cluster.Known(float64(quota)) {
		t.Errorf("the quota is %v, want %d", got, quota)
	}

	if s.noSpace {
		on.raiseNoSpace()
	}
	on.each(s.frozen, on.freeze)
	on.each(s.dead, on.kill)
	on.each(s.isolated, on.isolate)

	round := func(when string, c *Observer, want expect) {
		if want == nil {
			return
		}
		ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(s.scrape, 9500*ms))
		defer cancel()
		on.resolveRoles(want).check(t, when, c.Observe(ctx).Verdict)
	}
	began := time.Now()
	round("first round", c, s.want)
	took := time.Since(began)
	round("second round", c, s.next)
	round("new observer", newObserver(t, on.endpoints), s.cold)

	on.heal()
	on.each(s.frozen, on.thaw)
	on.each(s.dead, on.restart)
	for range 20 {
		round("right after the repair", c, s.repair)
	}
	etcdtest.Eventually(t, startsWithin, "a healthy cluster", func() bool { return healthy(judge(t, c), 3) })
	well.check(t, "afterwards", judge(t, c))
	return took
}
