package fleet

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestRunWhenIdleWaitsForBusyCPU(t *testing.T) {
	const round = 5 * time.Second // all hang
	for name, c := range map[string]struct {
		clusters            int
		busy, timeout, last time.Duration // how long the CPU is busy; when the last cluster is asked
	}{
		"a few do not wait":           {admissionBurst, time.Hour, time.Hour, 0},
		"hung ones do not hold up":    {admissionBurst + 10, 0, time.Hour, 10 * minAdmissionDelay},
		"a busy CPU does":             {admissionBurst + 2, 10 * minAdmissionDelay, time.Hour, 11 * minAdmissionDelay},
		"but not for good":            {admissionBurst + 4, time.Hour, time.Hour, 4 * maxAdmissionDelay},
		"and not when the fleet ends": {1000, time.Hour, time.Second, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
			defer cancel()
			began, asked := time.Now(), slices.Repeat([]time.Duration{time.Hour}, c.clusters)
			runWhenIdle(ctx, c.clusters, func() bool { return time.Since(began) < c.busy }, func(i int) {
				asked[i] = time.Since(began)
				<-time.After(round)
			})
			if last := slices.Max(asked); last != c.last || time.Since(began) != last+round {
				t.Errorf("%s: the last is asked after %v, want %v; done after %v", name, last, c.last, time.Since(began))
			}
		})
	}
}

func TestCPUBusyDetectionTracksLoad(t *testing.T) {
	var stop atomic.Bool
	var wg sync.WaitGroup
	for range 2 * runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			for !stop.Load() {
				runtime.Gosched()
			}
		})
	}
	defer stop.Store(true)
	etcdtest.Eventually(t, time.Minute, "a busy CPU", cpuBusy)
	stop.Store(true)
	wg.Wait()
	etcdtest.Eventually(t, time.Minute, "an idle CPU", func() bool { return !cpuBusy() })
}

// A cluster that waits for its first round is not asked, and is unknown instead of down.
func TestQueuedClusterHasUnknownHealth(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 1)
		f := New(Options{})
		defer f.Stop()
		etcdtest.OK(t, f.Apply(settings(t, map[string]*fake.Cluster{"red": c})))
		turn := make(chan struct{})
		f.monitors[0].admitted.Store(&turn)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		v := f.Views(ctx)[0]
		if _, ever := c.Server(0).Connections(); ever > 0 || !v.Verdict.Start.IsZero() || v.Verdict.QuorumUnknown != cluster.UnknownDeadlineTooShort || v.Health.State != cluster.HealthUnknown {
			t.Errorf("%d connections, quorum unknown for %q, %+v", ever, v.Verdict.QuorumUnknown, v.Health)
		}
		close(turn)
		if v := f.Views(t.Context())[0]; v.Health.State != cluster.Healthy {
			t.Errorf("after its turn has come: %+v", v.Health)
		}
	})
}

// Clusters that a reload adds get their first round without a caller, unless they are removed before.
func TestReloadStartsFirstRoundOfAddedClusters(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		many := func(c *fake.Cluster) Settings {
			clusters := map[string]*fake.Cluster{}
			for i := range 3 * admissionBurst {
				clusters[fmt.Sprint(i)] = c
			}
			s := settings(t, clusters)
			s.Schedule.MetricsInterval = time.Minute
			return s
		}
		wrong, right := fake.New(t, 1), fake.New(t, 1)
		f := New(Options{})
		defer f.Stop()
		f.Start()
		etcdtest.OK(t, f.Apply(many(wrong)))
		withdrawn := f.monitors
		etcdtest.OK(t, f.Apply(many(right)))
		withdrawn = slices.DeleteFunc(slices.Clone(withdrawn), func(m *monitor) bool { return m.admitted.Load() == nil })
		f.AwaitAdmission(t.Context())
		if slices.ContainsFunc(f.monitors, func(m *monitor) bool { return m.admitted.Load() != nil }) {
			t.Error("AwaitAdmission returned before a cluster's turn")
		}
		etcdtest.Eventually(t, 30*time.Second, "a round of every cluster", func() bool {
			return !slices.ContainsFunc(f.Latest(), func(v View) bool { return v.Health.State != cluster.Healthy })
		})
		f.Stop()
		for _, m := range withdrawn {
			if m.observer.Rounds() > 0 {
				t.Errorf("cluster %s was asked after it was replaced", m.name)
			}
		}
	})
}
