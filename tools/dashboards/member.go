package main

// member returns the Member dashboard, for investigating a member that has a problem. It shows the member's
// resources (utilisation, saturation, errors) and requests (rate, errors, duration).
func member() *dashboard {
	d := newDashboard("member", "etcd / Member", "One or more members: resource usage, requests, watchers, leases and keys.")
	d.addVariable("cluster", "Cluster", clusterVariableQuery("etcd_monitor_cluster_up"))
	d.addVariable("member", "Member", `label_values(etcd_monitor_member_configured{cluster=~"$cluster"}, member)`)
	d.addAnnotations(leaderChangeAnnotation, membershipAnnotation, defragAnnotation)
	d.row("State", append([]*panel{memberStates().size(24, 5)}, memberStatusTiles()...)...)
	d.row("Resources", resourcePanels()...)
	d.row("Requests", requestPanels()...)
	d.row("Watchers, leases and keys", watchLeaseAndKeyPanels()...)
	return d
}

func memberStatusTiles() []*panel {
	m := memberScope
	return []*panel{
		labelTile("Version", "The version of etcd that the member runs.", "version",
			m.gauge("cluster, member, version", "etcd_monitor_member_info", `version!=""`)+"\nor on (cluster, member)\n"+withLabel("version", "unknown", knownMembers())).
			valueMappings(mapValues("unknown", "unknown", grey)).size(4, 4),
		stat("Started", "When the member's process started. Requires the digest collector.", instantQuery("{{cluster}} {{member}}", orNaNPerMember(m.gauge(perMember, "etcd_monitor_member_start_time_seconds")+" * 1000"))).
			unit("dateTimeFromNow").colors("blue").size(4, 4),
		stat("Response time", "How long the member took to respond to a Status request in the last scrape.", instantQuery("{{cluster}} {{member}}", orNaNPerMember(m.gauge(perMember, "etcd_monitor_member_rtt_seconds")))).
			unit("s").colors("blue").size(4, 4),
		stat("Raft lag", "Entries that the member still has to apply. At 5000, it rejects proposals.", instantQuery("{{cluster}} {{member}}", orNaNPerMember(m.gauge(perMember, "etcd_monitor_member_raft_lag_entries")))).
			colors("green", 1000, "orange", 5000, "red").linkRunbooks("EtcdApplyLag", "EtcdRevisionLag").size(4, 4),
		stat("Client URL reachable", "Whether the member responds at the client URL it advertises. Checked every five minutes.",
			instantQuery("{{cluster}} {{member}}", orNaNPerMember(aggregate("min", perMember, m.selector("etcd_monitor_member_advertised_reachable"))))).
			valueMappings(mapValues(1, "yes", "green", 0, "NO", "orange")).size(4, 4),
		stat("Metrics last read", "When the digest collector last read the member's own metrics, which most of these panels use.",
			instantQuery("{{cluster}} {{member}}", orNaNPerMember(m.gauge(perMember, "etcd_monitor_member_digest_timestamp_seconds")+" * 1000"))).
			unit("dateTimeFromNow").colors("blue").size(4, 4),
	}
}

func resourcePanels() []*panel {
	m := memberScope
	return []*panel{
		thresholdUsage(),
		graph("CPU usage (cores)", "Cores in use. Requires the digest collector.", rangeQuery("{{cluster}} {{member}}", m.rate(perMember, "etcd_monitor_member_cpu_seconds_total"))).
			unit("short").linkRunbooks("EtcdCPUHigh").noDataHint(noDigestHint).size(6, 8),
		graph("Memory usage", "Resident memory. Requires the digest collector. Dashed line: the size of the database file, which etcd maps into its memory.",
			rangeQuery("{{cluster}} {{member}}", m.gauge(perMember, "etcd_monitor_member_resident_memory_bytes")),
			rangeQuery("{{cluster}} {{member}} DB size", m.gauge(perMember, "etcd_monitor_member_db_size_bytes"))).
			unit("bytes").override("byFrameRefID", "B", dashed, unfilled).linkRunbooks("EtcdMemoryHigh").noDataHint(noDigestHint).size(6, 8),
		walFsyncPanel().size(12, 8),
		backendCommitPanel().size(12, 8),
		graph("Network traffic", "Bytes per second sent, and received (below zero), in the member's network namespace. etcd 3.6 and later. Requires the digest collector.",
			rangeQuery("{{cluster}} {{member}} sent", m.rate(perMember, "etcd_monitor_member_network_transmit_bytes_total")),
			rangeQuery("{{cluster}} {{member}} received", "-"+m.rate(perMember, "etcd_monitor_member_network_receive_bytes_total"))).
			unit("binBps").noDataHint("requires etcd 3.6 or later, and the digest collector").inDetailsRow(),
		peerRoundTrips().inDetailsRow(),
		graph("Slow applies, reads and heartbeats", "Per second: applies over 100 ms, linearizable reads that waited for the leader, heartbeats that a busy leader sent late. Requires the digest collector.",
			rangeQuery("{{cluster}} {{member}} applies", m.rate(perMember, "etcd_monitor_member_slow_applies_total")),
			rangeQuery("{{cluster}} {{member}} reads", m.rate(perMember, "etcd_monitor_member_slow_reads_total")),
			rangeQuery("{{cluster}} {{member}} heartbeats", m.rate(perMember, "etcd_monitor_member_heartbeat_send_failures_total"))).
			unit("cps").linkRunbooks("EtcdSlowApplies").noDataHint(noDigestHint).inDetailsRow(),
	}
}

