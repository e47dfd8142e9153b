package fleet

// These tests change something under a running fleet, and check that nothing from before is shown as current.

import (
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// reschedule reloads the fleet with a changed schedule.
func (s *scheduleRig) reschedule(change func(*Schedule)) {
	schedule := s.schedule
	change(&schedule)
	etcdtest.OK(s.t, s.Apply(Settings{Clusters: s.Configs(), Schedule: schedule}))
}

func withoutProbes(s *Schedule) { s.Probe.Enabled = false }

// The disk is slow only at the start of a gap in the metrics.
func TestGapInMetricsDoesNotStretchTheWindow(t *testing.T) {
	t.Parallel()
	for gap, sync := range map[time.Duration]time.Duration{8 * time.Minute: 400 * time.Millisecond, 11 * time.Minute: 3 * time.Second} {
		t.Run(gap.String(), func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				s := newScheduleRig(t, 1, true)
				s.reschedule(withoutProbes)
				s.members.SetMetricsText("")
				s.activity.AddSyncs(200, sync, sync)
				time.Sleep(gap)

				s.work(12*time.Minute - gap)
				s.work(20 * time.Second)
				view := s.Latest()[0]
				if p99 := view.Disks[view.Verdict.Members[0].ID].WALFsync; p99.Or(1) > 0.004 {
					t.Errorf("after a gap of %v, the p99 is %v", gap, p99)
				}
				s.wantEvents(store.MemberStalled, "")
				s.wantReasons()
			})
		})
	}
}

func TestLongMetricsIntervalIsNoGap(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		const interval = 15 * time.Minute
		s := newScheduleRig(t, 3, true)
		s.members.Server(2).Kill()
		s.reschedule(func(s *Schedule) { s.MetricsInterval, s.HealthInterval = interval, interval })
		since := s.Views(t.Context())[0].Health.Reasons()[0].Since

		s.work(interval + time.Minute)
		s.work(interval)
		view := s.Latest()[0]
		if !view.Disks[view.Verdict.Members[0].ID].WALFsync.OK {
			t.Error("the disk's latency is unknown")
		}
		if got := view.Health.Reasons()[0].Since; !got.Equal(since) {
			t.Errorf("the member is down since %v, want %v", got, since)
		}
	})
}

func TestDisabledProbesLeaveNoStallsOrCause(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		s := newScheduleRig(t, 1, false)
		s.members.Server(0).SetScript(fake.Script{Delay: 500 * time.Millisecond})
		time.Sleep(time.Minute)
		if v := s.Latest()[0]; v.Stalls == nil || v.Cause == nil {
			t.Fatalf("before the reload: stalls %v, cause %v", v.Stalls, v.Cause)
		}

		s.reschedule(withoutProbes)
		s.members.Server(0).SetScript(fake.Script{})
		time.Sleep(causeRetention + time.Minute)
		if v := s.Latest()[0]; v.Stalls != nil || v.Cause != nil {
			t.Errorf("after the reload: stalls %v, cause %v", v.Stalls, v.Cause)
		}
	})
}

func TestRestoreDiscardsTheHashComparison(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		s := newScheduleRig(t, 1, true)
		s.members.Server(0).SetScript(fake.Script{Range: func(_ *pb.RangeRequest, r *pb.RangeResponse) { r.Header.Revision = 1e6 }})
		etcdtest.OK(t, s.CompareHashes(t.Context(), "c"))

		s.members.Server(0).SetScript(fake.Script{})
		time.Sleep(20 * time.Second)
		if hash := s.Latest()[0].Hash; hash != nil {
			t.Errorf("the comparison of the previous data is still shown: %+v", hash)
		}
	})
}

// The first member counts no new requests, so it cannot have any from clients.
func TestAddedMemberCreatesNoClientRequests(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		const reads = `grpc_server_handled_total{grpc_code="OK",grpc_method="Range",grpc_service="etcdserverpb.KV"} 1` + "\n"
		members, f := fake.New(t, 3), New(Options{})
		defer f.Stop()
		members.SetMetricsText(reads)
		members.Server(1).SetConnMode(fake.Refuse)
		members.Server(2).SetConnMode(fake.Refuse)
		s := settings(t, map[string]*fake.Cluster{"c": members})
		s.Schedule = Schedule{HealthInterval: time.Minute, MetricsInterval: time.Minute, Digest: true}
		etcdtest.OK(t, f.Apply(s))
		f.Start()
		time.Sleep(30 * time.Minute)

		members.Server(1).SetConnMode(fake.Serve)
		members.Server(2).SetConnMode(fake.Serve)
		time.Sleep(3 * time.Minute)
		view := f.Latest()[0]
		if rates := view.Usage[view.Verdict.Members[0].ID].Methods; len(rates) > 0 || len(view.Usage) != 3 {
			t.Errorf("with %d members, the clients' requests are %+v", len(view.Usage), rates)
		}
	})
}
