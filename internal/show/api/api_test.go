package api

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/collector"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
)

// stub is a fleet with fixed views. Its member with the ID 1 returns the given metrics or
// error.
type stub struct {
	views   []fleet.View
	starts  bool // the fleet is not ready yet
	metrics io.ReadCloser
	err     error
	periods []cluster.Period
	points  []store.Point
	changes []cluster.Change
}

func (s *stub) Ready() bool                        { return !s.starts }
func (s *stub) Latest() []fleet.View               { return s.views }
func (s *stub) Views(context.Context) []fleet.View { return s.views }

func (s *stub) AwaitDisconnect(ctx context.Context, _ string) { <-ctx.Done() }

func (s *stub) PartialView(string) (fleet.View, bool) { return fleet.View{}, false }

func (s *stub) Names() []string {
	var names []string
	for _, v := range s.views {
		names = append(names, v.Verdict.Cluster)
	}
	return names
}

func (s *stub) View(_ context.Context, name string) (fleet.View, error) {
	i := slices.Index(s.Names(), name)
	if i < 0 {
		return fleet.View{}, fleet.ErrUnknownCluster
	}
	return s.views[i], nil
}

func (s *stub) Recent(context.Context, time.Duration) []fleet.View { return s.views }

func (s *stub) RecentView(ctx context.Context, name string, _ time.Duration) (fleet.View, error) {
	return s.View(ctx, name)
}

func (s *stub) Configs() []config.Cluster {
	var all []config.Cluster
	for _, name := range s.Names() {
		all = append(all, config.Cluster{Name: name, Endpoints: []string{"http://127.0.0.1:2379"}, Operations: config.Operations{Enabled: true}})
	}
	return all
}

func (s *stub) History(name string, _ time.Time) ([]store.Point, error) {
	_, err := s.View(context.Background(), name)
	return slices.Clone(s.points), err
}

func (s *stub) Periods(name string) ([]cluster.Period, error) {
	_, err := s.View(context.Background(), name)
	return slices.Clone(s.periods), err
}

func (s *stub) Changes(name string) ([]cluster.Change, error) {
	_, err := s.View(context.Background(), name)
	return slices.Clone(s.changes), err
}

func (s *stub) Labels(name string) (map[cluster.ID]string, error) {
	v, err := s.View(context.Background(), name)
	labels := map[cluster.ID]string{}
	for i := range v.Verdict.Members {
		labels[v.Verdict.Members[i].ID] = v.Verdict.Members[i].Label
	}
	return labels, err
}

func (s *stub) MemberMetrics(ctx context.Context, name string, member cluster.ID) (io.ReadCloser, error) {
	if _, err := s.View(ctx, name); err != nil {
		return nil, err
	}
	if member != 1 {
		return nil, fleet.ErrUnknownMember
	}
	return s.metrics, s.err
}

// named returns a view of a cluster in which only the name is known.
func named(name string) fleet.View { return fleet.View{Verdict: cluster.Verdict{Cluster: name}} }

