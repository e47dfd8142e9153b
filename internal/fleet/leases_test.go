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
		snapshots := 0
		setCounters := func(started, granted, revoked int) {
			const text = "etcd_server_is_leader 1\nprocess_start_time_seconds %d\netcd_debugging_lease_granted_total %d\netcd_debugging_lease_revoked_total %d\n"
			const received = "etcd_network_snapshot_receive_success{From=\"a\"} %d\n"
			c.SetMetricsText(fmt.Sprintf(text+received, started, granted, revoked, snapshots))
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

		s.Clusters[0].DialTimeout++
		etcdtest.OK(t, f.Apply(s))
		setCounters(1, 35, 14)
		expect(3*time.Minute, "after a reload", cluster.Known(150_015.0), 1, cluster.Degraded)

		setCounters(1, 35, 19)
		expect(3*time.Minute, "after revocations", cluster.Known(150_010.0), 1, cluster.Degraded)

		setCounters(20, 0, 0)
		expect(3*time.Minute, "after a restart", cluster.Known(150_010.0), 1, cluster.Degraded)

		setCounters(20, 0, 150_000)
		expect(3*time.Minute, "after a repair", cluster.Known(10.0), 1, cluster.Healthy)

		c.Leases.Store(12)
		expect(3*time.Hour, "hours later", cluster.Known(12.0), 2, cluster.Healthy)

		setCounters(20, 300_000, 150_000)
		expect(3*time.Minute, "after another leak", cluster.Known(300_012.0), 2, cluster.Degraded)

		snapshots++
		setCounters(20, 300_000, 150_000)
		expect(3*time.Minute, "after a snapshot with the repair", cluster.Known(12.0), 3, cluster.Healthy)

		snapshots++
		setCounters(20, 300_000, 150_000)
		expect(3*time.Minute, "after a second snapshot", cluster.Opt[float64]{}, 3, cluster.Healthy)
		expect(time.Hour, "an hour after it", cluster.Known(12.0), 4, cluster.Healthy)

		c.SetMetricsText("")
		expect(10*time.Minute, "without counters", cluster.Opt[float64]{}, 4, cluster.Healthy)

		snapshots = 0
		refuses.Store(true)
		setCounters(30, 0, 0)
		expect(3*time.Hour, "after a refusal", cluster.Opt[float64]{}, 5, cluster.Healthy)

		setCounters(30, 150_000, 0)
		expect(3*time.Minute, "a leak after a refusal", cluster.Opt[float64]{}, 5, cluster.Degraded)
	})
}

// The first member misses 900 revocations, and catches up through a snapshot.
func TestLeaseCountAfterSnapshotNeedsAnotherMember(t *testing.T) {
	start := time.Now()
	digest := func(second int, revoked, snapshots float64) cluster.Digest {
		return cluster.Digest{At: start.Add(time.Duration(second) * time.Second), Values: []cluster.DigestValue{
			{Name: cluster.DigestLeasesGranted, Value: 1000},
			{Name: cluster.DigestLeasesRevoked, Value: revoked},
			{Name: cluster.DigestSnapshotsReceived, Value: snapshots},
		}}
	}

	type readings = []map[cluster.ID]cluster.Digest
	before, bridge, after := digest(1, 0, 0), digest(2, 900, 0), digest(3, 0, 1)
	for name, test := range map[string]struct {
		readings readings
		want     cluster.Opt[float64]
	}{
		"alone":                    {readings{{1: after}}, cluster.Opt[float64]{}},
		"both had a snapshot":      {readings{{1: after, 2: after}}, cluster.Opt[float64]{}},
		"another is read with it":  {readings{{1: after, 2: bridge}}, cluster.Known(100.0)},
		"another was read earlier": {readings{{2: bridge}, {1: after, 2: bridge}, {1: digest(4, 10, 1)}}, cluster.Known(90.0)},
	} {
		var tracker leaseTracker
		members := map[cluster.ID]string{1: "a", 2: "b"}
		balance, _ := tracker.follow(map[cluster.ID]cluster.Digest{1: before, 2: before}, members, true)
		for _, digests := range test.readings {
			tracker.follow(digests, members, true)
		}
		tracker.listed(balance, 1000, nil) // A listing that began before the snapshot does not cover it.

		if got := tracker.since(start); got != test.want {
			t.Errorf("%s: %v leases, want %v", name, got, test.want)
		}
	}
}
