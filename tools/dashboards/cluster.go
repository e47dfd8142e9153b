package main

import "slices"

// cluster returns the Cluster dashboard, which is meant to stay open during an incident. It shows whether the
// cluster is working, which member is the leader, which member has a problem, and whether the cause is the
// disk, the network or the load.
func cluster() *dashboard {
	d := newDashboard("cluster", "etcd / Cluster", "Quorum, split brain, latency and database growth of one or more clusters, with the current findings.")
	d.addVariable("cluster", "Cluster", clusterVariableQuery("etcd_monitor_cluster_up"))
	d.addVariable("member", "Member", `label_values(etcd_monitor_member_configured{cluster=~"$cluster"}, member)`)
	d.addAnnotations(leaderChangeAnnotation, membershipAnnotation, defragAnnotation)

	// The panels have explicit IDs, so that links survive a move to another row. Row headings are numbered from 101.
	d.lastID = 100
	d.row("Overview", slices.Concat(overviewTiles(), []*panel{clusterFindingsTable()}, overviewGraphs())...)
	d.collapsedRow("Members", append(membershipTiles(), memberTable().id(11), unreachableTable().id(12))...)
	d.collapsedRow("Latency", latencyPanels()...)
	d.collapsedRow("Raft", numberedFrom(22, raftPanels()...)...)
	d.collapsedRow("Disk and network", numberedFrom(41, backendCommitPanel().size(12, 8), peerRoundTrips().size(12, 8))...)
	d.collapsedRow("Compaction and defragmentation", numberedFrom(33, maintenancePanels()...)...)
	d.collapsedRow("Database contents", numberedFrom(36, censusPanels()...)...)
	d.collapsedRow("Errors and watchers", numberedFrom(45, clientPanels()...)...)
	d.collapsedRow("Backups", backupsTable().size(24, 5).id(48))
	d.collapsedRow("Certificates and monitoring", numberedFrom(50, certificatesTable(), scrapeDuration())...)
	return d
}

func membershipTiles() []*panel {
	c := clusterScope
	hasLeader := c.gauge(perCluster, "etcd_monitor_cluster_has_leader")
	since := orNaNPerCluster("("+hasLeader+" == 0) - 1",
		c.gauge(perCluster, "etcd_monitor_cluster_leader_since_timestamp_seconds")+" * 1000 and "+hasLeader,
		c.gauge(perCluster, "etcd_monitor_cluster_leader_changes_total")+" == 0 and "+hasLeader)

	const conclusive = "conclusive"
	quorumCheck := firstPerCluster(withLabel("reason", conclusive, c.gauge(perCluster, "etcd_monitor_cluster_has_quorum")),
		c.gauge("cluster, reason", "etcd_monitor_cluster_quorum_unknown"), withLabel("reason", "unknown", knownClusters()))

	total := func(metric string) string {
		return "sum(" + c.gauge(perCluster, metric) + ")\nunless on () " + unobservedClusters()
	}

	return []*panel{
		stat("Last leader change", "When etcd-monitor first saw the current leader.", instantQuery("{{cluster}}", since)).
			unit("dateTimeFromNow").colors("blue").valueMappings(mapValues(0, "none seen", "blue", -1, noLeader, "red")).size(6, 4).id(4),
		stat("Voting members", "A voting member is healthy if it serves linearizable reads. Learners are not counted.",
			instantQuery("healthy", total("etcd_monitor_cluster_voters_confirmed")),
			instantQuery("total", total("etcd_monitor_cluster_voters"))).showSeriesNames().colors("blue").size(6, 4).id(6),
		stat("etcd alarms", "Active NOSPACE and CORRUPT alarms. Either one makes etcd reject writes.", instantQuery("{{cluster}}", orNaNPerCluster(c.alarms(perCluster)))).
			colors("green", 1, "red").linkRunbooks("EtcdAlarmActive").size(6, 4).id(7),
		labelTile("Quorum check", "If the quorum state is unknown, this tile shows the reason. docs/metrics.md explains each reason.", "reason", quorumCheck).
			colors("orange").valueMappings(mapValues(conclusive, conclusive, "blue", "unknown", "unknown", grey)).size(6, 4).id(9),
	}
}

func memberStates() *panel {
	open := dashboardLink("Show this member", "etcd-monitor-member", "cluster", "member")
	return timeline("Member state", "The state of each member, confirmed by reads. Click to open the member's dashboard.", rangeQuery("{{cluster}} {{member}}", memberStateQuery())).
		valueMappings(stateMappings).dataLink(open).linkRunbooks("EtcdMemberDown", "EtcdNetworkPartition").size(24, 7)
}

