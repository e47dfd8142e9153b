package ruletest

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// The intervals are those that docs/prometheus.md recommends.
const (
	advisedScrapeInterval     = 15 * time.Second
	advisedEvaluationInterval = 10 * time.Second
	historyLength             = 24 * time.Hour
)

// originalCluster stands in the labels of the real cluster, where each copy has its own name.
const originalCluster = "CLUSTER"

func nameOfCopy(number int) string { return fmt.Sprint("c", number) }

// fetchBody returns the body of a successful response.
func fetchBody(t *testing.T, method, address string, body []byte) ([]byte, error) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, address, bytes.NewReader(body))
	etcdtest.OK(t, err)

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		return nil, fmt.Errorf("%s: %s: %s", address, response.Status, text)
	}
	return text, err
}

// serveUntilEnd starts a server, and waits until the page at a path has some words.
func serveUntilEnd(t *testing.T, path, words, program string, args ...string) (address string, pid int) {
	t.Helper()
	listen := freeport.For(t)
	cmd := suite.Command(t, program, append(args, "--web.listen-address="+listen)...)
	etcdtest.OK(t, etcdtest.StartCommand(cmd))
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // It may have ended with the test's context.
		_ = cmd.Wait()
	})

	etcdtest.Eventually(t, time.Minute, words+" at "+path, func() bool {
		text, err := fetchBody(t, http.MethodGet, "http://"+listen+path, nil)
		return err == nil && strings.Contains(string(text), words)
	})
	return "http://" + listen, cmd.Process.Pid
}

// copiedTarget is one scrape of a real program, from which its past and future scrapes are derived.
type copiedTarget struct {
	labels  model.LabelSet
	samples model.Vector
	started time.Time // when its counters were zero
	address string    // where its copies are served
}

// scrapeRealCluster returns three members and their exporter.
func scrapeRealCluster(t *testing.T) (members, exporter []*copiedTarget) {
	t.Helper()
	scraped := t.Run("scrape", func(t *testing.T) { // The programs end with it, before anything is measured.
		c := etcdtest.New(t, etcdtest.Options{})
		etcdtest.OK(t, c.Put(t.Context(), 100, 100))
		address, _ := serveUntilEnd(t, "/metrics", "etcd_monitor_member_peer_round_trip_duration_seconds_bucket",
			buildtest.Program(t, buildtest.Exporter), "--endpoints="+strings.Join(c.Endpoints(), ","))
		etcdtest.Eventually(t, time.Minute, "the round trips between all members", func() bool {
			text, err := fetchBody(t, http.MethodGet, address+"/metrics", nil)
			return err == nil && bytes.Count(text, []byte("peer_round_trip_duration_seconds_count{")) == 3*2
		})

		exporter = append(exporter, scrapeTarget(t, address+"/metrics", model.LabelSet{"job": "monitor", "instance": "exporter." + originalCluster}))
		for _, m := range c.Members() {
			instance := model.LabelValue(m.Name() + "." + originalCluster)
			members = append(members, scrapeTarget(t, m.MetricsURL(), model.LabelSet{"job": "etcd", "instance": instance, "cluster": originalCluster}))
		}
	})
	if !scraped || len(members) == 0 {
		t.Fatal("the cluster was not scraped")
	}

	for _, target := range slices.Concat(members, exporter) {
		target.serve(t)
	}
	return members, exporter
}

func scrapeTarget(t *testing.T, address string, targetLabels model.LabelSet) *copiedTarget {
	t.Helper()
	text, err := fetchBody(t, http.MethodGet, address, nil)
	etcdtest.OK(t, err)
	reader := expfmt.NewTextParser(model.UTF8Validation)
	families, err := reader.TextToMetricFamilies(bytes.NewReader(text))
	etcdtest.OK(t, err)
	samples, err := expfmt.ExtractSamples(&expfmt.DecodeOptions{}, slices.Collect(maps.Values(families))...)
	etcdtest.OK(t, err)

	started := time.Now().Add(-2 * historyLength)
	for _, s := range samples {
		if s.Metric["cluster"] != "" {
			s.Metric["cluster"] = originalCluster
		}
		if strings.HasSuffix(string(s.Metric[model.MetricNameLabel]), "start_time_seconds") {
			s.Value = model.SampleValue(started.Unix())
		}
	}
	return &copiedTarget{labels: targetLabels, samples: samples, started: started}
}

var countsWork = regexp.MustCompile(`^[^:]*_(bucket|count|sum|(handled|started|requests|answered|seconds|put)_total)$`)

// course returns a sample's value at any time. Counters of work grow by the scraped value with
// each scrape, and all other series keep it.
func course(s *model.Sample, started time.Time) func(time.Time) float64 {
	if !countsWork.MatchString(string(s.Metric[model.MetricNameLabel])) {
		return func(time.Time) float64 { return float64(s.Value) }
	}
	return func(at time.Time) float64 { return float64(s.Value) * float64(at.Sub(started)/advisedScrapeInterval) }
}

// serve continues the target's series in the present. The path is the name of the copy.
func (c *copiedTarget) serve(t *testing.T) {
	var names []string
	var values []func(time.Time) float64
	for _, s := range c.samples {
		names, values = append(names, s.Metric.String()), append(values, course(s, c.started))
	}

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		now := time.Now()
		var page bytes.Buffer
		for i, name := range names {
			fmt.Fprintln(&page, strings.ReplaceAll(name, originalCluster, r.URL.Path[1:]), values[i](now))
		}
		_, _ = page.WriteTo(w) // Prometheus reports a broken scrape in its series up.
	}))
	t.Cleanup(server.Close)
	c.address = server.Listener.Addr().String()
}

