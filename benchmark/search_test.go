package benchmark

import (
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// TestFindRate: ten clients whose calls take 20 ms achieve 500 operations per second.
func TestFindRate(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		c.Server(0).Tell(withLatency(20 * time.Millisecond))
		cfg.SLO.P99Seconds = 0.5
		r, err := FindRate(t.Context(), cfg, Search{From: 100, Most: 2000, Step: time.Second})
		etcdtest.OK(t, err)

		var tried []float64
		for _, s := range r.Search {
			tried = append(tried, s.Rate)
			if s.Met != (s.Rate <= 500) {
				t.Errorf("%+v", s)
			}
		}
		if want := []float64{100, 200, 400, 800, 600, 500, 550}; !slices.Equal(tried, want) || r.Settings.Rate != 500 {
			t.Errorf("tried %v, want %v; the report is of %v", tried, want, r.Settings.Rate)
		}
		assertPrints(t, r, "open loop: 500 operations/s", "550", "SLO p99_latency: PASS")

		if _, err := FindRate(t.Context(), cfg, Search{From: 10, Most: 20, Step: time.Second}); err == nil {
			t.Error("no error with too few operations for a p99")
		}
		cfg.SLO = SLO{}
		if _, err := FindRate(t.Context(), cfg, Search{From: 100, Most: 200, Step: time.Second}); err == nil {
			t.Error("no error without a target")
		}
	})
}

// If the first rate is not achieved, there is no lower one to try, however good the latency is.
func TestFindRateEndsIfTheFirstStepIsLate(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		c.Server(0).Tell(withLatency(100 * time.Millisecond))
		cfg.Clients, cfg.SLO.P99Seconds = 4, 60 // Eight clients manage 80 operations a second.

		r, err := FindRate(t.Context(), cfg, Search{From: 100, Most: 2000, Step: time.Second})
		if err != nil || len(r.Search) != 1 || r.Search[0].Met || r.Settings.Rate != 100 {
			t.Errorf("%+v, %v", r.Search, err)
		}
	})
}
