package main

const aboutClientLatency = "Latency of all clients' requests on the slowest member, as etcd measures it, including etcd-monitor's probes. " +
	"Requires the digest collector. etcd measures reads since 3.6 and writes since 3.7, and both in any release with --metrics=extensive."

// clientQuantile returns a query for a latency quantile of each request type on the slowest member. The
// latency can come from several of etcd's histograms, which overlap in time when a member is upgraded. The
// query does not merge them, because their buckets differ.
func clientQuantile(quantile string, matchers ...string) string {
	ofMembers := memberScope.quantile(quantile, "cluster, member, op, source", "etcd_monitor_member_request_duration_seconds", matchers...)
	return aggregate("max", "cluster, op", positive(ofMembers))
}

func clientLatencyP99() *panel {
	return graph("Client read and write latency p99", aboutClientLatency, rangeQuery("{{cluster}} {{op}}", clientQuantile("0.99"))).
		unit("s").logarithmic().combinesMembers(memberScope, digestMetric).
		linkRunbooks("EtcdWritesSlow").noDataHint("requires the digest collector, and etcd 3.6 or --metrics=extensive")
}

// clientLatency returns a graph of the p50, p95 and p99 latency of the requests that matcher selects. The
// release argument is the first etcd release that measures them by default.
func clientLatency(title, matcher, release string) *panel {
	lines := percentileLines(func(quantile string) string { return clientQuantile(quantile, matcher) })
	return graph(title, aboutClientLatency, rangeQuery("{{cluster}} {{op}} {{line}}", lines)).
		unit("s").logarithmic().combinesMembers(memberScope, digestMetric).
		noDataHint("requires such requests, the digest collector, and etcd "+release+" or --metrics=extensive").size(12, 8)
}
