package deploytest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

// The defaults of the Prometheus Operator, with the scrape interval and timeout
// of the chart's ServiceMonitor.
const scrapes = "global: {scrape_interval: 15s, scrape_timeout: 10s, evaluation_interval: 30s}\n"

// TestSoakHealthyClusterFiresNoAlerts runs the chart's defaults on a healthy cluster for
// half an hour, or for the duration in ETCD_MONITOR_SOAK. No alert may fire.
// Then it updates the pods one by one, like a DaemonSet. That must not cause
// alerts or gaps in the metrics either.
func TestSoakHealthyClusterFiresNoAlerts(t *testing.T) {
	// Prometheus writes ALERTS only from its third evaluation on, once it has restored the alerts' state.
	quiet := max(suite.SoakFor(t, 30*time.Minute), 2*time.Minute)
	const settle = 30 * time.Second // minReadySeconds
	options := secured()
	options.Fsync = true
	c := etcdtest.New(t, options)
	write(t, c)
	manifest := objects(t, read(t, "kubernetes/kubeadm.yaml"))
	var nodes []*pod
	for i := range c.Members() {
		nodes = append(nodes, startPod(t, c, i, manifest))
	}
	p := startPrometheus(t, nodes)
	t.Logf("quiet until %s", time.Now().Add(quiet).Format(time.TimeOnly))
	wait(t, quiet)
	p.silent(t, quiet)

	began := time.Now()
	for i := range nodes {
		nodes[i].Stop()
		nodes[i] = startPod(t, c, i, manifest)
		p.target(t, nodes)
		wait(t, settle)
	}
	wait(t, settle)
	took := time.Since(began)
	p.silent(t, took)
	// There is a sample for every 15 s of the update, and there are no new
	// series.
	steps := int(took / (15 * time.Second))
	query := fmt.Sprintf("count_over_time((max by (cluster) (etcd_monitor_cluster_has_quorum == 1))[%ds:15s])", steps*15)
	if got := p.query(t, query); len(got) != 1 || got[0].value < float64(steps) {
		t.Errorf("samples of the quorum: %v, want at least %d", got, steps)
	}
	if got := p.query(t, "count(last_over_time(etcd_monitor_cluster_has_quorum[1h]))"); len(got) != 1 || got[0].value != float64(len(nodes)) {
		t.Errorf("series of the quorum: %v, want %d", got, len(nodes))
	}
}

// write generates the load of a small, idle Kubernetes cluster: ten writes per
// second.
func write(t *testing.T, c *etcdtest.Cluster) {
	t.Helper()
	client := c.Client(t)
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	t.Cleanup(func() { cancel(); wg.Wait() })
	wg.Go(func() {
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for n := 0; ; n++ {
			select {
			case <-tick.C:
				_, _ = client.Put(ctx, fmt.Sprintf("/registry/leases/%d", n%100), strings.Repeat("v", 400))
			case <-ctx.Done():
				return
			}
		}
	})
}

func wait(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case <-time.After(d):
	case <-t.Context().Done():
		t.Fatal(t.Context().Err())
	}
}

// prometheus is a real Prometheus with the rules of the chart.
type prometheus struct{ dir, url string }

func startPrometheus(t *testing.T, nodes []*pod) *prometheus {
	t.Helper()
	p := &prometheus{dir: t.TempDir()}
	p.target(t, nodes)
	groups, err := rules.Render(rules.Exporter, rules.Options{})
	etcdtest.OK(t, err)
	etcdtest.OK(t, os.WriteFile(filepath.Join(p.dir, "rules.yml"), groups, 0o600))
	etcdtest.OK(t, os.WriteFile(filepath.Join(p.dir, "prometheus.yml"), []byte(scrapes+`
rule_files: [rules.yml]
scrape_configs:
  - job_name: etcd-monitor
    honor_labels: true
    file_sd_configs: [{files: [targets.json]}]
`), 0o600))
	p.start(t)
	return p
}

// start runs Prometheus with the prometheus.yml in its directory.
func (p *prometheus) start(t *testing.T) {
	t.Helper()
	address := freeport.For(t)
	p.url = "http://" + address
	log, err := os.Create(filepath.Join(p.dir, "log"))
	etcdtest.OK(t, err)
	process, err := local.Start("prometheus", buildtest.Tool(t, "prometheus"),
		[]string{"--config.file=" + p.dir + "/prometheus.yml", "--storage.tsdb.path=" + p.dir + "/data", "--web.listen-address=" + address}, log)
	etcdtest.OK(t, err)
	t.Cleanup(func() { process.Stop(); _ = log.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), startLimit)
	defer cancel()
	etcdtest.OK(t, process.AwaitReady(ctx, p.url+"/-/ready"))
}

// target sets the pods to scrape, with the same labels as the chart's
// ServiceMonitor.
func (p *prometheus) target(t *testing.T, nodes []*pod) {
	t.Helper()
	var groups []object
	for i, n := range nodes {
		groups = append(groups, object{
			"targets": []string{strings.TrimPrefix(n.url, "http://")},
			"labels":  object{"instance": fmt.Sprintf("node-%d", i), "namespace": "kube-system", "service": "etcd-monitor", "container": "etcd-monitor"},
		})
	}
	text, err := json.Marshal(groups)
	etcdtest.OK(t, err)
	next := filepath.Join(p.dir, "targets.next")
	etcdtest.OK(t, os.WriteFile(next, text, 0o600))
	etcdtest.OK(t, os.Rename(next, filepath.Join(p.dir, "targets.json")))
}

// sample is an element of an instant vector.
type sample struct {
	labels map[string]string
	value  float64
}

func (p *prometheus) query(t *testing.T, promql string) []sample {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, p.url+"/api/v1/query?query="+url.QueryEscape(promql), nil)
	etcdtest.OK(t, err)
	resp, err := http.DefaultClient.Do(req)
	etcdtest.OK(t, err)
	defer resp.Body.Close()
	var answer struct {
		Error string
		Data  struct {
			Result []struct {
				Metric map[string]string
				Value  [2]any
			}
		}
	}
	etcdtest.OK(t, json.NewDecoder(resp.Body).Decode(&answer))
	if answer.Error != "" {
		t.Fatalf("%s: %s", promql, answer.Error)
	}
	var all []sample
	for _, r := range answer.Data.Result {
		s := sample{labels: r.Metric}
		if _, err := fmt.Sscan(fmt.Sprint(r.Value[1]), &s.value); err != nil {
			t.Fatal(err)
		}
		all = append(all, s)
	}
	return all
}

// silent fails if an alert has fired within that time. The exceptions are the
// dead man's switch, which must fire, and alerts that only mute others.
func (p *prometheus) silent(t *testing.T, since time.Duration) {
	t.Helper()
	window := fmt.Sprintf("[%ds]", int(since.Seconds()))
	if p.query(t, `ALERTS{alertname="EtcdMonitorWatchdog",alertstate="firing"}`) == nil {
		t.Error("the dead man's switch does not fire: were the rules loaded?")
	}
	for _, s := range p.query(t, `max_over_time(ALERTS{alertname!="EtcdMonitorWatchdog",severity!="none"}`+window+`)`) {
		if s.labels["alertstate"] == "firing" {
			t.Errorf("fired: %v", s.labels)
		} else {
			t.Logf("was pending, but did not fire: %v", s.labels)
		}
	}
}
