package benchmark

import (
	"context"
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// onFakes runs a test with each engine on simulated time. Its configuration has the default
// timeouts, and ten clients that write 100 keys per second for three seconds.
func onFakes(t *testing.T, members int, test func(*testing.T, *fake.Cluster, Config)) {
	t.Helper()
	for _, engine := range []string{EngineH2, EngineGRPC} {
		t.Run(engine, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				c := fake.New(t, members)
				cfg := configFor(t, c)
				cfg.Engine, cfg.Connections, cfg.Clients = engine, 2, 5
				cfg.Type, cfg.Ops, cfg.Duration, cfg.Rate = Write, 0, 3*time.Second, 100
				test(t, c, cfg)
			})
		})
	}
}

// withLatency is the script of a member whose calls take d, including the network.
func withLatency(d time.Duration) fake.Script { return fake.Script{Delay: d - simulated.RoundTrip} }

// stall makes a member hold back all responses for d from now on.
func stall(s *fake.Server, d time.Duration) {
	end := time.Now().Add(d)
	s.SetScript(fake.Script{Before: func(ctx context.Context, _ string) error {
		select {
		case <-time.After(time.Until(end)):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}})
}

// after returns a value for Config.Ready that calls f when the measurement has lasted d.
func after(d time.Duration, f func()) func() {
	return func() { time.AfterFunc(d, f) }
}

// mustComplete runs a benchmark that must reach its end with these operations.
func mustComplete(t *testing.T, cfg Config, want Operations) Report {
	t.Helper()
	r, err := Run(t.Context(), cfg)
	if err != nil || r.Operations != want {
		t.Fatalf("%s: %v, %+v, want %+v: %+v", cfg.Type, err, r.Operations, want, r.Errors)
	}
	return r
}

// equal compares with the three significant digits that histograms have.
func equal(t *testing.T, what string, got, want float64) {
	t.Helper()
	if math.Abs(got-want) > want/1000 {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

// assertPrints checks the text of a report.
func assertPrints(t *testing.T, r Report, parts ...string) {
	t.Helper()
	var text strings.Builder
	etcdtest.OK(t, r.WriteText(&text))
	for _, part := range parts {
		if !strings.Contains(text.String(), part) {
			t.Errorf("the report lacks %q:\n%s", part, &text)
		}
	}
}

// TestPacedRunStartsOperationsOnTime: each operation starts when it is due, and those of the ramp and the warm-up are not measured.
func TestPacedRunStartsOperationsOnTime(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		cfg.Ramp, cfg.Warmup = 2*time.Second, time.Second
		r := mustComplete(t, cfg, Operations{Succeeded: 300})

		equal(t, "writes, including 100 each in the ramp and the warm-up", float64(c.Calls()["KV/Put"]), 500)
		equal(t, "duration", r.Duration, 2.991)
		equal(t, "maximum start delay", *r.Schedule.Slip.Max, 0)
		equal(t, "maximum latency", *r.Latency.Max, simulated.RoundTrip.Seconds())
		equal(t, "seconds in the series", float64(len(r.Series)), 3)
		for _, p := range r.Series {
			equal(t, "operations in a second", float64(p.Ops), 100)
		}
	})
}

// TestClosedLoopThroughputFollowsLatency: without a rate, the throughput is the number of clients divided by the latency.
func TestClosedLoopThroughputFollowsLatency(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		c.Server(0).SetScript(withLatency(80 * time.Millisecond))
		cfg.Rate, cfg.Ramp = 0, time.Second
		r := mustComplete(t, cfg, Operations{Succeeded: 380})

		equal(t, "throughput", r.Throughput, 125)
		equal(t, "minimum latency", *r.Latency.Min, 0.08)
		equal(t, "maximum latency", *r.Latency.Max, 0.08)
	})
}

// TestLatencyIncludesQueueingDuringStall: if the server stalls for a second, the report shows a second, although
// fewer than one in a hundred operations were in flight.
func TestLatencyIncludesQueueingDuringStall(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		cfg.Duration = 15 * time.Second
		cfg.Ready = after(2*time.Second, func() { stall(c.Server(0), time.Second) })
		r := mustComplete(t, cfg, Operations{Succeeded: 1500})

		// The 16th slowest operation was due 150 ms into the stall, and needs a round trip when a client is free.
		equal(t, "maximum latency", *r.Latency.Max, 1.0005)
		equal(t, "p99 of the latency", *r.Latency.P99, 1.0005-0.150+0.001)
		equal(t, "p99 of the service time", *r.Service.P99, 0.001)
	})
}

