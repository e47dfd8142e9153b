package app

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

// stage has data for all dashboards: a cluster under load whose leader fails, a full one and an
// unreachable one; an exporter with two names, as if there were two; benchmarks; and a Prometheus with
// the bundled rules that scrapes all of these, and the members directly and through the exporter.
type stage struct {
	t          *testing.T
	prod, full *etcdtest.Cluster
	exporter   *scraped
	prometheus *prometheus
	gateway    string        // the address of the Pushgateway
	scrape     time.Duration // the interval of Prometheus
	names      [3]string     // of prod, full, and the one that is unreachable
}

// The names contain special characters of regular expressions.
const prodName, fullName, goneName = "prod(eu)", "full", "gone.eu"

// newStage starts everything. clusters are the names of the three clusters.
func newStage(t *testing.T, scrape time.Duration, clusters [3]string) *stage {
	t.Helper()
	s := &stage{t: t, scrape: scrape, names: clusters}
	s.prod = etcdtest.New(t, etcdtest.Options{Fsync: true, ExtraFlags: []string{"--metrics=extensive"}, LogLevel: "error"})
	s.full = etcdtest.New(t, etcdtest.Options{Members: 1, QuotaBytes: 16 << 20, LogLevel: "error", TLS: etcdtest.TLS{Client: true}})
	etcdtest.OK(t, s.full.RaiseNoSpace(t.Context()))
	s.exporter = start(t, nil, func(o *Options) {
		full := clusterAt(s.names[1], s.full.Endpoints())
		full.TLS = config.TLS{CAFile: s.full.CA().File}
		prod := clusterAt(s.names[0], s.prod.Endpoints())
		prod.Thresholds["memory_bytes"] = 1 << 30
		o.Clusters = []config.Cluster{prod, full, clusterAt(s.names[2], []string{"http://127.0.0.1:1"})}
		o.Watch = fleet.Schedule{
			HealthInterval: scrape, MetricsInterval: scrape, Digest: true,
			Probe: fleet.Probe{Enabled: true, Samples: 10, Write: true, Key: "/etcd-monitor/probe/stage"},
		}
	})
	s.gateway = freeport.For(t)
	daemon(t, "pushgateway", "--web.listen-address="+s.gateway, "--log.level=error")
	s.prometheus = servePrometheus(t, s.scrapes(probesTwice))
	s.load()
	s.benchmark("http://" + s.gateway)
	return s
}

// ruleFiles returns the pattern of the bundled rule files. It fails if nothing matches, because
// Prometheus and vmalert would start without rules.
func (s *stage) ruleFiles() string {
	s.t.Helper()
	pattern, err := filepath.Abs("../../../rules/*.rules.yml")
	etcdtest.OK(s.t, err)

	files, err := filepath.Glob(pattern)
	etcdtest.OK(s.t, err)
	if len(files) == 0 {
		s.t.Fatalf("no rule file matches %s", pattern)
	}
	return pattern
}

// scrapes returns the configuration of Prometheus, with global settings for histograms.
func (s *stage) scrapes(histograms string) string {
	s.t.Helper()
	address := strings.TrimPrefix(s.exporter.url, "http://")
	_, port, _ := strings.Cut(address, ":")
	var members []string
	for _, e := range s.prod.Endpoints() {
		members = append(members, strings.TrimPrefix(e, "http://"))
	}
	return strings.NewReplacer("ADDRESS", address, "PORT", port, "RULES", s.ruleFiles(), "GATEWAY", s.gateway, "HISTOGRAMS", histograms,
		"MEMBERS", strings.Join(members, ", "), "EVERY", s.scrape.String()).Replace(`
global: {scrape_interval: EVERY, scrape_timeout: EVERY, evaluation_interval: EVERY, HISTOGRAMS}
rule_files: [RULES]
scrape_configs:
  - job_name: etcd-monitor
    honor_labels: true
    static_configs: [{targets: [ADDRESS, "localhost:PORT"]}]
  - job_name: etcd
    http_sd_configs: [{url: "http://ADDRESS/sd", refresh_interval: 2s}]
  - job_name: kube-etcd
    static_configs: [{targets: [MEMBERS]}]
  - job_name: pushgateway
    honor_labels: true
    static_configs: [{targets: [GATEWAY]}]
`)
}

