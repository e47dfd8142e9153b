package fleet

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// scheduleRig is a fleet that monitors fake members on simulated time, with the default schedule.
type scheduleRig struct {
	*Fleet

	t        *testing.T
	members  *fake.Cluster
	activity fake.Activity
	events   *store.Events
}

// newScheduleRig returns after half a minute of monitoring, between two rounds.
func newScheduleRig(t *testing.T, members int, digest bool) *scheduleRig {
	t.Helper()
	s := &scheduleRig{t: t, members: fake.New(t, members), events: store.NewEvents(0, time.Now(), nil)}
	s.Fleet = New(Options{Events: s.events})
	t.Cleanup(s.Stop)

	own := settings(t, map[string]*fake.Cluster{"c": s.members})
	own.Schedule = Schedule{
		HealthInterval: 30 * time.Second, MetricsInterval: 10 * time.Second, Probe: Probe{Enabled: true}, Digest: digest,
	}
	etcdtest.OK(t, s.Apply(own))
	s.activity = fake.Activity{Keys: 1000, Revision: 1}
	s.members.SetMetricsText(s.activity.Metrics())
	s.Start()

	s.work(32 * time.Second)
	return s
}

// work shows the activity so far with many quick syncs, and lets time pass.
func (s *scheduleRig) work(length time.Duration) {
	s.activity.AddSyncs(500, 3*time.Millisecond, 6*time.Millisecond) // in the middle of their buckets, as estimates assume
	s.members.SetMetricsText(s.activity.Metrics())
	time.Sleep(length)
}

// hold makes the last member delay all reads, or only linearizable ones. The delay starts with the
// first affected probe, and hold returns before the responses arrive.
func (s *scheduleRig) hold(length time.Duration, onlyLinearizable bool) {
	began, ended := make(chan struct{}), make(chan struct{})
	begin := sync.OnceFunc(func() { close(began) })
	last := s.members.Server(len(s.members.Servers()) - 1)
	last.SetScript(fake.Script{Range: func(r *pb.RangeRequest, _ *pb.RangeResponse) {
		if r.GetSerializable() != onlyLinearizable {
			begin()
		}
		if !r.GetSerializable() || !onlyLinearizable {
			<-ended
		}
	}})

	<-began
	time.Sleep(length - simulated.RoundTrip)
	close(ended)
}

func (s *scheduleRig) wantEvents(kind store.EventType, want string) {
	s.t.Helper()
	var got []string
	events, _ := s.events.List(store.EventFilter{Types: []store.EventType{kind}})
	for _, e := range events {
		data := maps.Clone(e.Data)
		if seconds, ok := data["seconds"].(float64); ok {
			data["seconds"] = math.Round(10*seconds) / 10 // as in the message
		}
		got = append(got, strings.TrimSpace(fmt.Sprint(e.Member, " ", data)))
	}

	if strings.Join(got, "; ") != want {
		s.t.Errorf("the events %s are %q, want %q", kind, got, want)
	}
}

func (s *scheduleRig) wantReasons(want ...check.ID) {
	s.t.Helper()
	var got []check.ID
	for _, r := range s.Latest()[0].Health.Reasons() {
		got = append(got, r.ID)
	}

	if !slices.Equal(got, want) {
		s.t.Errorf("the reasons are %q, want %q", got, want)
	}
}