func memberTable() *panel {
	m := memberScope
	open := dashboardLink("Show this member", "etcd-monitor-member", "cluster", "member").forTableCell()
	reason := "topk by (cluster, member) (1, " + m.gauge("cluster, member, reason", "etcd_monitor_member_unreachable") + ")"
	return table("Member details", "What each member reports, and why a member is not responding. Click a name to open the member's dashboard.",
		[]column{{title: "Cluster", label: "cluster", width: 150}, {title: "Member", label: "member", link: &open}},
		column{title: "State", query: memberStateQuery(), mappings: stateMappings, width: 160},
		column{title: "Reason", query: reason, label: "reason", width: 160},
		column{title: "Partition", query: m.gauge(perMember, "etcd_monitor_member_partition_suspected"), mappings: mapValues(0, "no", "text", 1, "suspected", "red"), width: 90},
		column{title: "Version", query: m.gauge("cluster, member, version", "etcd_monitor_member_info", `version!=""`), label: "version", width: 90},
		column{title: "Response time", query: m.gauge(perMember, "etcd_monitor_member_rtt_seconds"), unit: "s", width: 100},
		column{title: "DB size", query: m.gauge(perMember, "etcd_monitor_member_db_size_bytes"), unit: "bytes", width: 100},
		column{title: "Quota used", query: m.quotaUsedRatio(), unit: "percentunit", width: 100},
		column{title: "Space", query: m.quotaSeverity(), mappings: spaceMappings, width: 90},
		column{title: "Raft lag", query: m.gauge(perMember, "etcd_monitor_member_raft_lag_entries"), decimals: new(0), width: 110},
		column{title: "Alarms", query: m.alarms(perMember), steps: thresholdSteps("green", 1, "red"), width: 75},
		column{title: "Started", query: m.gauge(perMember, "etcd_monitor_member_start_time_seconds") + " * 1000", unit: "dateTimeFromNow", width: 140},
	).size(24, 7).sortBy("Member")
}

func unreachableTable() *panel {
	const fine = "all members are up"
	rows := firstPerCluster(clusterScope.gauge("cluster, member, endpoint, reason", "etcd_monitor_member_unreachable"),
		withLabel("reason", fine, aggregate("min", perCluster, clusterScope.selector("etcd_monitor_member_up"))+" == 1 unless on (cluster) ("+membersInUnknownState()+")"),
		withLabel("reason", "unknown", knownClusters()))

	return table("Unreachable endpoints", "Endpoints that did not respond in the last scrape, and why. docs/metrics.md explains the reasons.",
		[]column{
			{title: "Cluster", label: "cluster", width: 150},
			{title: "Member", label: "member", width: 150},
			{title: "Endpoint", label: "endpoint"},
			{title: "Reason", label: "reason", mappings: mapValues(fine, fine, "green", "unknown", "unknown", grey), width: 180},
		},
		column{query: rows},
	).size(24, 6).sortBy("Member")
}

// probeLatency returns a graph of latency percentiles for the probe op, showing the slowest member of each
// group. The legend argument must refer to the labels in by.
func probeLatency(title, description, legend, by, op string) *panel {
	slowest := func(quantile string) string {
		return aggregate("max", by, memberScope.probeQuantile(quantile, op, rateInterval))
	}
	return graph(title, description+" Dashed line: the alert threshold for p99.",
		rangeQuery(legend+" {{line}}", percentileLines(slowest))).
		unit("s").logarithmic().thresholdLinesWhile(slowest("0.5"), thresholdQuery("max_latency_seconds")).linkRunbooks("EtcdProbeLatencyHigh")
}

const (
	aboutLinearizable = "Latency of linearizable read probes, which need a quorum. This is the default kind of read for clients."
	aboutSerializable = "Latency of serializable read probes, which a member serves without contacting its peers."
)

