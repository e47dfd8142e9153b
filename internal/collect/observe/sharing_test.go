package observe

import (
	"context"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// A caller with a short deadline gets the answers so far, and does not shorten
// the round of the others.
func TestShortDeadlineDoesNotAffectOtherCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(10*ms, 3*time.Second)
		hasty, patient := &arrival{at: ms, deadline: 500 * ms}, &arrival{at: 2 * ms, deadline: 5 * time.Second}
		l.arrive(t, &arrival{}, hasty, patient)
		if hasty.start != 10*ms || hasty.back != 501*ms {
			t.Errorf("the caller with the short deadline got the round of %v at %v", hasty.start, hasty.back)
		}
		if patient.start != 10*ms || patient.back != 3010*ms {
			t.Errorf("the other caller got the round of %v at %v", patient.start, patient.back)
		}
	})
}

// A round ends at the latest deadline of its callers.
func TestRoundEndsAtLatestCallerDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(time.Hour)
		l.arrive(t, &arrival{deadline: time.Second}, &arrival{at: 2 * time.Second, deadline: time.Second})
		wantStarts(t, l, 0, 2*time.Second)
		if l.most != 1 {
			t.Error("the first round continued although no caller was waiting")
		}
	})
}

// A caller whose deadline ends before its round can start gets the answers so far
// of the newest running round. Members that answer others must not look silent to
// it.
func TestTimedOutCallerGetsNewestPartialRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(5 * time.Second)
		hasty, third := &arrival{at: 100 * ms, deadline: 100 * ms}, &arrival{at: 600 * ms, deadline: 800 * ms}
		l.arrive(t, &arrival{}, hasty, &arrival{at: 150 * ms}, third)
		if hasty.start != 0 || hasty.back != 200*ms {
			t.Errorf("the caller that could wait until 200ms got the round of %v at %v", hasty.start, hasty.back)
		}
		if third.start != 250*ms || third.back != 1400*ms {
			t.Errorf("the third caller, which could wait until 1.4s, got the round of %v at %v", third.start, third.back)
		}
		wantStarts(t, l, 0, 250*ms) // and none for callers that have left
	})
}

// PartialRound starts no round, and returns the answers of a running one.
func TestAskingForPartialResultsStartsNoRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(time.Second)
		if _, ok := l.rounds.partial(); ok || len(l.starts) != 0 {
			t.Error("PartialRound returned a result although no round is running")
		}
		var asking sync.WaitGroup
		asking.Go(func() { l.rounds.get(t.Context()) })
		time.Sleep(500 * ms)
		if r, ok := l.rounds.partial(); !ok || !r.Start.Equal(l.begin) || len(l.starts) != 1 {
			t.Errorf("%+v, %t, after %d rounds", r, ok, len(l.starts))
		}
		asking.Wait()
	})
}

// A scrape whose client has already disconnected causes no calls.
func TestCancelledCallerDoesNotStartRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(time.Second)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if o := l.rounds.get(ctx); !o.Start.Equal(l.begin) || len(l.starts) != 0 {
			t.Errorf("it got %+v of %d rounds", o, len(l.starts))
		}
	})
}

// Close releases all callers, even those without a deadline whose round will
// never start.
func TestCloseUnblocksWaitingCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRoundLog(time.Second)
		var wg sync.WaitGroup
		for range 3 {
			wg.Go(func() { l.rounds.get(context.WithoutCancel(t.Context())) })
			synctest.Wait()
		}
		l.rounds.close()
		wg.Wait()
		l.rounds.get(t.Context())
		wantStarts(t, l, 0)
	})
}

// cost returns the calls to the members since before.
func cost(c *fake.Cluster, before map[string]int) map[string]int {
	calls := c.Calls()
	for method, n := range before {
		if calls[method] -= n; calls[method] == 0 {
			delete(calls, method)
		}
	}
	return calls
}

// In a healthy cluster, a round costs each member one Status and one read, and
// the whole cluster one member list.
func TestHealthyRoundMakesMinimalCalls(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		const rounds = 20
		f := fake.New(t, 3)
		c := newObserver(t, f.Endpoints())
		wantHealthy(t, c, 3)
		before := f.Calls()
		for range rounds {
			wantHealthy(t, c, 3)
		}
		want := map[string]int{"Maintenance/Status": 3 * rounds, "KV/Range": 3 * rounds, "Cluster/MemberList": rounds}
		if got := cost(f, before); !maps.Equal(got, want) {
			t.Errorf("%d rounds cost %v, want %v", rounds, got, want)
		}
	})
}

// Members that were found through the configured one do not cost more than that
// either.
func TestDiscoveredMembersNeedNoExtraCalls(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 5)
		c := newObserver(t, f.Endpoints()[:1])
		wantHealthy(t, c, 5)
		before := f.Calls()
		wantHealthy(t, c, 5)
		want := map[string]int{"Maintenance/Status": 5, "KV/Range": 5, "Cluster/MemberList": 1}
		if got := cost(f, before); !maps.Equal(got, want) {
			t.Errorf("a round cost %v, want %v", got, want)
		}
	})
}

