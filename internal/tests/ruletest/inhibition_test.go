package ruletest

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// of returns an alert without a cluster. Each row of a table gets its own
// cluster.
func of(name, severity string, labels ...string) alerttest.Alert {
	return about("", name, severity, labels...)
}

// exporter and native return alerts with the labels of the two rule files.
func exporter(name, severity, kind string, labels ...string) alerttest.Alert {
	return of(name, severity, append(labels, "origin", "exporter", "kind", kind)...)
}

func native(name, severity, kind string, labels ...string) alerttest.Alert {
	return of(name, severity, append(labels, "origin", "native", "kind", kind)...)
}

// apiServer returns an alert of the rules for API servers, by the end of its name.
func apiServer(name, severity string, labels ...string) alerttest.Alert {
	return of("EtcdAPIServer"+name, severity, append(labels, "origin", "apiserver", "kind", name)...)
}

// known returns the alert that surrounds one of the exporter's in time.
func known(a alerttest.Alert) alerttest.Alert {
	l := a.Labels
	return exporter("EtcdFaultKnown", "none", l["kind"], "member", l["member"], "alarm", l["alarm"], "fault_severity", l["severity"])
}

var (
	cutOff      = exporter("EtcdNetworkPartition", "warning", "network_partition", "member", "m1")
	slowDisk    = exporter("EtcdWALFsyncSlow", "warning", "wal_fsync_slow", "member", "m0")
	diskPage    = exporter("EtcdWALFsyncSlow", "critical", "wal_fsync_slow", "member", "m0")
	latencyPage = exporter("EtcdLatencySLOBurn", "critical", "latency_slo_burn")
	slowBurn    = exporter("EtcdLatencySLOBurn", "warning", "latency_slo_burn")
	nearQuota   = exporter("EtcdDatabaseNearQuota", "warning", "database_near_quota", "member", "m0")
	quorumLost  = exporter("EtcdQuorumLost", "critical", "quorum_lost")
	unreachable = exporter("EtcdClusterUnreachable", "critical", "cluster_unreachable")
	noSpace     = exporter("EtcdAlarmActive", "critical", "alarm_active", "alarm", "NOSPACE", "member", "m0")
	corrupt     = exporter("EtcdAlarmActive", "critical", "alarm_active", "alarm", "CORRUPT", "member", "m0")
	memberDown  = exporter("EtcdMemberDown", "warning", "member_down", "member", "m0")
	defrag      = exporter("EtcdDefragRunning", "none", "defrag_running", "member", "m0")
	partition   = exporter("EtcdNetworkPartition", "critical", "network_partition", "member", "m1")

	nativeDiskPage = native("EtcdServerWALFsyncSlow", "critical", "wal_fsync_slow", "instance", "m0:2379")
)