// load runs clients: writers, watchers, leases, and one that causes errors.
func (s *stage) load() {
	client, full := s.prod.Client(s.t), s.full.Client(s.t)
	ctx, cancel := context.WithCancel(s.t.Context())
	var wg sync.WaitGroup
	s.t.Cleanup(func() { cancel(); wg.Wait() })
	for range 20 {
		watched := client.Watch(clientv3.WithRequireLeader(ctx), "stage/", clientv3.WithPrefix())
		wg.Go(func() {
			for range watched { // read the events, so that the watcher is not slow
			}
		})
	}
	wg.Go(func() {
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		for n := 0; ; n++ {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
			s.request(ctx, client, full, n)
		}
	})
}

// request sends one request. It ignores errors, because members fail, and one of the clusters is full.
func (s *stage) request(ctx context.Context, client, full *clientv3.Client, n int) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	key := fmt.Sprintf("stage/%d", n%5000)
	switch {
	case n%50 == 0:
		_, _ = full.Put(ctx, key, "no space")
		_, _ = client.Compact(ctx, 1<<40) // a future revision: rejected
	case n%20 == 0:
		_, _ = client.Grant(ctx, 60)
	case n%3 == 0:
		_, _ = client.Get(ctx, key)
	default:
		_, _ = client.Put(ctx, key, strings.Repeat("v", 512))
	}
}

// benchmark pushes the results of two short runs, one of which misses its SLO, and of one that was
// aborted.
func (s *stage) benchmark(gateway string) {
	s.t.Helper()
	to := benchmark.Gateway{URL: gateway, Job: benchmark.DefaultJob, Interval: time.Hour}
	for kind, slo := range map[string]benchmark.SLO{
		benchmark.Write: {WriteThroughput: 10, P99Seconds: 10},
		benchmark.Mixed: {ReadThroughput: 20_000, WriteThroughput: 10, P99Seconds: 10},
	} {
		c := benchmark.Default()
		c.Cluster, c.Type, c.Ops, c.KeySpace, c.Connections, c.Clients, c.SLO = clusterAt(s.names[0], s.prod.Endpoints()), kind, 300, 300, 1, 2, slo
		report, err := benchmark.Run(s.t.Context(), c)
		if err != nil {
			s.t.Fatal(err)
		}
		etcdtest.OK(s.t, to.Push(s.t.Context(), report))
	}
	etcdtest.OK(s.t, to.Push(s.t.Context(), benchmark.Report{Cluster: s.names[1], Type: benchmark.Write, Outcome: benchmark.OutcomeFailed}))
}

// await waits until a query has a result.
func (s *stage) await(what, query string) {
	s.t.Helper()
	etcdtest.Eventually(s.t, 2*time.Minute, what, func() bool { return len(s.prometheus.query(query)) > 0 })
}

// fault adds a learner and kills the leader, after the load has run for a while.
func (s *stage) fault() {
	s.t.Helper()
	s.await("growth", `etcd_monitor_member_db_seconds_to_quota{cluster="`+s.names[0]+`"} < +Inf`)
	_, err := s.prod.AddLearner(s.t.Context())
	etcdtest.OK(s.t, err)
	leader, err := s.prod.WaitLeader(s.t.Context())
	etcdtest.OK(s.t, err)
	etcdtest.OK(s.t, s.prod.Member(leader).Kill())
	s.await("the change of leaders", `increase(etcd_monitor_cluster_leader_changes_total[1h]) > 0`)
	// A range query has steps, the last of which may be before the last scrape.
	s.await("its time", `etcd_monitor_cluster_leader_since_timestamp_seconds offset 5s`)
	s.await("the death of a member", `etcd_monitor_member_up == 0`)
	s.await("an alert", `ALERTS{alertname="EtcdAlarmActive",alertstate="firing"}`)
}
