package app

import (
	"errors"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// TestReloadDoesNotDisturbUnchangedClusters reloads 200 times during scrapes: clusters are added, removed and changed,
// and every fifth configuration is invalid. Unchanged clusters must not be affected.
//
// It counts the goroutines of the whole process, so no other test may run beside it.
func TestReloadDoesNotDisturbUnchangedClusters(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		e := fake.New(t, 3)
		e.SetMetricsText(new(fake.Activity).Metrics())
		kept := clusterAt("kept", e.Endpoints())
		other := clusterAt("other", e.Endpoints()[1:])
		broken := clusterAt("broken", []string{"https://127.0.0.1:1"})
		broken.TLS.CAFile = "/does/not/exist"
		n := 0
		s := start(t, nil, func(o *Options) {
			o.Clusters = []config.Cluster{kept}
			o.Watch.Probe.Enabled, o.Watch.Digest = true, true
			watch := o.Watch
			o.Load = func() (Configuration, error) {
				n++
				next := Settings{Access: everybody, Clusters: []config.Cluster{kept}, Watch: watch}
				switch n % 5 {
				case 1:
					next.Clusters = append(next.Clusters, other)
				case 2:
					changed := other
					changed.DialTimeout = time.Second + time.Duration(n)
					next.Clusters = append(next.Clusters, changed)
				case 3:
					next.Clusters[0].Thresholds = config.Thresholds{"watchers": float64(n)}
				case 4:
					next.Clusters = append(next.Clusters, broken)
				case 0:
					return Configuration{}, errors.New("monitor.yml:3:1: endpoints: no such key")
				}
				return Configuration{Settings: next}, nil
			}
		})
		etcdtest.Eventually(t, time.Minute, "every member has been read, over its own connection", func() bool {
			_, text, _ := s.get("/metrics")
			return strings.Count(text, "\netcd_monitor_member_digest_timestamp_seconds{") == 3
		})
		idle := runtime.NumGoroutine()

		done := make(chan struct{})
		var scrapers sync.WaitGroup
		for range 4 {
			scrapers.Go(func() {
				tick := time.NewTicker(200 * time.Millisecond) // 4 of them: 20 scrapes a second
				defer tick.Stop()
				rounds := 0.0
				for {
					select {
					case <-done:
						return
					case <-tick.C:
						got := s.scrape("10")
						s.sameCluster(t, got, &rounds)
					}
				}
			})
		}
		for i := range 200 {
			time.Sleep(5 * time.Millisecond)
			code, body := s.reload()
			want := map[int]int{4: 500, 0: 500}[(i+1)%5]
			if want == 0 {
				want = 200
			}
			if code != want || code == 500 && !strings.Contains(body, "no such") {
				t.Errorf("reload %d: %d %s, want %d", i+1, code, body, want)
			}
		}
		close(done)
		scrapers.Wait()
		if _, body, _ := s.get("/metrics"); strings.Contains(body, `cluster="other"`) || !strings.Contains(body, "last_reload_successful 0") {
			t.Error("after the last, failed reload: a removed cluster is shown, or the failure is missing")
		}
		etcdtest.Eventually(t, time.Minute, "the goroutines of removed clusters to end", func() bool {
			return runtime.NumGoroutine() <= idle+10
		})
	})
}

// sameCluster checks the unchanged cluster: always present and healthy, with continuous counters.
func (s *scraped) sameCluster(t *testing.T, got sample, rounds *float64) {
	t.Helper()
	if got["etcd_monitor_cluster_up"] != 1 {
		t.Error("the unchanged cluster is missing or unhealthy in a scrape")
	}
	now := got["etcd_monitor_scrape_rounds_total"]
	if now < *rounds {
		t.Errorf("rounds fell from %v to %v", *rounds, now)
	}
	*rounds = now
}

// reload requests a reload from this host.
func (s *scraped) reload() (int, string) {
	s.t.Helper()
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.url+"/-/reload", nil)
	etcdtest.OK(s.t, err)
	resp, err := send(s.t, req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	b := make([]byte, 1000)
	k, _ := resp.Body.Read(b)
	return resp.StatusCode, string(b[:k])
}
