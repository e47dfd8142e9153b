package faulttest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

const root = "../../.."

// prometheus is a real Prometheus with our rules.
type prometheus struct {
	t   testing.TB
	cmd *exec.Cmd
	dir string
	url string

	lost *atomic.Bool // service discovery returns no targets
}

// startPrometheus starts a Prometheus that scrapes the exporters, and the
// members through the first exporter.
func startPrometheus(t testing.TB, exporters []string, lost *atomic.Bool) *prometheus {
	t.Helper()
	p := &prometheus{t: t, dir: t.TempDir(), lost: lost}
	for _, name := range []string{"etcd-monitor.rules.yml", "etcd-native.rules.yml"} {
		text, err := os.ReadFile(filepath.Join(root, "rules", name))
		if err != nil {
			t.Fatal(err)
		}
		p.write(name, rescale(t, string(text)))
	}
	p.configure(p.serveTargets(exporters))
	listen := freeport.For(t)
	p.url = "http://" + listen
	var logs bytes.Buffer

	// Several of them load and evaluate all rules at once, which must not make the members slow.
	p.cmd = exec.Command("nice", buildtest.Tool(t, "prometheus"),
		"--config.file="+filepath.Join(p.dir, "prometheus.yml"),
		"--storage.tsdb.path="+filepath.Join(p.dir, "data"), "--web.listen-address="+listen, "--log.level=warn")
	p.cmd.Stdout, p.cmd.Stderr = &logs, &logs
	etcdtest.OK(t, etcdtest.StartCommand(p.cmd))
	t.Cleanup(func() {
		_ = p.cmd.Process.Signal(os.Interrupt)
		_ = p.cmd.Wait()
		if t.Failed() {
			t.Logf("prometheus: %s", logs.String())
		}
	})
	return p
}

func (p *prometheus) write(name, text string) {
	p.t.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

// configure writes the configuration. Targets come from service discovery. If
// that returns no targets, Prometheus marks their series as ended; it does not
// if the job is removed from the configuration.
func (p *prometheus) configure(discovery string) {
	p.t.Helper()
	p.write("prometheus.yml", fmt.Sprintf(`
global: {scrape_interval: %[1]s, scrape_timeout: %[1]s, evaluation_interval: %[1]s}
rule_files: ["*.rules.yml"]
scrape_configs:
  - job_name: etcd-monitor
    honor_labels: true
    http_sd_configs: [{url: "%[2]s/exporters", refresh_interval: 1s}]
  - job_name: etcd
    http_sd_configs: [{url: "%[2]s/members", refresh_interval: %[1]s}]
`, interval, discovery))
}

// serveTargets is the service discovery: the exporters, and the members as
// listed by the first exporter.
func (p *prometheus) serveTargets(exporters []string) string {
	mux := http.NewServeMux()
	answer := func(w http.ResponseWriter, v any) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(v)
	}
	mux.HandleFunc("/exporters", func(w http.ResponseWriter, _ *http.Request) {
		if p.lost.Load() {
			answer(w, []any{})
			return
		}
		answer(w, []map[string]any{{"targets": exporters}})
	})
	mux.HandleFunc("/members", func(w http.ResponseWriter, r *http.Request) {
		var list []any
		if !p.lost.Load() {
			if err := getJSON(r.Context(), "http://"+exporters[0]+"/sd", &list); err != nil {
				http.Error(w, err.Error(), http.StatusBadGateway) // Prometheus keeps the previous targets
				return
			}
		}
		answer(w, append([]any{}, list...))
	})
	server := httptest.NewServer(mux)
	p.t.Cleanup(server.Close)
	return server.URL
}

// alert is a pending or firing alert.
type alert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	State       string            `json:"state"` // pending, firing
}

// name returns the alert's name with its severity.
func (a alert) name() string { return a.Labels["alertname"] + "/" + a.Labels["severity"] }

func (p *prometheus) alerts(ctx context.Context) ([]alert, error) {
	var answer struct {
		Data struct{ Alerts []alert }
	}
	err := getJSON(ctx, p.url+"/api/v1/alerts", &answer)
	return answer.Data.Alerts, err
}

// unhealthy returns the rules whose evaluation fails, with the errors.
func (p *prometheus) unhealthy(ctx context.Context) ([]string, error) {
	var answer struct {
		Data struct {
			Groups []struct {
				Rules []struct{ Name, Health, LastError string }
			}
		}
	}
	if err := getJSON(ctx, p.url+"/api/v1/rules", &answer); err != nil {
		return nil, err
	}
	var bad []string
	for _, g := range answer.Data.Groups {
		for _, r := range g.Rules {
			if r.Health == "err" {
				bad = append(bad, r.Name+": "+r.LastError)
			}
		}
	}
	return bad, nil
}

func getJSON(ctx context.Context, url string, v any) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", url, resp.Status)
	}
	return json.NewDecoder(resp.Body).Decode(v)
}
