package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// send is ask with headers, as pairs of name and value.
func send(h http.Handler, method, path string, header ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, nil)
	r.RemoteAddr = there
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// seen returns a view of an observation that has just begun.
func seen(name string) fleet.View {
	v := named(name)
	v.Verdict.Start, v.Health.State = time.Now(), cluster.Healthy
	return v
}

// TestInvalidRequestsGetStableErrorCodes tests that each invalid request gets a message and a stable error code.
func TestInvalidRequestsGetStableErrorCodes(t *testing.T) {
	t.Parallel()
	h := serve(t, &stub{views: []fleet.View{seen("prod")}})
	for _, c := range []struct {
		method, path, code string
		status             int
	}{
		{"GET", "/api/v1/nothing", "not_found", 404},
		{"GET", "/api/", "not_found", 404},
		{"GET", "/api/v1/cluster/status?cluster=other", "unknown_cluster", 404},
		{"GET", "/api/v1/clusters/other/metrics/history", "unknown_cluster", 404},
		{"GET", "/api/v1/alerts?cluster=other", "unknown_cluster", 404},
		{"GET", "/api/v1/cluster/members/zzz", "unknown_member", 404},
		{"GET", "/api/v1/cluster/status?clutser=prod", "invalid_parameter", 400},
		{"GET", "/api/v1/cluster/status?cluster=prod&cluster=prod", "invalid_parameter", 400},
		{"GET", "/api/v1/cluster/status?fail_on_unhealthy=1", "invalid_parameter", 400},
		{"GET", "/api/v1/cluster/status?cluster=prod;x", "invalid_parameter", 400},
		{"GET", "/api/v1/events/stream?cluster=pr%od", "invalid_parameter", 400},
		{"GET", "/api/v1/metrics/history?from=NaN", "invalid_parameter", 400},
		{"GET", "/api/v1/metrics/history?from=20&to=10", "invalid_parameter", 400},
		{"GET", "/api/v1/metrics/history?step=0s", "invalid_parameter", 400},
		{"GET", "/api/v1/metrics/history?metric=go_goroutines", "invalid_parameter", 400},
		{"GET", "/api/v1/events?limit=-1", "invalid_parameter", 400},
		{"GET", "/api/v1/events?type=" + strings.Repeat("x,", 1000), "invalid_parameter", 400},
		{"GET", "/api/v1/events/stream?after=x", "invalid_parameter", 400},
		{"GET", "/api/v1/silences", "not_configured", 404},
		{"POST", "/api/v1/cluster/status", "method_not_allowed", 405},
		{"POST", "/api/v1/performance/benchmark", "writes_disabled", 403},
		{"DELETE", "/api/v1/performance/benchmark/1", "writes_disabled", 403},
	} {
		w := send(h, c.method, c.path, "X-HTTP-Method-Override", "GET")
		var e errorResponse
		if err := json.Unmarshal(w.Body.Bytes(), &e); err != nil || w.Code != c.status || e.Code != c.code || e.Error == "" || e.RequestID == "" {
			t.Errorf("%s %.80s: %d %.300s, want %d %s", c.method, c.path, w.Code, w.Body, c.status, c.code)
		}
		if c.status == 405 && w.Header().Get("Allow") != "GET, HEAD, OPTIONS" {
			t.Errorf("%s allows %q", c.path, w.Header().Get("Allow"))
		}
	}
	if w := send(h, "GET", "/api/v1/events?limit=99999999999999999999999"); w.Code != 200 {
		t.Errorf("a number that is too large: %d %s", w.Code, w.Body)
	}
}

// TestUnchangedResponseIsNotResent tests that an unchanged response is not sent again, and that HEAD
// returns the same headers.
func TestUnchangedResponseIsNotResent(t *testing.T) {
	t.Parallel()
	h := serve(t, &stub{views: []fleet.View{seen("prod")}})
	first := send(h, "GET", "/api/v1/cluster/status")
	tag := first.Header().Get("ETag")
	if w := send(h, "GET", "/api/v1/cluster/status", "If-None-Match", `"x", `+tag); w.Code != 304 || w.Body.Len() > 0 || tag == "" {
		t.Errorf("for %s: %d %s", tag, w.Code, w.Body)
	}
	if w := send(h, "GET", "/api/v1/cluster/status", "If-None-Match", `"x"`); w.Code != 200 {
		t.Errorf("for another tag: %d", w.Code)
	}
	if w := send(h, "HEAD", "/api/v1/cluster/status"); w.Code != 200 || w.Header().Get("Content-Length") != first.Header().Get("Content-Length") {
		t.Errorf("HEAD: %d %v", w.Code, w.Header())
	}
	w := send(h, "GET", "/api/v1/openapi.yaml", "Accept-Encoding", "gzip")
	if w.Header().Get("Content-Encoding") != "gzip" || w.Body.Len() > len(openAPI)/4 {
		t.Errorf("%d bytes: %v", w.Body.Len(), w.Header())
	}
	head := send(h, "HEAD", "/api/v1/openapi.yaml", "Accept-Encoding", "gzip").Header()
	for _, name := range []string{"Content-Length", "Content-Encoding", "Vary"} {
		if head.Get(name) != w.Header().Get(name) {
			t.Errorf("HEAD has the %s %q, GET %q", name, head.Get(name), w.Header().Get(name))
		}
	}
}

