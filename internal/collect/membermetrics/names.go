package membermetrics

import "github.com/etcd-monitor/etcd-monitor/internal/cluster"

// native describes how a metric of etcd is mapped to the digest.
type native struct {
	name string // our name, without the prefix
	part part
	// from lists the labels of etcd whose values become our labels, in this order.
	from []string
	// byPeer is true if the only label is a peer's ID.
	byPeer bool
	// clientSupplied: the label's value was chosen by clients, see clientVersion.
	clientSupplied bool
	// only selects series by the value of one of etcd's labels.
	only [2]string
	sign float64 // factor for summing up; 0 means 1
	// requests is set for a histogram of client requests, and determines our labels.
	requests *requestSource
}

// part says which part of a histogram a line contains.
type part int

const (
	whole part = iota // not a histogram
	bucket
	sum
	count
)

// bidirectional selects bidirectional streams: watches and lease keep-alives.
var bidirectional = [2]string{"grpc_type", "bidi_stream"}

// snapshots selects the streams with which backups are taken.
var snapshots = [2]string{"grpc_method", "Snapshot"}

const (
	// serverIDMetric identifies the member, with its label server_id.
	serverIDMetric = "etcd_server_id"
	// quotaMetric is the space quota in bytes, in every version.
	quotaMetric = "etcd_server_quota_backend_bytes"
)

