package benchmark

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// TestFindRateFindsHighestSustainableRate: ten clients whose calls take 20 ms achieve 500 operations per second.
func TestFindRateFindsHighestSustainableRate(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		c.Server(0).SetScript(withLatency(20 * time.Millisecond))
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
func TestRateSearchStopsIfLowestRateIsNotReached(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		c.Server(0).SetScript(withLatency(100 * time.Millisecond))
		cfg.Clients = 4 // Eight clients manage 80 operations a second.

		for _, slo := range []SLO{{P99Seconds: 60}, {AskErrorRate: true}} {
			cfg.SLO = slo
			r, err := FindRate(t.Context(), cfg, Search{From: 100, Most: 2000, Step: time.Second})
			if err != nil || len(r.Search) != 1 || r.Search[0].Met || r.Settings.Rate != 100 {
				t.Errorf("%+v, %v", r.Search, err)
			}
			assertPrints(t, r, "outcome: missed: no rate passed")
		}
	})
}

func TestFindRateWritesOnlyMissingKeys(t *testing.T) {
	for name, test := range map[string]struct {
		kind     string
		keySpace int64
		batches  int
	}{
		"read":                    {kind: Read, keySpace: 1600, batches: 100},
		"mixed":                   {kind: Mixed, keySpace: 1600, batches: 100},
		"delete":                  {kind: Delete, batches: 10 + 20 + 40},
		"delete with a key space": {kind: Delete, keySpace: 1600, batches: 100 + 10 + 20},
	} {
		t.Run(name, func(t *testing.T) {
			onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
				c.Server(0).SetScript(fake.Script{Range: findsEveryKey, Fault: confirmDeletions})
				cfg.Type, cfg.KeySpace, cfg.SLO.P99Seconds = test.kind, test.keySpace, 1

				r, err := FindRate(t.Context(), cfg, Search{From: 160, Most: 640, Step: time.Second})
				if err != nil || len(r.Search) != 3 || r.Settings.Rate != 640 || r.Preparation.Keys == 0 {
					t.Fatalf("%+v after %+v: %v", r.Search, r.Preparation, err)
				}
				equal(t, "transactions", float64(c.Calls()["KV/Txn"]), float64(test.batches))
			})
		})
	}
}

func TestFindRateCountsLeaderChangesPerStep(t *testing.T) {
	onFakes(t, 3, func(t *testing.T, c *fake.Cluster, cfg Config) {
		for _, s := range c.Servers() {
			s.SetScript(fake.Script{Range: findsEveryKey})
		}
		cfg.Type, cfg.SLO.P99Seconds = Read, 1
		cfg.Ready = sync.OnceFunc(func() { c.Elect(1) })

		r, err := FindRate(t.Context(), cfg, Search{From: 100, Most: 200, Step: 2 * time.Second})
		if err != nil || r.Settings.Rate != 200 || r.Server.LeaderChanges != 0 {
			t.Errorf("%d leader changes at %v/s: %v", r.Server.LeaderChanges, r.Settings.Rate, err)
		}
	})
}