// options returns the options to serve a stub or another fleet.
func options(t testing.TB, s Fleet) Options {
	t.Helper()
	exporter, err := collector.New(collector.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return Options{
		Fleet: s, Exporter: exporter, Logger: slog.New(slog.DiscardHandler),
		ScrapeCap: func() time.Duration { return time.Second }, Reload: func() error { return nil },
		Alerts: alert.New(alert.Options{Logger: slog.New(slog.DiscardHandler), Authorize: AuthorizeWebhook, Counts: exporter.Notifications()}), Events: store.NewEvents(0, time.Now(), nil),
		Benchmarks: &runs{}, Operations: ops.NewJobs(slog.New(slog.DiscardHandler), nil), Remedies: noPolicies{},
		Auditor: NewAuditor(nil, nil), Access: func() config.Access {
			return config.Access{Reading: config.Everybody, Bindings: []config.Binding{{Role: config.Operator, Users: []string{"token:operator"}}}}
		},
		DefaultCluster: func() string { return append(s.Names(), "none")[0] }, Configuration: func() *config.File { return nil },
	}
}

// serve serves a fleet. Everybody may read, this host may make changes, and all responses
// are validated against openapi.yaml.
func serve(t *testing.T, s Fleet, alter ...func(*Options)) http.Handler {
	t.Helper()
	o := options(t, s)
	for _, f := range alter {
		f(&o)
	}
	server, err := httpserver.New(httpserver.Options{
		ListenAddresses: []string{"127.0.0.1:0"}, Authenticator: badges(t), Wrap: UniformErrors(o.Prefix, o.Logger),
	}, New(o), o.Logger)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	return judge{t, server}
}

// callers use their names as tokens.
var callers = []string{"stranger", "lab-viewer", "viewer", "lab-operator", "operator", "lab-admin", "admin"}

func badges(t *testing.T) *httpserver.Authenticator {
	t.Helper()
	var text []byte
	for _, name := range callers {
		text = fmt.Appendf(text, "%s %x\n", name, sha256.Sum256([]byte(name)))
	}
	file := filepath.Join(t.TempDir(), "tokens")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return httpserver.NewAuthenticator(config.Identity{TokensFile: file}, "", slog.New(slog.DiscardHandler))
}

// ask sends a request from an address, and returns the response.
func ask(h http.Handler, method, path, from, body string) *httptest.ResponseRecorder {
	return askBy(h, "", method, path, from, body)
}

// askBy is ask as one of the callers; "" is anonymous.
func askBy(h http.Handler, caller, method, path, from, body string) *httptest.ResponseRecorder {
	req := httptest.NewRequest(method, path, strings.NewReader(body))
	req.RemoteAddr, req.Host = from, "localhost:8080"
	req.Header.Set("Content-Type", "application/json")
	if caller != "" {
		req.Header.Set("Authorization", "Bearer "+caller)
	}
	if strings.Contains(path, "/live") { // it has no end
		ctx, cancel := context.WithCancel(req.Context())
		cancel()
		req = req.WithContext(ctx)
	}
	rec := httptest.NewRecorder()
	h.ServeHTTP(rec, req)
	return rec
}

const here, there = "127.0.0.1:9", "192.0.2.1:9"

func get(h http.Handler, path string) (int, string, http.Header) {
	rec := ask(h, http.MethodGet, path, there, "")
	return rec.Code, rec.Body.String(), rec.Header()
}

// TestProbeServesOneCluster tests that clusters are selected by name, and that no address
// from the URL is used.
func TestProbeServesOneCluster(t *testing.T) {
	t.Parallel()
	h := serve(t, &stub{views: []fleet.View{named("live"), named("dead")}})
	for _, c := range []struct {
		path, says string
		code       int
	}{
		{"/probe?target=live", `etcd_monitor_cluster_up{cluster="live"} 0`, 200},
		{"/probe?cluster=dead", `etcd_monitor_cluster_up{cluster="dead"} 0`, 200},
		{"/probe", "parameter target is missing", 400},
		{"/probe?target=live&target=live", "parameter target is given 2 times", 400},
		{"/probe?target=live&cluster=live", "are synonyms", 400},
		{"/probe?target=live&cluster=de%ad%", "malformed", 400},
		{"/probe?target=169.254.169.254:80", "there is no cluster with this name; configured clusters: dead, live", 404},
	} {
		code, body, _ := get(h, c.path)
		if code != c.code || !strings.Contains(body, c.says) {
			t.Errorf("%s: %d %.300q, want %d %q", c.path, code, body, c.code, c.says)
		}
		if code == 200 && (strings.Contains(body, "go_goroutines") || strings.Count(body, "etcd_monitor_cluster_up{") != 1) {
			t.Errorf("%s shows more than one cluster", c.path)
		}
	}
}

// brokenBody fails after a few bytes.
type brokenBody struct{ io.Reader }

func (brokenBody) Close() error { return nil }

func TestProxyMapsErrorsToStatusCodes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		path, says string
		err        error
		code       int
	}{
		{"/proxy?cluster=live&member=1", "etcd_server_has_leader 1", nil, 200},
		{"/proxy", "parameter cluster is missing\nparameter member is missing", nil, 400},
		{"/proxy?cluster=live&member=xyz", "not a hexadecimal member ID", nil, 400},
		{"/proxy?cluster=none&member=1", "configured clusters: live", nil, 404},
		{"/proxy?cluster=live&member=2", "no such member", nil, 404},
		{"/proxy?cluster=live&member=1", "cannot read the member's metrics", errors.New("refused"), 502},
		{"/proxy?cluster=live&member=1", "cannot read the member's metrics", context.DeadlineExceeded, 504},
	} {
		s := &stub{views: []fleet.View{named("live")}, metrics: io.NopCloser(strings.NewReader("etcd_server_has_leader 1\n")), err: c.err}
		code, body, _ := get(serve(t, s), c.path)
		if code != c.code || !strings.Contains(body, c.says) {
			t.Errorf("%s: %d %q, want %d %q", c.path, code, body, c.code, c.says)
		}
	}
}

