package ruletest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// fetchBody returns the body of a successful response.
func fetchBody(t *testing.T, method, address string, body []byte) ([]byte, error) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, address, bytes.NewReader(body))
	etcdtest.OK(t, err)
	request.Header.Set("Accept-Encoding", "identity") // Compression would count as the cost of a query.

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

// scrapeRealCluster returns one scrape of three members and of their exporter.
func scrapeRealCluster(t *testing.T) (all model.Vector) {
	t.Helper()
	t.Run("scrape", func(t *testing.T) { // The programs end with it, before anything is measured.
		c := etcdtest.New(t, etcdtest.Options{})
		etcdtest.OK(t, c.Put(t.Context(), 100, 100))
		exporter, _ := serveUntilEnd(t, "/metrics", "etcd_monitor_member_peer_round_trip_duration_seconds_bucket",
			buildtest.Program(t, buildtest.Exporter), "--endpoints="+strings.Join(c.Endpoints(), ","))

		all = scrapeTarget(t, exporter+"/metrics", "monitor", "exporter")
		for _, m := range c.Members() {
			all = append(all, scrapeTarget(t, m.MetricsURL(), "etcd", m.Name())...)
		}
	})
	if len(all) == 0 {
		t.Fatal("nothing was scraped")
	}
	return all
}

func scrapeTarget(t *testing.T, address, job, instance string) model.Vector {
	t.Helper()
	text, err := fetchBody(t, http.MethodGet, address, nil)
	etcdtest.OK(t, err)
	reader := expfmt.NewTextParser(model.UTF8Validation)
	families, err := reader.TextToMetricFamilies(strings.NewReader(string(text) + "up 1\n"))
	etcdtest.OK(t, err)
	scraped, err := expfmt.ExtractSamples(&expfmt.DecodeOptions{}, slices.Collect(maps.Values(families))...)
	etcdtest.OK(t, err)

	for _, s := range scraped {
		s.Metric["job"], s.Metric["instance"] = model.LabelValue(job), model.LabelValue(instance)
	}
	return scraped
}

// copyOfCluster returns the samples under another name, and with other targets.
func copyOfCluster(scraped model.Vector, number int) (copied model.Vector) {
	for _, s := range scraped {
		labels := s.Metric.Clone()
		labels["cluster"] = model.LabelValue(fmt.Sprint("c", number))
		labels["instance"] += "." + labels["cluster"]
		copied = append(copied, &model.Sample{Metric: labels, Value: s.Value})
	}
	return copied
}

// filledPrometheus is a Prometheus that gets its history by remote write, and is queried at one moment.
type filledPrometheus struct {
	t       *testing.T
	address string
	pid     int
	now     time.Time
	depth   map[string]time.Duration // how much history each metric gets
}

func startFilledPrometheus(t *testing.T, depth map[string]time.Duration) *filledPrometheus {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "config.yml"), "global: {}\n")

	// Prometheus accepts samples that are up to half a block old, and the rules on watcher leaks read several days.
	address, pid := serveUntilEnd(t, "/-/ready", "Ready", buildtest.Tool(t, "prometheus"),
		"--config.file="+filepath.Join(dir, "config.yml"), "--storage.tsdb.path="+dir,
		"--storage.tsdb.min-block-duration=16d", "--storage.tsdb.max-block-duration=16d", "--web.enable-remote-write-receiver")
	return &filledPrometheus{t: t, address: address, pid: pid, now: time.Now().Truncate(time.Minute), depth: depth}
}

// write stores a series for each sample, with a value every 30 seconds. Counters of work grow by the
// sample's value each time, and all other series keep it. The fields are those of remote write 1.0.
func (p *filledPrometheus) write(scraped model.Vector) {
	const interval = 30 * time.Second
	field := func(to []byte, number protowire.Number, content []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(to, number, protowire.BytesType), content)
	}

	var request, series, sample []byte
	for _, s := range scraped {
		series = series[:0]
		for _, label := range slices.Sorted(maps.Keys(s.Metric)) {
			series = field(series, 1, field(field(nil, 1, []byte(label)), 2, []byte(s.Metric[label])))
		}

		name, value := string(s.Metric[model.MetricNameLabel]), s.Value
		grows := countsWork.MatchString(name)
		for back := p.depth[name]; back >= 0; back -= interval {
			sample = protowire.AppendFixed64(protowire.AppendTag(sample[:0], 1, protowire.Fixed64Type), math.Float64bits(float64(value)))
			sample = protowire.AppendVarint(protowire.AppendTag(sample, 2, protowire.VarintType), uint64(p.now.Add(-back).UnixMilli()))
			series = field(series, 2, sample)
			if grows {
				value += s.Value
			}
		}
		request = field(request, 1, series)
	}

	_, err := fetchBody(p.t, http.MethodPost, p.address+"/api/v1/write", s2.EncodeSnappy(nil, request))
	etcdtest.OK(p.t, err)
}

var countsWork = regexp.MustCompile(`_(bucket|count|(handled|started|requests|answered|seconds|put)_total)$`)

// record stores the result of each recording rule, as if it had always been the same.
func (p *filledPrometheus) record(rules []rule) {
	for _, r := range rules {
		if r.Record == "" {
			continue
		}
		found, _ := p.query(r.Expr)
		for _, s := range found {
			s.Metric[model.MetricNameLabel] = model.LabelValue(r.Record)
			for name, value := range r.Labels {
				s.Metric[model.LabelName(name)] = model.LabelValue(value)
			}
		}
		p.write(found)
	}
}

// query returns the result, and how long the engine took.
func (p *filledPrometheus) query(expr string) (model.Vector, time.Duration) {
	arguments := url.Values{"query": {expr}, "time": {p.now.Format(time.RFC3339)}, "stats": {"true"}}
	text, err := fetchBody(p.t, http.MethodGet, p.address+"/api/v1/query?"+arguments.Encode(), nil)
	etcdtest.OK(p.t, err)

	var response struct {
		Data struct {
			Result model.Vector `json:"result"`
			Stats  struct {
				Timings map[string]float64 `json:"timings"`
			} `json:"stats"`
		} `json:"data"`
	}
	etcdtest.OK(p.t, json.Unmarshal(text, &response))
	return response.Data.Result, time.Duration(response.Data.Stats.Timings["evalTotalTime"] * float64(time.Second))
}

func (p *filledPrometheus) cpu() time.Duration {
	usage, err := etcdtest.UsageOf(p.pid)
	etcdtest.OK(p.t, err)
	return usage.CPU
}