// The calls of a round after an election. If all members report the new leader
// and its term, there are no additional ones. If they differ, or if the leader
// has changed but not the term, Status may have been answered before the read,
// and all members are asked again. The following round costs the same as any
// other.
func TestStatusIsRequeriedOnlyIfMembersDisagree(t *testing.T) {
	const first, again = 3, 6
	lags := func(leader, term uint64) fake.Script {
		return fake.Script{Status: func(r *pb.StatusResponse) { r.Leader, r.RaftTerm = leader, term }}
	}
	for name, test := range map[string]struct {
		change func(*fake.Cluster)
		costs  []int // Status calls per round
	}{
		"all agree": {func(f *fake.Cluster) { f.Elect(1) }, []int{first, first}},
		"one stays behind": {func(f *fake.Cluster) {
			f.Elect(1)
			f.Server(2).SetScript(lags(f.Server(0).ID, 2))
		}, []int{again + 4}}, // because two leaders, if confirmed, would be a split brain
		"a new leader, not its term": {func(f *fake.Cluster) {
			f.Elect(1)
			for _, s := range f.Servers() {
				s.SetScript(lags(f.Server(1).ID, 2))
			}
		}, []int{again}},
		"a new leader in the previous term": {func(f *fake.Cluster) {
			for _, s := range f.Servers() {
				s.SetScript(lags(f.Server(1).ID, 2))
			}
		}, []int{again, first}},
	} {
		simulate(t, name, func(t *testing.T) {
			f := fake.New(t, 3)
			c := newObserver(t, f.Endpoints())
			wantHealthy(t, c, 3)
			test.change(f)
			for round, want := range test.costs {
				before := f.Calls()
				v := judge(t, c)
				if got := cost(f, before)["Maintenance/Status"]; got != want || uint64(v.Leader.Leader) != f.Server(1).ID {
					t.Errorf("round %d: %d calls of Status, want %d; leader %v", round, got, want, v.Leader)
				}
			}
		})
	}
}

// Twenty concurrent scrapers share their rounds, and each still gets one that
// started after its request.
func TestConcurrentScrapersShareRounds(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		c := newObserver(t, f.Endpoints())
		for _, s := range f.Servers() {
			s.SetScript(fake.Script{Delay: 20 * ms})
		}
		wantHealthy(t, c, 3)
		before, rounds := f.Calls(), c.Rounds()
		var wg sync.WaitGroup
		for range 20 {
			wg.Go(func() {
				for range 10 {
					came := time.Now()
					ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
					o := c.Observe(ctx)
					cancel()
					if o.Start.Before(came) || !healthy(o.Verdict, 3) {
						t.Errorf("the caller that came at %v got the round of %v: %s", came, o.Start, summary(o.Verdict))
					}
				}
			})
		}
		wg.Wait()
		n := int(c.Rounds() - rounds)
		if n > 21 { // A caller waits for at most one round before its own.
			t.Errorf("200 scrapes of 20 scrapers took %d rounds", n)
		}
		want := map[string]int{"Maintenance/Status": 3 * n, "KV/Range": 3 * n, "Cluster/MemberList": n}
		if got := cost(f, before); !maps.Equal(got, want) {
			t.Errorf("%d rounds cost %v, want %v", n, got, want)
		}
	})
}

// Two scrapers that alternate cannot share rounds, and cost no more than one
// round each.
func TestAlternatingScrapersUseOneRoundEach(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		const turns = 10
		f := fake.New(t, 3)
		c := newObserver(t, f.Endpoints())
		wantHealthy(t, c, 3)
		before := f.Calls()
		for range turns {
			for range 2 {
				wantHealthy(t, c, 3)
			}
		}
		want := map[string]int{"Maintenance/Status": 6 * turns, "KV/Range": 6 * turns, "Cluster/MemberList": 2 * turns}
		if got := cost(f, before); !maps.Equal(got, want) {
			t.Errorf("%d scrapes cost %v, want %v", 2*turns, got, want)
		}
	})
}

// A scrape with a short timeout reports what each member has answered so far, and
// for a silent one how long it has been waiting.
func TestShortTimeoutReturnsPartialObservation(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		c := newObserver(t, f.Endpoints())
		wantHealthy(t, c, 3)
		f.Server(2).SetScript(fake.Script{Before: fake.Silent})
		ctx, cancel := context.WithTimeout(t.Context(), 300*ms)
		defer cancel()
		full := make(chan Round)
		early := make(chan Round)
		go func() { early <- c.Observe(ctx) }()
		elapse(trip)
		go func() { full <- c.Observe(context.WithoutCancel(ctx)) }()

		o := <-early
		a := o.Answers[2]
		if a.StatusFailure == nil || a.StatusFailure.Reason != cluster.ReasonTimeout || a.Read.Failure.Reason != cluster.ReasonTimeout {
			t.Fatalf("the silent member: %+v", a)
		}
		if after := a.StatusFailure.After; after != 300*ms || after != o.End.Sub(o.Start) {
			t.Errorf("it waited %v of %v", after, o.End.Sub(o.Start))
		}
		v := o.Verdict
		if v.VotersUp != cluster.Known(2) || v.HasQuorum != cluster.Known(true) {
			t.Errorf("after 300ms: %s", summary(v))
		}
		if v := (<-full).Verdict; v.VotersConfirmed != cluster.Known(2) || v.Took != silence {
			t.Errorf("the caller that could wait: %s", summary(v))
		}
	})
}
