package ruletest

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

var (
	probeBounds = []float64{0.0005, 0.001, 0.002, 0.0025, 0.005, 0.01, 0.02, 0.025, 0.05, 0.1, 0.2, 0.25, 0.5, 1, 2, 2.5, 5}
	diskBounds  = doubling(0.001, 14)
	peerBounds  = doubling(0.0001, 16)
	grpcBounds  = []float64{0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10}
)

func doubling(first float64, count int) (bounds []float64) {
	for i := range count {
		bounds = append(bounds, math.Ldexp(first, i))
	}
	return bounds
}

// measurement returns eight minutes of input series that show a value.
type measurement func(labels string, value float64) string

// seriesWith takes pairs of a metric and its samples, in which VALUE stands for the measured value.
// Further labels may follow the metric after a space.
func seriesWith(pairs ...string) measurement {
	return func(labels string, value float64) string {
		var text strings.Builder
		for pair := range slices.Chunk(pairs, 2) {
			name, own, _ := strings.Cut(pair[0], " ")
			text.WriteString(input(name, labels+","+own, strings.ReplaceAll(pair[1], "VALUE", fmt.Sprintf("%f", value))))
		}
		return text.String()
	}
}

// durationsOf measures two events per second, all of the same duration.
func durationsOf(name, own string, bounds []float64) measurement {
	return func(labels string, took float64) string {
		labels += own
		lines := []string{input(name+"_count", labels, "0+120x8"), input(name+"_sum", labels, fmt.Sprintf("0+%fx8", 120*took))}
		for _, bound := range slices.Concat(bounds, []float64{math.Inf(1)}) {
			samples := "0x8"
			if took <= bound {
				samples = "0+120x8"
			}
			lines = append(lines, input(name+"_bucket", fmt.Sprintf(`%s,le="%g"`, labels, bound), samples))
		}
		return strings.Join(lines, "")
	}
}

// probeDurations measures probes that take as long as the cluster's name says: beyond the limit, or within it.
func probeDurations(labels string, took float64) string {
	return probesOf(labels, took, strings.Contains(labels, "beyond"))
}

func probesOf(labels string, took float64, areSlow bool) string {
	const op = `,op="read_linearizable"`
	slow := "0x8"
	if areSlow {
		slow = "0+120x8"
	}
	return durationsOf(probeHistogram, op, probeBounds)(labels, took) +
		input("etcd_monitor_probes_answered_total", labels+op, "0+120x8") + input("etcd_monitor_probes_slow_total", labels+op, slow)
}

var nativeRoundTrips = durationsOf("etcd_network_peer_round_trip_time_seconds", `,To="b"`, peerBounds)

// limitCase is a threshold, with the query that must return only the clusters that are beyond it.
type limitCase struct {
	setting string    // as in the file, with %g for the limit
	limits  []float64 // in the unit of the setting
	unit    float64   // converts a limit to the measured unit; 0 means that they are the same
	minimum bool      // values below the limit are the bad ones
	measure measurement
	query   string
}

func warningOf(alert string) string { return `ALERTS{alertname="` + alert + `",severity="warning"}` }

func pageOf(alert string) string { return `ALERTS{alertname="` + alert + `",severity="critical"}` }

// around returns the measurements of two clusters, which are a tenth beyond a limit and a tenth within it.
func (c limitCase) around(limit float64) map[string]float64 {
	if c.unit != 0 {
		limit *= c.unit
	}
	if c.minimum {
		return map[string]float64{"beyond": 0.9 * limit, "within": 1.1 * limit}
	}
	return map[string]float64{"beyond": 1.1 * limit, "within": 0.9 * limit}
}

func loadConfig(t *testing.T, text string) *config.File {
	t.Helper()
	file := filepath.Join(t.TempDir(), "monitor.yml")
	writeFile(t, file, text)
	loaded, _, err := config.Load(file, config.Overrides{})
	etcdtest.OK(t, err)
	return loaded
}