// TestStallFailsCallsOnlyBeyondTimeout: a stall fails the call of each client only if it is longer than the timeout, and costs no connection.
func TestStallFailsCallsOnlyBeyondTimeout(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		cfg.Ready = after(time.Second, func() { stall(c.Server(0), cfg.Timeout-simulated.RoundTrip) })
		mustComplete(t, cfg, Operations{Succeeded: 300})

		cfg.Ready = after(time.Second, func() { stall(c.Server(0), cfg.Timeout+100*time.Millisecond) })
		r := mustComplete(t, cfg, Operations{Succeeded: 290, Failed: 10})
		if len(r.Errors) != 1 || r.Errors[0].Code != "DeadlineExceeded" || r.Server.Reconnects != 0 || r.Latency.Count != 290 {
			t.Errorf("%+v, %d reconnects, %d latencies", r.Errors, r.Server.Reconnects, r.Latency.Count)
		}
		assertPrints(t, r, "10 failed", "DeadlineExceeded")
	})
}

// TestReportCountsOperationsNeverSent: the report counts operations that were due but never sent, because etcd was too slow.
func TestReportCountsOperationsNeverSent(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		c.Server(0).SetScript(withLatency(70 * time.Millisecond))
		cfg.Duration, cfg.Rate = time.Second, 1000

		// In the duration and one timeout, each client starts 86 operations. The last is due at 0.859 s, and starts at 5.959 s.
		r := mustComplete(t, cfg, Operations{Succeeded: 860, NeverSent: 140})
		equal(t, "achieved rate", r.Schedule.Achieved, 860/6.029)
		equal(t, "maximum start delay", *r.Schedule.Slip.Max, 5.1)
		equal(t, "maximum service time", *r.Service.Max, 0.07)
		equal(t, "maximum latency", *r.Latency.Max, 5.17)
		if !r.TooManyErrors() {
			t.Errorf("an error rate of %v is accepted", r.Operations.ErrorRate())
		}
		assertPrints(t, r, "140 more were due but never sent")
	})
}

// TestConnectionsMoveToNewLeader: connections follow the leader at the next observation. Calls in flight on
// the old connections end there.
func TestConnectionsMoveToNewLeader(t *testing.T) {
	onFakes(t, 3, func(t *testing.T, c *fake.Cluster, cfg Config) {
		c.Server(0).SetScript(fake.Script{Before: func(_ context.Context, method string) error {
			if method == "KV/Put" {
				time.Sleep(50 * time.Millisecond)
			}
			return nil
		}})
		cfg.EndpointMode = LeaderOnly
		cfg.Ready = after(1500*time.Millisecond, func() { c.Elect(1) })
		r := mustComplete(t, cfg, Operations{Succeeded: 300})

		if s := r.Server; s.Moves != cfg.Connections || s.Reconnects != 0 || s.LeaderChanges != 1 || len(r.Endpoints) != 2 {
			t.Fatalf("%+v, %+v", s, r.Endpoints)
		}
		for i, want := range []int64{201, 99} {
			if e := r.Endpoints[i]; e.Endpoint != c.Server(i).URL || e.Leader != (i == 1) || e.Succeeded != want {
				t.Errorf("member %d: %+v, want %d operations", i, e, want)
			}
		}
	})
}

// TestFuseStopsRunOnLeaderChangeOrFullDatabase: the load ends within a second, and the report keeps its results.
func TestFuseStopsRunOnLeaderChangeOrFullDatabase(t *testing.T) {
	full := fake.Script{Status: func(r *pb.StatusResponse) { r.DbSize = r.DbSizeQuota / 10 * 9 }}
	for reason, change := range map[string]func(*fake.Cluster){
		"the leader changed": func(c *fake.Cluster) { c.Elect(1) },
		"of its quota":       func(c *fake.Cluster) { c.Server(2).SetScript(full) },
	} {
		t.Run(reason, func(t *testing.T) {
			onFakes(t, 3, func(t *testing.T, c *fake.Cluster, cfg Config) {
				cfg.Fuse.LeaderChange, cfg.Rate = true, 2.4 // No operation is due near an observation.
				cfg.Ready = after(1500*time.Millisecond, func() { change(c) })

				r, err := Run(t.Context(), cfg)
				if !errors.As(err, new(fuseError)) || r.Operations != (Operations{Succeeded: 5}) {
					t.Errorf("%v, %+v", err, r.Operations)
				}
				assertPrints(t, r, "INCOMPLETE: stopped to protect the cluster", reason)
			})
		})
	}
}

