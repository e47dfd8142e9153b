package cluster

// Disk holds recent disk latencies of a member, in seconds: the 99th percentiles,
// and the 95th for comparison.
type Disk struct {
	WALFsync, WALFsyncP95           Opt[float64] // fsync of the write-ahead log
	BackendCommit, BackendCommitP95 Opt[float64] // commit to the database file
	// Unlike the percentiles, the means are exact. They are 0 if there are no samples.
	WALFsyncMean, BackendCommitMean float64
	// These fields are lower bounds for the 99th percentiles. They are unknown if there are no
	// samples.
	WALFsyncFloor, BackendCommitFloor Opt[float64]
}

// Rate is a request rate, excluding etcd-monitor's own requests.
type Rate struct {
	// Name is either a gRPC method, such as KV/Range, or a client library version, such as 3.6. The
	// version is "unknown" if clients do not send one, and "other" if it is not an etcd version.
	Name      string
	PerSecond float64
	// Failed is the number of server errors per second. It is always 0 if Name is a client version.
	Failed float64
}
