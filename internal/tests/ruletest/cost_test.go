package ruletest

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

var costedFleets = flag.String("clusters", "1,20,100", "measure the cost of the rules for these numbers of clusters")

// costedRules is a rule file with the data of one cluster.
type costedRules struct {
	name, file string
	targets    []*copiedTarget
	records    model.Vector
}

// TestSoakRuleCPUCost reports the CPU time of a Prometheus that scrapes copies of a real cluster and evaluates
// a rule set, beside that of a twin without rules. MIXIN_ALERTS is the path of the alerts of etcd's mixin, as YAML.
func TestSoakRuleCPUCost(t *testing.T) {
	period := suite.SoakFor(t, 3*time.Minute)
	members, exporter := scrapeRealCluster(t)
	sets := []*costedRules{{name: "exporter", file: exporterRules, targets: exporter}, {name: "native", file: nativeRules, targets: members}}
	for _, set := range sets {
		if !t.Run("records of "+set.name, set.learnRecords) {
			return
		}
	}
	if path := os.Getenv("MIXIN_ALERTS"); path != "" {
		sets = append(sets, &costedRules{name: "mixin", file: path, targets: members})
	}

	var servers []*livePrometheus // Each server with rules is followed by its twin.
	for size := range strings.SplitSeq(*costedFleets, ",") {
		clusters, err := strconv.Atoi(size)
		etcdtest.OK(t, err)
		for _, set := range sets {
			dir, twinDir := set.storeHistory(t, clusters), t.TempDir()
			etcdtest.OK(t, os.CopyFS(twinDir, os.DirFS(dir)))
			servers = append(servers, set.start(t, dir, clusters, advisedEvaluationInterval), set.start(t, twinDir, clusters, 0))
		}
	}
	for _, p := range servers {
		p.awaitScrapes()
	}

	shares := coreShares(servers, period)
	for i := 0; i < len(servers); i += 2 {
		p, with, without := servers[i], 100*shares[i], 100*shares[i+1]
		t.Logf("%s: the rules take %.2f%% of a core (%.2f%% with them, %.2f%% without)", p, with-without, with, without)
		p.expectHealthyRules()
		p.expectData(period)
		servers[i+1].expectScrapes(period)
	}
}

// learnRecords lets Prometheus evaluate the rules for one cluster. The results become the records' history.
func (s *costedRules) learnRecords(t *testing.T) {
	const interval, longestChain = 500 * time.Millisecond, 6
	p := s.start(t, s.storeHistory(t, 1), 1, interval)
	enough := float64(longestChain * len(rulesOf(t, s.file)))
	etcdtest.Eventually(t, time.Minute, "evaluations", func() bool { return p.own("prometheus_rule_evaluations_total") >= enough })

	s.records = p.query(`{__name__=~".+:.+"}`)
	for _, record := range s.records {
		for name, value := range record.Metric {
			if prefix, ok := strings.CutSuffix(string(value), nameOfCopy(0)); ok && name != model.MetricNameLabel {
				record.Metric[name] = model.LabelValue(prefix + originalCluster)
			}
		}
	}
}

// coreShares returns the fraction of a core that each server uses during the same period.
func coreShares(servers []*livePrometheus, period time.Duration) []float64 {
	var before []time.Duration
	for _, p := range servers {
		before = append(before, p.cpu())
	}
	begun := time.Now()
	time.Sleep(period)

	var shares []float64
	for i, p := range servers {
		shares = append(shares, float64(p.cpu()-before[i])/float64(time.Since(begun)))
	}
	return shares
}

// livePrometheus is a real server that scrapes copies of a cluster.
type livePrometheus struct {
	t        *testing.T
	set      *costedRules
	clusters int
	address  string
	pid      int
}

func (p *livePrometheus) String() string {
	return fmt.Sprintf("%s, %d clusters", p.set.name, p.clusters)
}

// start runs a Prometheus on a data directory. With an interval of 0, it loads no rules.
func (s *costedRules) start(t *testing.T, dir string, clusters int, interval time.Duration) *livePrometheus {
	t.Helper()
	var targets []any
	for i := range clusters {
		for _, target := range s.targets {
			copied := labelsOfCopy(target.labels, i)
			copied[model.MetricsPathLabel] = "/" + nameOfCopy(i)
			targets = append(targets, map[string]any{"targets": []string{target.address}, "labels": copied})
		}
	}
	global := map[string]any{"scrape_interval": model.Duration(advisedScrapeInterval)}
	config := map[string]any{
		"global":         global,
		"scrape_configs": []any{map[string]any{"job_name": "copies", "honor_labels": true, "static_configs": targets}},
	}
	if interval > 0 {
		global["evaluation_interval"], config["rule_files"] = model.Duration(interval), []string{absolute(t, s.file)}
	}

	text, err := json.Marshal(config)
	etcdtest.OK(t, err)
	path := filepath.Join(t.TempDir(), "prometheus.yml")
	writeFile(t, path, string(text))
	address, pid := serveUntilEnd(t, "/-/ready", "Ready", buildtest.Tool(t, "prometheus"), "--config.file="+path, "--storage.tsdb.path="+dir)
	return &livePrometheus{t: t, set: s, clusters: clusters, address: address, pid: pid}
}