func latencyPanels() []*panel {
	m := memberScope
	probed := func(by, metric string) string {
		return aggregate("avg", by, "increase("+m.selector(metric, `op="read_linearizable"`)+"[$__rate_interval])")
	}
	heat := aggregate("sum", "le", probed(perMember+", le", "etcd_monitor_probe_duration_seconds_bucket"))
	// Use the native histogram only if there are no classic buckets. Otherwise each probe would be drawn twice.
	native := "sum(" + probed(perMember, "etcd_monitor_probe_duration_seconds") + ")\nunless on ()\n" + heat
	failed := aggregate("sum", "cluster, op, reason", m.rate("cluster, member, op, reason", "etcd_monitor_probe_errors_total"))
	return []*panel{
		probeLatency("Linearizable read latency (slowest member)", aboutLinearizable, "{{cluster}}", perCluster, "read_linearizable").
			combinesMembers(m, statusMetric).id(15),
		probeLatency("Serializable read latency (slowest member)", aboutSerializable, "{{cluster}}", perCluster, "read_serializable").
			combinesMembers(m, statusMetric).id(16),
		probeLatency("Write latency (slowest member)", "Latency of probes that write one small key, including two disk syncs and a round trip.",
			"{{cluster}}", perCluster, "write").noDataHint("requires --probe.write").combinesMembers(m, statusMetric).id(17),
		heatmap("Read latency distribution", "Number of linearizable probes by latency, including timeouts. Two bands indicate two groups, such as nearby members and a distant one.",
			rangeQuery("{{le}}", heat), rangeQuery("", native)).id(18),
		graph("Failed probes", "Failed probes per second, by reason. Timeouts are also included in the percentiles.", rangeQuery("{{cluster}} {{op}}: {{reason}}", failed)).
			unit("reqps").combinesMembers(m, statusMetric).noDataHint("the metric appears with the first failed probe").size(12, 8).id(20),
		clientLatency("Client read latency", `op="read"`, "3.6").id(55),
		clientLatency("Client write latency", `op!="read"`, "3.7").linkRunbooks("EtcdWritesSlow").id(56),
	}
}

func raftPanels() []*panel {
	m := memberScope
	return []*panel{
		graph("Leader changes (1h)", "Changes of the leader or its term in the preceding hour. Dashed line: the alert threshold, which is higher for more than three voting members.",
			rangeQuery("{{cluster}}", leaderChanges())).
			unit("short").decimals(0).thresholdLines(leaderChangesThreshold()).linkRunbooks("EtcdLeaderFlapping"),
		graph("Raft commit rate", "Raft entries committed per second, as seen by each member. Almost all of them are writes. A member that is catching up shows a peak.",
			rangeQuery("{{cluster}} {{member}}", m.rate(perMember, "etcd_monitor_member_raft_index"))).unit("cps"),
		graph("Raft lag", "Entries that each member has yet to apply, measured against the highest index in the cluster. At 5000, a member rejects proposals.",
			rangeQuery("{{cluster}} {{member}}", m.gauge(perMember, "etcd_monitor_member_raft_lag_entries"))).unit("short").linkRunbooks("EtcdApplyLag", "EtcdRevisionLag"),
		graph("Pending proposals", "Client writes waiting to be committed, per member. Requires the digest collector. Dashed line: the alert threshold.",
			rangeQuery("{{cluster}} {{member}}", m.gauge(perMember, "etcd_monitor_member_proposals_pending"))).
			unit("short").thresholdLines(thresholdQuery("max_pending_proposals")).linkRunbooks("EtcdProposalsPending").noDataHint(noDigestHint),
		graph("Failed proposals", "Failed proposals per second. Without a leader, all proposals fail. Requires the digest collector.",
			rangeQuery("{{cluster}} {{member}}", m.rate(perMember, "etcd_monitor_member_proposals_failed_total"))).
			unit("cps").linkRunbooks("EtcdProposalsFailing").noDataHint(noDigestHint),
		graph("Slow applies, reads and heartbeats", "Per second, summed over the members: applies that took over 100 ms, linearizable reads that waited for the leader, and heartbeats that a busy leader sent too late. Requires the digest collector.",
			rangeQuery("{{cluster}} {{line}}", namedLines(
				"applies", aggregate("sum", perCluster, m.rate(perMember, "etcd_monitor_member_slow_applies_total")),
				"reads", aggregate("sum", perCluster, m.rate(perMember, "etcd_monitor_member_slow_reads_total")),
				"heartbeats", aggregate("sum", perCluster, m.rate(perMember, "etcd_monitor_member_heartbeat_send_failures_total"))))).
			unit("cps").combinesMembers(m, digestMetric).linkRunbooks("EtcdSlowApplies").noDataHint(noDigestHint),
	}
}

// noDigestHint is the "No data" hint for panels that need the members' own metrics.
const noDigestHint = "requires the digest collector. If Prometheus scrapes the members, see the Native dashboard"

func maintenancePanels() []*panel {
	c, m := clusterScope, memberScope
	free := m.gauge(perMember, "etcd_monitor_member_db_size_bytes") + "\n-\n" + m.gauge(perMember, "etcd_monitor_member_db_in_use_bytes")
	kept := aggregate("max", perCluster, c.selector("etcd_monitor_member_revision")) + "\n-\n" + aggregate("min", perCluster, c.selector("etcd_monitor_member_compact_revision"))
	return []*panel{
		graph("Reclaimable space", aboutReclaimable, rangeQuery("{{cluster}} {{member}}", free)).
			unit("bytes").linkRunbooks("EtcdDatabaseFragmented").size(12, 8),
		graph("Revisions since compaction", "Revisions since the last compaction. If the line never drops, compaction has stopped. Requires the digest collector.",
			rangeQuery("{{cluster}}", kept)).unit("short").combinesMembers(c, digestMetric).
			linkRunbooks("EtcdCompactionStalled").noDataHint(noDigestHint).size(12, 8),
	}
}