// TestProxyReturns502ForTruncatedMetrics tests that a partial exposition is an error.
func TestProxyReturns502ForTruncatedMetrics(t *testing.T) {
	t.Parallel()
	broken := brokenBody{io.MultiReader(strings.NewReader("etcd_server_has_leader 1\n"), errReader{})}
	code, body, _ := get(serve(t, &stub{views: []fleet.View{named("live")}, metrics: broken}), "/proxy?cluster=live&member=1")
	if code != http.StatusBadGateway || strings.Contains(body, "has_leader") {
		t.Errorf("%d %q", code, body)
	}
}

// unread is a response that is not read until the test ends.
type unread struct {
	*httptest.ResponseRecorder
	began, end chan struct{}
}

func (u *unread) Write(b []byte) (int, error) {
	u.began <- struct{}{}
	<-u.end
	return len(b), nil
}

// TestSlowClientsDoNotHoldProxySlots tests that clients that do not read their responses do not
// occupy the slots for reading metrics of members.
func TestSlowClientsDoNotHoldProxySlots(t *testing.T) {
	t.Parallel()
	h := serve(t, &stub{views: []fleet.View{named("live")}, metrics: io.NopCloser(strings.NewReader(""))})
	const path = "/proxy?cluster=live&member=1"
	began, end := make(chan struct{}), make(chan struct{})
	var wg sync.WaitGroup
	for range maxConcurrentProxyReads + 1 {
		wg.Go(func() {
			h.ServeHTTP(&unread{httptest.NewRecorder(), began, end}, httptest.NewRequest(http.MethodGet, path, http.NoBody))
		})
		<-began
	}
	if code, body, _ := get(h, path); code != http.StatusOK {
		t.Errorf("with %d clients that do not read: %d %s", maxConcurrentProxyReads+1, code, body)
	}
	close(end)
	wg.Wait()
}

type errReader struct{}

func (errReader) Read([]byte) (int, error) { return 0, errors.New("connection reset") }

// TestDiscoveryAndReadyReturn503UntilReady tests that Prometheus keeps its previous targets until the current ones are
// known.
func TestDiscoveryAndReadyReturn503UntilReady(t *testing.T) {
	t.Parallel()
	s := &stub{starts: true}
	h := serve(t, s)
	for _, want := range []int{503, 200} {
		for _, path := range []string{"/sd", "/-/ready"} {
			if code, _, _ := get(h, path); code != want {
				t.Errorf("%s: %d, want %d", path, code, want)
			}
		}
		s.starts = false
	}
	if code, list, _ := get(serve(t, &stub{views: []fleet.View{named("added by a reload")}}), "/sd"); code != 503 {
		t.Errorf("with a cluster that was not observed yet: %d %s", code, list)
	}
}

func TestAnonymousReloadIsAllowedOnlyFromLocalhost(t *testing.T) {
	t.Parallel()
	loaded := 0
	h := serve(t, &stub{}, func(o *Options) {
		o.Reload = func() error {
			if loaded++; loaded == 2 {
				return errors.New("monitor.yml:3:1: no such key")
			}
			return nil
		}
	})
	for _, c := range []struct {
		from, says string
		code       int
	}{{there, "only from this host", 403}, {here, "loaded", 200}, {here, "no such key", 500}} {
		if got := ask(h, http.MethodPost, "/-/reload", c.from, ""); got.Code != c.code || !strings.Contains(got.Body.String(), c.says) {
			t.Errorf("from %s: %d %s, want %d %s", c.from, got.Code, got.Body, c.code, c.says)
		}
	}
	if loaded != 2 {
		t.Errorf("loaded %d times, want 2", loaded)
	}
}

