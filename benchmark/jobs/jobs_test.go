package jobs

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}

// pushed records the requests to a Pushgateway.
type pushed struct{ method, path, body string }

func pushTarget(t *testing.T) (string, <-chan pushed) {
	t.Helper()
	seen := make(chan pushed, 100)
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		seen <- pushed{r.Method, r.URL.Path, string(body)}
	}))
	t.Cleanup(s.Close)
	return s.URL, seen
}

// TestScheduledBenchmarksRunSequentially tests that clusters are benchmarked in turn, never
// concurrently, with the safety limits, and that results are pushed.
func TestScheduledBenchmarksRunSequentially(t *testing.T) {
	url, seen := pushTarget(t)
	clusters := []config.Cluster{{Name: "a"}, {Name: "b"}}
	b := New(slog.New(slog.DiscardHandler), nil, func() []config.Cluster { return clusters })
	running := make(chan struct{}, 1)
	ran := make(chan string, 100)
	b.run = func(_ context.Context, c benchmark.Config) (benchmark.Report, error) {
		select {
		case running <- struct{}{}:
		default:
			t.Error("two benchmarks at a time")
		}
		defer func() { <-running }()
		if !c.Fuse.Alarm || !c.Fuse.LeaderChange {
			t.Errorf("without the fuse: %+v", c.Fuse)
		}
		ran <- c.Cluster.Name
		if c.Cluster.Name == "b" {
			return benchmark.Report{}, errors.New("no quorum")
		}
		return benchmark.Report{Schema: benchmark.Schema}, nil
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); b.Keep(ctx) }()

	plan := Plan{Config: benchmark.Default(), Gateway: benchmark.GatewayOf(config.Pushgateway{URL: url})}
	plan.Interval = time.Millisecond
	b.Follow(plan)
	var order strings.Builder
	for range 4 {
		order.WriteString(<-ran)
	}
	if order.String() != "abab" {
		t.Errorf("they ran in the order %s", order.String())
	}
	first, second := <-seen, <-seen
	about := func(p pushed, cluster string) bool {
		return strings.Contains(p.path, "/cluster/"+cluster) && strings.Contains(p.path, "/type/mixed")
	}
	if first.method != http.MethodPut || !about(first, "a") {
		t.Errorf("a success was pushed as %s %s", first.method, first.path)
	}
	if second.method != http.MethodPost || !about(second, "b") {
		t.Errorf("a failure was pushed as %s %s", second.method, second.path)
	}
	plan.Interval = 0
	b.Follow(plan)
	cancel()
	<-done
}

// TestScheduledBenchmarkRunsAgainstRealEtcd runs a scheduled benchmark on a real etcd, as serve does.
func TestScheduledBenchmarkRunsAgainstRealEtcd(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	url, seen := pushTarget(t)
	endpoints, err := config.ParseEndpoints(c.Endpoints(), false)
	etcdtest.OK(t, err)
	one := config.Cluster{Name: "prod", Endpoints: endpoints, DialTimeout: 5 * time.Second}
	log := slog.New(slog.DiscardHandler)
	b := New(log, nil, func() []config.Cluster { return []config.Cluster{one} })
	plan := Plan{Interval: time.Hour, Config: benchmark.Default(), Gateway: benchmark.GatewayOf(config.Pushgateway{URL: url})}
	plan.Config.Ops, plan.Config.KeySpace = 500, 100
	b.runScheduled(t.Context(), plan, one)
	if got := <-seen; got.method != http.MethodPut || !strings.Contains(got.path, "/job/etcd-monitor-benchmark/") || !strings.Contains(got.path, "/cluster/prod") ||
		!strings.Contains(got.body, "etcd_monitor_benchmark_expected_interval_seconds") {
		t.Errorf("%s %s", got.method, got.path)
	}
	if n := c.HandledCalls(t, "Put"); n < 100 {
		t.Errorf("%v keys were written", n)
	}
}