// exportedThresholds returns the series with which an exporter announces a cluster and its thresholds.
func exportedThresholds(t *testing.T, labels, setting string) string {
	t.Helper()
	lines := []string{input("etcd_monitor_cluster_up", labels, "1x8")}
	for _, limit := range loadConfig(t, "monitoring: {thresholds: {"+setting+"}}").Clusters()[0].Thresholds.Effective(0, false) {
		lines = append(lines, input("etcd_monitor_threshold", fmt.Sprintf("%s,name=%q", labels, limit.Name), fmt.Sprintf("%.20fx8", limit.Value)))
	}
	return strings.Join(lines, "")
}

// The exporter itself applies keys_fall_ratio and keys_fall_min, so they are not among these.
func exporterLimitCases() []limitCase {
	const member = "etcd_monitor_member_"
	milliseconds := []float64{0.5, 1, 2, 2.5, 5, 10, 20, 25, 50, 100, 200, 250, 500, 1000, 2000, 2500, 5000}
	diskLimits := slices.Concat(diskBounds[:13], []float64{0.01, 0.3})
	syncs := func(labels string, took float64) string {
		return durationsOf(member+"wal_fsync_duration_seconds", "", diskBounds)(labels, took) +
			seriesWith(member+`wal_fsync_p99_floor_seconds instance="a"`, "VALUEx8")(labels, took)
	}
	quota := seriesWith(member+"db_size_bytes", "VALUEx8", member+"db_quota_bytes", "1x8")
	expiry := seriesWith("etcd_monitor_certificate_not_after_timestamp_seconds", "VALUEx8")

	return []limitCase{
		{setting: "max_latency_ms: %g", limits: milliseconds, unit: 0.001, measure: probeDurations, query: warningOf("EtcdProbeLatencyHigh")},
		{
			setting: "max_latency_ms: %g", limits: milliseconds, unit: 0.001, measure: probeDurations,
			query: "etcd_monitor:probes_bad:fast_burn and etcd_monitor:probes_bad:ongoing == 1",
		},
		{
			setting: "wal_fsync_p99_seconds_warning: %gs, wal_fsync_p99_seconds_critical: 5s", limits: diskLimits,
			measure: syncs, query: warningOf("EtcdWALFsyncSlow"),
		},
		{
			setting: "wal_fsync_p99_seconds_critical: %gs, wal_fsync_p99_seconds_warning: 1ms", limits: diskLimits,
			measure: syncs, query: pageOf("EtcdWALFsyncSlow"),
		},
		{
			setting: "backend_commit_p99_seconds: %gs", limits: diskLimits,
			measure: seriesWith(member+"backend_commit_p99_floor_seconds", "VALUEx8"), query: warningOf("EtcdBackendCommitSlow"),
		},
		{
			setting: "max_database_size_mb: %g", limits: []float64{500, 16384}, unit: 1 << 20,
			measure: seriesWith(member+"db_size_bytes", "VALUEx8"), query: warningOf("EtcdDatabaseNearQuota"),
		},
		{setting: "db_quota_ratio_warning: %g", limits: []float64{0.5, 0.9}, measure: quota, query: warningOf("EtcdDatabaseNearQuota")},
		{setting: "db_quota_ratio_critical: %g", limits: []float64{0.85}, measure: quota, query: pageOf("EtcdDatabaseNearQuota")},
		{
			setting: "min_disk_space_percent: %g", limits: []float64{30}, minimum: true, query: warningOf("EtcdDatabaseNearQuota"),
			measure: func(labels string, free float64) string { return quota(labels, 1-free/100) },
		},
		{
			setting: "min_available_nodes: %g", limits: []float64{4}, minimum: true, query: warningOf("EtcdNoFaultTolerance"),
			measure: seriesWith("etcd_monitor_cluster_voters_up", "VALUEx8", "etcd_monitor_cluster_voters", "5x8",
				"etcd_monitor_cluster_voters_confirmed", "VALUEx8", "etcd_monitor_cluster_has_quorum", "1x8"),
		},
		{
			setting: "max_leader_changes_per_hour: %g", limits: []float64{2, 10}, query: warningOf("EtcdLeaderFlapping"),
			measure: seriesWith("etcd_monitor_cluster_leader_changes_total", "0 VALUEx7", "etcd_monitor_cluster_voters", "3x8"),
		},
		{
			setting: "max_error_rate: %g", limits: []float64{0.01, 0.08}, unit: 1000, query: warningOf("EtcdGRPCErrorBudgetBurn"),
			measure: seriesWith(member+"request_errors_total", "0+VALUEx8", member+"requests_total", "0+1000x8"),
		},
		{
			setting: "max_pending_proposals: %g", limits: []float64{10, 500},
			measure: seriesWith(member+"proposals_pending", "VALUEx8"), query: warningOf("EtcdProposalsPending"),
		},
		{
			setting: "watchers: %g", limits: []float64{500, 50000}, query: warningOf("EtcdWatcherLeak"),
			measure: seriesWith(member+"watchers", "VALUEx8", "etcd_monitor:watchers_growing", "1x8"),
		},
		{
			setting: "leases: %g", limits: []float64{500, 500000}, query: warningOf("EtcdLeaseExplosion"),
			measure: seriesWith(member+"leases_granted_total", "VALUEx8", member+"leases_revoked_total", "0x8"),
		},
		{
			setting: "memory_bytes: %gGiB", limits: []float64{4}, unit: 1 << 30,
			measure: seriesWith(member+"resident_memory_bytes", "VALUEx8"), query: warningOf("EtcdMemoryHigh"),
		},
		{
			setting: "certificate_warning_seconds: %gd", limits: []float64{7, 30}, unit: 86400, minimum: true,
			measure: expiry, query: warningOf("EtcdCertificateExpiring"),
		},
		{
			setting: "certificate_critical_seconds: %gd", limits: []float64{1, 7}, unit: 86400, minimum: true,
			measure: expiry, query: pageOf("EtcdCertificateExpiring"),
		},
		{
			setting: "snapshot_max_age_seconds: %gh", limits: []float64{2, 170}, unit: 3600,
			measure: seriesWith("etcd_monitor_snapshot_last_success_timestamp_seconds", "-VALUEx8"), query: warningOf("EtcdSnapshotTooOld"),
		},
	}
}

