package app

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// writeBounds are the bucket bounds of etcd's histograms, as far as the tests need them.
var writeBounds = map[string][]float64{
	"request_histogram": {0.032, 0.064, 0.128, 0.256, 0.512, 1.024, 2.048, 4.096},
	"grpc_histogram":    {0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5},
}

// measuredWrites is a real cluster, with a client and an exporter that both look at its first member.
type measuredWrites struct {
	*scraped

	etcd   *etcdtest.Cluster
	client *clientv3.Client
}

func startMeasuredWrites(t *testing.T, o etcdtest.Options) measuredWrites {
	e := etcdtest.New(t, o)
	s := startWithDefaults(t, e.Endpoints(), func(o *Options) { o.Watch.MetricsInterval = time.Second })
	return measuredWrites{scraped: s, etcd: e, client: e.Client(t, e.Endpoints()[0])}
}

// awaitFetches returns the metrics after the member's own have been fetched twice more.
func (m measuredWrites) awaitFetches() (metrics exposition) {
	for range 2 {
		since := float64(time.Now().UnixMilli()) / 1000
		etcdtest.Eventually(m.t, time.Minute, "a new digest", func() bool {
			metrics = m.exposition()
			return metrics.of("member_digest_timestamp_seconds", "m0") > since
		})
	}
	return metrics
}

// wantClientsLatency writes through slow peer links, and compares the exported figures with the client's own.
func (m measuredWrites) wantClientsLatency(source string, delay time.Duration) {
	const writes = 20
	t := m.t
	m.awaitFetches()
	etcdtest.OK(t, m.etcd.Delay(delay))
	defer m.etcd.Heal()

	// The client may have to reconnect, which etcd does not measure.
	_, err := m.client.Get(t.Context(), "key")
	etcdtest.OK(t, err)

	var latencies []float64
	for range writes {
		began := time.Now()
		_, err = m.client.Put(t.Context(), "key", "value")
		etcdtest.OK(t, err)
		latencies = append(latencies, time.Since(began).Seconds())
	}
	slices.Sort(latencies)

	metrics, labels := m.awaitFetches(), []string{`op="write"`, `source="` + source + `"`}
	interval{writes, writes}.check(t, "the number of writes", metrics.of("member_request_duration_seconds_count", "m0", labels...))
	for name, q := range map[string]float64{"p50": 0.5, "p95": 0.95, "p99": 0.99} {
		got, want := metrics.of("member_request_latency_"+name+"_seconds", "m0", labels...), latencies[int(math.Ceil(q*writes))-1]
		gotBucket, _ := slices.BinarySearch(writeBounds[source], got)
		wantBucket, _ := slices.BinarySearch(writeBounds[source], want)
		t.Logf("%s from %s is %.3f s; the client measured %.3f s", name, source, got, want)
		if math.IsNaN(got) || gotBucket < wantBucket-1 || gotBucket > wantBucket+1 {
			t.Errorf("%s is more than one bucket away", name)
		}
	}
}

func TestWriteLatencyMatchesClientAcrossUpgrade(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := startMeasuredWrites(t, etcdtest.Options{
		Binary: etcdtest.Binary(t, "3.6"), ExtraFlags: []string{"--metrics=extensive"}, Proxied: true, ElectionTimeout: 3 * time.Second,
	})
	member := m.etcd.Member(0)
	restart := func() {
		etcdtest.OK(t, member.Stop(t.Context()))
		etcdtest.OK(t, member.SetBinary(""))
		etcdtest.OK(t, member.Restart(t.Context()))
	}

	m.wantClientsLatency("grpc_histogram", 60*time.Millisecond)
	restart()
	m.wantClientsLatency("request_histogram", 200*time.Millisecond)
	restart()
	m.wantClientsLatency("request_histogram", 40*time.Millisecond)
}

func TestRequestLatencySourceDependsOnEtcdVersion(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const maxSeries = 50
	fromGRPC := map[string]float64{"write": 2, "transaction": 2}
	for _, c := range []struct {
		release, metrics, source string
		counts                   map[string]float64 // Reads are not counted, because they include probes.
	}{
		{release: "3.4", metrics: "extensive", source: "grpc_histogram", counts: fromGRPC},
		{release: "3.5", metrics: "basic"},
		{release: "3.5", metrics: "extensive", source: "grpc_histogram", counts: fromGRPC},
		{release: "3.6", metrics: "basic", source: "range_histogram"},
		{release: "3.7", metrics: "basic", source: "request_histogram", counts: map[string]float64{"write": 3}},
	} {
		t.Run(c.release+" "+c.metrics, func(t *testing.T) {
			o := etcdtest.Options{Members: 1, ExtraFlags: []string{"--metrics=" + c.metrics}}
			if c.release != "3.7" {
				o.Binary = etcdtest.Binary(t, c.release)
			}
			m := startMeasuredWrites(t, o)
			m.awaitFetches()
			m.sendEachKindOfRequest()
			metrics, source := m.awaitFetches(), `source="`+c.source+`"`

			series := 0
			for name := range metrics {
				// Errors are counted in every release, with or without a source of latencies.
				if strings.HasPrefix(name, "etcd_monitor_member_request_") && !strings.HasPrefix(name, "etcd_monitor_member_request_errors_total") {
					series++
				}
			}
			measured := c.source != ""
			hasReads := metrics.of("member_request_latency_p99_seconds", "m0", `op="read"`, source) > 0
			if series > maxSeries || (series > 0) != measured || hasReads != measured {
				t.Errorf("%d series; a percentile of reads: %v", series, hasReads)
			}

			interval{0, 0}.check(t, "truncation", metrics.of("member_digest_truncated", "m0"))
			for op, n := range c.counts {
				interval{n, n}.check(t, op+"s", metrics.of("member_request_duration_seconds_count", "m0", `op="`+op+`"`, source))
				m.wantShown("/", fmt.Sprintf(`<td>%s</td><td class="figure">%v</td>`, op, n))
				m.wantShown("/api/v1/metrics/latency", fmt.Sprintf(`"op": ?%q,\s*%s,[^}]*"requests": ?%v,`, op, `"source": ?"`+c.source+`"`, n))
			}
		})
	}
}

// wantShown waits until the response for a path matches a pattern, because it may come from a cache.
func (m measuredWrites) wantShown(path, pattern string) {
	etcdtest.Eventually(m.t, time.Minute, path+" matching "+pattern, func() bool {
		_, body, _ := m.get(path)
		return regexp.MustCompile(pattern).MatchString(body)
	})
}

// sendEachKindOfRequest sends two writes, a transaction that writes and one that reads, and some requests that are neither.
func (m measuredWrites) sendEachKindOfRequest() {
	ctx := m.t.Context()
	ok := func(_ any, err error) { etcdtest.OK(m.t, err) }

	ok(m.client.Put(ctx, "key", "value"))
	ok(m.client.Delete(ctx, "key"))
	ok(m.client.Txn(ctx).Then(clientv3.OpPut("key", "value")).Commit())
	ok(m.client.Txn(ctx).Then(clientv3.OpGet("key")).Commit())

	ok(m.client.Compact(ctx, 2))
	ok(m.client.Defragment(ctx, m.etcd.Endpoints()[0]))
	ok(m.client.AlarmList(ctx))
	ok(m.client.RoleAdd(ctx, "role"))
	ok(m.etcd.Snapshot(ctx))
}