// awaitScrapes waits until every target has been scraped, because the first scrape creates series.
func (p *livePrometheus) awaitScrapes() {
	etcdtest.Eventually(p.t, 2*time.Minute, "a scrape of every target", func() bool {
		return len(p.query("scrape_samples_scraped > 0")) == p.clusters*len(p.set.targets)
	})
}

// expectScrapes checks that every target was scraped throughout the period.
func (p *livePrometheus) expectScrapes(period time.Duration) {
	complete := p.query(fmt.Sprintf("sum_over_time(up[%s]) >= %d", model.Duration(period), period/advisedScrapeInterval-1))
	if want := p.clusters * len(p.set.targets); len(complete) != want {
		p.t.Errorf("%s: %d of %d targets were scraped throughout", p, len(complete), want)
	}
}

// expectData checks that the rules saw every cluster, both now and in the past, and found nothing missing.
func (p *livePrometheus) expectData(period time.Duration) {
	p.expectScrapes(period)
	if len(p.set.records) == 0 {
		return // The mixin records nothing.
	}

	const interval = 2 * advisedEvaluationInterval // A longer range would reach the stored history.
	for _, query := range []string{
		fmt.Sprintf(`last_over_time({__name__=~".+:db_file_ratio"}[%s])`, interval),
		fmt.Sprintf(`last_over_time({__name__=~".+:grpc_requests:rate5m"}[%s]) > 0`, interval),
		`{__name__=~".+:cluster_watchers"} offset 23h`,
	} {
		if found := p.query("group by (cluster) (" + query + ")"); len(found) != p.clusters {
			p.t.Errorf("%s: %d clusters have %s", p, len(found), query)
		}
	}
	if alerts := p.query(`count by (alertname, alertstate) (ALERTS{type="monitoring",severity=~"warning|critical"})`); len(alerts) > 0 {
		p.t.Errorf("%s: the data is incomplete: %v", p, alerts)
	}
	p.t.Logf("%s: %.0f series, %.0f blocks, alerts: %v", p,
		p.own("prometheus_tsdb_head_series"), p.own("prometheus_tsdb_blocks_loaded"), p.query("count by (alertname) (ALERTS)"))
}

// expectHealthyRules checks that no evaluation failed or was missed, and logs the slowest rules.
func (p *livePrometheus) expectHealthyRules() {
	for _, counter := range []string{"prometheus_rule_evaluation_failures_total", "prometheus_rule_group_iterations_missed_total"} {
		if count := p.own(counter); count > 0 {
			p.t.Errorf("%s: %s is %v", p, counter, count)
		}
	}

	var loaded struct {
		Groups []struct {
			Rules []struct {
				Name, Health, LastError string
				EvaluationTime          float64
			}
		}
	}
	p.get("rules", &loaded)
	seconds := map[string]float64{}
	for _, group := range loaded.Groups {
		for _, r := range group.Rules {
			seconds[r.Name] += r.EvaluationTime
			if r.Health != "ok" {
				p.t.Errorf("%s: the health of %s is %s: %s", p, r.Name, r.Health, r.LastError)
			}
		}
	}

	order := slices.SortedFunc(maps.Keys(seconds), func(a, b string) int { return cmp.Compare(seconds[b], seconds[a]) })
	for _, name := range order[:min(len(order), 8)] {
		p.t.Logf("%8.1f ms %s", 1000*seconds[name], name)
	}
}

// own returns the sum of one of the server's own metrics.
func (p *livePrometheus) own(name string) (sum float64) {
	text, err := fetchBody(p.t, http.MethodGet, p.address+"/metrics?name[]="+name, nil)
	etcdtest.OK(p.t, err)
	reader := expfmt.NewTextParser(model.UTF8Validation)
	families, err := reader.TextToMetricFamilies(strings.NewReader(string(text)))
	etcdtest.OK(p.t, err)
	if families[name] == nil {
		p.t.Fatalf("%s: Prometheus has no metric %s", p, name)
	}

	for _, m := range families[name].GetMetric() {
		sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
	}
	return sum
}

func (p *livePrometheus) query(expr string) model.Vector {
	var data struct{ Result model.Vector }
	p.get("query?query="+url.QueryEscape(expr), &data)
	return data.Result
}

// get decodes the data of a response of the API.
func (p *livePrometheus) get(route string, data any) {
	text, err := fetchBody(p.t, http.MethodGet, p.address+"/api/v1/"+route, nil)
	etcdtest.OK(p.t, err)
	etcdtest.OK(p.t, json.Unmarshal(text, &struct{ Data any }{data}))
}

func (p *livePrometheus) cpu() time.Duration {
	usage, err := etcdtest.UsageOf(p.pid)
	etcdtest.OK(p.t, err)
	return usage.CPU
}