// mutes lists pairs of alerts in one cluster, and whether the first mutes the
// second.
var mutes = []struct {
	source, target alerttest.Alert
	want           bool
}{
	// One fault, reported by both files.
	{quorumLost, native("EtcdServerQuorumLost", "critical", "quorum_lost"), false},
	{memberDown, native("EtcdServerMemberDown", "warning", "member_down", "instance", "m0:2379"), true},
	{memberDown, native("EtcdServerHeartbeatSendFailures", "warning", "heartbeat_send_failures", "instance", "m0:2379"), false},
	{native("EtcdServerQuorumLost", "critical", "quorum_lost"), quorumLost, false},
	{quorumLost, native("EtcdServerClusterUnreachable", "critical", "cluster_unreachable"), false},
	{slowDisk, nativeDiskPage, false},
	{known(slowDisk), nativeDiskPage, false},
	{diskPage, nativeDiskPage, false},
	{known(diskPage), nativeDiskPage, false},

	// Who cannot reach the cluster says nothing about what others see in it.
	{unreachable, native("EtcdServerClusterUnreachable", "critical", "cluster_unreachable"), false},
	{unreachable, native("EtcdServerQuorumLost", "critical", "quorum_lost"), false},
	{known(unreachable), latencyPage, false},
	{native("EtcdServerClusterUnreachable", "critical", "cluster_unreachable"), memberDown, false},
	{native("EtcdServerClusterUnreachable", "critical", "cluster_unreachable"), native("EtcdServerMemberDown", "warning", "member_down"), true},

	// Several severities of the same alert.
	{exporter("EtcdNewConnectionsFailing", "critical", "clients_locked_out"), exporter("EtcdNewConnectionsFailing", "warning", "connections_failing", "member", "m0"), true},
	{exporter("EtcdDatabaseNearQuota", "critical", "database_near_quota", "member", "m0"), exporter("EtcdDatabaseNearQuota", "warning", "database_near_quota", "member", "m0"), true},
	{exporter("EtcdDatabaseNearQuota", "critical", "database_near_quota", "member", "m0"), exporter("EtcdDatabaseNearQuota", "warning", "database_near_quota", "member", "m1"), false},
	{exporter("EtcdDatabaseNearQuota", "critical", "database_near_quota", "member", "m0"), exporter("EtcdDatabaseNearQuota", "warning", "database_too_large", "member", "m0"), false},
	{exporter("EtcdCertificateExpiring", "critical", "certificate_expiring", "file", "a.pem"), exporter("EtcdCertificateExpiring", "warning", "certificate_expiring", "file", "a.pem"), true},
	{exporter("EtcdCertificateExpiring", "critical", "certificate_expiring", "file", "a.pem"), exporter("EtcdCertificateExpiring", "warning", "certificate_expiring", "file", "b.pem"), false},
	{native("EtcdServerWALFsyncSlow", "critical", "wal_fsync_slow", "instance", "a"), native("EtcdServerWALFsyncSlow", "warning", "wal_fsync_slow", "instance", "a"), true},
	{native("EtcdServerWALFsyncSlow", "critical", "wal_fsync_slow", "instance", "a"), native("EtcdServerWALFsyncSlow", "warning", "wal_fsync_slow", "instance", "b"), false},

	// Symptoms of a cluster without a quorum.
	{quorumLost, memberDown, false},
	{quorumLost, exporter("EtcdWarningReturned", "warning", "warning_returned"), false},
	{quorumLost, exporter("EtcdNoFaultTolerance", "warning", "no_fault_tolerance"), true},
	{quorumLost, exporter("EtcdProbeLatencyHigh", "warning", "latency", "member", "m0"), true},
	{quorumLost, exporter("EtcdGRPCErrorBudgetBurn", "critical", "grpc_error_budget"), false},
	{quorumLost, exporter("EtcdNetworkPartition", "warning", "network_partition", "member", "m1"), true},
	{native("EtcdServerQuorumLost", "critical", "quorum_lost"), native("EtcdServerMemberDown", "warning", "member_down", "instance", "x"), true},
	{unreachable, memberDown, true},
	{quorumLost, exporter("EtcdCertificateExpiring", "critical", "certificate_expiring", "file", "a.pem"), false}, // may be the cause
	{quorumLost, noSpace, false},
	{quorumLost, exporter("EtcdSplitBrain", "critical", "split_brain"), false},
	{partition, quorumLost, false},
	{quorumLost, partition, false},
	{exporter("EtcdNetworkPartition", "warning", "network_partition", "member", "m1"), quorumLost, false},

	// Alarms.
	{noSpace, exporter("EtcdDatabaseNearQuota", "warning", "database_near_quota", "member", "m1"), true},
	{noSpace, exporter("EtcdDatabaseNearQuota", "critical", "database_near_quota", "member", "m0"), false},
	{noSpace, exporter("EtcdDatabaseFillingUp", "warning", "database_filling_up", "member", "m1"), false},
	{noSpace, native("EtcdServerDatabaseNearQuota", "critical", "database_near_quota", "instance", "x"), false},
	{noSpace, exporter("EtcdGRPCErrorBudgetBurn", "critical", "grpc_error_budget"), false},
	{noSpace, memberDown, false},
	{corrupt, exporter("EtcdDatabaseNearQuota", "critical", "database_near_quota", "member", "m0"), false},
	{corrupt, exporter("EtcdDataInconsistent", "critical", "data_inconsistent"), false},
	{noSpace, exporter("EtcdDataInconsistent", "critical", "data_inconsistent"), false},
	{exporter("EtcdDatabaseNearQuota", "critical", "database_near_quota", "member", "m0"), exporter("EtcdDatabaseFillingUp", "warning", "database_filling_up", "member", "m0"), false},
	{exporter("EtcdDatabaseNearQuota", "warning", "database_near_quota", "member", "m0"), exporter("EtcdDatabaseFillingUp", "warning", "database_filling_up", "member", "m0"), false},

	// Members.
	{exporter("EtcdSplitBrain", "critical", "split_brain"), exporter("EtcdRevisionLag", "warning", "revision_lag"), true},
	{defrag, memberDown, false},
	{defrag, exporter("EtcdMemberDown", "warning", "member_down", "member", "m1"), false},
	{defrag, exporter("EtcdBackendCommitSlow", "warning", "backend_commit_slow", "member", "m0"), true},
	{native("EtcdServerDefragRunning", "none", "defrag_running", "instance", "m0:2379"), native("EtcdServerSlowApplies", "warning", "slow_applies", "instance", "m0:2379"), true},
	{native("EtcdServerDefragRunning", "none", "defrag_running", "instance", "m0:2379"), native("EtcdServerSlowApplies", "warning", "slow_applies", "instance", "m1:2379"), false},
	{defrag, quorumLost, false},
	{memberDown, exporter("EtcdRevisionLag", "warning", "revision_lag", "member", "m0"), true},
	{memberDown, exporter("EtcdRevisionLag", "warning", "revision_lag", "member", "m1"), false},
	{memberDown, exporter("EtcdProbeLatencyHigh", "warning", "probe_latency", "member", "m0", "op", "write"), true},
	{memberDown, exporter("EtcdProbeLatencyHigh", "warning", "probe_latency", "member", "m1", "op", "write"), false},
	{native("EtcdServerMemberDown", "warning", "member_down", "instance", "m0:2379"), native("EtcdServerHeartbeatSendFailures", "warning", "heartbeat_send_failures", "instance", "m0:2379"), true},
	{memberDown, exporter("EtcdNoFaultTolerance", "warning", "no_fault_tolerance"), true},
	{cutOff, exporter("EtcdNoFaultTolerance", "warning", "no_fault_tolerance"), true},
	{native("EtcdServerMemberDown", "warning", "member_down"), exporter("EtcdNoFaultTolerance", "warning", "no_fault_tolerance"), false},

	// Consequences are muted before and after the alert on their cause, unless they page.
	{known(memberDown), native("EtcdServerMemberDown", "warning", "member_down", "instance", "m0:2379"), true},
	{known(quorumLost), latencyPage, false},
	{known(cutOff), exporter("EtcdProposalsFailing", "warning", "proposals_failing", "member", "m1"), true},
	{known(cutOff), exporter("EtcdGRPCErrorBudgetBurn", "warning", "grpc_error_budget_burn"), true},
	{known(cutOff), exporter("EtcdGRPCErrorBudgetBurn", "critical", "grpc_error_budget_burn"), false},
	{known(slowDisk), exporter("EtcdProbeLatencyHigh", "warning", "latency_high", "member", "m1"), true},
	{known(slowDisk), exporter("EtcdPeerRoundTripSlow", "warning", "peer_round_trip_slow", "member", "m0"), true},
	{known(slowDisk), latencyPage, false},
	{diskPage, latencyPage, false},
	{known(diskPage), latencyPage, false},

	// No warning repeats a page, but a warning mutes neither itself nor the cause.
	{known(slowDisk), exporter("EtcdWritesSlow", "warning", "writes_slow"), true},
	{latencyPage, native("EtcdServerWritesSlow", "warning", "writes_slow"), true},
	{native("EtcdServerGRPCRequestsSlow", "warning", "latency_high", "method", "Put"), exporter("EtcdWritesSlow", "warning", "writes_slow"), true},
	{native("EtcdServerGRPCRequestsSlow", "warning", "latency_high", "method", "Range"), exporter("EtcdWritesSlow", "warning", "writes_slow"), false},
	{latencyPage, exporter("EtcdProbeLatencyHigh", "warning", "latency_high", "member", "m1"), true},
	{known(latencyPage), slowBurn, true},
	{known(slowBurn), slowBurn, false},
	{latencyPage, slowDisk, false},
	{native("EtcdServerGRPCErrorBudgetBurn", "critical", "grpc_error_budget_burn"), exporter("EtcdGRPCErrorsSlowBurn", "warning", "grpc_errors_slow_burn"), true},
	{exporter("EtcdDatabaseFillingUp", "critical", "database_filling_up", "member", "m0"), nearQuota, true},
	{exporter("EtcdDatabaseFillingUp", "warning", "database_filling_up", "member", "m0"), nearQuota, false},
	{corrupt, nearQuota, false},

	// Neither a second fault is hidden, nor the same one when it comes back, nor what a repair has left.
	{known(cutOff), exporter("EtcdProposalsFailing", "warning", "proposals_failing", "member", "m2"), false},
	{known(cutOff), memberDown, false},
	{known(cutOff), slowDisk, false},
	{known(slowDisk), exporter("EtcdBackendCommitSlow", "warning", "backend_commit_slow", "member", "m1"), false},
	{known(slowDisk), exporter("EtcdPeerRoundTripSlow", "warning", "peer_round_trip_slow", "member", "m1"), false},
	{known(slowDisk), slowDisk, false},
	{known(quorumLost), quorumLost, false},
	{known(partition), quorumLost, false},
	{known(quorumLost), memberDown, false},
	{known(noSpace), exporter("EtcdDatabaseNearQuota", "critical", "database_near_quota", "member", "m0"), false},

	// What the API server sees.
	{apiServer("DatabaseNearQuota", "critical", "storage", "etcd-0"), apiServer("DatabaseNearQuota", "warning", "storage", "etcd-0"), true},
	{apiServer("DatabaseNearQuota", "critical", "storage", "etcd-0"), apiServer("DatabaseNearQuota", "warning", "storage", "etcd-1"), false},
	{apiServer("DatabaseNearQuota", "critical"), apiServer("DatabaseFillingUp", "warning"), false},
	{apiServer("DatabaseNearQuota", "critical", "storage", "etcd-0"), apiServer("DatabaseFillingUp", "warning", "storage", "etcd-1"), false},
	{apiServer("DatabaseNearQuota", "critical"), apiServer("WritesFailing", "critical"), false},
	{apiServer("WritesFailing", "critical"), apiServer("RequestsSlow", "warning"), false},
	{apiServer("ResourceLarge", "warning", "resource", "pods"), apiServer("ResourceGrowing", "info", "resource", "pods"), false},
	{apiServer("ResourceLarge", "warning", "resource", "pods"), apiServer("ResourceGrowing", "info", "resource", "events"), false},
	{exporter("EtcdDatabaseNearQuota", "critical", "database_near_quota", "member", "m0"), apiServer("DatabaseNearQuota", "critical"), false},
	{exporter("EtcdDatabaseNearQuota", "critical", "database_near_quota", "member", "m0"), apiServer("DatabaseNearQuota", "critical", "storage", "etcd-1"), false},
	{exporter("EtcdDatabaseNearQuota", "warning", "database_near_quota", "member", "m0"), apiServer("DatabaseNearQuota", "critical"), false},
	{exporter("EtcdDatabaseFillingUp", "warning", "database_filling_up", "member", "m0"), apiServer("DatabaseFillingUp", "warning", "storage", "etcd-0"), false},
	{noSpace, apiServer("WritesFailing", "critical"), false},
	{unreachable, apiServer("WritesFailing", "critical"), false}, // perhaps only the exporter is cut off

	// Alerts that are not ours are left alone.
	{of("NodeDown", "critical"), of("NodeDown", "warning"), false},
	{quorumLost, of("NodeDown", "warning"), false},
	{quorumLost, of("EtcdMemberDown", "warning"), false},
	{of("EtcdQuorumLost", "critical"), memberDown, false},
	{of("EtcdNoLeader", "critical"), of("EtcdNoLeader", "warning"), false},
	{exporter("NodeDown", "critical", "node"), native("NodeSlow", "warning", "node"), false},
	{exporter("EtcdMonitorDown", "none", "monitor_down"), of("NodeDown", "warning", "via", "proxy"), false},
}

