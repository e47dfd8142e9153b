package app

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// siteServer is the Pushgateway and the Prometheus of a site. It notes the path or the query of each request.
type siteServer struct {
	mu              sync.Mutex // guards what follows
	pushes, queries []string
}

func (s *siteServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case strings.HasPrefix(r.URL.Path, "/metrics/job/"):
		s.pushes = append(s.pushes, r.URL.Path+"/")
		w.WriteHeader(http.StatusAccepted)
	case strings.HasPrefix(r.URL.Path, "/api/v1/query"):
		s.queries = append(s.queries, r.FormValue("query"))
		fmt.Fprint(w, `{"status":"success","data":{"resultType":"matrix","result":[]}}`)
	}
}

func (s *siteServer) requests() (pushes, queries []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pushes, s.queries
}

// TestCustomClusterLabelIsUsedInAllOutput runs the program at a site whose own label is cluster, and reads all that it sends out.
func TestCustomClusterLabelIsUsedInAllOutput(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	site := &siteServer{}
	server := httptest.NewServer(site)
	t.Cleanup(server.Close)

	binary, dir := buildtest.Program(t, buildtest.Exporter), t.TempDir()
	file := filepath.Join(dir, "monitor.yml")
	configure := func(label, labels string) {
		etcdtest.OK(t, os.WriteFile(file, fmt.Appendf(nil, `
prometheus: {cluster_label: %s, keep_labels: [cluster, team]}
etcd: {name: main, endpoints: [%q], labels: {%s}}
storage: {prometheus: {url: %[4]q}}
benchmark: {pushgateway: {url: %[4]q}, default: {type: write, total_operations: 20, clients: 1, connections: 1}}
`, label, e.Endpoints()[0], labels, server.URL), 0o600))
	}
	configure("etcd", "cluster: paris")

	commands := [][]string{
		{"benchmark", "write"},
		{"benchmark", "write", "--pushgateway.delete"},
		{"benchmark", "disk", "--pushgateway.delete", dir},
		{"--run-benchmark"},
		{"ctl", "census", "--push"},
		{"ctl", "snapshot", "save", "--census", filepath.Join(dir, "backup.db")},
	}
	for i, args := range commands {
		out, err := suite.Command(t, binary, append(args, "--config.file="+file)...).CombinedOutput()
		if pushes, _ := site.requests(); err != nil || len(pushes) != i+1 {
			t.Fatalf("%v: %v, pushes %q\n%s", args, err, pushes, out)
		}
	}

	s := startWithBenchmarks(t, file)
	var pushes, queries []string
	etcdtest.Eventually(t, 2*time.Minute, "a scheduled benchmark, and a query for the history", func() bool {
		pushes, queries = site.requests()
		return len(pushes) > len(commands) && len(queries) > 1
	})
	for _, path := range pushes {
		if !strings.Contains(path, "/etcd/main/") || !strings.Contains(path, "/cluster/paris/") || strings.Contains(path, "/team") {
			t.Errorf("pushed to %s", path)
		}
	}
	for _, query := range queries {
		if strings.Count(query, `{cluster="paris",etcd="main"}`) != strings.Count(query, "etcd_monitor_") {
			t.Errorf("asked for %s", query)
		}
	}
	s.wantSite("paris")

	// A reload changes the values of labels, but not which label names the cluster.
	configure("other", "cluster: rome")
	if code, body := s.reload(); code != http.StatusOK {
		t.Fatalf("reload: %d %s", code, body)
	}
	s.wantSite("rome")

	configure("other", "cluster: oslo, etcd: twice")
	if code, body := s.reload(); code == http.StatusOK || !strings.Contains(body, "restart") {
		t.Errorf("reload with a label that is still in use: %d %s", code, body)
	}
	s.wantSite("rome")
}

// startWithBenchmarks runs an App from a file, with benchmarks more often than a file can ask for.
func startWithBenchmarks(t *testing.T, file string) *scraped {
	t.Helper()
	load := func() (Configuration, error) {
		f, _, err := config.Load(file, config.Overrides{})
		if err != nil {
			return Configuration{}, err
		}
		return Configuration{Settings: SettingsOf(f, map[string]bool{"digest": true}), File: f}, nil
	}
	c, err := load()
	etcdtest.OK(t, err)
	c.Benchmark.Interval = time.Second

	return start(t, nil, func(o *Options) {
		o.Configuration, o.Load, o.LogLevel = c, load, &slog.LevelVar{}
		o.Storage, o.Dashboards = c.File.Storage(), true
	})
}

// wantSite checks that series, targets, dashboards and alerts are those of the cluster main at this site.
func (s *scraped) wantSite(site string) {
	t := s.t
	t.Helper()
	for _, path := range []string{"/metrics", "/probe?target=main"} {
		_, text, _ := s.get(path)
		all := parse(t, strings.NewReader(text))
		all.want(t, path, map[string]any{"cluster_info{etcd=main,cluster=" + site + "}": 1})
		for series := range all {
			right := strings.Contains(series, "{etcd=main,") && strings.HasSuffix(series, ",cluster="+site+"}")
			if !right && (path != "/metrics" || strings.Contains(series, "=main") || strings.Contains(series, "cluster")) {
				t.Errorf("%s has %s", path, series)
			}
		}
	}

	var targets []struct{ Labels map[string]string }
	etcdtest.Eventually(t, time.Minute, "the member to be a target", func() bool {
		_, text, _ := s.get("/sd")
		return json.Unmarshal([]byte(text), &targets) == nil && len(targets) == 1
	})
	if l := targets[0].Labels; l["etcd"] != "main" || l["cluster"] != site || l["__param_cluster"] != "main" {
		t.Errorf("the target has %v", l)
	}

	if _, text, _ := s.get("/dashboards/cluster.json"); !strings.Contains(text, "{etcd=") {
		t.Error("the dashboard does not select by the label etcd")
	}

	for from, shown := range map[string]bool{site: true, "elsewhere": false} {
		const form = `{"alerts":[{"status":"firing","labels":{"alertname":"From-%[1]s","etcd":"main","cluster":%[1]q}}]}`
		resp, err := http.Post(s.url+"/api/v1/alerts/webhook", "application/json", strings.NewReader(fmt.Sprintf(form, from)))
		etcdtest.OK(t, err)
		etcdtest.OK(t, resp.Body.Close())
		if _, page, _ := s.get("/clusters/main"); strings.Contains(page, "From-"+from) != shown {
			t.Errorf("an alert from %s is on the page of %s: %t", from, site, !shown)
		}
	}
}
