package app

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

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

// TestScheduledBenchmarkUsesDiscoveredEndpoints tests that benchmarks use endpoints from a
// targets file.
func TestScheduledBenchmarkUsesDiscoveredEndpoints(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	url, seen := pushTarget(t)
	c := clusterAt("found", nil)
	c.TargetsFile = filepath.Join(t.TempDir(), "targets.yml")
	targets(t, c.TargetsFile, "- targets: ['"+e.Endpoints()[0]+"']\n")
	start(t, nil, func(o *Options) {
		o.Clusters = []config.Cluster{c}
		o.Benchmark = jobs.Plan{Interval: time.Second, Config: benchmark.Default(), Gateway: benchmark.GatewayOf(config.Pushgateway{URL: url})}
		o.Benchmark.Config.Ops, o.Benchmark.Config.KeySpace = 500, 100
	})
	if got := <-seen; got.method != http.MethodPut || !strings.Contains(got.path, "/cluster/found") {
		t.Errorf("%s %s", got.method, got.path)
	}
}

// TestAPIStartsAndCancelsBenchmarks starts, observes and cancels a benchmark, and checks its event.
func TestAPIStartsAndCancelsBenchmarks(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	file := filepath.Join(t.TempDir(), "tokens")
	token, line, err := config.NewToken("ann", nil)
	etcdtest.OK(t, err)
	etcdtest.OK(t, os.WriteFile(file, []byte(line), 0o600))
	s := start(t, e.Endpoints(), func(o *Options) {
		o.API, o.Identity = config.API{Admin: true, MaxBenchmarkOps: 1e6}, config.Identity{TokensFile: file}
		o.Clusters[0].Operations.Enabled = true
		o.Access.Bindings = []config.Binding{{Role: config.Operator, Users: []string{"token:ann"}}}
	})
	const path = "/api/v1/performance/benchmark"
	do := func(method, path, body string) (int, jobs.Run) {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), method, s.url+path, strings.NewReader(body))
		etcdtest.OK(t, err)
		req.Header.Set("Content-Type", "application/json")
		req.Header.Set("Authorization", "Bearer "+token.Reveal())
		resp, err := http.DefaultClient.Do(req)
		etcdtest.OK(t, err)
		defer func() { _ = resp.Body.Close() }()
		var run jobs.Run
		if resp.StatusCode < 400 && resp.StatusCode != http.StatusNoContent {
			etcdtest.OK(t, json.NewDecoder(resp.Body).Decode(&run))
		}
		return resp.StatusCode, run
	}
	code, run := do(http.MethodPost, path, `{"type":"write","operations":200,"connections":1,"clients":2,"wait":true}`)
	if code != 200 || run.State != "finished" || run.Report == nil || run.Report.Operations.Succeeded != 200 {
		t.Errorf("%d %+v", code, run)
	}
	code, run = do(http.MethodPost, path, `{"type":"read","operations":1000000,"connections":1,"clients":1,"rate_limit":10}`)
	if code != 202 || run.State != "running" {
		t.Errorf("%d %+v", code, run)
	}
	if code, _ := do(http.MethodPost, path, `{}`); code != 409 {
		t.Errorf("second benchmark at the same time: status %d", code)
	}
	if code, _ := do(http.MethodDelete, path+"/"+run.ID, ""); code != 204 {
		t.Errorf("cancel: status %d", code)
	}
	etcdtest.Eventually(t, time.Minute, "the benchmark to stop", func() bool {
		_, run = do(http.MethodGet, path+"/"+run.ID, "")
		return run.State == "cancelled"
	})
	resp, err := http.Get(s.url + "/api/v1/events?type=benchmark_finished")
	etcdtest.OK(t, err)
	defer func() { _ = resp.Body.Close() }()
	if text, err := io.ReadAll(resp.Body); err != nil || !strings.Contains(string(text), `"count":2`) {
		t.Errorf("%v\n%s", err, text)
	}
}
