package main

// native returns the Native dashboard, which uses only etcd's own metrics and works without etcd-monitor. It
// names members by their instance label, and clusters by their cluster label or, failing that, their job.
func native() *dashboard {
	d := newDashboard("native", "etcd / Native", "Uses only etcd's own metrics, scraped from the members or through etcd-monitor's /proxy. It shows what each member reports about itself. For a view from the outside, see the other dashboards.")
	// List the jobs by etcd_server_id, which only a running member exports. etcd_server_has_leader would also
	// match programs that merely link etcd's server code, such as Loki.
	d.addVariable("job", "Job", "label_values(etcd_server_id, job)")
	d.addClusterOrJobVariable(`etcd_server_id{job=~"$job",`)
	d.addQueryResultVariable("instance", "Instance", nativeInstances())
	d.addAnnotations(annotation{
		Name: "Leader changes", IconColor: "purple", TagKeys: "cluster", TitleFormat: "New leader", TextFormat: "{{cluster}}",
		Expr: aggregate("max", perCluster, defaultClusterToJob("increase("+instanceScope.selector("etcd_server_leader_changes_seen_total")+"[$__rate_interval])"+
			" and"+sameTarget+jobOnly.selector("etcd_server_is_leader")+" == 1 and"+sameTarget+selectedIDs())) + " > 0",
	}, annotation{
		Name: "Defragmentations", IconColor: "orange", TagKeys: "instance", TitleFormat: "Defragmentation", TextFormat: "{{instance}}",
		Expr: dedupeByMember(instanceScope.selector("etcd_disk_defrag_inflight")) + " > 0",
	})
	d.row("Health", nativeHealthPanels()...)
	d.row("Requests", nativeRequests()...)
	d.collapsedRow("Raft", nativeRaft()...)
	d.row("Disk and database", nativeDisk()...)
	d.collapsedRow("Network", nativeNetwork()...)
	d.collapsedRow("Process", nativeProcess()...)
	return d
}

// nativeQuotaUsedRatio returns a query for the database size as a fraction of the quota. It omits members without
// a quota, which report a quota of -1.
func nativeQuotaUsedRatio() string {
	return instanceScope.gauge(perInstance, "etcd_mvcc_db_total_size_in_bytes") + "\n/\n(" + jobOnly.gauge(perInstance, "etcd_server_quota_backend_bytes") + " > 0)"
}

// unappliedProposals returns a query for the number of proposals that are committed but not yet applied. It is clamped
// at 0, because the difference can be negative if the metrics change during a scrape.
func unappliedProposals() string {
	return "clamp_min(\n" + instanceScope.gauge(perInstance, "etcd_server_proposals_committed_total") + "\n-\n" +
		jobOnly.gauge(perInstance, "etcd_server_proposals_applied_total") + "\n, 0)"
}

// nativeState returns a query that encodes each member's state as a sum: 1 if it sees a leader, 2 if it is
// the leader and 4 if it is a learner. The value is -1 if the member cannot be scraped, and -2 if a metric or
// the target is missing.
func nativeState() string {
	has := jobOnly.gauge(perInstance, "etcd_server_has_leader")
	scraped := has + "\n+ 2 * " + jobOnly.gauge(perInstance, "etcd_server_is_leader") +
		"\n+ 4 * " + jobOnly.gauge(perInstance, "etcd_server_is_learner") +
		"\nor " + has + " == 0\nor -2 * " + jobOnly.gauge(perInstance, "etcd_server_id")
	downOrGone := "-" + aggregate("group", perInstance, jobOnly.selector("up")) + " or -2 * " + aggregate("group", perInstance, recentMemberIDs(jobOnly))

	return dedupeByMember("("+scraped+") and"+sameTarget+memberIDs(instanceScope)) + "\nor " + unscrapedMembers() + " * (" + downOrGone + ")"
}

var nativeStateMappings = mapValues(-2, "unknown", grey, -1, "not scraped", "red", 0, "no leader", "orange", 1, "follower", "green", 2, "leader, unconfirmed", "orange",
	3, "leader", "blue", 4, "learner, no leader", "orange", 5, "learner", "purple")

