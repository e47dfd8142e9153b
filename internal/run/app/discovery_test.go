package app

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// targets writes a targets file atomically.
func targets(t *testing.T, file, text string) {
	t.Helper()
	etcdtest.OK(t, os.WriteFile(file+".next", []byte(text), 0o600))
	etcdtest.OK(t, os.Rename(file+".next", file))
}

// TestTargetsFileChangesUpdateEndpoints tests that a cluster with endpoints from a file is monitored from the first
// scrape on, follows changes within seconds without losing its counters, and keeps the last
// valid list while the file is invalid.
func TestTargetsFileChangesUpdateEndpoints(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		endpoints := fake.New(t, 3).Endpoints()
		file := filepath.Join(t.TempDir(), "targets.yml")
		list := func(endpoints []string) string {
			return fmt.Sprintf("- targets: ['%s']\n  labels: {job: etcd}\n", strings.Join(endpoints, "', '"))
		}
		targets(t, file, list(endpoints[:2]))
		c := clusterAt("test", nil)
		c.TargetsFile, c.DiscoverMembers = file, false
		log := &lines{}
		s := start(t, nil, func(o *Options) {
			o.Clusters = []config.Cluster{c}
			o.Logger = slog.New(slog.NewTextHandler(log, nil))
			watch := o.Watch
			o.Load = func() (Configuration, error) { // changes only the interval
				watch.HealthInterval += time.Second
				return Configuration{Access: everybody, Clusters: []config.Cluster{c}, Watch: watch}, nil
			}
		})
		s.scrape("10").want(t, "at first", map[string]any{
			"cluster_has_quorum": 1, "cluster_voters_up": nil, "cluster_discovery_success{source=file}": 1, "cluster_discovered_endpoints{source=file}": 2,
			"member_configured{member=fake-2}": 0,
		})
		rounds := s.scrape("10")["etcd_monitor_scrape_rounds_total"]

		targets(t, file, list(endpoints))
		time.Sleep(10 * time.Second)
		s.scrape("10").want(t, "the third member", map[string]any{"cluster_voters_up": 3})
		targets(t, file, "- targets: [")
		time.Sleep(10 * time.Second)
		s.scrape("10").want(t, "the invalid file is reported", map[string]any{"cluster_discovery_success{source=file}": 0})
		if code, body := s.reload(); code != 200 {
			t.Errorf("reload with another interval: %d %s", code, body)
		}
		s.scrape("10").want(t, "while the file is invalid", map[string]any{
			"cluster_voters_up": 3, "cluster_discovery_success{source=file}": 0, "cluster_discovered_endpoints{source=file}": 3,
		})
		if got := s.scrape("10")["etcd_monitor_scrape_rounds_total"]; got <= rounds {
			t.Errorf("%v rounds after %v: the monitor was replaced", got, rounds)
		}
		targets(t, file, list(endpoints))
		time.Sleep(10 * time.Second)
		s.scrape("10").want(t, "the file is valid again", map[string]any{"cluster_discovery_success{source=file}": 1})
		for text, want := range map[string]int{"msg=\"endpoints found\"": 2, "msg=\"endpoints not found": 1, "msg=\"endpoints found again\"": 1} {
			if got := log.count(text); got != want {
				t.Errorf("the log has %d lines with %s, want %d:\n%s", got, text, want, log.buf.String())
			}
		}
	})
}

// TestClusterWithoutEndpointsIsReportedDown tests that a cluster without known endpoints is reported as unreachable, and
// does not affect the others.
func TestClusterWithoutEndpointsIsReportedDown(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	file := filepath.Join(t.TempDir(), "targets.yml")
	lost := clusterAt("lost", nil)
	lost.TargetsFile = file
	nowhere := clusterAt("nowhere", nil)
	nowhere.DNSSRV = "no.such.name.invalid"
	s := start(t, nil, func(o *Options) {
		o.Clusters = []config.Cluster{lost, nowhere, clusterAt("test", e.Endpoints())}
	})
	s.scrape("10").want(t, "no endpoints found", map[string]any{
		"cluster_up{cluster=lost}": 0, "cluster_quorum_unknown{cluster=lost,reason=no_answer}": 1,
		"cluster_discovery_success{cluster=lost,source=file}": 0, "cluster_discovered_endpoints{cluster=lost,source=file}": 0,
		"cluster_up{cluster=nowhere}": 0, "cluster_discovery_success{cluster=nowhere,source=dns_srv}": 0,
		"cluster_up": 1, "cluster_has_quorum": 1, "cluster_discovery_success{source=file}": nil,
	})
	targets(t, file, "- targets: ['"+e.Endpoints()[0]+"']\n")
	etcdtest.Eventually(t, time.Minute, "the endpoints to be found", func() bool {
		return s.scrape("10")["etcd_monitor_cluster_has_quorum{cluster=lost}"] == 1
	})
}