// A member that was never reachable is not a target, because it would look like one that is
// down, unless its metrics are available at another address.
func TestDiscoveryOmitsMembersNeverReached(t *testing.T) {
	t.Parallel()
	v := named("prod")
	v.Verdict.Start = time.Now()
	v.Verdict.Members = []cluster.Member{
		{ID: 1, Label: "m1", Started: true},
		{ID: 2, Label: "beyond", Started: true, Unreached: true},
		{ID: 3, Label: "m3", Started: true, Unreached: true},
	}
	v.Digests = []fleet.Digest{{Member: "m3"}, {Member: "beyond", Failure: cluster.ReasonTimeout}}
	code, list, _ := get(serve(t, &stub{views: []fleet.View{v}}), "/sd")
	if code != 200 || !strings.Contains(list, `"m1"`) || !strings.Contains(list, `"m3"`) || strings.Contains(list, "beyond") {
		t.Errorf("%d %s", code, list)
	}
}

// Received alerts are logged, kept and counted.
func TestWebhookAlertsAreLoggedKeptAndCounted(t *testing.T) {
	var log bytes.Buffer
	logger := slog.New(slog.NewTextHandler(&log, nil))
	exporter, err := collector.New(collector.Options{})
	if err != nil {
		t.Fatal(err)
	}
	alerts := alert.New(alert.Options{Logger: logger, Console: true, Counts: exporter.Notifications(), Authorize: AuthorizeWebhook})
	h := serve(t, &stub{}, func(o *Options) { o.Alerts, o.Prefix = alerts, "/etcd" })
	notify := func(status, from string) int {
		const body = `{"version":"4","receiver":"webhook","alerts":[{"status":"STATUS","labels":{"alertname":"EtcdQuorumLost","cluster":"prod","severity":"critical"},"startsAt":"2026-01-01T00:00:00Z","endsAt":"0001-01-01T00:00:00Z"}]}`
		return ask(h, http.MethodPost, "/etcd/api/v1/alerts/webhook", from, strings.Replace(body, "STATUS", status, 1)).Code
	}
	for _, status := range []string{"firing", "firing", "resolved"} {
		if code := notify(status, here); code != 202 {
			t.Fatalf("%s: %d", status, code)
		}
	}
	if code := notify("firing", there); code != 403 {
		t.Errorf("a request from another host returns %d", code)
	}
	if n := strings.Count(log.String(), "msg=\"alert firing\"") + 10*strings.Count(log.String(), "msg=\"alert resolved\""); n != 11 {
		t.Errorf("log: %s", log.String())
	}
	if c := alerts.Changes(); len(c) != 2 || c[0].Firing || !c[1].Firing {
		t.Errorf("changes: %v", c)
	}
	families, err := exporter.Gather(nil)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]float64{}
	for _, f := range families {
		for _, m := range f.Metric {
			if strings.Contains(f.GetName(), "_alert") {
				name := f.GetName()
				for _, l := range m.GetLabel() {
					name += "{" + l.GetName() + "=" + l.GetValue() + "}"
				}
				got[name] = m.GetCounter().GetValue()
			}
		}
	}
	want := map[string]float64{
		"etcd_monitor_alert_notifications_total{result=accepted}":  3,
		"etcd_monitor_alert_notifications_total{result=refused}":   1,
		"etcd_monitor_alert_notifications_total{result=busy}":      0,
		"etcd_monitor_alert_notifications_total{result=malformed}": 0,
		"etcd_monitor_alert_notifications_total{result=too_large}": 0,
		"etcd_monitor_alerts_received_total{status=firing}":        2,
		"etcd_monitor_alerts_received_total{status=resolved}":      1,
		"etcd_monitor_alerts_left_out_total":                       0,
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("counted\n%v\nwant\n%v", got, want)
	}
}