// nativeElections returns a query for the number of leader changes in the last hour. A member's counter can
// be too high, because it also rises when the member rediscovers the same leader. Like the rules, the query
// therefore uses the lower of two counts: the second highest of all members, and the highest of those that
// were leader during the hour.
func nativeElections() string {
	seen := instanceScope.hourlyIncrease(perInstance, "etcd_server_leader_changes_seen_total")
	byLeaders := seen + " and" + sameTarget + "max_over_time(" + jobOnly.selector("etcd_server_is_leader") + "[1h]) == 1"
	return aggregate("min", perCluster, "topk by ("+perCluster+") (2, "+defaultClusterToJob(dedupeByMember(seen))+")\nor\n"+aggregate("max", perCluster, defaultClusterToJob(byLeaders))) +
		"\nand " + selectedClusters() + "\nor " + knownNativeClusters() + " * NaN"
}

func nativeHealthPanels() []*panel {
	led := instanceScope.selector("etcd_server_has_leader")
	leaders := aggregate("max", "cluster, instance", defaultClusterToJob(dedupeByMember(instanceScope.selector("etcd_server_is_leader"))))
	alerts := aggregate("max", "severity, alertname, cluster, instance", `ALERTS{alertname=~"Etcd.*",origin="native",alertstate="firing",severity!="none",cluster=~"$cluster|"}`)

	// A count of 0 is shown only if no member is missing from it.
	leastLeaderless := "(0 * count(" + lostTargets() + ") or vector(-1))"

	return []*panel{
		stat("Members scraped", "Members that Prometheus is scraping. A member that is scraped twice counts once in every panel.",
			instantQuery("scraped", "count("+dedupeByMember(led)+")")).
			colors("blue").size(4, 4),
		stat("Targets down", "Members with a target that cannot be scraped: either the member is down, or only its metrics are unavailable.",
			instantQuery("down", targetsDown())).
			colors("green", 1, "orange").size(4, 4),
		stat("Leaderless members", "Members that see no leader. If no member sees one, the quorum is lost.",
			instantQuery("leaderless", "sum("+dedupeByMember(led)+" == bool 0) > "+leastLeaderless)).
			colors("green", 1, "red").linkRunbooks("EtcdServerQuorumLost", "EtcdServerMemberNoLeader").size(4, 4),
		leaderTile("The member that claims to be the leader. After an election, there can be two in one cluster until both have been scraped again.",
			"instance", leaders+" == 1", withLabel("instance", noLeader, aggregate("max", perCluster, defaultClusterToJob(led+" and"+sameTarget+selectedIDs()))+" == 0"),
			withLabel("instance", "unknown", knownNativeClusters())).
			linkRunbooks("EtcdServerMultipleLeaders").size(4, 4),
		stat("Leader changes (1h)", "Leader changes in the last hour, as counted by at least two members and by a current or former leader. The alert threshold depends on the number of members.",
			instantQuery("{{cluster}}", nativeElections())).decimals(0).colors("blue").
			linkRunbooks("EtcdServerLeaderFlapping").size(4, 4),
		stat("etcd alarms", "Active alarms: NOSPACE and CORRUPT. etcd 3.6 and later exports an alarm when it is raised, but no longer after a restart. The tile shows none if a put has succeeded or etcd-monitor reports no alarm. Otherwise the state is unknown.",
			instantQuery("{{cluster}} {{alarm}}", nativeAlarms())).
			showSeriesNames().valueMappings(mapValues(0, "none", "green", 1, "RAISED", "red")).linkRunbooks("EtcdServerAlarmActive").size(4, 4),
		timeline("Member state", "The role that each member reports.", rangeQuery("{{instance}}", nativeState())).valueMappings(nativeStateMappings).size(24, 7).
			linkRunbooks("EtcdServerMemberDown"),
		nativeTable(),
		firingAlertsTable("Firing alerts from the rules that need only etcd's own metrics.", column{title: "Instance", label: "instance"},
			orNoneReported(alerts, jobOnly.selector("etcd_server:target"))).size(24, 6),
	}
}

