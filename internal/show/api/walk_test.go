package api

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestRandomRequestsCauseNoInternalError sends random requests to every route, see walkRoutes. Their number is fixed, so
// that a slow machine sends the same ones as a quick one.
func TestRandomRequestsCauseNoInternalError(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		walkRoutes(t, 0, func(sent int) bool { return sent < 1000 })
	})
}

// TestSoakRandomRequestsCauseNoInternalError does it for ten minutes.
func TestSoakRandomRequestsCauseNoInternalError(t *testing.T) {
	end := time.Now().Add(suite.SoakFor(t, 10*time.Minute))
	walkRoutes(t, 5*time.Second, func(int) bool { return time.Now().Before(end) })
}

// walkRoutes sends random paths, parameters, headers and bodies to every route. Each response
// must arrive in time, match openapi.yaml, and report no internal error. computing is how long it may
// take beyond the timeout, which is 0 on simulated time.
func walkRoutes(t *testing.T, computing time.Duration, more func(sent int) bool) {
	t.Helper()
	random := suite.Random(t)
	const timeout = time.Second // of the API, and of a scrape
	var all []route
	h := serve(t, &stub{views: []fleet.View{seen("prod"), seen("lab")}, metrics: io.NopCloser(strings.NewReader(""))}, func(o *Options) {
		o.Benchmarks, o.Operations = &runs{ended: make(chan struct{})}, bothChanged{}
		o.Settings.Admin, o.Settings.MaxBenchmarkOps, o.Settings.Timeout, o.Dashboards = true, 1000, timeout, true
		all = newAPI(*o).routes()
	})
	codes, sent := map[int]int{}, 0
	for ; more(sent) || sent < len(all); sent++ {
		r := randomRequest(t, random, all[sent%len(all)].pattern)
		what := fmt.Sprintf("request %d: %s %s %v", sent, r.Method, r.URL, r.Header)
		if strings.HasSuffix(r.URL.Path, "/live") || strings.HasSuffix(r.URL.Path, "/stream") { // they end only when the client disconnects
			ctx, cancel := context.WithTimeout(r.Context(), 10*time.Millisecond)
			defer cancel()
			r = r.WithContext(ctx)
		}
		w, began := connection{httptest.NewRecorder()}, time.Now()
		h.ServeHTTP(w, r)
		if took := time.Since(began); took > timeout+computing {
			t.Errorf("%s: %v", what, took)
		}
		if codes[w.Code]++; w.Code == http.StatusInternalServerError {
			t.Errorf("%s: %s", what, w.Body)
		}
	}
	t.Logf("%d requests, by status: %v", sent, codes)
	if codes[http.StatusOK] == 0 || codes[http.StatusBadRequest] == 0 {
		t.Error("the requests are all valid, or all invalid")
	}
}

var wildcard = regexp.MustCompile(`\{[a-z]+\}`)

// randomRequest returns a request for a route, with parts that are often valid.
func randomRequest(t *testing.T, random *rand.Rand, pattern string) *http.Request {
	t.Helper()
	one := func(of ...string) string { return of[random.IntN(len(of))] }
	value := func() string {
		return one("", "prod", "lab", "1", "0", "-1", "18446744073709551616", "1e300", "NaN", "true", "json", "csv", "1h", "1ns", "2562047h47m16s", "2026-01-31T12:00:00Z",
			"9999-12-31T23:59:59Z", "member_up,quorum_lost", "critical", "cluster_up", "p95", "\x00", "a\u202eb", "\xff", "..", "../../etc/passwd", "=cmd()", "<b>", strings.Repeat("x,", 200), strings.Repeat("é", 3000))
	}
	method, path, _ := strings.Cut(pattern, " ")
	path = wildcard.ReplaceAllStringFunc(strings.TrimSuffix(path, "{$}"), func(string) string {
		name := url.PathEscape(one("prod", "lab", "1", "run0", value()) + one("", "", "/"))
		return cmp.Or(strings.Trim(name, "."), "x") // net/http redirects from empty names and ..
	})
	query := url.Values{}
	for range random.IntN(4) {
		query.Add(one("cluster", "limit", "since", "until", "from", "to", "step", "metric", "format", "q", "type", "severity", "after", "before", "last", "duration", "aggregate", "source", "target",
			"member", "name[]", "fail_on_unhealthy", value()), value())
	}
	var body strings.Builder
	if method != http.MethodGet || random.IntN(10) == 0 {
		body.WriteString(one("{", "{", "{", "[", ""))
		for i := range random.IntN(4) {
			fmt.Fprintf(&body, `%s%q:%s`, []string{"", ","}[min(i, 1)], one("cluster", "operation", "operations", "type", "wait", "member", "peer_urls", "alerts", "status", "version", "value_size", "Cluster"),
				one(`"prod"`, `"write"`, `"defragment"`, "true", "null", "1", "-1", "1e999", `"4"`, "[]", `[{"status":"firing","labels":{"alertname":"x"}}]`, "{}", `"\ud800"`, strings.Repeat("[", 20_000)))
		}
		body.WriteString(one("}", "}", "}", "]", "", "} {}"))
		if random.IntN(50) == 0 {
			body.WriteString(strings.Repeat(" ", 6<<20))
		}
	}
	r := httptest.NewRequest(method, "http://localhost/", strings.NewReader(body.String()))
	address, err := url.Parse("http://localhost" + path)
	etcdtest.OK(t, err)
	r.URL, r.RemoteAddr = address, one(here, there)
	r.URL.RawQuery = query.Encode() + one("", "", "", "&%zz=%", ";")
	r.Header.Set("Content-Type", one("application/json", "application/json", "text/plain", value()))
	r.Header.Set("Authorization", one("Bearer admin", "Bearer operator", "Bearer viewer", "Basic eA==", "", value()))
	for range random.IntN(4) {
		r.Header.Add(one("Last-Event-ID", "X-Request-ID", "If-None-Match", "Origin", "Accept", "Accept-Encoding", "X-Prometheus-Scrape-Timeout-Seconds", "X-Forwarded-For", "Content-Encoding", "Sec-Fetch-Site"),
			one("*", "gzip", "gzip;q=0", "0.001", "application/openmetrics-text", "http://localhost", "cross-site", value()))
	}
	return r
}
