package app

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	history "github.com/etcd-monitor/etcd-monitor/internal/keep/store/prometheus"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// The settings with which Prometheus stores histograms. Only the probes have an exponential
// histogram, the others become native by conversion.
const (
	classic     = "scrape_native_histograms: false"
	converted   = "convert_classic_histograms_to_nhcb: true"
	exponential = converted + ", scrape_native_histograms: true"
	allTwice    = exponential + ", always_scrape_classic_histograms: true"
	probesTwice = "scrape_native_histograms: true, always_scrape_classic_histograms: true"
)

// scrapedWith returns the stage as another Prometheus sees it.
func (s *stage) scrapedWith(histograms string, every time.Duration) *stage {
	s.t.Helper()
	other := *s
	other.scrape = every
	other.prometheus = servePrometheus(s.t, other.scrapes(histograms))
	return &other
}

// awaitScrapes waits until the targets of all four jobs have been scraped n more times.
func (s *stage) awaitScrapes(n int) {
	s.t.Helper()
	began := time.Now()
	var scraped map[string]string
	defer func() { s.t.Logf("jobs with %d scrapes: %v", n, scraped) }()
	etcdtest.Eventually(s.t, time.Duration(n+1)*s.scrape+2*time.Minute, "scrapes", func() bool {
		since := max(time.Since(began).Milliseconds(), 1)
		scraped = s.prometheus.query(fmt.Sprintf(`min by (job) (count_over_time(up[%dms]) or up * 0) >= %d`, since, n), "job")
		return len(scraped) == 4
	})
}

// askHistory reads the one figure of the history that comes from a histogram.
func (s *stage) askHistory(t *testing.T, began time.Time) {
	t.Helper()
	reader, err := history.New(config.Prometheus{URL: s.prometheus.url}, nil, slog.New(slog.DiscardHandler))
	etcdtest.OK(t, err)

	// The span includes the minute that has not ended yet.
	past, err := reader.Past(t.Context(), store.Span{Cluster: s.names[0], From: began, To: time.Now().Add(time.Minute), Step: time.Minute})
	etcdtest.OK(t, err)
	if !slices.ContainsFunc(past.Rows, func(r store.PackedRow) bool { return r.Sum(store.Fsync).Last > 0 }) {
		t.Errorf("none of the %d rows of the history has an fsync time", len(past.Rows))
	}
}

// TestSoakDashboardsSupportAllHistogramFormats runs every panel and every rule on real servers, with each way
// to store histograms, at the shortest and the longest scrape interval.
func TestSoakDashboardsSupportAllHistogramFormats(t *testing.T) {
	suite.Soak(t, "takes a quarter of an hour")
	began := time.Now()
	s := newStage(t, 5*time.Second, [3]string{prodName, fullName, goneName})

	type layout struct {
		name, histograms string
		*stage
	}
	var all []layout
	for _, every := range []time.Duration{5 * time.Second, 2 * time.Minute} {
		for name, histograms := range map[string]string{"classic": classic, "converted": converted, "exponential": exponential, "both": allTwice} {
			all = append(all, layout{every.String() + "/" + name, histograms, s.scrapedWith(histograms, every)})
		}
	}

	slowest := all[len(all)-1]
	slowest.awaitScrapes(2)
	s.fault()
	slowest.awaitScrapes(3)

	for _, l := range all {
		t.Run(l.name, func(t *testing.T) {
			l.askDashboards(t, began, l.histograms)
			l.askHistory(t, began)
			rulesWork(t, l.prometheus.url)
			if len(l.prometheus.query(`etcd_monitor:wal_fsync_seconds:p99 > 0 and on (cluster) etcd_server:request_duration_seconds:p99 > 0`)) == 0 {
				t.Error("the rules record no percentiles")
			}
		})
	}
}

// rulesWork checks that Prometheus or vmalert has evaluated the rules of all files without errors.
func rulesWork(t *testing.T, url string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"/api/v1/rules", nil)
	etcdtest.OK(t, err)
	resp, err := http.DefaultClient.Do(req)
	etcdtest.OK(t, err)
	defer func() { _ = resp.Body.Close() }()

	var answer struct {
		Data struct {
			Groups []struct {
				File  string
				Rules []struct {
					Name, Health, LastError string
					LastEvaluation          time.Time
				}
			}
		}
	}
	etcdtest.OK(t, json.NewDecoder(resp.Body).Decode(&answer))

	files := map[string]bool{}
	for _, g := range answer.Data.Groups {
		files[g.File] = true
		for _, r := range g.Rules {
			if r.Health != "ok" || r.LastError != "" || r.LastEvaluation.IsZero() {
				t.Errorf("%s: health %q, evaluated at %v: %s", r.Name, r.Health, r.LastEvaluation, r.LastError)
			}
		}
	}
	if len(files) != len(rules.Names) {
		t.Errorf("the rules are from %v, want all files", files)
	}
}

