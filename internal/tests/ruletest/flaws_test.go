package ruletest

import "strings"

// flaw is a flaw found in other rule bundles, applied to one of our rules.
type flaw struct {
	rule       string // alert or record; the first rule with that name
	key, value string // the key that has the flaw, and its value
	file, test string // the test that detects it
}

const perMember = `max by (cluster, via, instance, pod, member) (label_replace(label_join(X, "either", ";", "cluster", "job"), "cluster", "$1", "either", ";(.*)"))`

// ofMember turns a condition on a member's series into the form that our rules
// use.
func ofMember(condition string) string { return strings.Replace(perMember, "X", condition, 1) }

var flaws = []flaw{
	// The largest counter in a cluster drops when its member disappears.
	{
		"EtcdServerLeaderFlapping", "expr", `increase(max by (cluster) (etcd_server_leader_changes_seen_total)[1h:1m]) > 3.5`,
		"native_elections.yml", "the member with the largest counter disappears, which is not a leader change",
	},
	{
		"EtcdLeaderFlapping", "expr", `increase(max by (cluster) (etcd_monitor_cluster_leader_changes_total)[1h:1m]) > 3.5`,
		"exporter_all_mixin.yml", "the exporter with the largest counter disappears, which is not a leader change",
	},
	// One limit for all cluster sizes.
	{
		"EtcdServerLeaderFlapping", "expr", `max by (cluster) (increase(etcd_server_leader_changes_seen_total[1h])) > 3.5`,
		"native_elections.yml", "five changes in an hour are a rolling restart of five members, and too many for three",
	},
	{
		"EtcdLeaderFlapping", "expr", `max by (cluster) (increase(etcd_monitor_cluster_leader_changes_total[1h])) > 3.5`,
		"exporter_partition_leader.yml", "a rolling restart of five members changes the leader five times",
	},
	// An average over all clusters, or over the values seen between scrapes.
	{
		"EtcdServerLeaderFlapping", "expr", `max by (cluster) (etcd_server:member) and on () avg(changes(etcd_server_is_leader[1h])) > 3.5`,
		"native_all_mixin.yml", "leader changes between scrapes show, even if three other clusters have none",
	},
	// The left side of an `or` that always exists, even if only as 0.
	{
		"EtcdServerMemberMissing", "expr", `max by (job) (sum by (job) (up == bool 0) or count by (job) (increase(etcd_network_peer_round_trip_time_seconds_count[5m]) > 0)) > 0`,
		"native_members.yml", "a peer that is not scraped is still missing after 40 minutes",
	},
	// Counting targets.
	{
		"EtcdServerMemberMissing", "expr", `count by (cluster) (up) > count by (cluster) (up == 1)`,
		"native_members.yml", "a peer dropped by service discovery warns after ten minutes, whatever its own series were",
	},
	{
		"EtcdServerClusterUnreachable", "expr", `count by (cluster) (up == 0) == count by (cluster) (up)`,
		"native_members_quorum.yml", "a cluster dropped by service discovery pages after two minutes",
	},
	{
		"EtcdClusterNoLongerObserved", "expr", `group by (cluster) (etcd_monitor_cluster_up == 0)`,
		"exporter_quorum.yml", "a cluster that disappears fires after ten minutes, for an hour",
	},
	// A series that has ended is not 0.
	{
		"EtcdServerClusterUnreachable", "expr", `max by (cluster) (etcd_server_has_leader) == 0`,
		"native_members_quorum.yml", "a cluster whose members all crash pages after two minutes, for as long as they are targets",
	},
	{
		"EtcdClusterUnreachable", "expr", `max by (cluster) (etcd_monitor_cluster_has_quorum) == 0`,
		"exporter_quorum.yml", "a cluster that does not respond pages after two minutes",
	},
	{
		"EtcdServerMemberDown", "for", "20m",
		"native_members.yml", "a member that cannot be scraped warns after three minutes, for as long as it is a target",
	},
	// Using the job as the cluster.
	{
		"etcd_server:has_leader", "expr", `label_replace(max by (job, instance) (etcd_server_has_leader), "cluster", "$1", "job", "(.*)")`,
		"native_members_quorum.yml", "a lost quorum shows if two clusters in one job have cluster labels",
	},
	// Using all labels except the instance as the cluster.
	{
		"EtcdServerQuorumLost", "expr", `max without (instance) (etcd_server_has_leader) == 0`,
		"native_members_quorum.yml", "on Kubernetes, a pod is a member, not a cluster",
	},
	// Looking only at members that are up.
	{
		"EtcdServerQuorumLost", "expr", `sum by (cluster) (up == bool 1) < (count by (cluster) (up) + 1) / 2`,
		"native_members_quorum.yml", "no leader anywhere is a lost quorum, even if all members are up",
	},
	{
		"EtcdServerQuorumLost", "expr", `sum by (cluster) (up == bool 1) < (count by (cluster) (up) + 1) / 2 or on (cluster) sum by (cluster) (up) > 9 and on (cluster) max by (cluster) (etcd_server_has_leader == bool 1)`,
		"native_members_quorum.yml", "no leader anywhere is a lost quorum, even if all members are up",
	},
	{
		"EtcdServerQuorumLost", "expr", `group by (cluster) (etcd_server:has_leader == 0)`,
		"native_members_quorum.yml", "one member of five that is cut off is not a lost quorum",
	},
	// An even number of members.
	{
		"EtcdServerQuorumLost", "expr", `count by (cluster) (etcd_server_id) % 2 == 0`,
		"native_all_mixin.yml", "three of five members are a quorum, one of three is not",
	},
	{
		"EtcdServerQuorumLost", "expr", `count(etcd_server_id) % 2 == 0`,
		"native_all_mixin.yml", "six members in two clusters, and four in one, are healthy",
	},
	// A quota of -1, bursts, and minimums in the wrong place.
	{
		"EtcdServerDatabaseFillingUp", "expr", ofMember(`predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes[6h], 86400) > etcd_server_quota_backend_bytes and etcd_mvcc_db_total_size_in_use_in_bytes offset 3h`),
		"native_growth_loads.yml", "a database without a quota does not fill up",
	},
	{
		"EtcdServerDatabaseFillingUp", "expr", ofMember(`predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes[4h], 14400) > (etcd_server_quota_backend_bytes > 0)`),
		"native_growth_loads.yml", "a load that has ended is not a trend, growth in waves is",
	},
	{
		"EtcdDatabaseFillingUp", "expr", `predict_linear(etcd_monitor:db_in_use_bytes[4h], 14400) > on (cluster, member) etcd_monitor:db_quota_bytes`,
		"exporter_all_mixin.yml", "a load that has ended is not a trend",
	},
	{
		"EtcdServerDatabaseFragmented", "expr", ofMember(`etcd_mvcc_db_total_size_in_use_in_bytes > 100 * 1024 * 1024 and etcd_mvcc_db_total_size_in_use_in_bytes / etcd_mvcc_db_total_size_in_bytes < 0.5`),
		"native_growth.yml", "8 GB of which 90 MB are in use fire, although little is in use",
	},
	{
		"EtcdDatabaseFragmented", "expr", `etcd_monitor:db_in_use_bytes > 100 * 1024 * 1024 and etcd_monitor:db_in_use_bytes / on (cluster, member) etcd_monitor:db_size_bytes < 0.5`,
		"exporter_space_fragments.yml", "more than half of the file, and more than 200 MiB, for half an hour",
	},
	{
		"EtcdServerDatabaseNearQuota", "expr", ofMember(`etcd_mvcc_db_total_size_in_bytes / (etcd_server_quota_backend_bytes > 0) > 0.95`),
		"native_all_mixin.yml", "a database that is 85 % full warns, and the message names the quota",
	},
	{
		"EtcdDatabaseNearQuota", "expr", `etcd_monitor:db_size_bytes / on (cluster, member) etcd_monitor:db_quota_bytes > 0.95`,
		"exporter_all_database.yml", "more than 80 % of the quota warns after ten minutes, more than 95 % pages after five",
	},
	// Errors that are not failures.
	{
		"etcd_server:grpc_errors:rate5m", "expr", `sum by (cluster) (rate(grpc_server_handled_total{grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded",grpc_type="unary"}[5m]))`,
		"native_all_mixin.yml", "closed watches and leases, client errors, and one request in ten seconds are not failures of etcd",
	},
	{
		"etcd_server:grpc_errors:rate5m", "expr", `sum by (cluster) (rate(grpc_server_handled_total{grpc_code=~"Unknown|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))`,
		"native_all_mixin.yml", "closed watches and leases, client errors, and one request in ten seconds are not failures of etcd",
	},
	{
		"EtcdServerGRPCErrorBudgetBurn", "expr", `etcd_server:grpc_errors:rate5m / on (cluster, via) etcd_server:grpc_requests:rate5m > 0.05`,
		"native_all_mixin.yml", "closed watches and leases, client errors, and one request in ten seconds are not failures of etcd",
	},
	// Percentiles of the wrong metric, or with hardly any samples.
	{
		"EtcdServerGRPCRequestsSlow", "expr", `histogram_quantile(0.99, sum by (cluster, le, method) (label_replace(rate(grpc_server_handling_seconds_bucket{grpc_type="unary"}[5m]), "method", "$1", "grpc_method", "(.*)"))) > 0.15`,
		"native_all_mixin.yml", "maintenance calls may be slow, and a few slow transactions are too few for a percentile, so they are counted",
	},
	{
		"etcd_server:request_duration_measured", "expr", `group by (cluster, via) (etcd_server:request_duration_seconds_bucket:rate5m)`,
		"native_latency.yml", "a record shows which members do not report request latency",
	},
	{
		"EtcdServerWALFsyncSlow", "expr", ofMember(`histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.5`),
		"native_all_mixin.yml", "syncs of 200 ms, 20 times the healthy value, warn; one sync per minute is too few for a percentile",
	},
	{
		"EtcdServerBackendCommitSlow", "expr", ofMember(`histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket[1m])) > 0.25`),
		"native_all_mixin.yml", "syncs of 200 ms, 20 times the healthy value, warn; one sync per minute is too few for a percentile",
	},
	{
		"etcd_monitor:wal_fsync_seconds:p99_floor", "expr", `0.001 * 2 ^ (ceil(log2(etcd_monitor:wal_fsync_seconds:p99 / 0.001)) - 1)`,
		"exporter_disk.yml", "WAL syncs that take longer than a heartbeat, or than half an election timeout",
	},
	// A rate presented as a count.
	{
		"EtcdServerProposalsFailing", "expr", ofMember(`rate(etcd_server_proposals_failed_total[5m]) > 0`),
		"native_all_mixin.yml", "ten failed proposals in five minutes are ten in the message",
	},
	{
		"EtcdProposalsFailing", "expr", `max by (cluster, member) (rate(etcd_monitor_member_proposals_failed_total[5m])) > 5.5`,
		"exporter_raft.yml", "proposals that fail although there is a quorum",
	},
}