func TestOversizedScheduleFailsOnlyItsRuns(t *testing.T) {
	plan := Plan{Interval: time.Hour, Config: benchmark.Default()}
	plan.Config.Connections = 100_000
	if err := plan.Validate(); err != nil {
		t.Errorf("the exporter would not start: %v", err)
	}
	if plan.Config.Validate() == nil {
		t.Error("the run would start")
	}
}

func TestScheduledRunShowsItsOutcome(t *testing.T) {
	for outcome, c := range map[benchmark.Outcome]struct {
		report benchmark.Report
		err    error
		state  string
	}{
		benchmark.OutcomePassed:        {state: "finished"},
		benchmark.OutcomeMissed:        {report: benchmark.Report{SLOs: []benchmark.SLOResult{{Name: "read_throughput", Asked: true}}}, state: "finished"},
		benchmark.OutcomeTooManyErrors: {report: benchmark.Report{Operations: benchmark.Operations{Succeeded: 2, Failed: 1}}, state: "failed"},
		benchmark.OutcomeFailed:        {err: errors.New("no quorum"), state: "failed"},
	} {
		url, seen := pushTarget(t)
		b := New(slog.New(slog.DiscardHandler), nil, nil)
		c.report.Schema = benchmark.Schema
		b.run = func(context.Context, benchmark.Config) (benchmark.Report, error) { return c.report, c.err }
		plan := Plan{Interval: time.Hour, Config: benchmark.Default(), Gateway: benchmark.GatewayOf(config.Pushgateway{URL: url})}
		b.runScheduled(t.Context(), plan, config.Cluster{Name: "prod"})

		failed := c.state == "failed"
		if run := b.Runs()[0]; run.Outcome != outcome || run.State != c.state || (run.Error != "") != failed {
			t.Errorf("%s: %+v", outcome, run)
		}

		// This server cannot list its groups, so only a POST keeps the last success.
		var last pushed
		for len(seen) > 0 {
			last = <-seen
		}
		if !strings.Contains(last.body, string(outcome)) || (last.method == http.MethodPost) != failed {
			t.Errorf("%s: pushed %q", outcome, last)
		}
	}
}

func TestScheduleFollowsReloadDuringPass(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	clusters := []config.Cluster{{Name: "first"}, {Name: "removed"}, {Name: "moved", Endpoints: []string{"old"}}}
	b := New(slog.New(slog.DiscardHandler), nil, func() []config.Cluster { return clusters })

	var ran []string
	b.run = func(_ context.Context, c benchmark.Config) (benchmark.Report, error) {
		ran = append(ran, c.Cluster.Name)
		ran = append(ran, c.Cluster.Endpoints...)
		clusters = []config.Cluster{{Name: "first"}, {Name: "moved", Endpoints: []string{"new"}}}
		if c.Cluster.Name == "moved" {
			cancel()
		}
		return benchmark.Report{}, nil
	}
	b.Follow(Plan{Interval: time.Millisecond, Config: benchmark.Default()})
	b.Keep(ctx)

	if got := strings.Join(ran, " "); got != "first moved new" {
		t.Errorf("benchmarked %s", got)
	}
}

func TestScheduledRunCanMeetConfiguredSLO(t *testing.T) {
	b := New(slog.New(slog.DiscardHandler), nil, nil)
	var got benchmark.Config
	b.run = func(_ context.Context, c benchmark.Config) (benchmark.Report, error) {
		got = c
		return benchmark.Report{}, nil
	}

	settings := config.Benchmark{Type: benchmark.Write, EnforceSLO: true, ReadThroughput: 2, WriteThroughput: 1, MaxErrorRate: 0.05}
	b.runScheduled(t.Context(), Plan{Config: benchmark.FromConfig(settings)}, config.Cluster{Name: "prod"})

	if got.SLO.ReadThroughput != 0 || got.SLO.WriteThroughput != 1 {
		t.Errorf("a run without reads has the targets %+v", got.SLO)
	}
	if got.MaxErrorRate != settings.MaxErrorRate {
		t.Errorf("the run fails at an error rate of %v, which the SLO allows", got.MaxErrorRate)
	}
}