// TestSoakVictoriaMetricsMatchesPrometheus lets VictoriaMetrics and vmalert watch the same faults as Prometheus.
// They must record the same series and fire the same alerts.
func TestSoakVictoriaMetricsMatchesPrometheus(t *testing.T) {
	suite.Soak(t, "builds VictoriaMetrics, and takes minutes")
	buildtest.Tool(t, "victoria-metrics") // before the stage, whose alerts would get a head start
	buildtest.Tool(t, "vmalert")

	began := time.Now()
	s := newStage(t, 5*time.Second, [3]string{prodName, fullName, goneName})
	victoria, vmalert := s.scrapedByVictoriaMetrics()
	victoria.awaitScrapes(3)
	s.fault()

	same := func(query string, labels ...string) {
		t.Helper()
		var want, got []string
		defer func() { t.Logf("%s\nPrometheus:      %q\nVictoriaMetrics: %q", query, want, got) }()
		etcdtest.Eventually(t, 5*time.Minute, "the same result in both", func() bool {
			want = slices.Sorted(maps.Keys(s.prometheus.query(query, labels...)))
			got = slices.Sorted(maps.Keys(victoria.prometheus.query(query, labels...)))
			return len(want) > 0 && slices.Equal(got, want)
		})
	}
	same(`group by (__name__) ({__name__=~"etcd_(monitor|server):.+"})`, "__name__")
	victoria.askDashboards(t, began, classic)
	victoria.askHistory(t, began)

	// With the leader gone, one more voter costs the quorum.
	leader, err := s.prod.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	etcdtest.OK(t, s.prod.Member(leader).Kill())
	for _, name := range []string{"EtcdQuorumLost", "EtcdServerQuorumLost", "EtcdClusterUnreachable"} {
		etcdtest.Eventually(t, 5*time.Minute, name, func() bool {
			return len(victoria.prometheus.query(`ALERTS{alertstate="firing",alertname="`+name+`"}`)) > 0
		})
	}
	same(`ALERTS{alertstate="firing",alertname!~".*FaultKnown"}`, "alertname", "severity", "cluster", "member", "instance")
	rulesWork(t, vmalert)
}

// scrapedByVictoriaMetrics returns the stage as VictoriaMetrics sees it, and the URL of a vmalert
// with the bundled rules.
func (s *stage) scrapedByVictoriaMetrics() (victoria *stage, vmalert string) {
	s.t.Helper()
	dir := s.t.TempDir()
	_, jobs, _ := strings.Cut(s.scrapes(classic), "\nscrape_configs:")
	jobs = strings.ReplaceAll(jobs, ", refresh_interval: 2s", "") // a flag here
	file := filepath.Join(dir, "scrape.yml")
	etcdtest.OK(s.t, os.WriteFile(file, fmt.Appendf(nil, "global: {scrape_interval: %s}\nscrape_configs:%s", s.scrape, jobs), 0o600))

	// By default, both look half a minute into the past.
	storage, alerts := freeport.For(s.t), freeport.For(s.t)
	daemon(s.t, "victoria-metrics", "-httpListenAddr="+storage, "-storageDataPath="+filepath.Join(dir, "data"), "-loggerLevel=ERROR",
		"-promscrape.config="+file, "-promscrape.httpSDCheckInterval=2s", "-search.latencyOffset=1s")
	daemon(s.t, "vmalert", "-httpListenAddr="+alerts, "-rule="+s.ruleFiles(), "-evaluationInterval="+s.scrape.String(), "-rule.evalDelay=1s",
		"-datasource.url=http://"+storage, "-remoteWrite.url=http://"+storage, "-notifier.blackhole", "-loggerLevel=ERROR")

	other := *s
	other.prometheus = &prometheus{s.t, "http://" + storage}
	return &other, "http://" + alerts
}
