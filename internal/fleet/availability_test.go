package fleet

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// accident is something that happens to three members, and what clients make of it.
type accident struct {
	name        string
	begin, end  func(c *fake.Cluster)
	cause       cluster.Availability // "" if clients can still write
	first, last store.EventType      // the events that mark the outage
}

func onServers(f func(*fake.Server), indexes ...int) func(*fake.Cluster) {
	return func(c *fake.Cluster) {
		for _, i := range indexes {
			f(c.Server(i))
		}
	}
}

var accidents = []accident{
	{name: "one killed", begin: onServers((*fake.Server).Kill, 0), end: onServers((*fake.Server).Restart, 0)},
	{name: "one frozen", begin: onServers((*fake.Server).Freeze, 1), end: onServers((*fake.Server).Thaw, 1)},
	{name: "one cut off", begin: onServers((*fake.Server).Isolate, 2), end: (*fake.Cluster).Heal},
	{
		name: "two killed", begin: onServers((*fake.Server).Kill, 0, 1), end: onServers((*fake.Server).Restart, 0, 1),
		cause: cluster.NoQuorum, first: store.QuorumLost, last: store.QuorumRestored,
	},
	{
		name: "two frozen", begin: onServers((*fake.Server).Freeze, 1, 2), end: onServers((*fake.Server).Thaw, 1, 2),
		cause: cluster.NoQuorum, first: store.QuorumLost, last: store.QuorumRestored,
	},
	{
		name: "two cut off", begin: onServers((*fake.Server).Isolate, 0, 2), end: (*fake.Cluster).Heal,
		cause: cluster.NoQuorum, first: store.QuorumLost, last: store.QuorumRestored,
	},
	{
		name: "all killed", begin: onServers((*fake.Server).Kill, 0, 1, 2), end: onServers((*fake.Server).Restart, 0, 1, 2),
		cause: cluster.Unreachable, first: store.ClusterUnreachable, last: store.ClusterReachable,
	},
	{
		name: "all frozen", begin: onServers((*fake.Server).Freeze, 0, 1, 2), end: onServers((*fake.Server).Thaw, 0, 1, 2),
		cause: cluster.Unreachable, first: store.ClusterUnreachable, last: store.ClusterReachable,
	},
	{
		name: "full", begin: func(c *fake.Cluster) { c.SetNoSpace(true) }, end: func(c *fake.Cluster) { c.SetNoSpace(false) },
		cause: cluster.NoSpaceAlarm, first: store.AlarmRaised, last: store.AlarmCleared,
	},
}

// viewEvery queries the cluster as Prometheus or an open page does, until the test ends.
func (s *scheduleRig) viewEvery(interval, timeout time.Duration) {
	ctx := s.t.Context()
	s.Fleet.work.Go(func() {
		for ticks := time.Tick(interval); ctx.Err() == nil; {
			limited, cancel := context.WithTimeout(ctx, timeout)
			s.Views(limited)
			cancel()
			select {
			case <-ticks:
			case <-ctx.Done():
			}
		}
	})
}

func (s *scheduleRig) availabilitySince(from time.Time) store.Availability {
	periods, err := s.Periods("c")
	etcdtest.OK(s.t, err)
	return store.AvailabilityOf(nil, periods, from, time.Now())
}

func TestOutagesAndTheirEventsAreDatedWhenTheyHappened(t *testing.T) {
	viewers := []struct{ interval, timeout time.Duration }{
		{interval: time.Hour, timeout: roundTimeout},
		{interval: 15 * time.Second, timeout: roundTimeout},
		{interval: 2 * time.Second, timeout: roundTimeout},
		{interval: 5 * time.Second, timeout: time.Second},
	}
	for seed, viewer := range viewers {
		t.Run(fmt.Sprint(viewer), func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				random := rand.New(rand.NewPCG(uint64(seed), 0))
				about := func(d time.Duration) time.Duration { return d + time.Duration(random.Int64N(int64(d))) }
				s := newScheduleRig(t, 3, false)
				s.viewEvery(viewer.interval, viewer.timeout)

				began, lost := time.Now(), time.Duration(0)
				for _, length := range []time.Duration{5 * time.Second, 20 * time.Second} {
					for _, a := range accidents {
						time.Sleep(about(5 * time.Second))
						truth := cluster.Period{From: time.Now(), Status: a.cause}
						a.begin(s.members)
						if a.cause == cluster.NoSpaceAlarm {
							time.Sleep(15 * time.Second) // A shorter alarm may fall between two rounds.
						}
						time.Sleep(about(length))
						a.end(s.members)
						truth.To = time.Now()
						for !slices.ContainsFunc(s.members.Servers(), (*fake.Server).Healthy) { // until the election is over
							time.Sleep(10 * time.Millisecond)
						}
						if a.cause != "" {
							lost += time.Since(truth.From)
						}

						time.Sleep(15 * time.Second)
						s.checkOutage(&a, truth)
					}
				}

				sum := s.availabilitySince(began)
				want := 1 - float64(lost)/float64(sum.To.Sub(began))
				if got := sum.Ratio().Or(0); got < want-0.01 || got > want+0.01 || sum.Unobserved > 0 {
					t.Errorf("availability is %.4f with %v unobserved, want %.4f", got, sum.Unobserved, want)
				}
			})
		})
	}
}

