package app

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestSoakLargeFleetResourceUsage prints the resource usage of one exporter for 334 clusters of three
// members, with client certificates and without TLS, for ten minutes each. The members are fakes in
// this process; the exporter is the real binary with default settings and a full history.
//
// ETCD_MONITOR_JUDGED names another binary to measure, and ETCD_MONITOR_BINARIES several, separated
// like the directories in PATH. ETCD_MONITOR_FLEET overrides the number of clusters.
func TestSoakLargeFleetResourceUsage(t *testing.T) {
	length, clusters := suite.SoakFor(t, 10*time.Minute), 334
	if n, err := strconv.Atoi(os.Getenv("ETCD_MONITOR_FLEET")); err == nil {
		clusters = n
	}
	binaries := filepath.SplitList(os.Getenv("ETCD_MONITOR_BINARIES"))
	if len(binaries) == 0 {
		binaries = []string{judged(t)}
	}
	secured, plain := fakeFleet(t, clusters), fakeFleet(t, clusters)
	for _, file := range [][2]string{{"tls", securedFile(t, secured)}, {"plain", fleetFile(t, plain)}} {
		for _, binary := range binaries {
			t.Run(file[0]+"/"+filepath.Base(binary), func(t *testing.T) { measureFleet(t, binary, file[1], clusters, length) })
		}
	}
}

func measureFleet(t *testing.T, binary, file string, clusters int, length time.Duration) {
	t.Helper()
	const read, interval = "etcd_monitor_member_digest_timestamp_seconds", 10 * time.Second
	past, queries := pastHours(t)
	p := run(t, binary, "--config.file="+file, "--storage.prometheus-url="+past)
	etcdtest.Eventually(t, 5*time.Minute, "the history of every cluster", func() bool { return queries.Load() >= int64(10*clusters) })
	etcdtest.Eventually(t, 5*time.Minute, "a digest of every member", func() bool {
		_, text, _ := (&scraped{t: t, url: p.url}).get("/metrics?name[]=" + read)
		return strings.Count(text, "\n"+read+"{") == 3*clusters
	})
	var between, took, scrape, members []time.Duration
	var used memory
	for range max(length/interval, 1) {
		idle := usage(t, p.pid)
		letPass(t, interval)
		before, fakes, start := usage(t, p.pid), usage(t, os.Getpid()), time.Now()
		p.scrape(t)
		took = append(took, time.Since(start))
		after := usage(t, p.pid)
		between, scrape = append(between, before.CPU-idle.CPU), append(scrape, after.CPU-before.CPU)
		members = append(members, usage(t, os.Getpid()).CPU-fakes.CPU)
		used.add(after)
	}
	t.Logf("%d members: %.1f %% of a core between scrapes; a scrape takes %.2f s, %.2f s of CPU, and %.2f s of CPU of the simulated members; %s",
		3*clusters, 100*median(between).Seconds()/interval.Seconds(), median(took).Seconds(), median(scrape).Seconds(), median(members).Seconds(),
		&used)
	if own := median(used.own) >> 20; clusters <= 334 && own > 320 {
		t.Errorf("%d MiB of own memory, want at most 320", own)
	}
}

// pastHours serves a thousand points for any cluster of fakes, like a Prometheus, so that the history in
// memory is as full as after three hours. It counts the queries, which are ten for each cluster.
func pastHours(t *testing.T) (url string, queries *atomic.Int64) {
	t.Helper()
	answer := func(members int, values string) string {
		var all []string
		for i := range members {
			all = append(all, fmt.Sprintf(`{"metric":{"member":"fake-%d","member_id":"a00%[1]d"},%s}`, i, values))
		}
		return fmt.Sprintf(`{"status":"success","data":{"resultType":"matrix","result":[%s]}}`, strings.Join(all, ","))
	}
	random := suite.Random(t)
	answers := map[string]string{"member_info": answer(3, `"values":[[0,"1"]]`)}
	for metric, most := range map[string]float64{"size_bytes": 0, "in_use_bytes": 1e8, "lag_entries": 3, "rtt_seconds": 0.005, "fsync": 0.005} {
		var points []string
		for i := range int64(1000) {
			points = append(points, fmt.Sprintf(`[%d,"%.6f"]`, time.Now().Unix()-10*(1000-i), most*random.Float64()))
		}
		answers[metric] = answer(3, `"values":[`+strings.Join(points, ",")+"]")
	}
	queries = new(atomic.Int64)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer queries.Add(1)
		text := answer(0, "") // figures that never change take no memory
		for metric, known := range answers {
			if strings.Contains(r.FormValue("query"), metric) {
				text = known
			}
		}
		_, _ = io.WriteString(w, text)
	}))
	t.Cleanup(server.Close)
	return server.URL, queries
}

func usage(t *testing.T, pid int) etcdtest.Usage {
	t.Helper()
	u, err := etcdtest.UsageOf(pid)
	etcdtest.OK(t, err)
	return u
}

func median[T time.Duration | int64](list []T) T {
	list = slices.Sorted(slices.Values(list))
	return list[len(list)/2]
}
