package fleet

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestLeasesAreCountedAcrossRestartsAndListedAtMostHourly(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 1)
		setCounters := func(started, granted, revoked int) {
			const text = "etcd_server_is_leader 1\nprocess_start_time_seconds %d\netcd_debugging_lease_granted_total %d\netcd_debugging_lease_revoked_total %d\n"
			c.SetMetricsText(fmt.Sprintf(text, started, granted, revoked))
		}

		var listings atomic.Int64
		var refuses atomic.Bool
		c.Server(0).SetScript(fake.Script{Before: func(_ context.Context, method string) error {
			if method != "Lease/LeaseLeases" {
				return nil
			}
			listings.Add(1)
			if refuses.Load() {
				return rpctypes.ErrGRPCPermissionDenied
			}
			return nil
		}})

		c.Leases.Store(150_000)
		setCounters(1, 10, 4)
		s := settings(t, map[string]*fake.Cluster{"red": c})
		s.Schedule.MetricsInterval, s.Schedule.HealthInterval, s.Schedule.Digest, s.Schedule.Probe.Enabled = time.Minute, time.Minute, true, false
		f := New(Options{})
		defer f.Stop()
		etcdtest.OK(t, f.Apply(s))
		f.Start()

		expect := func(after time.Duration, what string, leases cluster.Opt[float64], listed int64, state cluster.HealthState) {
			t.Helper()
			time.Sleep(after)
			if v := f.Views(t.Context())[0]; v.Leases != leases || listings.Load() != listed || v.Health.State != state {
				t.Errorf("%s: %v leases after %d listings, and %s; want %v, %d and %s", what, v.Leases, listings.Load(), v.Health.State, leases, listed, state)
			}
		}
		expect(3*time.Minute, "at the start", cluster.Known(150_000.0), 1, cluster.Degraded)

		setCounters(1, 30, 14)
		expect(3*time.Minute, "after grants", cluster.Known(150_010.0), 1, cluster.Degraded)

		setCounters(20, 0, 0)
		expect(3*time.Minute, "after a restart", cluster.Known(150_010.0), 1, cluster.Degraded)

		setCounters(20, 0, 150_000)
		expect(3*time.Minute, "after a repair", cluster.Known(10.0), 1, cluster.Healthy)

		c.Leases.Store(12)
		expect(3*time.Hour, "hours later", cluster.Known(12.0), 2, cluster.Healthy)

		c.SetMetricsText("")
		expect(10*time.Minute, "without counters", cluster.Opt[float64]{}, 2, cluster.Healthy)

		refuses.Store(true)
		setCounters(30, 0, 0)
		expect(3*time.Hour, "after a refusal", cluster.Opt[float64]{}, 3, cluster.Healthy)

		setCounters(30, 150_000, 0)
		expect(3*time.Minute, "a leak after a refusal", cluster.Opt[float64]{}, 3, cluster.Degraded)
	})
}
