package app

import (
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// TestReloadAppliesSettingsAtomically tests that a reload changes other settings than clusters as well, and either
// all or none.
func TestReloadAppliesSettingsAtomically(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		e := fake.New(t, 1)
		var next Settings
		log := &lines{}
		inForce := func() int { return 1 + log.count("configuration loaded") }
		s := start(t, e.Endpoints(), func(o *Options) {
			o.Logger = slog.New(slog.NewTextHandler(log, nil))
			next = o.Settings
			o.Load = func() (Configuration, error) { return Configuration{Settings: next}, nil }
		})
		probes := func() bool {
			return s.scrape("10")["etcd_monitor_scrape_collector_success{collector=probes}"] == 1
		}
		sampled := func() bool {
			_, text, _ := s.get("/metrics")
			return strings.Contains(text, `etcd_monitor_probe_duration_seconds_count{cluster="test",member="fake-0",op="read_serializable"}`)
		}
		reload := func(change func(*Settings), want int) {
			t.Helper()
			change(&next)
			if code, body := s.reload(); code != want {
				t.Fatalf("reload: %d %s", code, body)
			}
		}
		if probes() || inForce() != 1 {
			t.Errorf("at the start: probes %v, %d configurations loaded", probes(), inForce())
		}

		reload(func(n *Settings) {
			n.Watch.Probe.Enabled, n.Watch.MetricsInterval = true, time.Second
			n.Clusters = []config.Cluster{clusterAt("test", e.Endpoints())}
			n.Clusters[0].Labels = map[string]string{"env": "prod"}
		}, 200)
		etcdtest.Eventually(t, 20*time.Second, "the enabled probes", func() bool { return probes() && sampled() })
		if got := s.scrape("10")["etcd_monitor_cluster_info{env=prod}"]; got != 1 {
			t.Error("the cluster has no labels")
		}
		if _, targets, _ := s.get("/sd"); !strings.Contains(targets, `"env":"prod"`) {
			t.Errorf("its target has no labels: %s", targets)
		}
		rounds := s.scrape("10")["etcd_monitor_scrape_rounds_total"]

		broken := clusterAt("broken", []string{"https://127.0.0.1:1"})
		broken.TLS.CAFile = "/does/not/exist"
		good := next
		reload(func(n *Settings) {
			n.Watch.Probe.Enabled = false
			n.Clusters = append(n.Clusters[:1:1], broken)
			n.Clusters[0].Labels = nil
		}, 500)
		if got := s.scrape("10"); !probes() || got["etcd_monitor_cluster_info{env=prod}"] != 1 || inForce() != 2 {
			t.Errorf("a configuration was applied partially: %d loaded", inForce())
		}

		next = good
		reload(func(n *Settings) {
			n.Watch.Probe.Enabled = false
			n.Clusters = []config.Cluster{clusterAt("test", e.Endpoints())}
			n.Clusters[0].Thresholds = maps.Clone(n.Clusters[0].Thresholds)
			n.Clusters[0].Thresholds["watchers"] = 7
		}, 200)
		got := s.scrape("10")
		if probes() || sampled() || got["etcd_monitor_cluster_info{env=prod}"] != 0 || got["etcd_monitor_threshold{name=watchers}"] != 7 || inForce() != 3 {
			t.Errorf("after the last reload: probes %v, %d configurations loaded, %v", probes(), inForce(), got["etcd_monitor_threshold{name=watchers}"])
		}
		if got["etcd_monitor_scrape_rounds_total"] < rounds {
			t.Error("the counters were reset")
		}
	})
}

// TestReloadKeepsStateUnlessAllEndpointsChange tests that a cluster keeps its state if some endpoints change, and starts from
// scratch if all change.
func TestReloadKeepsStateUnlessAllEndpointsChange(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		endpoints := fake.New(t, 3).Endpoints()
		var next Settings
		s := start(t, endpoints[:2], func(o *Options) {
			o.Clusters[0].DiscoverMembers = false
			next = o.Settings
			o.Load = func() (Configuration, error) { return Configuration{Settings: next}, nil }
		})
		rounds := 0.0
		for _, step := range []struct {
			name       string
			endpoints  []string
			configured map[string]any
			anew       bool
		}{
			{"one more", endpoints, map[string]any{
				"member_configured{member=fake-0}": 1, "member_configured{member=fake-1}": 1, "member_configured{member=fake-2}": 1,
			}, false},
			{"two fewer", endpoints[2:], map[string]any{
				"member_configured{member=fake-0}": 0, "member_configured{member=fake-1}": 0, "member_configured{member=fake-2}": 1,
			}, false},
			{"another", endpoints[:1], map[string]any{
				"member_configured{member=fake-0}": 1, "member_configured{member=fake-1}": 0, "member_configured{member=fake-2}": 0,
			}, true},
		} {
			for range 5 {
				rounds = s.scrape("10")["etcd_monitor_scrape_rounds_total"]
			}
			changed := clusterAt("test", step.endpoints)
			changed.DiscoverMembers = false
			next.Clusters = []config.Cluster{changed}
			if code, body := s.reload(); code != 200 {
				t.Fatalf("%s: %d %s", step.name, code, body)
			}
			got := s.scrape("10")
			got.want(t, step.name, step.configured)
			if anew := got["etcd_monitor_scrape_rounds_total"] < rounds; anew != step.anew {
				t.Errorf("%s: %v rounds after %v", step.name, got["etcd_monitor_scrape_rounds_total"], rounds)
			}
		}
	})
}

// TestReloadChangesMaxScrapeDuration tests that a reload changes the maximum duration of scrapes, up to maxScrapeTimeout.
func TestReloadChangesMaxScrapeDuration(t *testing.T) {
	settings := Settings{
		Access:   everybody,
		Clusters: []config.Cluster{clusterAt("test", []string{"http://127.0.0.1:1"})},
		Watch:    fleet.Schedule{HealthInterval: time.Minute, MetricsInterval: time.Minute}, CollectorTimeout: 9 * time.Second,
	}
	a, err := New(Options{
		Settings: settings, Web: httpserver.Options{ListenAddresses: []string{"127.0.0.1:0"}}, Logger: slog.New(slog.DiscardHandler),
		Load: func() (Configuration, error) { return Configuration{Settings: settings}, nil },
	})
	etcdtest.OK(t, err)
	defer a.server.Close()
	defer a.fleet.Stop()
	for limit, want := range map[time.Duration]time.Duration{0: maxScrapeTimeout, time.Second: time.Second, time.Hour: maxScrapeTimeout} {
		settings.CollectorTimeout = limit
		etcdtest.OK(t, a.Reload())
		if got := a.maxScrapeDuration(); got != want {
			t.Errorf("with %s a scrape may take %s, want %s", limit, got, want)
		}
	}
}

// TestReloadWithoutConfigFileIsRejected tests that a reload without a file is rejected, but does not count as failed.
func TestReloadWithoutConfigFileIsRejected(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		s := start(t, []string{"http://127.0.0.1:1"})
		if code, body := s.reload(); code != 500 || !strings.Contains(body, ErrNoConfigFile.Error()) {
			t.Errorf("%d %s", code, body)
		}
		if got := s.scrape("10")["etcd_monitor_config_last_reload_successful"]; got != 1 {
			t.Error("it counts as a failed reload")
		}
	})
}
