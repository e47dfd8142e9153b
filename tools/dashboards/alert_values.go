package main

import "fmt"

// A graph with a threshold line must plot the value that the alert compares with that threshold. These
// queries repeat the calculations of the rules, because the dashboards also have to work without them.

// These titles and descriptions are shared by panels that exist for both the exporter's metrics and etcd's own.
const (
	walFsyncTitle      = "WAL fsync p99 (lower bound)"
	backendCommitTitle = "Backend commit p99 (lower bound)"
	peerRoundTripTitle = "Peer round-trip time p25 (lower bound)"

	aboutLowerBound = " etcd's histogram buckets double in size, so the graph uses a lower bound, as the alert does." +
		" The true value can be up to twice as high. Values below 1 ms are approximate."
	aboutWALFsync = "Latency of write-ahead log syncs, which every write waits for. Healthy: below 10 ms." +
		aboutLowerBound + " Dashed lines: the alert thresholds."
	aboutBackendCommit = "Latency of database commits. Healthy: below 25 ms." + aboutLowerBound + " Dashed line: the alert threshold."
	aboutPeerRoundTrip = "Round-trip time from each member to each peer. Half of etcd's peer probes open a new connection," +
		" so high percentiles would include TCP and TLS handshakes." + aboutLowerBound + " Dashed line: the alert threshold."
)

// These are the upper bounds, in seconds, of the first bucket of etcd's disk and peer round-trip histograms.
const firstDiskBucket, firstPeerBucket = 0.001, 0.0001

// bucketFloor returns a query that rounds a quantile down to the lower bound of its histogram bucket. The
// argument first is the upper bound of the first bucket, and each later bound is twice the previous one.
func bucketFloor(quantile string, first float64) string {
	return fmt.Sprintf("%g * 2 ^ (ceil(log2((%s) / %[1]g)) - 1)", first, quantile)
}

// peerRoundTrip returns a query for a lower bound of the p25 peer round-trip time, which is the value that
// the slow-peer alerts use.
func (s scope) peerRoundTrip(by, metric string) string {
	return bucketFloor(s.quantile("0.25", by, metric), firstPeerBucket)
}

// nativeDiskP99 returns a query for two lower bounds of a p99 disk latency: the lower edge of the bucket that
// contains the p99, and the mean latency. The caller must take the higher of the two.
func nativeDiskP99(histogram string) string {
	rate := func(suffix string) string { return instanceScope.perSecond(histogram + suffix) }
	classic, native := "histogram_quantile(0.99, "+rate("_bucket")+")", "histogram_quantile(0.99, "+rate("")+")"
	mean := rate("_sum") + " / " + rate("_count") + " <= " + classic

	return bucketFloor(classic+" or "+native, firstDiskBucket) + "\nor " + withLabel("source", "mean", mean)
}

// exportedDiskP99 returns a query for a conservative estimate of a p99 disk latency. It takes the highest of
// three lower bounds: the lower edge of the bucket that contains the p99, the mean latency, and the bound
// that the exporter calculates. The mean is ignored if it exceeds the interpolated p99, and the exporter's
// bound if it exceeds the bucket's upper edge.
func exportedDiskP99(prefix string) string {
	histogram := prefix + "_duration_seconds"
	rate := func(suffix string) string {
		return aggregate("sum", perMember, memberScope.perSecond(histogram+suffix))
	}
	p99 := memberScope.quantile("0.99", perMember, histogram)

	floor := bucketFloor(p99, firstDiskBucket)
	mean := withLabel("source", "mean", rate("_sum")+" / "+rate("_count")+" <= ("+p99+")")
	exported := withLabel("source", "exporter", memberScope.gauge(perMember, prefix+"_p99_floor_seconds")+" <= 2 * "+floor)
	return aggregate("max", perMember, floor+"\nor "+mean+"\nor "+exported)
}

// slowestRead returns a query for the p99 latency of linearizable reads on the slowest member of each cluster.
func slowestRead(window string) string {
	return aggregate("max", perCluster, clusterScope.probeQuantile("0.99", "read_linearizable", window))
}

// leaderChanges returns a query for the number of leader changes in the last hour. It avoids increase(),
// whose extrapolation would turn three changes into more than three.
func leaderChanges() string {
	hour := clusterScope.selector("etcd_monitor_cluster_leader_changes_total") + "[1h]"
	rise := "last_over_time(" + hour + ") - min_over_time(" + hour + ")"
	acrossRestarts := withLabel("across", "restarts", "changes("+hour+") - resets("+hour+")")

	return aggregate("max", perCluster, rise+"\nor "+acrossRestarts)
}

// leaderChangesThreshold returns a query for the hourly threshold for leader changes, which rises by one for
// each voting member beyond three.
func leaderChangesThreshold() string {
	voters := aggregate("max", perCluster, "max_over_time("+clusterScope.selector("etcd_monitor_cluster_voters")+"[1h])")
	return thresholdQuery("max_leader_changes_per_hour") + " + clamp_min(" + voters + " - 3, 0)"
}

// quotaWarningThreshold returns a query for the stricter of the warning thresholds for used space and for
// free space, as a fraction of the quota.
func quotaWarningThreshold() string {
	used := clusterScope.selector("etcd_monitor_threshold", `name="db_quota_ratio_warning"`)
	return aggregate("min", perCluster, used+" or 1 - "+thresholdQuery("min_free_quota_ratio"))
}
