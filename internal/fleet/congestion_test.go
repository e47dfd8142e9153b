package fleet

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// sharedLink carries one response at a time, in the order of the requests.
type sharedLink struct {
	transfer time.Duration // of one response
	latency  time.Duration // during which the link is free for others

	mu           sync.Mutex // guards the fields below
	freeAt       time.Time
	longestQueue time.Duration // what a health check would have had to wait
	delivered    int
}

func (l *sharedLink) serve(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		l.mu.Lock()
		queue := max(time.Until(l.freeAt), 0)
		l.freeAt = time.Now().Add(queue + l.transfer)
		l.longestQueue = max(l.longestQueue, queue)
		l.mu.Unlock()

		if !background.Sleep(r.Context(), queue+l.transfer+l.latency) {
			return
		}
		io.WriteString(w, text)

		l.mu.Lock()
		defer l.mu.Unlock()
		l.delivered++
	}
}

// takeStats returns the figures since the previous call.
func (l *sharedLink) takeStats() (longestQueue time.Duration, delivered int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	longestQueue, delivered = l.longestQueue, l.delivered
	l.longestQueue, l.delivered = 0, 0
	return longestQueue, delivered
}

// Four hundred remote members are due to be read 80 times a second. A nearby cluster must not notice them.
func TestSlowMetricsDoNotCongestALink(t *testing.T) {
	t.Parallel()
	const interval = 5 * time.Second

	for name, c := range map[string]struct {
		link    *sharedLink
		minRate float64 // of responses per second
	}{
		"a narrow link":  {&sharedLink{transfer: 25 * time.Millisecond}, 35},
		"a distant site": {&sharedLink{latency: 80 * time.Millisecond}, 75},
		"slow members":   {&sharedLink{latency: 4 * time.Second}, 28},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				f := startFleetBehind(t, c.link, interval)
				defer f.Stop()

				// Only their first reads show that the members are slow, and those leave a backlog.
				time.Sleep(10 * interval)
				began := time.Now()
				c.link.takeStats()
				for range 3 {
					time.Sleep(interval)
					checkFreshDigests(t, f, "nearby", interval+time.Second)
				}

				longestQueue, delivered := c.link.takeStats()
				if longestQueue > time.Second {
					t.Errorf("the link was busy for %v with queued responses", longestQueue)
				}
				if rate := float64(delivered) / time.Since(began).Seconds(); rate < c.minRate {
					t.Errorf("only %.0f responses arrived per second, want %.0f", rate, c.minRate)
				}
			})
		})
	}
}

// startFleetBehind monitors a nearby cluster, and 80 clusters whose metrics pass through the link.
func startFleetBehind(t *testing.T, link *sharedLink, interval time.Duration) *Fleet {
	t.Helper()
	metrics := new(fake.Activity).Metrics()
	nearby, remote := fake.New(t, 3), fake.New(t, 5)
	nearby.SetMetricsText(metrics)

	behind := config.Cluster{Endpoints: remote.Endpoints(), DialTimeout: 5 * time.Second, Network: simulated.Network(t)}
	for _, member := range remote.Servers() {
		own := strings.Replace(metrics, `server_id="0"`, fmt.Sprintf(`server_id="%x"`, member.ID), 1)
		behind.MetricsURLs = append(behind.MetricsURLs, simulated.WebServer(t, link.serve(own)))
	}

	s := settings(t, map[string]*fake.Cluster{"nearby": nearby})
	s.Schedule = Schedule{HealthInterval: time.Minute, MetricsInterval: interval, Digest: true}
	for i := range 80 {
		behind.Name = fmt.Sprint("remote-", i)
		s.Clusters = append(s.Clusters, behind)
	}

	f := New(Options{})
	etcdtest.OK(t, f.Apply(s))
	f.Start()
	f.AwaitAdmission(t.Context())
	return f
}

func checkFreshDigests(t *testing.T, f *Fleet, name string, maxAge time.Duration) {
	t.Helper()
	view, err := f.View(t.Context(), name)
	etcdtest.OK(t, err)
	if len(view.Digests) == 0 {
		t.Errorf("%s has no metrics", name)
	}

	for _, d := range view.Digests {
		if age := time.Since(d.At); d.Failure != "" || age > maxAge {
			t.Errorf("%s: the metrics of %s are %v old; failure %q", name, d.Member, age, d.Failure)
		}
	}
}