func nativeTable() *panel {
	version := dedupeByMember(instanceScope.selector("etcd_server_version"), "server_version")
	return table("Member details", "What each member reports about itself.",
		[]column{{title: "Cluster", label: "cluster", width: 120}, {title: "Job", label: "job", width: 120}, {title: "Instance", label: "instance"}},
		column{title: "State", query: nativeState(), mappings: nativeStateMappings, width: 150},
		column{title: "Version", query: version, label: "server_version", width: 90},
		column{title: "DB size", query: dedupeByMember(instanceScope.selector("etcd_mvcc_db_total_size_in_bytes")), unit: "bytes", width: 100},
		column{title: "Quota used", query: dedupeByMember(nativeQuotaUsedRatio()), unit: "percentunit", steps: thresholdSteps("green", 0.8, "orange", 0.95, "red"), width: 100},
		column{title: "Apply lag", query: dedupeByMember(unappliedProposals()), decimals: new(0), width: 90},
		column{title: "Started", query: dedupeByMember(instanceScope.selector("process_start_time_seconds")) + " * 1000", unit: "dateTimeFromNow", width: 140},
	).size(24, 7).sortBy("Instance")
}

func nativeRequests() []*panel {
	const (
		// Other programs may have far more gRPC series than etcd, so this matcher keeps Prometheus from loading them.
		ofEtcd = `grpc_service=~"(etcdserver|v3lock|v3election)pb[.].+"`
		only   = ofEtcd + `,grpc_type="unary"`
		// This matcher excludes the lock and election services, as the alerts do.
		alerted = `grpc_service=~"etcdserverpb[.].+",grpc_type="unary"`
		fault   = `grpc_code=~"Unknown|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"`
		each    = "cluster, job, instance, grpc_service, grpc_method, grpc_code"
	)
	handled := func(by string, matchers ...string) string {
		return sumOfMembers(by, instanceScope.rate(each, "grpc_server_handled_total", matchers...))
	}
	// Open streams are those started minus those finished. Both counters are summed over the same members and
	// methods.
	streams := func(method string) string {
		of := func(metric string) string {
			return aggregate("sum", perInstance, instanceScope.gauge(each, metric, `grpc_method="`+method+`"`))
		}
		return of("grpc_server_started_total") + "\n-\n" + orZero(of("grpc_server_handled_total"), of("grpc_server_started_total"))
	}
	all := handled(perCluster, alerted)
	faults := aggregate("max", each, orZero(instanceScope.perSecond("grpc_server_handled_total", alerted, fault), instanceScope.perSecond("grpc_server_handled_total", alerted)))
	failed := aggregate("sum", perInstance+", grpc_method, grpc_code", instanceScope.rate(each, "grpc_server_handled_total", alerted, fault))

	return []*panel{
		graph("Request rate", "Unary gRPC requests per second by method.", rangeQuery("{{cluster}} {{grpc_method}}", handled("cluster, grpc_method", only)+" > 0")).
			unit("reqps").legendValues().combinesTargets(),
		graph("Error rate", "Percentage of unary requests that failed with a server error. In etcd 3.5 and 3.6, requests that a client cancels may count too, with the code Unknown. Dashed line: the alert threshold, which applies to both the last five minutes and the last hour.",
			rangeQuery("{{cluster}}", sumOfMembers(perCluster, faults)+"\n/\n("+all+" > 0)")).unit("percentunit").fixedThresholdLines(0.0144).combinesTargets().
			linkRunbooks("EtcdServerGRPCErrorBudgetBurn", "EtcdServerGRPCErrorsSlowBurn"),
		graph("Errors by method and code", "Unary requests per second that failed with a server error, as the alerts count them.",
			memberLines("{{instance}} {{grpc_method}}: {{grpc_code}}", failed+" > 0", "grpc_method", "grpc_code")).
			unit("reqps").noDataHint("this graph shows only server errors").inDetailsRow(),
		graph("Request latency p99 by method", "Latency as measured by etcd. Requires --metrics=extensive, unlike etcd-monitor's latency probes.",
			rangeQuery("{{cluster}} {{grpc_method}}", clusterP99("cluster, grpc_method", "grpc_server_handling_seconds", only))).
			unit("s").logarithmic().combinesTargets().linkRunbooks("EtcdServerGRPCRequestsSlow").noDataHint("requires etcd with --metrics=extensive").inDetailsRow(),
		graph("Request latency p99 by type", "Time from request to response. etcd 3.7 and later.",
			rangeQuery("{{cluster}} {{type}}", clusterP99("cluster, type", "etcd_server_request_duration_seconds"))).
			unit("s").logarithmic().combinesTargets().noDataHint("requires etcd 3.7 or later").inDetailsRow(),
		graph("Active streams", "Open watch and lease streams.",
			twoLinesPerMember("watch", streams("Watch"), "lease", streams("LeaseKeepAlive"))).unit("short"),
	}
}

