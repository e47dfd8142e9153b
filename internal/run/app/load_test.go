package app

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// loadPaths are requested in turn.
var loadPaths = []string{
	"cluster/status", "cluster/members", "cluster/leader", "metrics/current", "metrics/latency", "metrics/history?step=1m", "alerts", "alerts/history",
	"events", "clusters", "thresholds", "version", "config", "performance/benchmark",
}

// TestAPILatencyUnderLoad prints the response times of the API; make loadtest runs it. The target is 95 %
// within 100 ms at 100 requests per second, also without a quorum.
func TestAPILatencyUnderLoad(t *testing.T) {
	if os.Getenv("ETCD_MONITOR_LOAD") == "" {
		t.Skip("needs an idle machine: make loadtest runs it")
	}
	e := etcdtest.New(t, etcdtest.Options{})
	p := run(t, build(t), "--endpoints="+strings.Join(e.Endpoints(), ","))
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 200}, Timeout: time.Minute}
	defer client.CloseIdleConnections()
	get := func(path string) error {
		resp, err := client.Get(p.url + "/api/v1/" + path)
		if err != nil {
			return err
		}
		defer func() { _ = resp.Body.Close() }()
		if _, err := io.Copy(io.Discard, resp.Body); err != nil {
			return err
		}
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s", path, resp.Status)
		}
		return nil
	}
	etcdtest.OK(t, get("cluster/status"))
	p95 := scheduled(t, "with a quorum", 100, 20*time.Second, get)
	cores := closed(t, p, get)
	etcdtest.OK(t, e.Member(0).Kill())
	etcdtest.OK(t, e.Member(1).Kill())
	etcdtest.Eventually(t, time.Minute, "the lost quorum to be detected", func() bool { return get("cluster/status?fail_on_unhealthy=true") != nil })
	without := scheduled(t, "without one", 100, 20*time.Second, get)
	if p95 > 100*time.Millisecond || without > 100*time.Millisecond {
		t.Errorf("the 95th percentile is %v, without a quorum %v, want at most 100 ms", p95, without)
	}
	if cores < 5000 {
		t.Errorf("two cores can serve %.0f responses per second, want 5000", cores)
	}
}

// scheduled sends requests at a fixed rate, without waiting for responses, and returns the 95th
// percentile of the time from when each request was due to its response.
func scheduled(t *testing.T, when string, rate int, length time.Duration, get func(string) error) time.Duration {
	t.Helper()
	n := int(length.Seconds()) * rate
	took, errs := make([]time.Duration, n), make([]error, n)
	begin := time.Now()
	var wg sync.WaitGroup
	for i := range n {
		due := begin.Add(time.Duration(i) * time.Second / time.Duration(rate))
		time.Sleep(time.Until(due))
		wg.Go(func() {
			errs[i] = get(loadPaths[i%len(loadPaths)])
			took[i] = time.Since(due)
		})
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			t.Fatalf("%s: %v", when, err)
		}
	}
	slices.Sort(took)
	t.Logf("%s, %d requests per second for %v: half within %v, 95 %% within %v, 99 %% within %v, the slowest %v",
		when, rate, length, took[n/2], took[n*95/100], took[n*99/100], took[n-1])
	return took[n*95/100]
}

// closed sends requests as fast as responses arrive, and returns how many per second the
// exporter could serve with two cores of its own.
func closed(t *testing.T, p product, get func(string) error) float64 {
	t.Helper()
	const clients, length = 16, 10 * time.Second
	counts := make([]int, clients)
	before, err := etcdtest.UsageOf(p.pid)
	etcdtest.OK(t, err)
	begin := time.Now()
	var wg sync.WaitGroup
	for i := range clients {
		wg.Go(func() {
			for time.Since(begin) < length {
				if err := get(loadPaths[counts[i]%4]); err != nil {
					t.Error(err)
					return
				}
				counts[i]++
			}
		})
	}
	wg.Wait()
	after, err := etcdtest.UsageOf(p.pid)
	etcdtest.OK(t, err)
	sum := 0
	for _, n := range counts {
		sum += n
	}
	each := (after.CPU - before.CPU) / time.Duration(max(sum, 1))
	possible := 2 * time.Second.Seconds() / each.Seconds()
	t.Logf("%d clients, with the members on the same machine: %.0f responses per second, %v of CPU each; two cores could serve %.0f",
		clients, float64(sum)/time.Since(begin).Seconds(), each, possible)
	return possible
}