func TestExporterRulesApplyConfiguredThresholds(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	all := rulesOf(t, exporterRules)

	for _, c := range exporterLimitCases() {
		key, _, _ := strings.Cut(c.setting, ":")
		t.Run(key, func(t *testing.T) {
			var inputs strings.Builder
			var want []string
			for _, limit := range c.limits {
				want = append(want, fmt.Sprintf(`cluster="beyond %g"`, limit))
				for side, value := range c.around(limit) {
					labels := fmt.Sprintf(`cluster="%s %g"`, side, limit)
					inputs.WriteString(exportedThresholds(t, labels, fmt.Sprintf(c.setting, limit)))
					inputs.WriteString(c.measure(labels+`,member="a"`, value))
				}
			}

			judge(t, all, "1m", inputs.String(), expectation("8m", "group by (cluster) ("+c.query+")", want...))
		})
	}
}

func nativeLimitCases() []limitCase {
	const id = `etcd_server_id server_id="a"`
	syncs := durationsOf("etcd_disk_wal_fsync_duration_seconds", "", diskBounds)
	quota := seriesWith("etcd_mvcc_db_total_size_in_bytes", "VALUEx8", "etcd_server_quota_backend_bytes", "1x8")
	keys := seriesWith("etcd_debugging_mvcc_keys_total", "10000x5 VALUEx2",
		id, "1x8", "etcd_server_is_leader", "1x8", "process_start_time_seconds", "0x8")
	deletion := func(labels string, deleted float64) string { return keys(labels, 10000-deleted) }

	return []limitCase{
		{setting: "wal_fsync_p99_seconds_warning: %gs", limits: []float64{0.001, 0.25}, measure: syncs, query: warningOf("EtcdServerWALFsyncSlow")},
		{
			setting: "wal_fsync_p99_seconds_critical: %gs", limits: []float64{0.128, 4.096}, measure: syncs,
			query: pageOf("EtcdServerWALFsyncSlow") + " and on (cluster) etcd_server:wal_fsync_slow:ongoing == 1",
		},
		{
			setting: "backend_commit_p99_seconds: %gs", limits: []float64{0.025, 0.512},
			measure: durationsOf("etcd_disk_backend_commit_duration_seconds", "", diskBounds), query: warningOf("EtcdServerBackendCommitSlow"),
		},
		{
			setting: "peer_round_trip_p99_seconds: %gs", limits: []float64{0.0512, 0.4096, 1.6384},
			measure: nativeRoundTrips, query: warningOf("EtcdServerPeerRoundTripSlow"),
		},
		{
			setting: "request_p99_seconds: %gs", limits: []float64{0.256, 1.024, 2.048, 4.096}, query: warningOf("EtcdServerGRPCRequestsSlow"),
			measure: durationsOf("etcd_server_request_duration_seconds", `,type="Put"`, diskBounds),
		},
		{
			setting: "request_p99_seconds: %gs", limits: []float64{0.1, 0.5, 2.5, 5}, query: warningOf("EtcdServerGRPCRequestsSlow"),
			measure: durationsOf("grpc_server_handling_seconds", `,grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_method="Put"`, grpcBounds),
		},
		{setting: "db_quota_ratio_warning: %g", limits: []float64{0.5}, measure: quota, query: warningOf("EtcdServerDatabaseNearQuota")},
		{setting: "db_quota_ratio_critical: %g", limits: []float64{0.85}, measure: quota, query: pageOf("EtcdServerDatabaseNearQuota")},
		{
			setting: "max_leader_changes_per_hour: %g", limits: []float64{10}, query: warningOf("EtcdServerLeaderFlapping"),
			measure: seriesWith("etcd_server_leader_changes_seen_total", "0 VALUEx7", id, "1x8", "etcd_server_has_leader", "1x8"),
		},
		{
			setting: "max_pending_proposals: %g", limits: []float64{10},
			measure: seriesWith("etcd_server_proposals_pending", "VALUEx8"), query: warningOf("EtcdServerProposalsPending"),
		},
		{
			setting: "watchers: %g", limits: []float64{500}, query: warningOf("EtcdServerWatcherLeak"),
			measure: seriesWith("etcd_debugging_mvcc_watcher_total", "VALUEx8", "etcd_server:watchers_growing", "1x8", id, "1x8"),
		},
		{
			setting: "leases: %g", limits: []float64{500}, query: warningOf("EtcdServerLeaseExplosion"),
			measure: seriesWith("etcd_debugging_lease_granted_total", "0 VALUEx7", "etcd_debugging_lease_revoked_total", "0x8"),
		},
		{setting: "keys_fall_ratio: %g", limits: []float64{0.3}, unit: 10000, measure: deletion, query: warningOf("EtcdServerKeysFell")},
		{setting: "keys_fall_min: %g", limits: []float64{5000}, measure: deletion, query: warningOf("EtcdServerKeysFell")},
	}
}

