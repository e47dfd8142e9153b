package main

// cluster is the dashboard to keep open during an incident. It shows whether
// the cluster works, who leads, which member is the problem, and whether it is
// the disk, the network or the load.
func cluster() *dashboard {
	d := newDashboard("cluster", "etcd / Cluster", "The state of one or more clusters: whether they work, who leads, which member has a problem, and whether it is the disk, the network or the load.")
	d.choose("cluster", "Cluster", clustersOf("etcd_monitor_cluster_up"))
	d.choose("member", "Member", `label_values(etcd_monitor_member_configured{cluster=~"$cluster"}, member)`)
	d.marks(leaderChanged, membershipChanged, defragmented)
	top := append([]*panel{findings()}, vitals()...)
	d.row("Health", append(top, memberStates(), memberTable().detail(), unreachable(), ourFiring().size(12, 6))...)
	d.row("Latency", latencies()...)
	d.collapsedRow("Raft", raft()...)
	d.row("Database", database()...)
	d.collapsedRow("What fills the database", census()...)
	d.collapsedRow("Disk and network", walFsync(), backendCommit(),
		peerRoundTrips("From each member to each peer. One high line points to a slow link, several from the same member to a slow member. Requires the digest."))
	d.collapsedRow("Client requests", clients()...)
	d.collapsedRow("Backups", backups().size(24, 5))
	d.collapsedRow("Certificates and monitoring", certificates(), rounds())
	return d
}

func vitals() []*panel {
	c := clusters
	led := c.gauge(perCluster, "etcd_monitor_cluster_has_leader")
	since := eachCluster("("+led+" == 0) - 1",
		c.gauge(perCluster, "etcd_monitor_cluster_leader_since_timestamp_seconds")+" * 1000 and "+led,
		c.gauge(perCluster, "etcd_monitor_cluster_leader_changes_total")+" == 0 and "+led)
	whyUnknown := firstOf("0 * "+c.gauge(perCluster, "etcd_monitor_cluster_has_quorum"),
		c.gauge("cluster, reason", "etcd_monitor_cluster_quorum_unknown"), saying("reason", "has no data", knownClusters()))

	return []*panel{
		stat("Quorum", "Whether the cluster has a quorum, confirmed by a linearizable read from etcd-monitor.", now("{{cluster}}", quorum())).
			words(quorumWords).runbooks("EtcdQuorumLost"),
		leaderTile("The member that claims to be the leader and serves linearizable reads.", "member",
			leader(), saying("member", noLeader, led+" == 0"), saying("member", "unknown", knownClusters())),
		stat("Leader since", "When etcd-monitor first saw the current leader.",
			now("{{cluster}}", since)).
			unit("dateTimeFromNow").colors("blue").words(says(0, "no change seen", "blue", -1, "no leader", "red")),
		stat("Can lose", "How many more voting members can fail before the quorum is lost. At 0, the next failure is an outage.",
			now("{{cluster}}", eachCluster(tolerance()))).words(toleranceWords).
			colors("red", 0, "orange", 1, "green").runbooks("EtcdNoFaultTolerance"),
		stat("Voters", "Voting members that serve linearizable reads, and all voting members. Learners do not count.",
			now("confirm", "sum("+c.gauge(perCluster, "etcd_monitor_cluster_voters_confirmed")+")"),
			now("of", "sum("+c.gauge(perCluster, "etcd_monitor_cluster_voters")+")")).names().colors("blue"),
		stat("etcd alarms", "Active alarms: NOSPACE and CORRUPT. With either, etcd rejects writes.", now("{{cluster}}", eachCluster(c.alarms(perCluster)))).
			colors("green", 1, "red").runbooks("EtcdAlarmActive"),
		stat("Split brain", "Whether the cluster has split in two: its endpoints report different cluster IDs, or two leaders were confirmed, twice in a row.",
			now("{{cluster}}", eachCluster(c.gauge(perCluster, "etcd_monitor_cluster_split_brain")))).
			words(says(0, "no", "green", 1, "YES", "red")).runbooks("EtcdSplitBrain", "EtcdClusterIDMismatch"),
		stat("Quorum unknown", "Why it is unknown whether there is a quorum. docs/metrics.md explains the reasons.",
			now("{{cluster}} {{reason}}", whyUnknown)).
			names().words(says(0, "no", "blue", 1, "YES", "orange")),
	}
}

func memberStates() *panel {
	open := to("Show this member", "etcd-monitor-member", "cluster", "member")
	return timeline("Members", "The state of each member, confirmed by reads. Click to open the member's dashboard.", q("{{cluster}} {{member}}", state())).
		words(stateWords).linked(open).runbooks("EtcdMemberDown", "EtcdNetworkPartition").size(24, 7)
}

