package benchmark

import (
	"bytes"
	"log/slog"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestFuseTripsAboveQuotaFraction(t *testing.T) {
	full := cluster.Member{ID: 7, Label: "full", Status: &cluster.Status{DBSize: cluster.Known(int64(90))}}
	for _, test := range []struct {
		name   string
		fuse   Fuse
		quotas map[cluster.ID]cluster.Quota
		says   string
	}{
		{"above", Fuse{QuotaShare: 0.8}, map[cluster.ID]cluster.Quota{7: {Bytes: 100}}, "member full has used 90 % of its quota"},
		{"below", Fuse{QuotaShare: 0.95}, map[cluster.ID]cluster.Quota{7: {Bytes: 100}}, ""},
		{"no limit", Fuse{}, map[cluster.ID]cluster.Quota{7: {Bytes: 100}}, ""},
		{"no quota", Fuse{QuotaShare: 0.8}, map[cluster.ID]cluster.Quota{7: {Bytes: math.Inf(1)}}, ""},
		{"quota of another member", Fuse{QuotaShare: 0.8}, map[cluster.ID]cluster.Quota{8: {Bytes: 1}}, ""},
	} {
		err := test.fuse.check(cluster.Verdict{Members: []cluster.Member{full}}, test.quotas)
		if (err == nil) != (test.says == "") || err != nil && !strings.Contains(err.Error(), test.says) {
			t.Errorf("%s: %v", test.name, err)
		}
	}
}

// TestFuseFallsBackToConfiguredQuota: if neither Status nor the metrics have the quota, the
// configured one is used, without a warning.
func TestFuseFallsBackToConfiguredQuota(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, Binary: etcdtest.Binary(t, "3.5"), LogLevel: "error"})
	cfg := configFor(t, c)
	// Metrics URLs that do not work.
	cfg.Cluster.MetricsURLs = []string{"http://127.0.0.1:1"}
	cfg.Cluster.DialTimeout = time.Second
	cfg.Type, cfg.Ops = Write, 10
	var log bytes.Buffer
	cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
	if _, err := Run(t.Context(), cfg); err != nil || !strings.Contains(log.String(), "db_quota_bytes") {
		t.Errorf("%v, warned of %q", err, log.String())
	}
	log.Reset()
	cfg.Cluster.QuotaBytes = 1024
	if _, err := Run(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "of its quota") || log.Len() > 0 {
		t.Errorf("%v, warned of %q", err, log.String())
	}
}

// TestFuseReadsQuotaFromMetrics: a run does not start before the quotas from the metrics
// are known.
func TestFuseReadsQuotaFromMetrics(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{
		Members: 1, Binary: etcdtest.Binary(t, "3.5"), MetricsListener: true, LogLevel: "error",
	})
	for name, urls := range map[string][]string{"client port": nil, "separate port": {strings.TrimSuffix(c.Member(0).MetricsURL(), "/metrics")}} {
		cfg := configFor(t, c)
		cfg.Cluster.MetricsURLs, cfg.Cluster.DialTimeout = urls, time.Second
		cfg.Fuse.QuotaShare = 1e-6 // of 2 GiB; an empty database is larger
		if _, err := Run(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "of its quota") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestNoEndpointsErrorNamesDiscoverySource: without endpoints, the error says where they were expected,
// and does not mention the quorum.
func TestNoEndpointsErrorNamesDiscoverySource(t *testing.T) {
	for want, c := range map[string]config.Cluster{
		"no endpoints were found in the targets file t.yml": {TargetsFile: "t.yml"},
		"no endpoints were found at example.com (dns_srv)":  {DNSSRV: "example.com"},
		"no endpoints are configured":                       {},
	} {
		cfg := Default()
		cfg.Cluster, cfg.Engine = c, EngineGRPC
		if _, err := Run(t.Context(), cfg); err == nil || err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
}
