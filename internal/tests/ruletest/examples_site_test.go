package ruletest

import (
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/testfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

const siteLabel = "etcd_cluster"

// siteLimits are the limits of a site: those that both rule sets have, the exporter's, the native ones, and the
// API server's quota.
type siteLimits struct {
	shared, exporter, native string
	quota                    int64
}

var (
	usualLimits  = siteLimits{shared: "leases: 100000", quota: 2 << 30}
	higherLimits = siteLimits{
		shared: "max_leader_changes_per_hour: 10, max_pending_proposals: 700, db_quota_ratio_warning: 0.93, db_quota_ratio_critical: 0.99, " +
			"wal_fsync_p99_seconds_warning: 300ms, wal_fsync_p99_seconds_critical: 2s, backend_commit_p99_seconds: 900ms, " +
			"watchers: 70000, leases: 900000, keys_fall_ratio: 0.9, keys_fall_min: 5000",
		exporter: "max_latency_ms: 700, max_error_rate: 0.3, memory_bytes: 30GiB, min_available_nodes: 3, " +
			"certificate_warning_seconds: 60d, certificate_critical_seconds: 10d, snapshot_max_age_seconds: 8d",
		native: "peer_round_trip_p99_seconds: 700ms, request_p99_seconds: 3s",
		quota:  16 << 30,
	}
	lowerLimits = siteLimits{
		shared: "max_leader_changes_per_hour: 1, max_pending_proposals: 7, db_quota_ratio_warning: 0.3, db_quota_ratio_critical: 0.45, " +
			"wal_fsync_p99_seconds_warning: 10ms, wal_fsync_p99_seconds_critical: 70ms, backend_commit_p99_seconds: 25ms, " +
			"watchers: 900, leases: 3000, keys_fall_ratio: 0.01, keys_fall_min: 10",
		exporter: "max_latency_ms: 20, max_error_rate: 0.01, memory_bytes: 300MiB, min_available_nodes: 1, " +
			"certificate_warning_seconds: 3d, certificate_critical_seconds: 12h, snapshot_max_age_seconds: 2h",
		native: "peer_round_trip_p99_seconds: 20ms, request_p99_seconds: 150ms",
		quota:  512 << 20,
	}
)

// testedSite is a site with its own labels and limits, and one rule set.
type testedSite struct {
	options testfile.Options
	rules   []rule
}

var testedSites sync.Map

// siteWith renders the rules of a site once.
func siteWith(t *testing.T, set string, limits siteLimits) *testedSite {
	t.Helper()
	once, _ := testedSites.LoadOrStore(fmt.Sprint(set, limits), sync.OnceValue(func() *testedSite {
		s := newSite(t, set, limits, "")
		for i := range s.rules {
			s.rules[i].Annotations = nil // Their queries would make more rules necessary.
		}
		return s
	}))
	return once.(func() *testedSite)()
}

// newSite renders a rule set with the given entries of custom_rules. Its texts would break a test that did not quote them.
func newSite(t *testing.T, set string, limits siteLimits, customRules string) *testedSite {
	t.Helper()
	file := filepath.Join(t.TempDir(), "monitor.yml")
	writeFile(t, file, fmt.Sprintf(`
clusters:
  - name: 'it''s "a"  \ $1 {{ . }} #: ü'
    endpoints: ["http://a.example:2379"]
    labels: {team: "x' \\ \"\n}, y: 1x3"}
    data_volume: '{job="hosts", instance=~"etcd-.+", mountpoint=~"/var/lib/etcd(/wal)?"}'
  - {name: b, endpoints: ["http://b.example:2379"], thresholds: {min_disk_space_percent: 75}}
monitoring:
  thresholds: {%[1]s, %[2]s}
prometheus:
  cluster_label: %[4]s
  keep_labels: [team]
  etcd_selector: 'job=~"kube-etcd|etcd-.*",tier="db"'
  native_limits: {%[1]s, %[3]s}
  custom_rules: {%[5]s}
`, limits.shared, limits.exporter, limits.native, siteLabel, customRules))
	c, _, err := config.Load(file, config.Overrides{})
	etcdtest.OK(t, err)

	o := rules.Options{Site: c.Prometheus(), NoHelpers: true}.WithDataVolumes(c.DataVolumes()).WithCustomRules(c.CustomRules())
	if set == rules.APIServer {
		o.Quotas = rules.Quotas{"": limits.quota, "managed": 3 << 30}
	}
	text, err := rules.Render(set, o)
	etcdtest.OK(t, err)
	rendered := parsedRules(string(text))
	etcdtest.OK(t, rendered.err)

	return &testedSite{
		options: testfile.Options{Set: set, Site: o.Site, Clusters: testfile.ClustersOf(c, set, o.Quotas), Changes: c.CustomRules()},
		rules:   slices.Clone(rendered.rules),
	}
}

// render returns the test of one example for these rules.
func (s *testedSite) render(t *testing.T, e testfile.Example, all []rule) string {
	t.Helper()
	o := s.options
	// Each rule that the test does not read would only take time.
	o.Rules = []byte(ruleFile(t, needed(all, fmt.Sprintf("ALERTS{alertname=%q}", e.Alert))))
	o.Changes = append(slices.Clone(o.Changes), config.CustomRule{Alert: config.BundledAlert{Name: e.Alert, Severity: e.Severity}})
	text, err := testfile.Render(o, []testfile.Example{e})
	etcdtest.OK(t, err)
	return string(text)
}

// run runs a test on those of the rules that it needs.
func (s *testedSite) run(t *testing.T, all []rule, test string) (string, error) {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, rules.FileName(s.options.Set)), ruleFile(t, needed(all, test)))
	writeFile(t, filepath.Join(dir, "test.yml"), test)
	return runPromtool(t, "test", "rules", filepath.Join(dir, "test.yml"))
}

// tryExample runs the test of an example with another `for`, unless delay is 0. It returns "" if the test passes.
func (s *testedSite) tryExample(t *testing.T, e testfile.Example, delay time.Duration) (failure string) {
	t.Helper()
	all := slices.Clone(s.rules)
	for i, r := range all {
		if delay > 0 && isRuleOf(e, r) {
			all[i].For = config.FormatDuration(delay)
		}
	}
	test := s.render(t, e, all)
	if out, err := s.run(t, all, test); err != nil {
		return test + out
	}
	return ""
}