// checkOutage compares the outages and events since an accident began with the truth.
func (s *scheduleRig) checkOutage(a *accident, truth cluster.Period) {
	s.t.Helper()
	outages := s.availabilitySince(truth.From).Outages
	events, _ := s.events.List(store.EventFilter{Since: truth.From.Add(-8 * time.Second)})
	if a.cause == "" {
		alarming := slices.ContainsFunc(events, func(e store.Event) bool { return e.Severity == store.Critical })
		exceedsElection := func(o store.Outage) bool {
			isElected := func(e store.Event) bool { return e.Type == store.LeaderChanged && e.Time.Equal(o.To) }
			return o.To.Sub(o.From) > 2*time.Second || !slices.Equal(o.Causes, []cluster.Availability{cluster.Election}) || !slices.ContainsFunc(events, isElected)
		}
		if slices.ContainsFunc(outages, exceedsElection) || alarming {
			s.t.Errorf("%s costs at most an election: got %v and %v", a.name, outages, events)
		}
		return
	}

	tolerance := 2 * time.Second
	if a.cause == cluster.NoSpaceAlarm {
		tolerance = 8 * time.Second
	}
	if len(outages) != 1 || !slices.Contains(outages[0].Causes, a.cause) || outages[0].Ongoing ||
		outages[0].From.Sub(truth.From).Abs() > tolerance || outages[0].To.Sub(truth.To).Abs() > 2*time.Second {
		s.t.Errorf("%s: got %v, want %v", a.name, outages, truth)
		return
	}

	for kind, at := range map[store.EventType]time.Time{a.first: outages[0].From, a.last: outages[0].To} {
		agrees := func(e store.Event) bool {
			awaitsElection := kind == store.ClusterReachable && e.Time.Before(at) && !e.Time.Before(truth.To)
			followsLastFailure := kind == a.first && e.Time.After(at) && e.Time.Sub(at) < 4*time.Second
			return e.Type == kind && (e.Time.Equal(at) || awaitsElection || followsLastFailure)
		}
		if !slices.ContainsFunc(events, agrees) {
			s.t.Errorf("%s: no event %s at %v in %v", a.name, kind, at, events)
		}
	}
	indexOf := func(kind store.EventType) int {
		return slices.IndexFunc(events, func(e store.Event) bool { return e.Type == kind })
	}
	if lost, up := indexOf(store.QuorumLost), indexOf(store.MemberUp); up >= 0 && lost > up {
		s.t.Errorf("%s: the quorum is lost after the members have returned: %v", a.name, events)
	}

	for _, e := range events {
		isEarly := e.Severity == store.Info && e.Time.After(truth.From) && e.Time.Before(truth.To)
		if isEarly && slices.Contains([]store.EventType{store.QuorumRestored, store.MemberUp, store.ClusterReachable, store.AlarmCleared}, e.Type) {
			s.t.Errorf("%s: %q is dated %v before it happened", a.name, e.Message, truth.To.Sub(e.Time))
		}
	}
}

func TestMemberEventsAreDatedWhenTheyHappened(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		s := newScheduleRig(t, 3, false)
		for _, a := range accidents[:2] {
			for kind, change := range []func(*fake.Cluster){a.begin, a.end} {
				at := time.Now().Add(-simulated.RoundTrip) // A request may be on its way.
				change(s.members)
				time.Sleep(20 * time.Second)

				events, _ := s.events.List(store.EventFilter{Since: at, Types: []store.EventType{store.MemberDown, store.MemberUp}[kind : kind+1]})
				if len(events) != 1 || events[0].Time.Sub(at) > 4*time.Second {
					t.Errorf("%s at %v: got %v", a.name, at, events)
				}
			}
		}
	})
}

func TestHealthyClusterGetsOnlyScheduledRounds(t *testing.T) {
	for _, members := range []int{1, 3} {
		simulated.Run(t, func(t *testing.T) {
			s := newScheduleRig(t, members, false)
			before := s.Latest()[0].Rounds
			time.Sleep(10 * time.Minute)
			if rounds := s.Latest()[0].Rounds - before; rounds != 60 {
				t.Errorf("%d members got %d rounds in 60 intervals", members, rounds)
			}
		})
	}
}

func TestTimeInWhichTheProcessWasPausedIsUnobserved(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		s := newScheduleRig(t, 3, false)
		began := time.Now()
		s.pauses.RecordRunning(began.Add(4 * time.Second)) // as if the process had just woken up then
		time.Sleep(time.Minute)

		if sum := s.availabilitySince(began); sum.Unobserved < 4*time.Second || sum.Unobserved > 20*time.Second || sum.Unavailable > 0 {
			t.Errorf("got %+v", sum)
		}
	})
}

func TestAvailabilitySurvivesReloadThatReplacesConnections(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		began := time.Now()
		s := newScheduleRig(t, 1, false)
		s.members.Server(0).Kill()
		time.Sleep(10 * time.Second)
		s.members.Server(0).Restart()
		time.Sleep(10 * time.Second)

		changed := Settings{Clusters: s.Configs(), Schedule: s.schedule}
		changed.Clusters[0].DialTimeout += time.Second
		etcdtest.OK(t, s.Apply(changed))
		time.Sleep(20 * time.Second)

		if sum := s.availabilitySince(began); len(sum.Outages) != 1 || sum.Available < 50*time.Second {
			t.Errorf("got %+v", sum)
		}
	})
}