// TestRunReconnectsWithinDialTimeout: a run survives a member that is back within the dial timeout, and otherwise ends.
func TestRunReconnectsWithinDialTimeout(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		wire := func(w fake.ConnMode) {
			if err := c.Server(0).SetConnMode(w); err != nil {
				t.Error(err)
			}
		}
		downFor := func(d time.Duration) func() {
			return after(995*time.Millisecond, func() { // between two operations
				wire(fake.Refuse)
				time.Sleep(d)
				wire(fake.Serve)
			})
		}

		cfg.Ready = downFor(cfg.Cluster.DialTimeout)
		r := mustComplete(t, cfg, Operations{Succeeded: 300})
		equal(t, "reconnects", float64(r.Server.Reconnects), 2)

		cfg.Ready = downFor(cfg.Cluster.DialTimeout + 100*time.Millisecond)
		r, err := Run(t.Context(), cfg)
		if err == nil || r.Operations != (Operations{Succeeded: 100}) || r.Leftover != "" {
			t.Errorf("%v, %+v, left %q", err, r.Operations, r.Leftover)
		}
		assertPrints(t, r, "reconnecting failed: endpoint "+c.Server(0).URL)
	})
}

// TestWatchRunCountsMissingEvents: a run waits one timeout for the events of its watches, which a fake never sends.
func TestWatchRunCountsMissingEvents(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, _ *fake.Cluster, cfg Config) {
		cfg.Type = Watch
		r := mustComplete(t, cfg, Operations{Succeeded: 300})

		took := time.Since(r.Started).Round(100 * time.Millisecond) // without the round trips of the clean-up
		if *r.Deliveries != (Deliveries{Missing: 300 * int64(cfg.Watchers), InSeries: true}) || took != cfg.Duration+cfg.Timeout+settleTime {
			t.Errorf("%+v after %v", *r.Deliveries, took)
		}
	})
}

// TestCleanupTimesOutAndReportsLeftovers: if the member stops responding, the clean-up ends in time and names what is left.
func TestCleanupTimesOutAndReportsLeftovers(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		var began time.Time
		cfg.Progress = func(p Progress) {
			if p.Phase == "clean up" {
				began = time.Now()
				c.Server(0).SetScript(fake.Script{Before: fake.Silent})
			}
		}

		r, err := Run(t.Context(), cfg)
		if took := time.Since(began); err == nil || took != cfg.CleanupTimeout {
			t.Errorf("%v after %v", err, took)
		}
		assertPrints(t, r, "NOT CLEANED UP", "etcdctl del --prefix /benchmark-test/")
	})
}

// The last response arrives almost a whole interval before the schedule ends.
func TestPacedRunNeverExceedsItsRate(t *testing.T) {
	r := fakeRun{kind: Write, duration: 3 * time.Second, rate: 1}.record(t, time.Millisecond)

	equal(t, "throughput", r.Throughput, 1)
	equal(t, "achieved rate", r.Schedule.Achieved, 1)
	equal(t, "throughput of the writes", r.Kinds[0].Throughput, 1)
	equal(t, "throughput of the endpoint", r.Endpoints[0].Throughput, 1)
}

func TestCompareCorrectsThroughputOfOlderPacedRun(t *testing.T) {
	current := fakeRun{kind: Write, duration: 12 * time.Second, rate: 1}.record(t, time.Millisecond)
	older := current
	older.Throughput = 12 / older.Duration
	older.Schedule = &Schedule{Offered: 1, Achieved: older.Throughput}

	for _, pair := range [][2]Report{{older, current}, {current, older}} {
		c, _ := mustCompare(t, pair[0], pair[1])
		equal(t, "throughput before", c.Figures[0].Before, 1)
		equal(t, "throughput after", c.Figures[0].After, 1)
	}
}

// TestReportCountsEndpointsThatWereUsed: a single connection reaches one endpoint, however many there are.
func TestReportCountsEndpointsThatWereUsed(t *testing.T) {
	onFakes(t, 3, func(t *testing.T, _ *fake.Cluster, cfg Config) {
		for connections, says := range map[int]string{1: "1 endpoint in mode all", 4: "3 endpoints in mode all"} {
			cfg.Connections = connections
			assertPrints(t, mustComplete(t, cfg, Operations{Succeeded: 300}), says)
		}
	})
}