// thresholdUsage returns a bar gauge of each member's resource usage as a percentage of the warning
// thresholds. Plotted in their own units, most values would be flat lines far below the threshold.
func thresholdUsage() *panel {
	m := memberScope
	gauge := func(metric string) string { return m.gauge(perMember, metric) }
	bar := func(legend, metric, share string) target {
		return instantQuery(legend+": {{cluster}} {{member}}", share+"\nor\n"+knownMembers()+" * NaN and "+aggregate("group", perMember, m.lostMembers(metric)))
	}
	const per = "\n/ on (cluster) group_left ()\n"
	of := func(legend, metric, limit string) target {
		return bar(legend, metric, gauge(metric)+per+thresholdQuery(limit))
	}

	return barGauge("Usage (% of warning threshold)", "Quota usage, file descriptors, memory, watchers and pending proposals, each as a percentage of its warning threshold. All but the quota require the digest collector.",
		bar("quota", statusMetric, m.quotaUsedRatio()+per+quotaWarningThreshold()),
		bar("open files", "etcd_monitor_member_open_fds", gauge("etcd_monitor_member_open_fds")+"\n/\n(0.8 * "+gauge("etcd_monitor_member_max_fds")+")"),
		of("memory", "etcd_monitor_member_resident_memory_bytes", "memory_bytes"),
		of("watchers", "etcd_monitor_member_watchers", "watchers"),
		of("proposals", "etcd_monitor_member_proposals_pending", "max_pending_proposals")).
		unit("percentunit").axisRange(0, 1).colors("green", 1, "orange").decimals(1).size(12, 8).
		linkRunbooks("EtcdDatabaseNearQuota", "EtcdFileDescriptorsNearLimit", "EtcdMemoryHigh", "EtcdWatcherExplosion", "EtcdProposalsPending")
}

func requestPanels() []*panel {
	m := memberScope
	return []*panel{
		graph("Request rate", "Unary gRPC requests per second by method. Requires the digest collector.", rangeQuery("{{cluster}} {{member}} {{method}}", m.unaryRequests("cluster, member, method")+" > 0")).
			unit("reqps").legendValues().noDataHint(noDigestHint),
		graph("Error rate", "Percentage of unary requests that failed with a server error. The alerts use the rate of the whole cluster, which the Cluster dashboard shows. Requires the digest collector.",
			rangeQuery("{{cluster}} {{member}}", m.errorRatio(perMember))).unit("percentunit").
			linkRunbooks("EtcdGRPCErrorBudgetBurn", "EtcdGRPCErrorsSlowBurn").noDataHint(noDigestHint),
		graph("Errors by method and code", "Unary requests per second that failed with a server error, as the alerts count them. Requires the digest collector.",
			rangeQuery("{{cluster}} {{member}} {{method}}: {{code}}", m.unaryRequests("cluster, member, method, code", serverErrorCodes)+" > 0")).
			unit("reqps").noDataHint("requires the digest collector, and a server error").inDetailsRow(),
		probeLatency("Linearizable read latency", aboutLinearizable, "{{cluster}} {{member}}", perMember, "read_linearizable"),
		probeLatency("Serializable read latency", aboutSerializable, "{{cluster}} {{member}}", perMember, "read_serializable").inDetailsRow(),
		graph("Apply duration p99", "Time from the commit of a proposal until the member has applied it. Healthy: below 10 ms. etcd 3.5 and later. Requires the digest collector.",
			rangeQuery("{{cluster}} {{member}}", m.quantile("0.99", perMember, "etcd_monitor_member_apply_duration_seconds"))).
			unit("s").logarithmic().linkRunbooks("EtcdSlowApplies").noDataHint("requires etcd 3.5 or later, and the digest collector").inDetailsRow(),
		graph("Proposals", "Committed and failed proposals per second. Requires the digest collector.",
			rangeQuery("{{cluster}} {{member}} committed", m.rate(perMember, "etcd_monitor_member_proposals_committed")),
			rangeQuery("{{cluster}} {{member}} failed", m.rate(perMember, "etcd_monitor_member_proposals_failed_total"))).
			unit("cps").linkRunbooks("EtcdProposalsFailing").noDataHint(noDigestHint).inDetailsRow(),
		trafficGraph("Client traffic", "clients", "etcd_monitor_member_client_sent_bytes_total", "etcd_monitor_member_client_received_bytes_total").
			noDataHint(noDigestHint).inDetailsRow(),
		trafficGraph("Peer traffic", "peers", "etcd_monitor_member_peer_sent_bytes_total", "etcd_monitor_member_peer_received_bytes_total").
			noDataHint("requires more than one member, and the digest collector").inDetailsRow(),
	}
}

