package app

import (
	"fmt"
	"io"
	"math/rand/v2"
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

	"github.com/etcd-monitor/etcd-monitor/internal/etcdtest"
)

// cost has repeated measurements of one exporter.
type cost struct {
	binary   string
	product  product
	took     []time.Duration // of a scrape
	scrape   []time.Duration // CPU of a scrape, including concurrent background work
	members  []time.Duration // CPU of the simulated members during a scrape
	interval []time.Duration // CPU of a metrics interval without a scrape
	rss      []int64         // bytes
}

// TestSoakLargeFleet prints the resource usage of one exporter for 334 clusters of three
// members, without TLS and with client certificates. The members are fakes in this process; the
// exporter is the real binary with default settings.
//
// ETCD_MONITOR_BINARIES names other binaries to measure instead, separated like the
// directories in PATH. They take turns, so that other load on the machine affects them
// equally. ETCD_MONITOR_FLEET overrides the number of clusters. The exporter itself reads
// ETCD_MONITOR_METRICS_INTERVAL: increase it if the machine cannot keep up with 10 s. The work
// per interval stays the same.
func TestSoakLargeFleet(t *testing.T) {
	_ = soakLength(t)
	const read = "etcd_monitor_member_digest_timestamp_seconds"
	clusters, interval, rounds := 334, 10*time.Second, 3
	if n, err := strconv.Atoi(os.Getenv("ETCD_MONITOR_FLEET")); err == nil {
		clusters = n
	}
	if d, err := time.ParseDuration(os.Getenv("ETCD_MONITOR_METRICS_INTERVAL")); err == nil {
		interval = d
	}
	binaries := filepath.SplitList(os.Getenv("ETCD_MONITOR_BINARIES"))
	if len(binaries) == 0 {
		binaries = []string{build(t)}
	}
	secured, plain := fakeFleet(t, clusters), fakeFleet(t, clusters)
	files := [][2]string{{"without TLS", fleetFile(t, plain)}, {"with TLS", fleetFile(t, secured, secure(t, secured))}}
	var all []*cost
	for i := range 2 * len(binaries) {
		binary, file := binaries[i/2], files[i%2]
		past, queries := pastHours(t)
		c := &cost{binary: binary + " " + file[0], product: run(t, binary, "--config.file="+file[1], "--storage.prometheus-url="+past)}
		all = append(all, c)
		etcdtest.Eventually(t, 5*time.Minute, "a digest of every member", func() bool {
			_, text, _ := (&scraped{t: t, url: c.product.url}).get("/metrics?name[]=" + read)
			return strings.Count(text, "\n"+read+"{") == 3*clusters && queries.Load() >= int64(10*clusters)
		})
	}
	for range rounds {
		before := make([]etcdtest.Usage, len(all))
		for i, c := range all {
			before[i] = c.usage(t)
		}
		<-time.After(interval)
		for i, c := range all {
			c.interval = append(c.interval, c.usage(t).CPU-before[i].CPU)
		}
		for _, c := range all {
			before, members, start := c.usage(t), usage(t, os.Getpid()).CPU, time.Now()
			c.product.scrape(t)
			c.took = append(c.took, time.Since(start))
			after := c.usage(t)
			c.scrape, c.rss = append(c.scrape, after.CPU-before.CPU), append(c.rss, after.RSS)
			c.members = append(c.members, usage(t, os.Getpid()).CPU-members)
		}
	}
	for _, c := range all {
		t.Logf("%s, %d members: %v of CPU in %v without a scrape; a scrape takes %v and %v of CPU, and %v of CPU of the simulated members; %d MiB resident",
			c.binary, 3*clusters, median(c.interval).Round(time.Millisecond), interval,
			median(c.took).Round(time.Millisecond), median(c.scrape).Round(time.Millisecond),
			median(c.members).Round(time.Millisecond), median(c.rss)>>20)
	}
}

// pastHours serves a thousand points for any cluster of fakes, like a Prometheus, so that the history in
// memory is as full as after three hours. It counts the queries, which are ten for each cluster.
func pastHours(t *testing.T) (url string, queries *atomic.Int64) {
	t.Helper()
	answer := func(kind string, members int, values string) string {
		var all []string
		for i := range members {
			all = append(all, fmt.Sprintf(`{"metric":{"member":"fake-%d","member_id":"a00%[1]d"},%s}`, i, values))
		}
		return fmt.Sprintf(`{"status":"success","data":{"resultType":%q,"result":[%s]}}`, kind, strings.Join(all, ","))
	}
	answers := map[string]string{"member_info": answer("vector", 3, `"value":[0,"1"]`)}
	for metric, most := range map[string]float64{"size_bytes": 0, "in_use_bytes": 1e8, "lag_entries": 3, "rtt_seconds": 0.005, "fsync": 0.005} {
		var points []string
		for i := range int64(1000) {
			points = append(points, fmt.Sprintf(`[%d,"%.6f"]`, time.Now().Unix()-10*(1000-i), most*rand.Float64()))
		}
		answers[metric] = answer("matrix", 3, `"values":[`+strings.Join(points, ",")+"]")
	}
	queries = new(atomic.Int64)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer queries.Add(1)
		text := answer("matrix", 0, "") // figures that never change take no memory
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

func (c *cost) usage(t *testing.T) etcdtest.Usage {
	t.Helper()
	return usage(t, c.product.pid)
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