// Alerts mute others only in the same cluster.
func TestInhibitionAppliesOnlyWithinCluster(t *testing.T) {
	suite.Integration(t)
	// The table leaves out the label type. This adds it before other tests read the same alerts.
	for _, r := range slices.Concat(rulesOf(t, exporterRules), rulesOf(t, nativeRules)) {
		for _, m := range mutes {
			if m.target.Labels["alertname"] == r.Alert {
				m.target.Labels["type"] = r.Labels["type"]
			}
		}
	}
	t.Parallel()

	everyDaemon(t, 1, func(t *testing.T, am *alerttest.Alertmanager, _ *alerttest.Sinks) {
		var all []alerttest.Alert
		for i, m := range mutes {
			all = append(all, in(m.source, "same-%d", i), in(m.target, "same-%d", i), in(m.source, "here-%d", i), in(m.target, "there-%d", i))
		}
		am.Post(all...)
		muted := settled(t, am, func(muted map[string]bool) bool {
			for i, m := range mutes {
				if m.want && !muted[key(in(m.target, "same-%d", i))] {
					return false
				}
			}
			return true
		})
		for i, m := range mutes {
			if got := muted[key(in(m.target, "same-%d", i))]; got != m.want {
				t.Errorf("%v with %v: muted %v, want %v", m.source.Labels, m.target.Labels, got, m.want)
			}
			if muted[key(in(m.target, "there-%d", i))] {
				t.Errorf("%v mutes %v of another cluster", m.source.Labels, m.target.Labels)
			}
		}
	})
}