func trafficGraph(title, others, sent, received string) *panel {
	return graph(title, "Bytes per second sent to "+others+", and received from them (below zero). Requires the digest collector.",
		rangeQuery("{{cluster}} {{member}} sent", memberScope.rate(perMember, sent)),
		rangeQuery("{{cluster}} {{member}} received", "-"+memberScope.rate(perMember, received))).unit("binBps")
}

func watchLeaseAndKeyPanels() []*panel {
	m := memberScope
	leases := m.gauge(perMember, "etcd_monitor_member_leases_granted_total") + "\n-\n" + m.gauge(perMember, "etcd_monitor_member_leases_revoked_total")
	return []*panel{
		graph("Watchers", "Number of watchers, and of the streams they use. Requires the digest collector.",
			rangeQuery("{{cluster}} {{member}} watchers", m.gauge(perMember, "etcd_monitor_member_watchers")),
			rangeQuery("{{cluster}} {{member}} streams", m.gauge(perMember, "etcd_monitor_member_watch_streams"))).
			unit("short").linkRunbooks("EtcdWatcherExplosion").noDataHint(noDigestHint).size(12, 8).inDetailsRow(),
		graph("Slow watchers and pending events", "Watchers that are behind, and events that still have to be sent. Requires the digest collector.",
			rangeQuery("{{cluster}} {{member}} watchers", m.gauge(perMember, "etcd_monitor_member_slow_watchers")),
			rangeQuery("{{cluster}} {{member}} events", m.gauge(perMember, "etcd_monitor_member_pending_events"))).
			unit("short").linkRunbooks("EtcdSlowWatchers").noDataHint(noDigestHint).size(12, 8).inDetailsRow(),
		graph("Active streams", "Open watch and lease streams. etcd does not report its number of connections; this is the closest metric. Requires the digest collector.",
			rangeQuery("{{cluster}} {{member}}", m.gauge(perMember, "etcd_monitor_member_active_streams"))).unit("short").noDataHint(noDigestHint).size(12, 8).inDetailsRow(),
		graph("Keys", "Number of keys on the member. Requires the digest collector.", rangeQuery("{{cluster}} {{member}}", m.gauge(perMember, "etcd_monitor_member_keys"))).
			unit("short").noDataHint(noDigestHint).size(12, 8),
		graph("Net leases granted", "Leases granted minus leases revoked or expired since the process started. Negative if older leases have ended since. It keeps climbing if clients never reuse leases. Requires the digest collector.",
			rangeQuery("{{cluster}} {{member}}", leases)).unit("short").linkRunbooks("EtcdLeaseExplosion").noDataHint(noDigestHint).size(12, 8).inDetailsRow(),
		graph("Database size", "Size of the database file, and the space in use.",
			rangeQuery("{{cluster}} {{member}} total", m.gauge(perMember, "etcd_monitor_member_db_size_bytes")),
			rangeQuery("{{cluster}} {{member}} in use", m.gauge(perMember, "etcd_monitor_member_db_in_use_bytes"))).
			unit("bytes").linkRunbooks("EtcdDatabaseFragmented").size(12, 8),
	}
}
