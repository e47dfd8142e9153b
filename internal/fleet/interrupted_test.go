package fleet

// These tests check that a request which fails through no fault of etcd is not held against it.

import (
	"context"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestStopDuringARoundReportsNoOutage(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		s := newScheduleRig(t, 1, false)
		s.members.Server(0).SetScript(fake.Script{Delay: 100 * time.Millisecond})
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		s.Views(ctx)

		s.Stop()
		s.wantEvents(store.ClusterUnreachable, "")
		s.wantEvents(store.MemberDown, "")
	})
}

func TestReloadDuringAFetchLeavesNoBlindSpot(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		s, fetching := newScheduleRig(t, 1, true), make(chan struct{}, 1)
		s.members.Server(0).SetScript(fake.Script{BeforeMetrics: func(ctx context.Context) {
			background.Wake(fetching)
			background.Sleep(ctx, time.Second)
		}})
		<-fetching

		s.reschedule(withoutProbes)
		time.Sleep(time.Second / 2)
		if spots := s.Latest()[0].BlindSpots; len(spots) > 0 {
			t.Errorf("blind spots: %+v", spots)
		}
	})
}

// etcd lets a call wait for the raft index in its token, and a restore resets the index.
func TestTokenFromBeforeARestoreIsNoOutage(t *testing.T) {
	t.Parallel()
	for _, probes := range []bool{true, false} {
		simulated.Run(t, func(t *testing.T) {
			s := newScheduleRig(t, 1, false)
			member, clusters := s.members.Server(0), s.Configs()
			clusters[0].Auth = config.Auth{Username: "root", Password: "secret"}
			schedule := s.schedule
			schedule.Probe.Enabled = probes
			etcdtest.OK(t, s.Apply(Settings{Clusters: clusters, Schedule: schedule}))
			member.SetScript(fake.Script{Token: "old"})
			time.Sleep(15500 * time.Millisecond)

			member.Kill()
			member.SetScript(fake.Script{Token: "new", Before: func(ctx context.Context, method string) error {
				if slices.Contains(metadata.ValueFromIncomingContext(ctx, "token"), "old") {
					return fake.Silent(ctx, method)
				}
				return nil
			}})
			member.Restart()
			if v := s.Views(t.Context())[0].Verdict; !v.HasQuorum.Or(false) || !v.Voters.OK {
				t.Errorf("the quorum is %v, with %v voters", v.HasQuorum, v.Voters)
			}

			time.Sleep(30 * time.Second)
			s.wantEvents(store.MemberDown, "")
			s.wantEvents(store.MemberStalled, "")
			if logins := member.Calls()["Auth/Authenticate"]; logins != 2 {
				t.Errorf("%d logins, want 2", logins)
			}
		})
	}
}

// A pause of this process shortens the wait in the same way as an impatient caller.
func TestClusterIsUnreachableOnlyAfterAFairWait(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		s := newScheduleRig(t, 1, false)
		s.monitors[0].record(observe.Round{Verdict: cluster.Verdict{Start: time.Now(), QuorumUnknown: cluster.UnknownDeadlineTooShort}})
		time.Sleep(time.Minute)
		s.wantEvents(store.ClusterUnreachable, "")
		s.wantEvents(store.ClusterReachable, "")

		s.members.Server(0).Freeze()
		for range 10 {
			ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
			s.Views(ctx)
			cancel()
			time.Sleep(time.Second)
		}
		s.wantEvents(store.ClusterUnreachable, "map[endpoints:1]")
	})
}