// natives maps etcd's own metrics, by their names in 3.4 to 3.7, to the names of the
// digest. Metrics that map to the same name are summed up. Metrics that a version does not
// have are missing from its digest.
var natives = func() map[string][]native {
	m := map[string][]native{
		"etcd_server_proposals_committed_total":     {{name: cluster.DigestProposalsCommitted}},
		"etcd_server_proposals_applied_total":       {{name: cluster.DigestProposalsApplied}},
		"etcd_server_proposals_pending":             {{name: cluster.DigestProposalsPending}},
		"etcd_server_proposals_failed_total":        {{name: cluster.DigestProposalsFailed}},
		"etcd_server_slow_apply_total":              {{name: cluster.DigestSlowApplies}},
		"etcd_server_slow_read_indexes_total":       {{name: cluster.DigestSlowReads}},
		"etcd_server_heartbeat_send_failures_total": {{name: cluster.DigestHeartbeatSendFailures}},
		"process_cpu_seconds_total":                 {{name: cluster.DigestCPU}},
		"process_resident_memory_bytes":             {{name: cluster.DigestResidentMemory}},
		"process_open_fds":                          {{name: cluster.DigestOpenFDs}},
		"process_max_fds":                           {{name: cluster.DigestMaxFDs}},
		"process_network_receive_bytes_total":       {{name: cluster.DigestNetworkReceive}},
		"process_network_transmit_bytes_total":      {{name: cluster.DigestNetworkTransmit}},
		"process_start_time_seconds":                {{name: cluster.DigestStartTime}},
		"go_sched_gomaxprocs_threads":               {{name: cluster.DigestGOMAXPROCS}},
		"etcd_debugging_mvcc_watcher_total":         {{name: cluster.DigestWatchers}},
		"etcd_debugging_mvcc_watch_stream_total":    {{name: cluster.DigestWatchStreams}},
		"etcd_debugging_mvcc_slow_watcher_total":    {{name: cluster.DigestSlowWatchers}},
		"etcd_debugging_mvcc_pending_events_total":  {{name: cluster.DigestPendingEvents}},
		"etcd_debugging_mvcc_keys_total":            {{name: cluster.DigestKeys}},
		"etcd_debugging_mvcc_current_revision":      {{name: cluster.DigestCurrentRevision}},
		"etcd_debugging_mvcc_compact_revision":      {{name: cluster.DigestCompactRevision}},
		"etcd_debugging_mvcc_db_compaction_last":    {{name: cluster.DigestLastCompaction}},
		"etcd_debugging_lease_granted_total":        {{name: cluster.DigestLeasesGranted}},
		"etcd_debugging_lease_revoked_total":        {{name: cluster.DigestLeasesRevoked}},
		"etcd_debugging_server_lease_expired_total": {{name: cluster.DigestLeasesExpired}},
		"etcd_disk_defrag_inflight":                 {{name: cluster.DigestDefragInflight}},

		// The time spent on operations during which a member may stand still.
		"etcd_mvcc_hash_duration_seconds_sum":                               {{name: cluster.DigestHashSeconds}},
		"etcd_mvcc_hash_rev_duration_seconds_sum":                           {{name: cluster.DigestHashSeconds}},
		"etcd_disk_backend_snapshot_duration_seconds_sum":                   {{name: cluster.DigestSnapshotSeconds}},
		"etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_sum": {{name: cluster.DigestCompactionPauseMillis}},

		// The load of clients, which may be the cause of a slow cluster.
		"etcd_mvcc_put_total":                         {{name: cluster.DigestPuts}},
		"etcd_debugging_mvcc_total_put_size_in_bytes": {{name: cluster.DigestPutBytes}},
		"etcd_server_range_duration_seconds_sum":      {{name: cluster.DigestRangeSeconds}},
		"etcd_debugging_mvcc_events_total":            {{name: cluster.DigestWatchEvents}},
		"etcd_network_client_grpc_sent_bytes_total":   {{name: cluster.DigestClientSentBytes}},

		"etcd_network_client_grpc_received_bytes_total": {{name: cluster.DigestClientReceivedBytes}},
		"etcd_network_peer_sent_bytes_total":            {{name: cluster.DigestPeerSentBytes}},

		// These show which peers a member has lost.
		"etcd_server_is_leader":     {{name: cluster.DigestIsLeader}},
		"etcd_network_active_peers": {{name: cluster.DigestPeerActive, from: []string{"Remote"}, byPeer: true}},
		"etcd_network_peer_received_bytes_total": {
			{name: cluster.DigestPeerReceivedBytes},
			{name: cluster.DigestBytesFromPeer, from: []string{"From"}, byPeer: true},
		},

		"etcd_server_client_requests_total": {{name: cluster.DigestClientRequests, from: []string{"client_api_version"}, clientSupplied: true}},

		"etcd_network_snapshot_send_inflights_total": {{name: cluster.DigestSnapshotsToPeers}},
		"etcd_network_snapshot_receive_success":      {{name: cluster.DigestSnapshotsReceived}},

		// A stream is active from its start until it is handled.
		"grpc_server_started_total": {
			{name: cluster.DigestActiveStreams, only: bidirectional},
			{name: cluster.DigestActiveSnapshots, only: snapshots},
			// etcd_mvcc_range_total also counts each comparison of a transaction, and so every write of Kubernetes.
			{name: cluster.DigestRanges, only: [2]string{"grpc_method", "Range"}},
			{name: cluster.DigestRanges, only: [2]string{"grpc_method", "RangeStream"}},
		},
		"grpc_server_handled_total": {
			{name: cluster.DigestGRPCRequests, from: []string{"grpc_service", "grpc_method", "grpc_code"}},
			{name: cluster.DigestActiveStreams, only: bidirectional, sign: -1},
			{name: cluster.DigestActiveSnapshots, only: snapshots, sign: -1},
		},
	}

	histogram := func(metric string, n native) {
		for suffix, part := range map[string]part{"_bucket": bucket, "_sum": sum, "_count": count} {
			n.part = part
			m[metric+suffix] = append(m[metric+suffix], n)
		}
	}
	histogram("etcd_disk_wal_fsync_duration_seconds", native{name: cluster.DigestWALFsync})
	histogram("etcd_disk_backend_commit_duration_seconds", native{name: cluster.DigestBackendCommit})
	histogram("etcd_disk_backend_defrag_duration_seconds", native{name: cluster.DigestDefrag})
	histogram("etcd_server_apply_duration_seconds", native{name: cluster.DigestApply}) // all requests together, since 3.5
	histogram("etcd_network_peer_round_trip_time_seconds", native{name: cluster.DigestPeerRoundTrip, from: []string{"To"}, byPeer: true})
	for _, source := range requestSources {
		histogram(source.metric, native{name: cluster.DigestRequestDuration, requests: &source})
	}
	return m
}()