func memberTable() *panel {
	m := members
	open := to("Show this member", "etcd-monitor-member", "cluster", "member").row()
	reason := "topk by (cluster, member) (1, " + m.gauge("cluster, member, reason", "etcd_monitor_member_unreachable") + ")"
	return table("Current state of members", "What each member reports, and why a member does not respond. Click a name to open the member's dashboard.",
		[]column{{title: "Cluster", label: "cluster", width: 150}, {title: "Member", label: "member", link: &open}},
		column{title: "State", query: state(), words: stateWords, width: 160},
		column{title: "Reason", query: reason, label: "reason", width: 160},
		column{title: "Partition", query: m.gauge(perMember, "etcd_monitor_member_partition_suspected"), words: says(0, "no", "text", 1, "suspected", "red"), width: 90},
		column{title: "Version", query: m.gauge("cluster, member, version", "etcd_monitor_member_info", `version!=""`), label: "version", width: 90},
		column{title: "Response time", query: m.gauge(perMember, "etcd_monitor_member_rtt_seconds"), unit: "s", width: 100},
		column{title: "Database", query: m.gauge(perMember, "etcd_monitor_member_db_size_bytes"), unit: "bytes", width: 100},
		column{title: "Quota used", query: m.quotaShare(), unit: "percentunit", width: 100},
		column{title: "Space", query: m.space(), words: spaceWords, width: 90},
		column{title: "Raft lag", query: m.gauge(perMember, "etcd_monitor_member_raft_lag_entries"), whole: true, width: 110},
		column{title: "Alarms", query: m.alarms(perMember), steps: steps("green", 1, "red"), width: 75},
		column{title: "Started", query: m.gauge(perMember, "etcd_monitor_member_start_time_seconds") + " * 1000", unit: "dateTimeFromNow", width: 140},
	).size(24, 7).sorted("Member")
}

func unreachable() *panel {
	const fine = "all members respond"
	rows := firstOf(clusters.gauge("cluster, member, endpoint, reason", "etcd_monitor_member_unreachable"),
		saying("reason", fine, most("min", perCluster, clusters.of("etcd_monitor_member_up"))+" == 1 unless on (cluster) ("+unchecked()+")"),
		saying("reason", "unknown", knownClusters()))

	return table("Unreachable endpoints", "Endpoints that did not respond in the last scrape, and why. docs/metrics.md explains the reasons.",
		[]column{
			{title: "Cluster", label: "cluster", width: 150},
			{title: "Member", label: "member", width: 150},
			{title: "Endpoint", label: "endpoint"},
			{title: "Reason", label: "reason", words: says(fine, fine, "green", "unknown", "unknown", grey), width: 180},
		},
		column{query: rows},
	).size(12, 6).sorted("Member")
}

// probes draws the latency of one kind of probe; legend names the labels in by.
func probes(title, description, legend, by, op string) *panel {
	return graph(title, description,
		q(legend+" p50", members.probeQuantile("0.5", by, op)),
		q(legend+" p95", members.probeQuantile("0.95", by, op)),
		q(legend+" p99", members.probeQuantile("0.99", by, op))).
		unit("s").logarithmic().limits("max_latency_seconds").runbooks("EtcdProbeLatencyHigh")
}

func latencies() []*panel {
	m := members
	probed := func(by, metric string) string {
		return most("avg", by, "increase("+m.of(metric, `op="read_linearizable"`)+"[$__rate_interval])")
	}
	heat := most("sum", "le", probed(perMember+", le", "etcd_monitor_probe_duration_seconds_bucket"))
	// Where Prometheus stores both forms, each probe would be drawn twice.
	native := "sum(" + probed(perMember, "etcd_monitor_probe_duration_seconds") + ")\nunless on ()\n" + heat
	failed := most("sum", "cluster, op, reason", m.rate("cluster, member, op, reason", "etcd_monitor_probe_errors_total"))
	return []*panel{
		probes("Linearizable reads", "Latency of probes confirmed by a quorum, through all selected members. Clients with default settings see the same latency. Dashed line: the alert threshold.", "{{cluster}}", perCluster, "read_linearizable"),
		probes("Serializable reads", "Latency of probes that a member serves alone: its own speed, without disk and peers.", "{{cluster}}", perCluster, "read_serializable").size(12, 8).detail(),
		probes("Writes", "Latency of probes that write one small key. It includes two disk syncs and a round trip.", "{{cluster}}", perCluster, "write").
			empty("requires --probe.write"),
		heatmap("Linearizable reads, distribution", "Number of answered probes by latency. Two separate bands mean two groups, such as nearby members and one that is far away.",
			q("{{le}}", heat), q("", native)).detail(),
		graph("Linearizable reads by member, p99", "Shows whether one member is slow, or all of them.", q("{{cluster}} {{member}}", m.probeQuantile("0.99", perMember, "read_linearizable"))).
			unit("s").logarithmic().limits("max_latency_seconds").runbooks("EtcdProbeLatencyHigh"),
		graph("Failed probes", "Per second, by reason. Timeouts also count in the percentiles above.", q("{{cluster}} {{op}}: {{reason}}", failed)).
			unit("reqps").empty("the metric appears with the first failed probe").size(24, 6),
	}
}