// A dead exporter causes no warnings. Members scraped through it look
// down, but those scraped directly are still judged normally.
func TestMonitorDownInhibitsOnlyDependentWarnings(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	table := []struct {
		target alerttest.Alert
		want   bool
	}{
		{in(native("EtcdServerMemberDown", "warning", "member_down", "instance", "prod/m0", "via", "proxy"), "prod"), true},
		{in(native("EtcdServerQuorumLost", "critical", "quorum_lost", "via", "proxy"), "second"), false},
		{in(native("EtcdServerMemberDown", "warning", "member_down", "instance", "m0:2379"), "direct"), false},
		{in(native("EtcdServerQuorumLost", "critical", "quorum_lost", "via", "proxy"), "elsewhere"), false}, // through another exporter
		{in(exporter("EtcdClusterNoLongerObserved", "warning", "cluster_not_observed", "instance", "etcd-monitor:8080", "job", "etcd-monitor"), "prod"), true},
		{in(exporter("EtcdClusterNoLongerObserved", "warning", "cluster_not_observed"), "elsewhere"), false},
		{in(exporter("EtcdMonitorScrapeErrors", "warning", "quorum_unknown"), "prod"), false}, // reported by another exporter
		{in(quorumLost, "other"), false}, // of another exporter
		{of("NodeDown", "critical"), false},
	}
	everyDaemon(t, 1, func(t *testing.T, am *alerttest.Alertmanager, _ *alerttest.Sinks) {
		for _, c := range table {
			am.Post(c.target)
		}
		for name, is := range mutedBy(am) {
			if is {
				t.Errorf("%s is muted before anything is wrong with the exporter", name)
			}
		}
		am.Post(
			exporter("EtcdMonitorDown", "critical", "monitor_down", "instance", "etcd-monitor:8080", "job", "etcd-monitor"),
			in(exporter("EtcdMonitorDown", "none", "monitor_down", "instance", "etcd-monitor:8080", "job", "etcd-monitor"), "prod"),
			in(exporter("EtcdMonitorDown", "none", "monitor_down", "instance", "etcd-monitor:8080", "job", "etcd-monitor"), "second"),
		)
		muted := settled(t, am, func(muted map[string]bool) bool {
			for _, c := range table {
				if c.want && !muted[key(c.target)] {
					return false
				}
			}
			return true
		})
		for _, c := range table {
			if got := muted[key(c.target)]; got != c.want {
				t.Errorf("%v: muted %v, want %v", c.target.Labels, got, c.want)
			}
		}
	})
}

// in returns the alert with a cluster label.
func in(a alerttest.Alert, format string, args ...any) alerttest.Alert {
	labels := map[string]string{"cluster": fmt.Sprintf(format, args...)}
	maps.Copy(labels, a.Labels)
	a.Labels = labels
	return a
}

func key(a alerttest.Alert) string { return fmt.Sprint(a.Labels) }

// settled waits until the expected alerts are muted, because Alertmanager
// receives alerts one after the other. It returns the muted ones.
func settled(t *testing.T, am *alerttest.Alertmanager, done func(muted map[string]bool) bool) map[string]bool {
	t.Helper()
	var muted map[string]bool
	end := time.Now().Add(10 * time.Second)
	for muted = mutedBy(am); !done(muted) && time.Now().Before(end); muted = mutedBy(am) {
	}
	return muted
}

// mutedBy asks a daemon which alerts it is muting.
func mutedBy(am *alerttest.Alertmanager) map[string]bool {
	muted := map[string]bool{}
	for _, a := range am.Alerts() {
		muted[key(a)] = len(a.Status.InhibitedBy) > 0
	}
	return muted
}
