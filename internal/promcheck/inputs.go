package promcheck

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// The series by which clusters and members are recognized.
const (
	alerts         = "ALERTS"
	exporterPrefix = "etcd_monitor_"
	buildInfo      = "etcd_monitor_build_info"
	clusterUp      = "etcd_monitor_cluster_up"
	memberInfo     = "etcd_monitor_member_info"
	memberStart    = "etcd_monitor_member_start_time_seconds"
	serverID       = "etcd_server_id"
	serverIsLeader = "etcd_server_is_leader"
	serverStart    = "process_start_time_seconds"
	serverVersion  = "etcd_server_version"
)

// witnesses are the series that show a cluster to each set. There are several, as a filter may drop any.
var witnesses = map[string][]string{
	rules.Exporter:  {memberInfo, clusterUp, "etcd_monitor_member_up"},
	rules.Native:    {serverID, "etcd_server_has_leader", "etcd_mvcc_db_total_size_in_bytes"},
	rules.APIServer: {`apiserver_request_total{resource="namespaces"}`, `etcd_requests_total{operation="update"}`},
}

// exception says why a healthy cluster may lack some inputs, which no query reveals. Every other input
// of an alert is expected, so a new one cannot be missing unnoticed.
type exception struct {
	prefixes string
	// needs says what makes an optional series appear.
	needs string
	// withFault says that the series appears only with its fault, so that its absence proves nothing.
	withFault bool
	// applies limits the exception to some clusters; nil for all.
	applies func(*scraped) bool
}

// memoryLimit is the only threshold without a default, so it counts as an input of its own.
const memoryLimit = `etcd_monitor_threshold{name="memory_bytes"}`

// probeDuration is a series only in a Prometheus that stores native histograms.
const probeDuration = "etcd_monitor_probe_duration_seconds"

// The first row that fits counts.
var exceptions = []exception{
	{prefixes: "etcd_debugging_server_alarms", needs: "etcd 3.6", applies: (*scraped).before36},
	{prefixes: "etcd_debugging_server_alarms etcd_network_snapshot_send_failures etcd_request_errors_total", withFault: true},
	{prefixes: "etcd_monitor_member_unreachable etcd_monitor_member_digest_error", withFault: true},
	{prefixes: "etcd_monitor_cluster_quorum_unknown etcd_monitor_cluster_finding etcd_monitor_cluster_cause", withFault: true},
	{
		prefixes: "etcd_network_peer_ etcd_network_active_peers etcd_monitor_member_peer_ etcd_monitor_member_data_differs",
		needs:    "a second member", applies: (*scraped).alone,
	},
	{prefixes: "grpc_server_handling_seconds etcd_server_request_duration_seconds", needs: "etcd 3.7, or --metrics=extensive"},
	{
		prefixes: "go_sched_gomaxprocs_threads etcd_monitor_member_gomaxprocs etcd_monitor_member_downgrade_enabled",
		needs:    "etcd 3.6", applies: func(c *scraped) bool { return c.before36() || len(c.versions) == 0 },
	},
	{prefixes: "etcd_monitor_member_advertised_reachable", needs: "member discovery"},
	{
		prefixes: "etcd_monitor_probe_wait_seconds", needs: "native histograms",
		applies: func(c *scraped) bool { return !c.has(probeDuration) || c.has(probeDuration+"_bucket") },
	},
	{prefixes: "etcd_monitor_member_db_seconds_to_quota", needs: "a minute of history"},
	{prefixes: "etcd_monitor_member_wal_fsync_p99_ etcd_monitor_member_backend_commit_p99_", needs: "recent writes"},
	{prefixes: "etcd_monitor_cluster_hash_", needs: "the hash collector"},
	{prefixes: "etcd_monitor_certificate_", needs: "TLS"},
	{prefixes: "etcd_monitor_snapshot", needs: "backups"},
	{prefixes: "etcd_monitor_census_", needs: "a census"},
	{prefixes: "etcd_monitor_benchmark_ push_", needs: "benchmarks"},
	{prefixes: "etcd_monitor_storage_", needs: "history in a database"},
	{prefixes: "etcd_monitor_remed etcd_monitor_operation_lock_", needs: "remediation"},
	{prefixes: memoryLimit, needs: "a memory threshold"},
	{prefixes: "apiserver_resource_size_estimate_bytes etcd_requests_total", needs: "a newer Kubernetes"},
}

// exceptionFor returns the zero value for an input that the cluster must have.
func exceptionFor(input string, c *scraped) exception {
	for _, e := range exceptions {
		if hasPrefix(input, strings.Fields(e.prefixes)...) && (e.applies == nil || e.applies(c)) {
			return e
		}
	}
	return exception{}
}

func hasPrefix(name string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// inputOf returns the input that a selector reads.
func inputOf(s promql.Selector) string {
	if strings.HasPrefix(memoryLimit, s.Name) && s.String() == memoryLimit {
		return memoryLimit
	}
	return s.Name
}

// ofProcess reports whether a series of the exporter is about itself, and so serves all its clusters.
func ofProcess(input string) bool {
	return input == "up" || hasPrefix(input, buildInfo, "etcd_monitor_config_", "etcd_monitor_storage_")
}

// hiddenNeeds has what an alert needs although the operators of its query do not show it, as a query.
// TestSoakDisarmedAsPromtool finds such alerts.
var hiddenNeeds = map[string]string{
	// It counts the leaders among a member and its peers, which is never more than one without peers.
	"EtcdServerMultipleLeaders (critical)": "etcd_network_peer_round_trip_time_seconds_count or " +
		"etcd_network_peer_round_trip_time_seconds",
}

// renamed has the names that one metric had in different releases of Kubernetes.
var renamed = [][]string{
	{"apiserver_storage_size_bytes", "apiserver_storage_db_total_size_in_bytes", "etcd_db_total_size_in_bytes"},
	{"apiserver_resource_objects", "apiserver_storage_objects"},
}

// standIns returns the series that make an input needless: its other names, or the other form of a histogram.
func standIns(input string) []string {
	for _, names := range renamed {
		if slices.Contains(names, input) {
			return names
		}
	}
	for _, suffix := range []string{"_bucket", "_count", "_sum"} {
		if native, ok := strings.CutSuffix(input, suffix); ok {
			return []string{native}
		}
	}
	return []string{input + "_bucket"}
}
