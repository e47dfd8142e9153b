package cluster

// The names of the values in a Digest. Package membermetrics maps etcd's metrics to them.
const (
	DigestProposalsCommitted    = "proposals_committed"
	DigestProposalsApplied      = "proposals_applied"
	DigestProposalsPending      = "proposals_pending"
	DigestProposalsFailed       = "proposals_failed_total"
	DigestSlowApplies           = "slow_applies_total"
	DigestSlowReads             = "slow_reads_total"
	DigestHeartbeatSendFailures = "heartbeat_send_failures_total"
	DigestCPU                   = "cpu_seconds_total"
	DigestResidentMemory        = "resident_memory_bytes"
	DigestOpenFDs               = "open_fds"
	DigestMaxFDs                = "max_fds"
	DigestNetworkReceive        = "network_receive_bytes_total"
	DigestNetworkTransmit       = "network_transmit_bytes_total"
	DigestClientReceivedBytes   = "client_received_bytes_total"
	DigestPeerSentBytes         = "peer_sent_bytes_total"
	DigestPeerReceivedBytes     = "peer_received_bytes_total"
	DigestStartTime             = "start_time_seconds"
	DigestGOMAXPROCS            = "gomaxprocs"
	DigestWatchers              = "watchers"
	DigestWatchStreams          = "watch_streams"
	DigestSlowWatchers          = "slow_watchers"
	DigestPendingEvents         = "pending_events"
	DigestKeys                  = "keys"
	DigestCurrentRevision       = "current_revision"
	DigestCompactRevision       = "compact_revision"
	DigestLastCompaction        = "last_compaction_timestamp_seconds"
	DigestLeasesGranted         = "leases_granted_total"
	DigestLeasesRevoked         = "leases_revoked_total"
	DigestLeasesExpired         = "leases_expired_total"
	DigestDefragInflight        = "defrag_inflight"
	DigestHashSeconds           = "hash_seconds_total"
	DigestSnapshotSeconds       = "snapshot_seconds_total"
	DigestClientRequests        = "client_requests_total"
	DigestActiveStreams         = "active_streams"
	DigestActiveSnapshots       = "active_snapshots"
	DigestSnapshotsToPeers      = "snapshots_to_peers"
	DigestSnapshotsReceived     = "snapshots_received_total"
	DigestGRPCRequests          = "grpc_requests_total"
	DigestPuts                  = "puts_total"
	DigestPutBytes              = "put_bytes_total"
	DigestRanges                = "ranges_total"
	DigestRangeSeconds          = "range_seconds_total"
	DigestWatchEvents           = "watch_events_total"
	DigestClientSentBytes       = "client_sent_bytes_total"
	DigestCompactionPauseMillis = "compaction_pause_milliseconds_total"
	DigestIsLeader              = "is_leader"

	// These two have the peer's ID as their label.
	DigestPeerActive    = "peer_active"
	DigestBytesFromPeer = "bytes_from_peer_total"
)

// The names of the histograms in a Digest.
const (
	DigestWALFsync      = "wal_fsync_duration_seconds"
	DigestBackendCommit = "backend_commit_duration_seconds"
	DigestDefrag        = "defrag_duration_seconds"
	DigestApply         = "apply_duration_seconds"
	DigestPeerRoundTrip = "peer_round_trip_duration_seconds"

	// DigestRequestDuration has two labels, such as RequestWrite and FromGRPCHistogram.
	DigestRequestDuration = "request_duration_seconds"
)

// StartTimeJitter is by how many seconds the DigestStartTime of one process varies. It is derived from the host's
// boot time, in whole seconds, which moves with the clock.
const StartTimeJitter = 1