// A delay of two seconds produces an event, and a delay of four also degrades the cluster.
func TestStallLengthDeterminesEventAndHealth(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	// A probe times out at the instant of a slot, and either may come first. A stall that ends just
	// before a slot is noticed at the same time in both cases.
	const long = 4990 * ms

	for name, c := range map[string]struct {
		members   int
		noMetrics bool
		fault     func(*scheduleRig)
		event     string
		cause     cluster.StallCause
		degraded  bool
	}{
		"just too short": {members: 1, fault: func(s *scheduleRig) { s.hold(1999*ms, false) }},
		"just too short to degrade": {
			members: 1, fault: func(s *scheduleRig) { s.hold(3900*ms, false) }, cause: cluster.StallOther,
			event: "fake-0 map[cause:other election:false leases_expired:0 seconds:3.9]",
		},
		"a paused process": {
			members: 1, fault: func(s *scheduleRig) { s.hold(long, false) }, cause: cluster.StallOther, degraded: true,
			event: "fake-0 map[cause:other election:false leases_expired:0 seconds:5]",
		},
		"a follower, without metrics": {
			members: 3, noMetrics: true, fault: func(s *scheduleRig) { s.hold(long, true) }, cause: cluster.StallUnknown, degraded: true,
			event: "fake-2 map[cause:unknown election:false seconds:5]",
		},
		"syncs that are just too short": {members: 1, fault: func(s *scheduleRig) { s.activity.AddSyncs(1, 1024*ms, 2048*ms) }},
		"a disk, with consequences": {
			members: 1, cause: cluster.StallDisk, degraded: true,
			fault: func(s *scheduleRig) {
				s.hold(long, false)
				s.activity.AddSyncs(1, long, long)
				s.activity.LeasesExpired = 2
				s.members.Elect(0)
			},
			event: "fake-0 map[cause:disk election:true leases_expired:2 seconds:5]",
		},
		"a defragmentation": {members: 1, fault: func(s *scheduleRig) {
			s.hold(long, false)
			s.activity.Defragmentations = []time.Duration{long}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				s := newScheduleRig(t, c.members, !c.noMetrics)
				c.fault(s)
				s.work(30 * time.Second)

				s.wantEvents(store.MemberStalled, c.event)
				stalls := s.Latest()[0].Stalls[cluster.ID(s.members.Server(c.members-1).ID)]
				if stalls.Last.Cause != c.cause || (stalls.Total[c.cause] == 1) != (c.event != "") {
					t.Errorf("the view has the stalls %+v", stalls)
				}

				if c.degraded {
					s.wantReasons(check.MemberStalled)
					s.work(271 * time.Second) // It lasts five minutes.
				}
				s.wantReasons()
			})
		})
	}
}

// One commit with two syncs of 1.3 s holds Status up for longer than its usual timeout.
func TestSlowMemberIsNotDown(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		const commit = 2600 * time.Millisecond
		s := newScheduleRig(t, 1, true)
		committed := time.Now().Add(commit)
		s.members.Server(0).SetScript(fake.Script{Before: func(ctx context.Context, method string) error {
			if method != "Cluster/MemberList" { // That comes from memory.
				background.Sleep(ctx, time.Until(committed))
			}
			return ctx.Err()
		}})

		var page sync.WaitGroup
		defer page.Wait()
		page.Go(func() {
			time.Sleep(time.Millisecond)
			if m := s.Recent(t.Context(), 0)[0].Verdict.Members[0]; cluster.IsFalse(m.Up) {
				t.Errorf("the page calls it down: %+v", m.Failure)
			}
		})

		m := s.Views(t.Context())[0].Verdict.Members[0]
		if !cluster.IsTrue(m.Up) || m.Status == nil || time.Since(committed) != simulated.RoundTrip/2 {
			t.Errorf("%v after the commit, a scrape gets %+v", time.Since(committed), m)
		}
	})
}

func TestKeyDropProducesEvent(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		s := newScheduleRig(t, 3, true)
		s.activity.Keys, s.activity.Revision = 400, 2
		s.work(30 * time.Second)

		s.wantEvents(store.KeysFell, "map[continued:false keys_after:400 keys_before:1000 revision_after:2 revision_before:1]")
		if lost := s.Latest()[0].KeysLost; lost != cluster.Known[int64](600) {
			t.Errorf("%v keys are lost, want 600", lost)
		}
	})
}

func TestHashesAreComparedOnSchedule(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		s := newScheduleRig(t, 3, true)
		schedule := s.schedule
		schedule.HashInterval = 20 * time.Second
		etcdtest.OK(t, s.Apply(Settings{Clusters: s.Configs(), Schedule: schedule}))

		s.work(19 * time.Second)
		if h := s.Latest()[0].Hash; h != nil {
			t.Errorf("before the first interval has passed: %+v", h)
		}

		s.work(22 * time.Second)
		h, calls := s.Latest()[0].Hash, s.members.Calls()["Maintenance/HashKV"]
		if h == nil || len(h.Hashes) != 3 || h.Mismatch != cluster.Known(false) || calls != 6 {
			t.Errorf("after two intervals and %d calls: %+v", calls, h)
		}
	})
}
