package benchmark

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestFindRate searches for a rate while a proxy delays all calls.
func TestFindRate(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, ClientProxied: true, LogLevel: "error"})
	etcdtest.OK(t, c.DelayClient(0, 10*time.Millisecond))
	cfg := configFor(t, c)
	// Ten concurrent calls of at least 20 ms each: 500/s at most.
	cfg.Type, cfg.Connections, cfg.Clients, cfg.Timeout = Read, 2, 5, time.Second
	cfg.SLO.P99Seconds = 0.5

	// A step of one second misses its rate if its last response is 53 ms late, which happens on a busy
	// machine. If that is the first step, the search rightly ends there, and shows nothing.
	var r Report
	etcdtest.Eventually(t, 2*time.Minute, "a search whose first step is met", func() bool {
		var err error
		r, err = FindRate(t.Context(), cfg, Search{From: 100, Most: 2000, Step: time.Second})
		etcdtest.OK(t, err)
		return r.Search[0].Met
	})

	best := 0.0
	for _, s := range r.Search {
		if s.Met {
			best = max(best, s.Rate)
		}
	}
	if len(r.Search) < 2 || best > 600 || r.Settings.Rate != best {
		t.Errorf("best %v, the report is of %v: %+v", best, r.Settings.Rate, r.Search)
	}
	if _, err := FindRate(t.Context(), cfg, Search{From: 10, Most: 20, Step: time.Second}); err == nil {
		t.Error("no error with too few operations for a p99")
	}
	cfg.SLO = SLO{}
	if _, err := FindRate(t.Context(), cfg, Search{From: 100, Most: 200, Step: time.Second}); err == nil {
		t.Error("no error without a target")
	}
}

// If the first rate is not achieved, there is no lower one to try, however good the latency is.
func TestFindRateEndsIfTheFirstStepIsLate(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, ClientProxied: true, LogLevel: "error"})
	etcdtest.OK(t, c.DelayClient(0, 50*time.Millisecond))
	cfg := configFor(t, c)
	cfg.Type, cfg.Connections, cfg.Clients, cfg.SLO.P99Seconds = Read, 2, 20, 60

	r, err := FindRate(t.Context(), cfg, Search{From: 100, Most: 2000, Step: time.Second})
	if err != nil || len(r.Search) != 1 || r.Search[0].Met || r.Settings.Rate != 100 {
		t.Errorf("%+v, %v", r.Search, err)
	}
}