func TestRequestIDIsEchoedOrReplacedIfInvalid(t *testing.T) {
	t.Parallel()
	h := serve(t, &stub{})
	if got := send(h, "GET", "/health", "X-Request-ID", "a-1.b_2").Header().Get("X-Request-ID"); got != "a-1.b_2" {
		t.Errorf("request ID %q", got)
	}
	for _, bad := range []string{"", "a b", "a\"", "ä", strings.Repeat("a", 65)} {
		if got := send(h, "GET", "/health", "X-Request-ID", bad).Header().Get("X-Request-ID"); got == bad || !isRequestID(got) {
			t.Errorf("request ID %q gives %q", bad, got)
		}
	}
}

func TestCORSAllowsOnlyConfiguredOrigins(t *testing.T) {
	t.Parallel()
	const page = "https://portal.example.com"
	for _, c := range []struct {
		name    string
		cors    config.CORS
		origin  string
		allowed string
		post    int // status of a change
	}{
		{"no origins", config.CORS{}, page, "", 403},
		{"an allowed origin", config.CORS{Origins: []string{page}, Methods: []string{"GET", "POST"}, Credentials: true}, page, page, 404},
		{"another origin", config.CORS{Origins: []string{page}}, page + ".evil.example", "", 403},
		{"null", config.CORS{Origins: []string{page}}, "null", "", 403},
		{"all origins, which may only read", config.CORS{Origins: []string{"*"}}, page, "*", 403},
	} {
		h := serve(t, &stub{views: []fleet.View{seen("prod")}}, func(o *Options) { o.Settings.CORS = c.cors })
		w := send(h, "GET", "/api/v1/cluster/status", "Origin", c.origin)
		if got := w.Header().Get("Access-Control-Allow-Origin"); w.Code != 200 || got != c.allowed {
			t.Errorf("%s: %d, allowed origin %q, want %q", c.name, w.Code, got, c.allowed)
		}
		w = send(h, "OPTIONS", "/api/v1/cluster/status", "Origin", c.origin, "Access-Control-Request-Method", "GET")
		if got := w.Header().Get("Access-Control-Allow-Methods"); w.Code != 204 || got != strings.Join(c.cors.Methods, ", ") {
			t.Errorf("%s: preflight %d, methods %q", c.name, w.Code, got)
		}
		if w = send(h, "POST", "/api/v1/nothing", "Origin", c.origin); w.Code != c.post {
			t.Errorf("%s: a change returns %d, want %d", c.name, w.Code, c.post)
		}
	}
}

// TestRateLimitAppliesPerClient tests that a client beyond its limit gets a Retry-After, and that others are
// not affected.
func TestRateLimitAppliesPerClient(t *testing.T) {
	t.Parallel()
	h := serve(t, &stub{views: []fleet.View{seen("prod")}}, func(o *Options) { o.Settings.Rate, o.Settings.Burst = 0.01, 2 })
	var codes []int
	for range 3 {
		codes = append(codes, send(h, "GET", "/api/v1/version").Code)
	}
	if !slices.Equal(codes, []int{200, 200, 429}) {
		t.Errorf("status codes %v", codes)
	}
	if w := send(h, "GET", "/api/v1/version"); w.Header().Get("Retry-After") != "100" {
		t.Errorf("Retry-After is %q", w.Header().Get("Retry-After"))
	}
	if w := ask(h, "GET", "/api/v1/version", here, ""); w.Code != 200 {
		t.Errorf("another client gets %d", w.Code)
	}
	for _, path := range []string{"/metrics", "/-/healthy", "/health"} {
		if w := send(h, "GET", path); w.Code != 200 {
			t.Errorf("%s: %d", path, w.Code)
		}
	}
}

// slow is a fleet whose responses wait until the test releases them.
type slow struct {
	*stub
	asked, answer chan struct{}
}

func (s *slow) Changes(name string) ([]cluster.Change, error) {
	s.asked <- struct{}{}
	<-s.answer
	return s.stub.Changes(name)
}

