package benchmark

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc/h2"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// filling returns a run that writes until its fuse stops it.
func filling(t *testing.T, c *etcdtest.Cluster, valueSize int) Config {
	t.Helper()
	cfg := configFor(t, c)
	cfg.Engine, cfg.Type, cfg.Ops, cfg.Duration, cfg.ValueSize = EngineH2, Write, 0, time.Minute, valueSize
	cfg.Timeout = 30 * time.Second
	return cfg
}

func TestConcurrentRunsNeverRaiseNoSpace(t *testing.T) {
	suite.Integration(t)
	for name, test := range map[string]struct{ runs, valueSize int }{
		"three":        {3, 100_000},
		"twelve":       {12, 100_000},
		"large values": {4, 1_000_000},
	} {
		t.Run(name, func(t *testing.T) {
			c := etcdtest.New(t, etcdtest.Options{Members: 1, QuotaBytes: 64 << 20, LogLevel: "error"})
			var runs sync.WaitGroup
			for i := range test.runs {
				cfg := filling(t, c, test.valueSize)
				cfg.KeyPrefix = "/bench-" + string(rune('a'+i)) // The runs have only the cluster in common.
				runs.Go(func() {
					if _, err := Run(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "--fuse-quota-share") {
						t.Errorf("the run ended with: %v", err)
					}
				})
			}
			runs.Wait()

			client := c.Client(t)
			_, err := client.Put(t.Context(), "another", "key")
			etcdtest.OK(t, err)
			leases, err := client.Leases(t.Context())
			etcdtest.OK(t, err)
			if len(leases.Leases) > 0 {
				t.Errorf("leases are left: %v", leases.Leases)
			}
		})
	}
}

func TestRunLeavesHalfOfTheFreeQuotaToOtherKeys(t *testing.T) {
	suite.Integration(t)
	const quota = 16 << 20
	for _, name := range []string{"other keys", "rate search", "empty"} {
		t.Run(name, func(t *testing.T) {
			c := etcdtest.New(t, etcdtest.Options{Members: 1, QuotaBytes: quota, LogLevel: "error"})
			if name != "empty" {
				_, err := c.Client(t).Put(t.Context(), "shop/open", "yes")
				etcdtest.OK(t, err)
			}

			cfg := filling(t, c, 8000)
			cfg.Rate, cfg.Connections, cfg.Clients = 100, 2, 2
			var r Report
			var err error
			if name == "rate search" {
				cfg.SLO.AskErrorRate = true
				r, err = FindRate(t.Context(), cfg, Search{From: 50, Most: 10_000, Step: 3 * time.Second})
			} else {
				r, err = Run(t.Context(), cfg)
			}
			if err == nil && name == "rate search" {
				t.Skip("this machine is too slow for the search to reach the fuse")
			}
			if err == nil || !strings.Contains(err.Error(), "--fuse-quota-share") {
				t.Fatalf("the run ended with: %v", err)
			}

			status, statusErr := c.Members()[0].Status(t.Context())
			etcdtest.OK(t, statusErr)
			if tookMore := status.DbSize > quota/2; tookMore != (name == "empty") {
				t.Errorf("the database has %d of %d bytes: %v", status.DbSize, quota, err)
			}

			var text strings.Builder
			etcdtest.OK(t, r.WriteText(&text))
			if !strings.Contains(text.String(), "history: the database grew by") {
				t.Errorf("the report does not mention the history:\n%s", &text)
			}
			if r.Growth == nil || *r.Growth < status.DbSizeInUse*9/10 || *r.Growth > status.DbSizeInUse*11/10 {
				t.Errorf("%d bytes are in use, but: %s", status.DbSizeInUse, describeHistory(r.Growth))
			}
		})
	}
}

func TestSeatSurvivesFailedRenewalAndTakesNoOther(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	cfg := filling(t, c, 1)
	_, err := execute(t.Context(), cfg, h2.Engine{}, false, func(r *run) (Report, error) {
		var s seat
		etcdtest.OK(t, s.take(t.Context(), r.driver))

		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if err := s.take(ended, r.driver); err == nil {
			t.Error("the renewal did not fail")
		}
		etcdtest.OK(t, s.take(t.Context(), r.driver))
		if s.number != 2 {
			t.Errorf("beside one run, after a failed renewal: seat %d", s.number)
		}

		// The first seat is free for a moment whenever its run renews it.
		_, err := c.Client(t).Revoke(t.Context(), seatLeaseBase+1)
		etcdtest.OK(t, err)
		etcdtest.OK(t, s.take(t.Context(), r.driver))
		if s.number != 2 {
			t.Errorf("during the other run's renewal: seat %d", s.number)
		}
		return Report{}, nil
	})
	etcdtest.OK(t, err)
}