// labelsOfCopy returns the labels that a series or a target has in one copy of the cluster.
func labelsOfCopy(original model.LabelSet, number int) map[string]string {
	copied := map[string]string{}
	for name, value := range original {
		copied[string(name)] = strings.ReplaceAll(string(value), originalCluster, nameOfCopy(number))
	}
	return copied
}

// lookBack returns how far into the past the rules read each metric, up to a day.
func lookBack(t *testing.T, rules []rule) map[string]time.Duration {
	t.Helper()
	depth := map[string]time.Duration{}
	for _, r := range rules {
		expr, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
		etcdtest.OK(t, err)

		parser.Inspect(expr, func(node parser.Node, path []parser.Node) error {
			s, ok := node.(*parser.VectorSelector)
			if !ok {
				return nil
			}
			back := s.OriginalOffset
			for _, outer := range path {
				switch outer := outer.(type) {
				case *parser.MatrixSelector:
					back += outer.Range
				case *parser.SubqueryExpr:
					back += outer.Range
				}
			}
			depth[s.Name] = max(depth[s.Name], min(back, historyLength), 30*time.Minute) // A query decodes whole chunks.
			return nil
		})
	}
	return depth
}

// pastSeries is one series of the original cluster, with its copies.
type pastSeries struct {
	value    func(time.Time) float64
	depth    time.Duration
	interval time.Duration
	copies   [][]byte // the labels of each copy, encoded for remote write
}

// pastOf returns the series that need a history. Samples that no rule reads are left out, because a
// day of every series of 300 members would be three billion samples.
func (s *costedRules) pastOf(t *testing.T, clusters int) (past []pastSeries) {
	depths := lookBack(t, rulesOf(t, s.file))
	add := func(sample *model.Sample, targetLabels model.LabelSet, started time.Time, interval time.Duration) {
		depth, isRead := depths[string(sample.Metric[model.MetricNameLabel])]
		if !isRead {
			return
		}
		series := pastSeries{value: course(sample, started), depth: depth, interval: interval}
		for i := range clusters {
			series.copies = append(series.copies, encodeLabels(labelsOfCopy(targetLabels.Merge(model.LabelSet(sample.Metric)), i)))
		}
		past = append(past, series)
	}

	for _, target := range s.targets {
		add(&model.Sample{Metric: model.Metric{model.MetricNameLabel: "up"}, Value: 1}, target.labels, target.started, advisedScrapeInterval)
		for _, sample := range target.samples {
			add(sample, target.labels, target.started, advisedScrapeInterval)
		}
	}
	for _, sample := range s.records {
		add(sample, nil, time.Time{}, advisedEvaluationInterval)
	}
	return past
}

// storeHistory returns a data directory with a day of history. A Prometheus receives it in the order
// of time, so it cuts the chunks and compacts the blocks as it would have done during that day.
func (s *costedRules) storeHistory(t *testing.T, clusters int) string {
	t.Helper()
	dir, past := t.TempDir(), s.pastOf(t, clusters)
	stored := t.Run(fmt.Sprint("history of ", s.name, " ", clusters), func(t *testing.T) { // The server ends with it.
		config := filepath.Join(t.TempDir(), "prometheus.yml")
		writeFile(t, config, "global: {}\n")
		p := &livePrometheus{t: t, set: s, clusters: clusters}
		p.address, p.pid = serveUntilEnd(t, "/-/ready", "Ready", buildtest.Tool(t, "prometheus"),
			"--config.file="+config, "--storage.tsdb.path="+dir, "--web.enable-remote-write-receiver")

		const batch = 15 * time.Minute
		end := time.Now()
		for from := end.Add(-historyLength); from.Before(end); from = from.Add(batch) {
			p.write(past, from, from.Add(batch), end)
		}
		etcdtest.Eventually(t, 2*time.Minute, "compaction of the head", func() bool {
			return p.own("prometheus_tsdb_head_max_time_seconds")-p.own("prometheus_tsdb_head_min_time_seconds") <= (3 * time.Hour).Seconds()
		})
		p.write(past, end, time.Now(), end) // Otherwise the time spent here would look like an outage.
	})
	if !stored {
		t.FailNow()
	}
	return dir
}

// write sends the samples from one time until before another, by remote write 1.0. Depths count back from end.
func (p *livePrometheus) write(past []pastSeries, from, until, end time.Time) {
	samples := make([][]byte, len(past))
	for i, series := range past {
		if end.Sub(until) >= series.depth {
			continue
		}
		for at := from.Add(series.interval - 1).Truncate(series.interval); at.Before(until); at = at.Add(series.interval) {
			sample := protowire.AppendFixed64(protowire.AppendTag(nil, 1, protowire.Fixed64Type), math.Float64bits(series.value(at)))
			sample = protowire.AppendVarint(protowire.AppendTag(sample, 2, protowire.VarintType), uint64(at.UnixMilli()))
			samples[i] = appendField(samples[i], 2, sample)
		}
	}

	var request []byte
	for number := range p.clusters {
		request = request[:0]
		for i, series := range past {
			if len(samples[i]) > 0 {
				request = appendField(request, 1, slices.Concat(series.copies[number], samples[i]))
			}
		}
		_, err := fetchBody(p.t, http.MethodPost, p.address+"/api/v1/write", s2.EncodeSnappy(nil, request))
		etcdtest.OK(p.t, err)
	}
}

func encodeLabels(labels map[string]string) (encoded []byte) {
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		encoded = appendField(encoded, 1, appendField(appendField(nil, 1, []byte(name)), 2, []byte(labels[name])))
	}
	return encoded
}

func appendField(to []byte, number protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(to, number, protowire.BytesType), content)
}
