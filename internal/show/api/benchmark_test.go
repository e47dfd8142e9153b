package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// runs implements Benchmarks with runs that end only if cancelled.
type runs struct {
	started []benchmark.Config
	ended   chan struct{}
}

func (r *runs) Defaults() benchmark.Config { return benchmark.Default() }

func (r *runs) Start(cluster, by string, c benchmark.Config) (jobs.Run, error) {
	if cluster != "prod" {
		return jobs.Run{}, fleet.ErrUnknownCluster
	}
	if len(r.started) > 0 {
		return jobs.Run{}, jobs.ErrRunning
	}
	r.started = append(r.started, c)
	return r.Runs()[0], nil
}

func (r *runs) Runs() []jobs.Run {
	var list []jobs.Run
	for i, c := range r.started {
		list = append(list, jobs.Run{ID: fmt.Sprint("run", i), Cluster: "prod", Type: c.Type, State: "running"})
	}
	return list
}

func (r *runs) Cancel(id string) bool           { return id == "run0" }
func (r *runs) Ended(id string) <-chan struct{} { return r.ended }

// TestBenchmarkRequestsAreValidated tests that invalid and excessive requests are rejected before
// anything is written.
func TestBenchmarkRequestsAreValidated(t *testing.T) {
	t.Parallel()
	r := &runs{ended: make(chan struct{})}
	h := serve(t, &stub{views: []fleet.View{seen("prod")}}, func(o *Options) {
		o.Benchmarks, o.Settings.Admin, o.Settings.MaxBenchmarkOps = r, true, 1000
	})
	const path = "/api/v1/performance/benchmark"
	if w := ask(h, http.MethodPost, path, here, "{}"); w.Code != 401 {
		t.Errorf("a request from this host is allowed without a role: %d %s", w.Code, w.Body)
	}
	for _, c := range []struct {
		body, says string
		status     int
	}{
		{"", "one JSON object", 400},
		{"null", "one JSON object", 400},
		{"[]", "one JSON object", 400},
		{`{"operations":10} {}`, "after top-level value", 400},
		{`{"operations":10,"Operations":20}`, "duplicate", 400},
		{`{"operations":10,"operationſ":20}`, "duplicate", 400},
		{`{"ops":10}`, "unknown field", 400},
		{`{"operations":"10"}`, "cannot unmarshal", 400},
		{strings.Repeat(`{"a":`, 10_000), "invalid request body", 400},
		{`{"a":"` + strings.Repeat("x", 70_000) + `"}`, "larger than 64 KiB", 413},
		{`{"operations":1001}`, "max_api_operations", 400},
		{`{"operations":-1}`, "operations is -1", 400},
		{`{"operations":0}`, "operations is 0", 400},
		{`{"rate_limit":-5}`, "rate_limit: -5", 400},
		{`{"type":"drop","read_ratio":2,"key_size":1}`, `\nread_ratio: 2 is not between 0 and 1\nkey_size: 1`, 400},
		{`{"connections":100,"clients":100}`, "at most 1000 concurrent requests", 400},
		{`{"connections":-100,"clients":100}`, "must be positive", 400},
		{`{"value_size":100000}`, "value_size", 400},
		{`{"type":"drop"}`, "is not one of", 400},
		{`{"cluster":"other"}`, "no cluster with this name", 404},
		{`{"type":"transaction","operations":100,"target_leader":true}`, `"type":"txn","state":"running"`, 202},
		{`{}`, "already running", 409},
	} {
		if w := askBy(h, "operator", http.MethodPost, path, there, c.body); w.Code != c.status || !strings.Contains(w.Body.String(), c.says) {
			t.Errorf("%.60s: %d %s, want %d %s", c.body, w.Code, w.Body, c.status, c.says)
		}
	}
	if len(r.started) != 1 || r.started[0].Ops != 100 || r.started[0].EndpointMode != benchmark.LeaderOnly || !r.started[0].Fuse.LeaderChange {
		t.Errorf("started: %+v", r.started)
	}
	for _, c := range []struct {
		method, path string
		status       int
	}{{"GET", path, 200}, {"GET", path + "/run0", 200}, {"GET", path + "/run1", 404}, {"DELETE", path + "/run1", 404}, {"DELETE", path + "/run0", 204}} {
		if w := askBy(h, "operator", c.method, c.path, there, ""); w.Code != c.status {
			t.Errorf("%s %s: %d %s", c.method, c.path, w.Code, w.Body)
		}
	}
}
