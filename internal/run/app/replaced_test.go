package app

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// TestReplacedClusterLeavesNoSeries tests that a reload that gives a name to another cluster removes
// all series of the previous members, including those of probes.
func TestReplacedClusterLeavesNoSeries(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		before, after := fake.New(t, 3), fake.New(t, 1)
		s := start(t, before.Endpoints(), func(o *Options) {
			o.Watch.Probe.Enabled, o.Watch.MetricsInterval = true, time.Second
			watch := o.Watch
			o.Load = func() (Configuration, error) {
				return Configuration{Access: everybody, Clusters: []config.Cluster{clusterAt("test", after.Endpoints())}, Watch: watch}, nil
			}
		})
		shows := func(text string) bool { _, body, _ := s.get("/metrics"); return strings.Contains(body, text) }
		etcdtest.Eventually(t, 20*time.Second, "a probe of the third member", func() bool {
			return shows(`etcd_monitor_probe_errors_total{cluster="test",member="fake-2"`)
		})
		if code, text := s.reload(); code != 200 {
			t.Fatalf("reload: %d %s", code, text)
		}
		etcdtest.Eventually(t, 20*time.Second, "the members of the cluster before to be gone", func() bool {
			return !shows(`member="fake-2"`) && shows(`etcd_monitor_probe_errors_total{cluster="test",member="fake-0"`)
		})
	})
}
