package main

import "fmt"

// A graph with a threshold line must plot the value that the alert compares with that threshold. These
// queries repeat the calculations of the rules, because the dashboards also have to work without them.

// The texts of panels that exist both for the exporter's metrics and for etcd's.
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

// The upper bounds of the first buckets of etcd's histograms, in seconds.
const firstDiskBucket, firstPeerBucket = 0.001, 0.0001

// bucketFloor rounds a quantile down to the bottom of its bucket. Buckets double in size from the first.
func bucketFloor(quantile string, first float64) string {
	return fmt.Sprintf("%g * 2 ^ (ceil(log2((%s) / %[1]g)) - 1)", first, quantile)
}

// peerRoundTrip is the value that the alerts for slow peers use.
func (s scope) peerRoundTrip(by, metric string) string {
	return bucketFloor(s.quantile("0.25", by, metric), firstPeerBucket)
}

// nativeDiskP99 returns two lower bounds of a p99: the bottom of its bucket, and the mean.
// The caller takes the higher one.
func nativeDiskP99(histogram string) string {
	rate := func(suffix string) string { return instances.perSecond(histogram + suffix) }
	classic, native := "histogram_quantile(0.99, "+rate("_bucket")+")", "histogram_quantile(0.99, "+rate("")+")"
	mean := rate("_sum") + " / " + rate("_count") + " <= " + classic

	return bucketFloor(classic+" or "+native, firstDiskBucket) + "\nor " + saying("source", "mean", mean)
}

// exportedDiskP99 is the highest of three lower bounds of a p99: the bottom of its bucket, the mean, and
// the bound that the exporter calculates. The last two count only if they are not above that bucket.
func exportedDiskP99(prefix string) string {
	histogram := prefix + "_duration_seconds"
	rate := func(suffix string) string { return most("sum", perMember, members.perSecond(histogram+suffix)) }
	p99 := members.quantile("0.99", perMember, histogram)

	floor := bucketFloor(p99, firstDiskBucket)
	mean := saying("source", "mean", rate("_sum")+" / "+rate("_count")+" <= ("+p99+")")
	exported := saying("source", "exporter", members.gauge(perMember, prefix+"_p99_floor_seconds")+" <= 2 * "+floor)
	return most("max", perMember, floor+"\nor "+mean+"\nor "+exported)
}

// slowestRead is the p99 of linearizable reads on the slowest member of each cluster.
func slowestRead(window string) string {
	return most("max", perCluster, clusters.probeQuantile("0.99", "read_linearizable", window))
}

// leaderChanges counts the changes of the last hour. increase() would extrapolate three to more than three.
func leaderChanges() string {
	hour := clusters.of("etcd_monitor_cluster_leader_changes_total") + "[1h]"
	rise := "last_over_time(" + hour + ") - min_over_time(" + hour + ")"
	acrossRestarts := saying("across", "restarts", "changes("+hour+") - resets("+hour+")")

	return most("max", perCluster, rise+"\nor "+acrossRestarts)
}

// leaderChangesThreshold allows one more change for each voting member beyond three.
func leaderChangesThreshold() string {
	voters := most("max", perCluster, "max_over_time("+clusters.of("etcd_monitor_cluster_voters")+"[1h])")
	return threshold("max_leader_changes_per_hour") + " + clamp_min(" + voters + " - 3, 0)"
}

// quotaWarningThreshold is the stricter of the thresholds for used space and for free space.
func quotaWarningThreshold() string {
	used := clusters.of("etcd_monitor_threshold", `name="db_quota_ratio_warning"`)
	return most("min", perCluster, used+" or 1 - "+threshold("min_free_quota_ratio"))
}