func nativeRaft() []*panel {
	return []*panel{
		graph("Proposals", "Committed and failed proposals per second.",
			twoLinesPerMember("committed", instanceScope.perSecond("etcd_server_proposals_committed_total"),
				"failed", instanceScope.perSecond("etcd_server_proposals_failed_total"))).
			unit("cps").linkRunbooks("EtcdServerProposalsFailing"),
		graph("Pending proposals", "Client writes waiting to be committed. Dashed line: the alert threshold.", memberLines("{{instance}}", instanceScope.selector("etcd_server_proposals_pending"))).
			unit("short").fixedThresholdLines(100).linkRunbooks("EtcdServerProposalsPending"),
		graph("Apply lag", "Entries that are committed but not yet applied. At 5000, the member rejects proposals. Dashed line: the alert threshold.",
			memberLines("{{instance}}", unappliedProposals())).
			unit("short").fixedThresholdLines(1000).linkRunbooks("EtcdServerApplyLag"),
		graph("Leader changes by member (1h)", "Leader changes, as counted by each member. A member that counts more than the others keeps losing contact with the leader.",
			memberLines("{{instance}}", instanceScope.hourlyIncrease(perInstance, "etcd_server_leader_changes_seen_total"))).
			unit("short").decimals(1).linkRunbooks("EtcdServerLeaderFlapping"),
		graph("Slow applies and reads", "Per second: applies that took over 100 ms, and linearizable reads that waited for the leader.",
			twoLinesPerMember("applies", instanceScope.perSecond("etcd_server_slow_apply_total"),
				"reads", instanceScope.perSecond("etcd_server_slow_read_indexes_total"))).
			unit("cps").linkRunbooks("EtcdServerSlowApplies", "EtcdServerSlowReadIndex"),
		graph("Late heartbeats", "Heartbeats per second that the leader sent too late, because its disk or CPU is overloaded.",
			memberLines("{{instance}}", instanceScope.perSecond("etcd_server_heartbeat_send_failures_total"))).unit("cps").linkRunbooks("EtcdServerHeartbeatSendFailures"),
	}
}

func nativeDisk() []*panel {
	const inUse = "etcd_mvcc_db_total_size_in_use_in_bytes"
	size := instanceScope.selector("etcd_mvcc_db_total_size_in_bytes")
	return []*panel{
		graph(walFsyncTitle, aboutWALFsync,
			memberLines("{{instance}}", nativeDiskP99("etcd_disk_wal_fsync_duration_seconds"))).unit("s").logarithmic().
			fixedThresholdLines(0.1, 0.5).linkRunbooks("EtcdServerWALFsyncSlow"),
		graph(backendCommitTitle, aboutBackendCommit,
			memberLines("{{instance}}", nativeDiskP99("etcd_disk_backend_commit_duration_seconds"))).unit("s").logarithmic().
			fixedThresholdLines(0.25).linkRunbooks("EtcdServerBackendCommitSlow"),
		graph("Quota used", "Size of the database file, as a percentage of its quota. At 100%, etcd raises NOSPACE and rejects writes. Dashed lines: the alert thresholds.",
			memberLines("{{instance}}", nativeQuotaUsedRatio())).unit("percentunit").fixedThresholdLines(0.8, 0.95).
			linkRunbooks("EtcdServerDatabaseNearQuota").noDataHint("requires a member with a quota"),
		graph("Database size", "Size of the database file, and the space in use.", twoLinesPerMember("total", size, "in use", instanceScope.selector(inUse))).
			unit("bytes").linkRunbooks("EtcdServerDatabaseFillingUp"),
		graph("Reclaimable space", aboutReclaimable, memberLines("{{instance}}", size+"\n-\n"+jobOnly.selector(inUse))).
			unit("bytes").linkRunbooks("EtcdServerDatabaseFragmented"),
		graph("Keys", "Number of keys on each member.", memberLines("{{instance}}", instanceScope.selector("etcd_debugging_mvcc_keys_total"))).
			unit("short").linkRunbooks("EtcdServerKeysGrowth"),
	}
}

