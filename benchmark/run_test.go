package benchmark

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestEveryWorkloadRunsAndPushesResults runs each workload briefly on a real member, and checks what a Pushgateway receives.
func TestEveryWorkloadRunsAndPushesResults(t *testing.T) {
	suite.MainJob(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	cfg := configFor(t, c)
	cfg.Engine, cfg.Ops, cfg.KeySpace, cfg.Connections = EngineAuto, 110, 40, 2 // A p99 needs 100 operations.
	cfg.Timeout, cfg.Cluster.DialTimeout = time.Minute, time.Minute
	cfg.SLO.AskErrorRate = true

	for _, kind := range Types() {
		cfg.Type = kind
		r := mustComplete(t, cfg, Operations{Succeeded: cfg.Ops})
		if n := keysLeft(t, c); n != 0 || r.Throughput <= 0 || *r.Latency.P99 <= 0 {
			t.Errorf("%s: %d keys are left, throughput %v, p99 %v", kind, n, r.Throughput, *r.Latency.P99)
		}
		assertPrints(t, r, kind+" on cluster test, engine h2", "self-check", "110 operations", "SLO error_rate: PASS")

		got := pushed(t, r)
		for name, want := range map[string]float64{
			"last_run_success":          1,
			"expected_interval_seconds": 3600,
			"operations result=success": 110,
			"operations result=failure": 0,
			"slo_met slo=error_rate":    1,
			"throughput_ops_per_second": r.Throughput,
			"latency_p50_seconds":       *r.Latency.P50,
			"latency_p99_seconds":       *r.Latency.P99,
		} {
			if value, found := got["etcd_monitor_benchmark_"+name]; !found || value != want {
				t.Errorf("%s: want %s %v in %v", kind, name, want, got)
			}
		}
	}
}

// pushed pushes a report, and returns the gauges that arrive, by name and labels.
func pushed(t *testing.T, r Report) map[string]float64 {
	t.Helper()
	var gauges map[string]float64
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
		for _, part := range []string{"PUT /metrics/job/" + DefaultJob, "/cluster/" + r.Cluster, "/type/" + r.Type} {
			if line := req.Method + " " + req.URL.Path; !strings.Contains(line, part) {
				t.Errorf("%s lacks %s", line, part)
			}
		}

		gauges = gaugesIn(t, req)
	}))
	defer server.Close()

	etcdtest.OK(t, Gateway{URL: server.URL, Job: DefaultJob, Timeout: time.Minute, Interval: time.Hour}.Push(t.Context(), r))
	return gauges
}

// TestReportMatchesServerRequestCounts: the report matches exactly what the members served, and no keys
// are left.
func TestReportMatchesServerRequestCounts(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	for _, test := range []struct {
		kind, method string
		want         func(r Report) float64 // calls of the method
		slack        float64                // for calls of the observer
	}{
		{Write, "Put", succeeded, 0},
		{Read, "Range", succeeded, 20},
		{Mixed, "Put", func(r Report) float64 { return float64(r.Kinds[1].Succeeded) }, 0},
		{Ranges, "Range", succeeded, 20},
		{Delete, "DeleteRange", succeeded, 0},
		{Txns, "Txn", succeeded, 0},
		{CAS, "Txn", func(r Report) float64 { return float64(r.Operations.Succeeded + *r.Conflicts) }, 0},
		{Watch, "Put", succeeded, 0},
		{Lease, "LeaseGrant", func(r Report) float64 { return float64(r.Kinds[0].Succeeded) }, 0},
	} {
		t.Run(test.kind, func(t *testing.T) {
			cfg := configFor(t, c)
			cfg.Type = test.kind
			var before, after float64
			cfg.Ready = func() { before = c.HandledCalls(t, test.method) }
			cfg.Progress = func(p Progress) {
				if p.Phase == "clean up" {
					after = c.HandledCalls(t, test.method)
				}
			}
			began := time.Now()
			r, err := Run(t.Context(), cfg)
			if err != nil {
				t.Fatal(err)
			}
			if test.slack > 0 { // The observer goes on reading through each member while a busy machine is slow.
				test.slack += 3 * time.Since(began).Seconds()
			}
			if r.Operations != (Operations{Succeeded: cfg.Ops}) {
				t.Errorf("%+v of %d: %+v", r.Operations, cfg.Ops, r.Errors)
			}
			if served := after - before - test.want(r); served < 0 || served > test.slack {
				t.Errorf("the members served %v calls of %s, the report says %v", after-before, test.method, test.want(r))
			}
			if n := keysLeft(t, c); n != 0 {
				t.Errorf("%d keys are left", n)
			}
			want := cfg.Ops
			if test.kind == Watch {
				want *= int64(cfg.Watchers)
				if *r.Deliveries != (Deliveries{Received: want, InSeries: true}) {
					t.Errorf("%+v of %d deliveries", *r.Deliveries, want)
				}
			}
			if n := bucketSum(r.Latency); n != want {
				t.Errorf("the buckets hold %d latencies of %d", n, want)
			}
		})
	}
}

func succeeded(r Report) float64 { return float64(r.Operations.Succeeded) }

func bucketSum(d Distribution) int64 {
	var n int64
	for _, b := range d.Buckets {
		n += b.Count
	}
	return n
}