func raft() []*panel {
	c, m := clusters, members
	return []*panel{
		graph("Leader changes in the last hour", "Observed changes of the confirmed leader or its term. Dashed line: the alert threshold.",
			q("{{cluster}}", c.lastHour(perCluster, "etcd_monitor_cluster_leader_changes_total"))).
			unit("short").decimals(1).limits("max_leader_changes_per_hour").runbooks("EtcdLeaderFlapping"),
		graph("Entries committed", "Raft entries per second, as seen by each member. Almost all of them are writes. A member that is catching up shows a peak.",
			q("{{cluster}} {{member}}", m.rate(perMember, "etcd_monitor_member_raft_index"))).unit("cps"),
		graph("Raft lag", "Entries that a member still has to apply, up to the highest index that any member knows. At 5000, a member rejects proposals.",
			q("{{cluster}} {{member}}", m.gauge(perMember, "etcd_monitor_member_raft_lag_entries"))).unit("short").runbooks("EtcdApplyLag", "EtcdRevisionLag"),
		graph("Pending proposals", "Pending writes of clients, per member. Requires the digest. Dashed line: the alert threshold.",
			q("{{cluster}} {{member}}", m.gauge(perMember, "etcd_monitor_member_proposals_pending"))).
			unit("short").limits("max_pending_proposals").runbooks("EtcdProposalsPending").empty(noDigest),
		graph("Failed proposals", "Per second. Without a leader, all proposals fail. Requires the digest.",
			q("{{cluster}} {{member}}", m.rate(perMember, "etcd_monitor_member_proposals_failed_total"))).
			unit("cps").runbooks("EtcdProposalsFailing").empty(noDigest),
		graph("Slow applies, reads and heartbeats", "Per second, for all members together: applies that took over 100 ms, linearizable reads that waited for the leader, and heartbeats that a busy leader sent too late. Requires the digest.",
			q("{{cluster}} applies", most("sum", perCluster, m.rate(perMember, "etcd_monitor_member_slow_applies_total"))),
			q("{{cluster}} reads", most("sum", perCluster, m.rate(perMember, "etcd_monitor_member_slow_reads_total"))),
			q("{{cluster}} heartbeats", most("sum", perCluster, m.rate(perMember, "etcd_monitor_member_heartbeat_send_failures_total")))).
			unit("cps").runbooks("EtcdSlowApplies").empty(noDigest),
	}
}

// noDigest explains why data from the members may be missing.
const noDigest = "requires the digest. If Prometheus scrapes the members, see the dashboard etcd / Native"

func database() []*panel {
	c, m := clusters, members
	size, inUse := m.gauge(perMember, "etcd_monitor_member_db_size_bytes"), m.gauge(perMember, "etcd_monitor_member_db_in_use_bytes")
	kept := most("max", perCluster, c.of("etcd_monitor_member_revision")) + "\n-\n" + most("min", perCluster, c.of("etcd_monitor_member_compact_revision"))
	return []*panel{
		graph("Quota used", "Size of the database file, as a percentage of its quota. At 100 %, etcd raises NOSPACE and rejects writes. Dashed lines: the alert thresholds.",
			q("{{cluster}} {{member}}", m.quotaShare())).unit("percentunit").
			limits("db_quota_ratio_warning", "db_quota_ratio_critical").runbooks("EtcdDatabaseNearQuota", "EtcdAlarmActive"),
		graph("Size and space in use", "The database file and the data in it, for the largest member. The difference is free space, which etcd reuses and a defragmentation returns.",
			q("{{cluster}} file", most("max", perCluster, size)), q("{{cluster}} in use", most("max", perCluster, inUse))).
			unit("bytes").runbooks("EtcdDatabaseFragmented").detail(),
		graph("Growth of the data", "Growth of the database file and of the space in use in the last two minutes. Regular steps and compactions are averaged. The time to quota follows the file.",
			q("{{cluster}} {{member}} file", m.gauge(perMember, "etcd_monitor_member_db_growth_bytes_per_second")),
			q("{{cluster}} {{member}} in use", m.gauge(perMember, "etcd_monitor_member_db_in_use_growth_bytes_per_second"))).
			unit("binBps").runbooks("EtcdDatabaseFillingUp").empty("requires a minute of history"),
		stat("Time to quota", "Time until the fullest member reaches its quota at the current growth rate. Orange below two days. EtcdDatabaseFillingUp reports the same figure, but waits until the growth outlasts a single burst.",
			now("{{cluster}}", eachCluster(timeToQuota()))).unit("dtdurations").colors("orange", fillingHorizon, "blue").
			words(timeToQuotaWords).runbooks("EtcdDatabaseFillingUp").size(8, 8),
		graph("Space that a defragmentation would free", "Per member, because each has its own database file.", q("{{cluster}} {{member}}", size+"\n-\n"+inUse)).
			unit("bytes").runbooks("EtcdDatabaseFragmented").detail(),
		graph("Revisions kept", "Revisions since the last compaction. If the line only climbs, compaction has stopped. Requires the digest.",
			q("{{cluster}}", kept)).unit("short").runbooks("EtcdCompactionStalled").empty(noDigest).detail(),
	}
}