func nativeRulesWith(t *testing.T, setting string) []rule {
	t.Helper()
	site := loadConfig(t, "prometheus: {native_limits: {"+setting+"}}").Prometheus()
	file := filepath.Join(t.TempDir(), nativeRules)
	writeFile(t, file, renderFor(t, rules.Native, site))
	return rulesOf(t, file)
}

func TestNativeRulesApplyConfiguredLimits(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	for _, c := range nativeLimitCases() {
		for _, limit := range c.limits {
			setting := fmt.Sprintf(c.setting, limit)
			t.Run(setting, func(t *testing.T) {
				var inputs strings.Builder
				for side, value := range c.around(limit) {
					inputs.WriteString(c.measure(fmt.Sprintf(`cluster=%q,job="etcd",instance="a"`, side), value))
				}

				want := expectation("8m", "group by (cluster) ("+c.query+")", `cluster="beyond"`)
				judge(t, nativeRulesWith(t, setting), "1m", inputs.String(), want)
			})
		}
	}
}

func TestCertificatePageFallsBackOnTheExportersDefault(t *testing.T) {
	limit := config.Thresholds{}.Value(config.ThresholdCertificateCritical)
	hasDefault := func(r rule) bool { return strings.Contains(r.Expr, fmt.Sprintf("or on (cluster) %.0f * ", limit)) }
	if !slices.ContainsFunc(rulesOf(t, exporterRules), hasDefault) {
		t.Errorf("no rule has the default of %.0f seconds", limit)
	}
}