const aboutReclaimable = "Space that defragmentation would free in each member's database file."

// censusPanels returns the panels that show the census (the breakdown of keys and their sizes) of the latest
// backup. The data changes at most once a day.
func censusPanels() []*panel {
	c := clusterScope
	const none = "requires a Pushgateway and etcd-monitor ctl snapshot save --census"
	size := c.gauge("cluster, resource", "etcd_monitor_census_resource_bytes")
	return []*panel{
		barGauge("Top resources by size", "Size of each Kubernetes resource or key prefix, including old revisions, in the latest census of a backup.",
			instantQuery("{{cluster}} {{resource}}", "topk(10, "+size+")")).
			unit("bytes").colors("blue").linkRunbooks("EtcdDatabaseResourceLarge").noDataHint(none),
		graph("Size by resource", "Size of the largest resources in each census.", rangeQuery("{{cluster}} {{resource}}", size)).
			unit("bytes").custom("lineInterpolation", "stepAfter").linkRunbooks("EtcdDatabaseResourceLarge").noDataHint(none),
		graph("Database file breakdown", "Compaction removes old revisions, and defragmentation removes free pages.",
			rangeQuery("{{cluster}} {{use}}", c.gauge("cluster, use", "etcd_monitor_census_database_bytes"))).
			unit("bytes").custom("lineInterpolation", "stepAfter").linkRunbooks("EtcdDatabaseFragmented").noDataHint(none),
	}
}

// diskLatency returns a graph of the p99 latency of the disk operation whose metric names start with prefix.
func diskLatency(title, description, prefix string, thresholds ...string) *panel {
	reported := memberScope.quantile("0.99", perMember, prefix+"_duration_seconds")
	return graph(title, description+" Requires the digest collector.", rangeQuery("{{cluster}} {{member}}", exportedDiskP99(prefix))).
		unit("s").logarithmic().thresholdLinesWhile(reported, thresholds...).noDataHint(noDigestHint)
}

func walFsyncPanel() *panel {
	return diskLatency(walFsyncTitle, aboutWALFsync, "etcd_monitor_member_wal_fsync",
		thresholdQuery("wal_fsync_p99_seconds_warning"), thresholdQuery("wal_fsync_p99_seconds_critical")).linkRunbooks("EtcdWALFsyncSlow")
}

func backendCommitPanel() *panel {
	return diskLatency(backendCommitTitle, aboutBackendCommit, "etcd_monitor_member_backend_commit",
		thresholdQuery("backend_commit_p99_seconds")).linkRunbooks("EtcdBackendCommitSlow")
}

func peerRoundTrips() *panel {
	return graph(peerRoundTripTitle, aboutPeerRoundTrip+" If half of max_latency_ms is more, the alert uses that. Requires the digest collector.",
		rangeQuery("{{cluster}} {{member}} to {{peer}}", memberScope.peerRoundTrip("cluster, member, peer", "etcd_monitor_member_peer_round_trip_duration_seconds"))).
		unit("s").logarithmic().fixedThresholdLines(0.15).linkRunbooks("EtcdPeerRoundTripSlow").noDataHint("requires more than one member, and the digest collector")
}

func clientPanels() []*panel {
	m := memberScope
	return []*panel{
		graph("Error rate", "Percentage of the whole cluster's unary requests that failed with a server error. Requires the digest collector. Dashed line: the warning threshold. A lower rate also causes an alert if it lasts long enough to burn the error budget.",
			rangeQuery("{{cluster}}", clusterScope.errorRatio(perCluster))).unit("percentunit").
			thresholdLinesWhile(clusterScope.unaryRequests(perCluster)+" > 0", thresholdQuery("max_error_ratio")).combinesMembers(clusterScope, digestMetric).
			linkRunbooks("EtcdGRPCErrorBudgetBurn", "EtcdGRPCErrorsSlowBurn").noDataHint(noDigestHint).size(12, 8),
		graph("Slow watchers and pending events", "Watchers that are behind, and events that still have to be sent, summed over the members. Requires the digest collector.",
			rangeQuery("{{cluster}} {{line}}", namedLines(
				"watchers", aggregate("sum", perCluster, m.gauge(perMember, "etcd_monitor_member_slow_watchers")),
				"events", aggregate("sum", perCluster, m.gauge(perMember, "etcd_monitor_member_pending_events"))))).
			unit("short").combinesMembers(m, digestMetric).linkRunbooks("EtcdSlowWatchers").noDataHint(noDigestHint).size(12, 8),
	}
}