// census shows what a census of the last backup found. It changes once a day at most.
func census() []*panel {
	c := clusters
	const none = "etcd-monitor ctl snapshot save --census pushes a census to a Pushgateway"
	size := c.gauge("cluster, resource", "etcd_monitor_census_resource_bytes")
	return []*panel{
		bars("Largest resources", "Size of the resources of Kubernetes, or of prefixes of other programs, with their old revisions, in the last backup that was counted.",
			now("{{cluster}} {{resource}}", "topk(10, "+size+")")).
			unit("bytes").colors("blue").runbooks("EtcdDatabaseResourceLarge").empty(none),
		graph("Size by resource", "Size of the largest resources in each backup that was counted.", q("{{cluster}} {{resource}}", size)).
			unit("bytes").custom("lineInterpolation", "stepAfter").runbooks("EtcdDatabaseResourceLarge").empty(none),
		graph("Use of the file", "Old revisions go with a compaction, free pages with a defragmentation.",
			q("{{cluster}} {{use}}", c.gauge("cluster, use", "etcd_monitor_census_database_bytes"))).
			unit("bytes").custom("lineInterpolation", "stepAfter").runbooks("EtcdDatabaseFragmented").empty(none),
	}
}

func walFsync() *panel {
	return graph("WAL fsync, p99", "Latency of write-ahead log syncs, which every write waits for. Healthy: below 10 ms. Requires the digest. Dashed lines: the alert thresholds.",
		q("{{cluster}} {{member}}", members.quantile("0.99", perMember, "etcd_monitor_member_wal_fsync_duration_seconds"))).unit("s").logarithmic().
		limits("wal_fsync_p99_seconds_warning", "wal_fsync_p99_seconds_critical").runbooks("EtcdWALFsyncSlow").empty(noDigest)
}

func backendCommit() *panel {
	return graph("Backend commit, p99", "Latency of database commits. Healthy: below 25 ms. Requires the digest. Dashed line: the alert threshold.",
		q("{{cluster}} {{member}}", members.quantile("0.99", perMember, "etcd_monitor_member_backend_commit_duration_seconds"))).unit("s").logarithmic().
		limits("backend_commit_p99_seconds").runbooks("EtcdBackendCommitSlow").empty(noDigest)
}

func peerRoundTrips(description string) *panel {
	return graph("Peer round trips, p99", description,
		q("{{cluster}} {{member}} to {{peer}}", members.quantile("0.99", "cluster, member, peer", "etcd_monitor_member_peer_round_trip_duration_seconds"))).
		unit("s").logarithmic().runbooks("EtcdPeerRoundTripSlow").empty(noDigest)
}

func clients() []*panel {
	m := members
	return []*panel{
		graph("Requests", "Per second and method, for the selected members. Requires the digest.", q("{{cluster}} {{method}}", m.requests("cluster, method", unary)+" > 0")).
			unit("reqps").valued().empty(noDigest),
		graph("Failed requests", "Percentage of unary requests that failed because of etcd. Requires the digest. Dashed line: the alert threshold.",
			q("{{cluster}}", m.errorRatio(perCluster))).unit("percentunit").
			limits("max_error_ratio").runbooks("EtcdGRPCErrorBudgetBurn", "EtcdGRPCErrorsSlowBurn").empty(noDigest),
		graph("Slow watchers and pending events", "Watchers that are behind, and events that still have to be sent, for all members together. Requires the digest.",
			q("{{cluster}} watchers", most("sum", perCluster, m.gauge(perMember, "etcd_monitor_member_slow_watchers"))),
			q("{{cluster}} events", most("sum", perCluster, m.gauge(perMember, "etcd_monitor_member_pending_events")))).
			unit("short").runbooks("EtcdSlowWatchers").empty(noDigest),
	}
}
