package cluster

// Disk holds recent disk latencies of a member, in seconds: the 99th percentiles,
// and the 95th for comparison.
type Disk struct {
	WALFsync, WALFsyncP95           Opt[float64] // fsync of the write-ahead log
	BackendCommit, BackendCommitP95 Opt[float64] // commit to the database file
	// The means of the same samples are exact, unlike the percentiles. They are 0 without samples.
	WALFsyncMean, BackendCommitMean float64
	// The floors are the lowest values that the 99th percentiles can have. They are unknown without samples.
	WALFsyncFloor, BackendCommitFloor Opt[float64]
}

// Rate is how often clients other than etcd-monitor requested something.
type Rate struct {
	// Name is a method, such as KV/Range, or the version of the clients' etcd library, such as
	// 3.6; "unknown" if they do not send it, "other" if it is not a version of etcd.
	Name      string
	PerSecond float64
	Failed    float64 // requests per second that failed because of etcd; 0 for versions
}