func nativeNetwork() []*panel {
	peers := func(metric string) string {
		return aggregate("sum", perInstance, instanceScope.rate("cluster, job, instance, To, From", metric))
	}
	return []*panel{
		graph("Client traffic", "Bytes per second sent to clients, and received from them (below zero).",
			twoLinesPerMember("sent", instanceScope.perSecond("etcd_network_client_grpc_sent_bytes_total"),
				"received", "-"+instanceScope.perSecond("etcd_network_client_grpc_received_bytes_total"))).unit("binBps"),
		graph("Peer traffic", "Bytes per second sent to peers, and received from them (below zero).",
			twoLinesPerMember("sent", peers("etcd_network_peer_sent_bytes_total"),
				"received", "-"+peers("etcd_network_peer_received_bytes_total"))).unit("binBps").noDataHint("requires more than one member"),
		graph(peerRoundTripTitle, aboutPeerRoundTrip+" Peers are shown by ID.",
			memberLines("{{instance}} to {{To}}", instanceScope.peerRoundTrip("cluster, job, instance, To", "etcd_network_peer_round_trip_time_seconds"), "To")).
			unit("s").logarithmic().fixedThresholdLines(0.15).linkRunbooks("EtcdServerPeerRoundTripSlow").noDataHint("requires more than one member"),
	}
}

func nativeProcess() []*panel {
	net := instanceScope.gauge(perInstance, "etcd_debugging_lease_granted_total") + "\n-\n" + jobOnly.gauge(perInstance, "etcd_debugging_lease_revoked_total")
	return []*panel{
		graph("CPU usage", "Number of cores in use.", memberLines("{{instance}}", instanceScope.perSecond("process_cpu_seconds_total"))).unit("short").linkRunbooks("EtcdServerCPUHigh"),
		graph("Memory usage", "Resident memory.", memberLines("{{instance}}", instanceScope.selector("process_resident_memory_bytes"))).unit("bytes"),
		graph("File descriptors (% of limit)", "At 100%, the member rejects connections and cannot open files. Dashed line: the alert threshold.",
			memberLines("{{instance}}", instanceScope.gauge(perInstance, "process_open_fds")+"\n/\n"+jobOnly.gauge(perInstance, "process_max_fds"))).
			unit("percentunit").fixedThresholdLines(0.8).linkRunbooks("EtcdServerFileDescriptorsNearLimit"),
		graph("Watchers", "Number of watchers, and of the streams they use.",
			twoLinesPerMember("watchers", instanceScope.selector("etcd_debugging_mvcc_watcher_total"),
				"streams", instanceScope.selector("etcd_debugging_mvcc_watch_stream_total"))).
			unit("short").linkRunbooks("EtcdServerWatcherExplosion"),
		graph("Slow watchers and pending events", "Watchers that are behind, and events that still have to be sent.",
			twoLinesPerMember("watchers", instanceScope.selector("etcd_debugging_mvcc_slow_watcher_total"),
				"events", instanceScope.selector("etcd_debugging_mvcc_pending_events_total"))).
			unit("short").linkRunbooks("EtcdServerSlowWatchers"),
		graph("Net leases granted", "Leases granted minus leases revoked or expired since the process started. Negative if older leases have ended since.", memberLines("{{instance}}", net)).
			unit("short").linkRunbooks("EtcdServerLeaseExplosion"),
	}
}
