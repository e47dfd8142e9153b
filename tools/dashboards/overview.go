package main

// overviewTiles returns the stat panels at the top of the Cluster dashboard.
func overviewTiles() []*panel {
	c := clusterScope
	leaderless := c.gauge(perCluster, "etcd_monitor_cluster_has_leader") + " == 0"
	return []*panel{
		stat("Quorum", "Whether the cluster has a quorum, confirmed by a linearizable read. If this is unknown, the Members row shows why.",
			instantQuery("{{cluster}}", quorumQuery())).valueMappings(quorumMappings).linkRunbooks("EtcdQuorumLost").id(2),
		stat("Split brain", "Whether the cluster has split in two: its endpoints report different cluster IDs, or two leaders were confirmed twice in a row.",
			instantQuery("{{cluster}}", orNaNPerCluster(c.gauge(perCluster, "etcd_monitor_cluster_split_brain")))).
			valueMappings(mapValues(0, "no", "green", 1, "YES", "red")).linkRunbooks("EtcdSplitBrain", "EtcdClusterIDMismatch").id(8),
		readLatencyTile().id(52),
		stat("Time to quota", "Time until the first member reaches its quota at the current growth rate. Orange below two days. EtcdDatabaseFillingUp reports the same figure, but ignores a single burst of writes.",
			instantQuery("{{cluster}}", orNaNPerCluster(timeToQuota()))).unit("dtdurations").colors("orange", quotaForecastSeconds, "blue").
			valueMappings(timeToQuotaMappings).combinesMembers(c, statusMetric).linkRunbooks("EtcdDatabaseFillingUp").id(32),
		leaderTile("The member that claims to be the leader and serves linearizable reads.", "member",
			leaderQuery(), withLabel("member", noLeader, leaderless), withLabel("member", "unknown", knownClusters())).id(3),
		stat("Fault tolerance", "How many more voting members can fail without losing the quorum. At 0, the next failure causes an outage.",
			instantQuery("{{cluster}}", orNaNPerCluster(faultTolerance()))).valueMappings(toleranceMappings).
			colors("red", 0, "orange", 1, "green").linkRunbooks("EtcdNoFaultTolerance").id(5),
		availabilityTile().size(6, 4).id(57),
	}
}

// readLatencyTile returns the stat panel for p99 read latency. It uses one query per colour, because each
// cluster can have a different threshold.
func readLatencyTile() *panel {
	p99 := slowestRead(alertWindow)
	tooSlow := p99 + " > " + thresholdQuery("max_latency_seconds")

	return stat("Read p99", "99th percentile of linearizable read latency on the slowest member, over five minutes. Orange above the alert threshold.",
		instantQuery("{{cluster}}", "("+orNaNPerCluster(p99)+")\nunless\n"+tooSlow), instantQuery("{{cluster}}", tooSlow)).
		unit("s").colors("blue").override("byFrameRefID", "B", property{"thresholds", thresholdSteps("orange")}).
		combinesMembers(clusterScope, statusMetric).linkRunbooks("EtcdProbeLatencyHigh")
}

// overviewGraphs returns the graphs of the Overview row. The row is expanded by default, so every graph must
// have data with the exporter's default settings.
func overviewGraphs() []*panel {
	m := memberScope
	return []*panel{
		graph("Read latency p99", aboutLinearizable+" Dashed line: the alert threshold.",
			rangeQuery("{{cluster}} {{member}}", m.probeQuantile("0.99", "read_linearizable", rateInterval))).
			unit("s").logarithmic().thresholdLines(thresholdQuery("max_latency_seconds")).linkRunbooks("EtcdProbeLatencyHigh").size(12, 8).id(19),
		clientLatencyP99().size(12, 8).id(54),
		walFsyncPanel().size(12, 8).id(40),
		graph("Request rate", "Unary gRPC requests per second by method, including etcd-monitor's probes. Requires the digest collector.",
			rangeQuery("{{cluster}} {{method}}", m.unaryRequests("cluster, method")+" > 0")).unit("reqps").noDataHint(noDigestHint).combinesMembers(m, digestMetric).size(12, 8).id(44),

		graph("Database size", "Size of the database file and the space in use, on the largest member. etcd reuses the difference, and defragmentation frees it.",
			rangeQuery("{{cluster}} {{line}}", namedLines(
				"total", m.gauge(perCluster, "etcd_monitor_member_db_size_bytes"),
				"in use", m.gauge(perCluster, "etcd_monitor_member_db_in_use_bytes")))).
			unit("bytes").linkRunbooks("EtcdDatabaseFragmented").combinesMembers(m, statusMetric).id(30),
		graph("Database growth rate", "Growth over two minutes, on the fastest-growing member. Regular steps and compactions are averaged out. Time to quota is based on the total size.",
			rangeQuery("{{cluster}} {{line}}", namedLines(
				"total", m.gauge(perCluster, "etcd_monitor_member_db_growth_bytes_per_second"),
				"in use", m.gauge(perCluster, "etcd_monitor_member_db_in_use_growth_bytes_per_second")))).
			unit("binBps").linkRunbooks("EtcdDatabaseFillingUp").noDataHint("requires a minute of history").combinesMembers(m, statusMetric).id(31),
		graph("Quota used", "Size of the database file as a percentage of its quota. At 100%, etcd raises NOSPACE and rejects writes. Dashed lines: the alert thresholds.",
			rangeQuery("{{cluster}} {{member}}", m.quotaUsedRatio())).unit("percentunit").
			thresholdLines(quotaWarningThreshold(), thresholdQuery("db_quota_ratio_critical")).linkRunbooks("EtcdDatabaseNearQuota", "EtcdAlarmActive").id(29),

		memberStates().size(12, 6).id(10),
		exporterAlertsTable().size(12, 6).id(13),
	}
}
