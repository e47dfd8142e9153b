package promcheck

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// Names of the series that identify clusters and members.
const (
	alertsMetric    = "ALERTS"
	exporterPrefix  = "etcd_monitor_"
	buildInfo       = "etcd_monitor_build_info"
	clusterUp       = "etcd_monitor_cluster_up"
	clusterIdentity = "etcd_monitor_cluster_identity"
	memberInfo      = "etcd_monitor_member_info"
	memberStart     = "etcd_monitor_member_start_time_seconds"
	serverID        = "etcd_server_id"
	serverIsLeader  = "etcd_server_is_leader"
	serverStart     = "process_start_time_seconds"
	serverVersion   = "etcd_server_version"
)

// markerSeries maps each rule set to the series whose presence shows that a cluster is being scraped. Each set
// has several, because a metric filter may drop any one of them.
var markerSeries = map[string][]string{
	rules.Exporter:  {memberInfo, clusterUp, "etcd_monitor_member_up"},
	rules.Native:    {serverID, "etcd_server_has_leader", "etcd_mvcc_db_total_size_in_bytes"},
	rules.APIServer: {`apiserver_request_total{resource="namespaces"}`, `etcd_requests_total{operation="update"}`},
}

// inputException describes input metrics that a healthy cluster may lack. Exceptions are listed by hand
// because they cannot be derived from the queries. All other inputs of an alert are required, so a newly
// added input cannot go missing unnoticed.
type inputException struct {
	prefixes string
	// prerequisite names the prerequisite for an optional series, such as "etcd 3.6".
	prerequisite string
	// onlyDuringFault is true if the series exists only during a fault, so its absence is not a problem.
	onlyDuringFault bool
	// applies reports whether the exception applies to a cluster. If it is nil, the exception applies to all
	// clusters.
	applies func(*scrapedCluster) bool
}

// memoryLimitSelector selects the memory threshold. It is the only threshold without a default, so it may be absent
// and is tracked as a separate input metric.
const memoryLimitSelector = `etcd_monitor_threshold{name="memory_bytes"}`

// writeHistograms is the prerequisite for etcd to measure how long its clients' writes take.
const writeHistograms = "etcd 3.7, or --metrics=extensive"

// inputExceptions lists the input metrics that may be absent. The first matching entry applies.
var inputExceptions = []inputException{
	{prefixes: "etcd_debugging_server_alarms", prerequisite: "etcd 3.6", applies: (*scrapedCluster).hasMemberOlderThanV36},
	{prefixes: "etcd_debugging_server_alarms etcd_network_snapshot_send_failures etcd_request_errors_total", onlyDuringFault: true},
	{prefixes: "etcd_monitor_member_unreachable etcd_monitor_member_digest_error", onlyDuringFault: true},
	{prefixes: "etcd_monitor_cluster_quorum_unknown etcd_monitor_cluster_finding etcd_monitor_cluster_cause", onlyDuringFault: true},
	{
		prefixes:     "etcd_network_peer_ etcd_network_active_peers etcd_monitor_member_peer_ etcd_monitor_member_data_differs",
		prerequisite: "a second member", applies: (*scrapedCluster).isSingleMember,
	},
	{prefixes: "grpc_server_handling_seconds etcd_server_request_duration_seconds", prerequisite: writeHistograms},
	// Since etcd 3.6, this histogram always exists, although it may cover only reads.
	{prefixes: "etcd_monitor_member_request_duration_seconds", prerequisite: writeHistograms, applies: (*scrapedCluster).mayBeOlderThanV36},
	{
		prefixes:     "go_sched_gomaxprocs_threads etcd_monitor_member_gomaxprocs etcd_monitor_member_downgrade_enabled",
		prerequisite: "etcd 3.6", applies: (*scrapedCluster).mayBeOlderThanV36,
	},
	{prefixes: clusterIdentity, prerequisite: "a chosen name or an exporter group"},
	{prefixes: "etcd_monitor_member_peer_round_trip_p25_", prerequisite: "a minute of history"},
	{prefixes: "etcd_monitor_member_db_seconds_to_quota", prerequisite: "a minute of history"},
	{prefixes: "etcd_monitor_member_wal_fsync_p99_ etcd_monitor_member_backend_commit_p99_", prerequisite: "recent writes"},
	{prefixes: "etcd_monitor_cluster_hash_", prerequisite: "the hash collector"},
	{prefixes: "etcd_monitor_certificate_", prerequisite: "TLS"},
	{prefixes: "etcd_monitor_snapshot", prerequisite: "backups"},
	{prefixes: "etcd_monitor_member_defrag_due", prerequisite: "a scheduled defragmentation"},
	{prefixes: "etcd_monitor_census_", prerequisite: "a census"},
	{prefixes: "etcd_monitor_benchmark_ push_", prerequisite: "benchmarks"},
	{prefixes: "etcd_monitor_storage_", prerequisite: "history in a database"},
	{prefixes: "etcd_monitor_remed etcd_monitor_operation_lock_", prerequisite: "remediation"},
	{prefixes: memoryLimitSelector, prerequisite: "a memory threshold"},
	{prefixes: "apiserver_resource_size_estimate_bytes etcd_requests_total", prerequisite: "a newer Kubernetes"},
}

// exceptionFor returns the exception that lets the cluster lack an input, or the zero value if the input is required.
func exceptionFor(input string, c *scrapedCluster) inputException {
	return lists.First(inputExceptions, func(e inputException) bool {
		return hasPrefix(input, strings.Fields(e.prefixes)...) && (e.applies == nil || e.applies(c))
	})
}

func hasPrefix(name string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// inputOf returns the name of the input metric that a selector reads.
func inputOf(s promql.Selector) string {
	if strings.HasPrefix(memoryLimitSelector, s.Name) && s.String() == memoryLimitSelector {
		return memoryLimitSelector
	}
	return s.Name
}

// isProcessMetric reports whether a series describes the exporter process itself, and therefore applies to all the
// clusters that it monitors.
func isProcessMetric(input string) bool {
	return input == "up" || hasPrefix(input, buildInfo, "etcd_monitor_config_", "etcd_monitor_storage_")
}

// implicitInputs lists dependencies that cannot be inferred from the operators in an alert's expression. It
// maps the alert's title to a query for the series that the alert needs.
// TestSoakInoperativeAlertsMatchPromtool detects missing entries.
var implicitInputs = map[string]string{
	// One record has all limits, so it exists even if this one is not set.
	"EtcdMemoryHigh (warning)": memoryLimitSelector,
	// This alert counts the leaders among a member and its peers, so without peer series the count never exceeds one.
	"EtcdServerMultipleLeaders (critical)": "etcd_network_peer_round_trip_time_seconds_count or " +
		"etcd_network_peer_round_trip_time_seconds",
}

// renamedMetrics lists the names that each metric has had in different Kubernetes releases.
var renamedMetrics = [][]string{
	{"apiserver_storage_size_bytes", "apiserver_storage_db_total_size_in_bytes", "etcd_db_total_size_in_bytes"},
	{"apiserver_resource_objects", "apiserver_storage_objects"},
}

// equivalentSeries returns the series that can replace an input: the metric's other names, or the other form (classic
// or native) of a histogram.
func equivalentSeries(input string) []string {
	for _, names := range renamedMetrics {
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