func TestConcurrencyLimitRejectsOnlyTheBusyClient(t *testing.T) {
	t.Parallel()
	s := &slow{stub: &stub{views: []fleet.View{seen("prod")}}, asked: make(chan struct{}), answer: make(chan struct{})}
	h := serve(t, s, func(o *Options) { o.Settings.MaxConcurrent = 1 })
	first := make(chan int)
	go func() { first <- send(h, "GET", "/api/v1/cluster/status").Code }()
	<-s.asked
	if w := send(h, "GET", "/api/v1/version"); w.Code != 503 || w.Header().Get("Retry-After") != "1" {
		t.Errorf("beyond the limit: %d %v", w.Code, w.Header())
	}
	if w := send(h, "GET", "/metrics"); w.Code != 200 {
		t.Errorf("metrics: %d", w.Code)
	}
	other, w := httptest.NewRequest(http.MethodGet, "/api/v1/version", nil), httptest.NewRecorder()
	other.RemoteAddr = "192.0.2.99:1"
	if h.ServeHTTP(w, other); w.Code != 200 {
		t.Errorf("another client: %d", w.Code)
	}
	close(s.answer)
	if code := <-first; code != 200 {
		t.Errorf("the first one gets %d", code)
	}
}

func TestRateLimitClientsAreKeyedByAddressAndBounded(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]string{
		"192.0.2.1:5": "192.0.2.1", "[2001:db8:1:2:3::4]:5": "2001:db8:1:2::/64", "[fe80::1%eth0]:5": "fe80::/64", "@": "@",
	} {
		if got := clientOf(&http.Request{RemoteAddr: address}); got != want {
			t.Errorf("%s is %s, want %s", address, got, want)
		}
	}
	l := newLimits(config.API{Rate: 1, Burst: 1})
	for i := range maxClients + 10 {
		l.retryDelay(fmt.Sprint(i))
	}
	if n := len(l.clients); n > maxClients {
		t.Errorf("%d clients are remembered", n)
	}
}

// TestEventsAreListed tests filters, the order, and CSV without formulas.
func TestEventsAreListed(t *testing.T) {
	t.Parallel()
	events := store.NewEvents(0, time.Now(), nil)
	for i, kind := range []store.EventType{store.MemberDown, store.MemberUp, store.QuorumLost} {
		events.Add(store.Event{Time: time.Unix(int64(i), 0), Type: kind, Severity: []store.Severity{store.Warning, store.Info, store.Critical}[i], Cluster: "prod", Member: "=cmd()", Message: string(kind)})
	}
	h := serve(t, &stub{views: []fleet.View{seen("prod"), seen("lab"), seen("eu,west")}}, func(o *Options) { o.Events = events })
	for query, want := range map[string]string{
		"cluster=eu,west": "", "cluster=eu%2Cwest&cluster=lab,prod&limit=1": "quorum_lost",
		"": "quorum_lost member_up member_down", "type=member_up,member_down": "member_up member_down", "limit=1": "quorum_lost", "severity=warning": "member_down",
		"cluster=lab": "", "cluster=lab&cluster=prod&q=MEMBER": "member_up member_down", "since=1970-01-01T00:00:01Z&until=2": "member_up",
	} {
		var types []string
		for _, e := range answerOf(t, h, "/api/v1/events?"+query)["events"].([]any) {
			types = append(types, e.(map[string]any)["type"].(string))
		}
		if got := strings.Join(types, " "); got != want {
			t.Errorf("%s: %s, want %s", query, got, want)
		}
	}
	if _, csv, _ := get(h, "/api/v1/events?format=csv&limit=1"); !strings.Contains(csv, ",prod,'=cmd(),critical,quorum_lost,quorum_lost\n") {
		t.Errorf("as CSV: %s", csv)
	}
}

// TestStrictStatusIsNotCached tests that a script which decides by the status never gets the
// response to an earlier request.
func TestStrictStatusIsNotCached(t *testing.T) {
	t.Parallel()
	const path = "/api/v1/cluster/status?fail_on_unhealthy=true"
	clusters := &stub{views: []fleet.View{seen("prod")}}
	h := serve(t, clusters)
	clusters.views[0].Verdict.Start = time.Now().Add(time.Hour) // a cached response would not expire
	if code, body, _ := get(h, path); code != 200 {
		t.Fatalf("healthy: %d %s", code, body)
	}
	clusters.views[0].Health.State = cluster.Unhealthy
	if code, body, _ := get(h, path); code != 503 {
		t.Errorf("unhealthy: %d %s", code, body)
	}
}
