package main

import "github.com/etcd-monitor/etcd-monitor/internal/base/promql"

// native uses only etcd's own metrics, and works without etcd-monitor. Members
// are identified by instance, and clusters by the label cluster if there is one,
// and by job in any case.
func native() *dashboard {
	d := newDashboard("native", "etcd / Native", "Uses only etcd's own metrics, scraped from the members or through etcd-monitor's /proxy. It shows what each member reports about itself. For a view from the outside, see the other dashboards.")
	// Programs that link etcd's server, such as Loki, export etcd_server_has_leader as 0. Only a
	// member that runs has an ID.
	d.choose("job", "Job", "label_values(etcd_server_id, job)", "")
	d.chooseClusterOrJob(`etcd_server_id{job=~"$job",`)
	d.chooseFound("instance", "Instance", nativeInstances())
	d.marks(annotation{
		Name: "Leader changes", IconColor: "purple", TagKeys: "cluster,job", TitleFormat: "New leader", TextFormat: "{{cluster}} {{job}}",
		Expr: most("max", perJob, "increase("+instances.of("etcd_server_leader_changes_seen_total")+"[$__rate_interval])") + " > 0",
	}, annotation{
		Name: "Defragmentations", IconColor: "orange", TagKeys: "instance", TitleFormat: "Defragmentation", TextFormat: "{{instance}}",
		Expr: instances.gauge(perInstance, "etcd_disk_defrag_inflight") + " > 0",
	})
	d.row("Health", nativeVitals()...)
	d.row("Requests", nativeRequests()...)
	d.row("Raft", nativeRaft()...)
	d.row("Disk and database", nativeDisk()...)
	d.row("Network", nativeNetwork()...)
	d.row("Process", nativeProcess()...)
	return d
}

const (
	perInstance = "cluster, job, instance"
	perJob      = "cluster, job"
	// The value "All" of the variable instance is the list of instances with etcd
	// metrics, which leaves out the up, process_* and grpc_* series of other programs.
	instances scope = `job=~"$job",cluster=~"$cluster|",instance=~"$instance"`
)

// nativeInstances lists the members of the chosen clusters, which one selector cannot do, because the job
// may stand for the cluster. A member that was down for the whole time range has no ID, and only its
// job shows that it is etcd.
func nativeInstances() string {
	of := func(s scope) string {
		return "last_over_time(" + s.of("etcd_server_id") + "[$__range]) or " + s.of("up", promql.Guess) + " == 0"
	}
	return most("group", "instance", of(`job=~"$job",cluster=~"$cluster"`)+" or "+of(`job=~"$job",job=~"$cluster",cluster=""`))
}

// nativeAlarms is 1 for an alarm that is raised, and 0 for one that was. etcd's gauge may stay up after
// the alarm is disarmed, so this has the same exceptions as EtcdServerAlarmActive.
func nativeAlarms() string {
	const by = "cluster, job, alarm_type"
	gauge := instances.of("etcd_debugging_server_alarms")
	written := instances.gauge(perInstance, "etcd_mvcc_put_total") + " > " + instances.gauge(perInstance, "etcd_server:puts_at_alarm")
	raised := gauge + " > 0\nunless on (cluster, job, instance) " + written +
		"\nunless on (cluster, job, instance, server_id, alarm_type) " + instances.of("etcd_server:alarm_disarmed")
	return most("group", by, raised) + "\nor\n0 * " + most("group", by, gauge)
}

// nativeQuotaShare leaves out members without a quota, which report -1.
func nativeQuotaShare() string {
	return instances.gauge(perInstance, "etcd_mvcc_db_total_size_in_bytes") + "\n/\n(" + instances.gauge(perInstance, "etcd_server_quota_backend_bytes") + " > 0)"
}

// unapplied is clamped to 0: it would be negative if a scrape falls between the
// two counters.
func unapplied() string {
	return "clamp_min(\n" + instances.gauge(perInstance, "etcd_server_proposals_committed_total") + "\n-\n" +
		instances.gauge(perInstance, "etcd_server_proposals_applied_total") + "\n, 0)"
}

// nativeState adds up 1 for a member that sees a leader, 2 for one that leads,
// and 4 for a learner. It is -1 for a target that cannot be scraped, and -2 if a metric is missing.
func nativeState() string {
	has := instances.gauge(perInstance, "etcd_server_has_leader")
	return has + "\n+ 2 * " + instances.gauge(perInstance, "etcd_server_is_leader") +
		"\n+ 4 * " + instances.gauge(perInstance, "etcd_server_is_learner") +
		"\nor " + has + " == 0\nor -1 - " + instances.gauge(perInstance, "up")
}

var nativeWords = says(-2, "unknown", grey, -1, "not scraped", "red", 0, "no leader", "orange", 1, "follower", "green", 2, "leader, unconfirmed", "orange",
	3, "leader", "blue", 4, "learner, no leader", "orange", 5, "learner", "purple")

func nativeVitals() []*panel {
	elections := instances.lastHour(perInstance, "etcd_server_leader_changes_seen_total")
	return []*panel{
		stat("Members scraped", "Targets that export etcd's metrics.", now("scraped", "count("+instances.gauge(perInstance, "etcd_server_has_leader")+")")).
			colors("blue").size(4, 4),
		stat("Targets down", "Members that cannot be scraped: either the member is down, or only its metrics are unavailable.",
			now("down", count(instances.gauge(perInstance, "up"), "== 0"))).
			colors("green", 1, "orange").size(4, 4),
		stat("Without leader", "Members that see no leader. If it is all of them, the quorum is lost.",
			now("without leader", count(instances.gauge(perInstance, "etcd_server_has_leader"), "== 0"))).
			colors("green", 1, "red").runbooks("EtcdServerQuorumLost", "EtcdServerMemberNoLeader").size(4, 4),
		stat("Leader", "The member that claims to be the leader. After an election, there can be two in one cluster until both have been scraped again.",
			now("{{cluster}} {{job}} {{instance}}", instances.gauge(perInstance, "etcd_server_is_leader")+" == 1\nor on (cluster, job)\n"+
				instances.gauge(perJob, "etcd_server_has_leader")+" == 0")).
			names().words(leaderWords).runbooks("EtcdServerMultipleLeaders").size(4, 4),
		stat("Elections, 1h", "Leader changes in the last hour. Members may count differently; this is the highest count. The limit of the alert depends on the number of members.",
			now("{{cluster}} {{job}}", most("max", perJob, elections))).decimals(0).colors("blue").
			runbooks("EtcdServerLeaderFlapping").size(4, 4),
		stat("etcd alarms", "Active alarms: NOSPACE and CORRUPT. etcd 3.6 and later exports an alarm once it is raised, and not after a restart, so this is unknown on most clusters. With etcd-monitor, they are reliable for every version.",
			now("{{cluster}} {{job}} {{alarm_type}}", nativeAlarms())).
			names().words(says(0, "disarmed", "green", 1, "RAISED", "red")).runbooks("EtcdServerAlarmActive").size(4, 4),
		timeline("Members", "The role that each member reports.", q("{{instance}}", nativeState())).words(nativeWords).size(24, 7).
			runbooks("EtcdServerMemberDown"),
		nativeTable(),
		firing("Firing alerts of the rules that need only etcd's own metrics.", column{title: "Instance", label: "instance"},
			most("max", "severity, alertname, cluster, instance", `ALERTS{alertname=~"Etcd.*",origin="native",alertstate="firing",severity!="none",cluster=~"$cluster|"}`)).size(24, 6),
	}
}

func nativeTable() *panel {
	g := instances.gauge
	return table("Current state of members", "What each member reports about itself.",
		[]column{{title: "Cluster", label: "cluster", width: 120}, {title: "Job", label: "job", width: 120}, {title: "Instance", label: "instance"}},
		column{title: "State", query: nativeState(), words: nativeWords, width: 150},
		column{title: "Version", query: g("cluster, job, instance, server_version", "etcd_server_version"), label: "server_version", width: 90},
		column{title: "Database", query: g(perInstance, "etcd_mvcc_db_total_size_in_bytes"), unit: "bytes", width: 100},
		column{title: "Quota used", query: nativeQuotaShare(), unit: "percentunit", steps: steps("green", 0.8, "orange", 0.95, "red"), width: 100},
		column{title: "To apply", query: unapplied(), whole: true, width: 90},
		column{title: "Started", query: g(perInstance, "process_start_time_seconds") + " * 1000", unit: "dateTimeFromNow", width: 140},
	).size(24, 7).sorted("Instance")
}

func nativeRequests() []*panel {
	const (
		only  = `grpc_type="unary"`
		fault = `grpc_code=~"Unknown|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"`
		each  = "cluster, job, instance, grpc_service, grpc_method, grpc_code"
	)
	handled := func(by string, matchers ...string) string {
		return most("sum", by, instances.rate(each, "grpc_server_handled_total", matchers...))
	}
	// Both sides of the difference cover the same members and methods.
	streams := func(method string) string {
		of := func(metric string) string {
			return most("sum", perInstance, instances.of(metric, `grpc_method="`+method+`"`))
		}
		return of("grpc_server_started_total") + "\n-\n" + orZero(of("grpc_server_handled_total"), of("grpc_server_started_total"))
	}
	all := handled(perJob, only)
	return []*panel{
		graph("Requests", "Per second and method, without streams.", q("{{cluster}} {{job}} {{grpc_method}}", handled("cluster, job, grpc_method", only)+" > 0")).
			unit("reqps").valued(),
		graph("Failed requests", "Percentage of unary requests that failed because of etcd. Requests that a client cancels do not count. Dashed line: 5 %.",
			q("{{cluster}} {{job}}", orZero(handled(perJob, only, fault), all)+"\n/\n("+all+" > 0)")).unit("percentunit").fixedLimits(0.05).
			runbooks("EtcdServerGRPCErrorBudgetBurn", "EtcdServerGRPCErrorsSlowBurn"),
		graph("Errors by method and code", "Per second, including errors caused by clients.",
			q("{{instance}} {{grpc_method}}: {{grpc_code}}", handled("cluster, job, instance, grpc_method, grpc_code", `grpc_code!="OK"`)+" > 0")).
			unit("reqps").empty("only requests that failed are drawn"),
		graph("Latency by method, p99", "As measured by etcd, which requires --metrics=extensive. The latency probes of etcd-monitor do not.",
			q("{{cluster}} {{job}} {{grpc_method}}", positive(instances.quantile("0.99", "cluster, job, grpc_method", "grpc_server_handling_seconds", only)))).
			unit("s").logarithmic().runbooks("EtcdServerGRPCRequestsSlow").empty("requires etcd with --metrics=extensive"),
		graph("Latency by type, p99", "From request to response. etcd 3.7 and later.",
			q("{{cluster}} {{job}} {{type}}", positive(instances.quantile("0.99", "cluster, job, type", "etcd_server_request_duration_seconds")))).
			unit("s").logarithmic().empty("requires etcd 3.7 or later"),
		graph("Streams", "Open watch and lease streams.",
			q("{{instance}} watch", streams("Watch")), q("{{instance}} lease", streams("LeaseKeepAlive"))).unit("short"),
	}
}

func nativeRaft() []*panel {
	return []*panel{
		graph("Proposals", "Committed and failed proposals per second.",
			q("{{instance}} committed", instances.rate(perInstance, "etcd_server_proposals_committed_total")),
			q("{{instance}} failed", instances.rate(perInstance, "etcd_server_proposals_failed_total"))).
			unit("cps").runbooks("EtcdServerProposalsFailing"),
		graph("Pending proposals", "Pending writes of clients. Dashed line: the alert threshold.", q("{{instance}}", instances.gauge(perInstance, "etcd_server_proposals_pending"))).
			unit("short").fixedLimits(100).runbooks("EtcdServerProposalsPending"),
		graph("Committed, not yet applied", "Backlog of entries. At 5000, the member rejects proposals. Dashed line: 1000.",
			q("{{instance}}", unapplied())).
			unit("short").fixedLimits(1000).runbooks("EtcdServerApplyLag"),
		graph("Elections in the last hour", "Leader changes, as counted by each member.",
			q("{{instance}}", instances.lastHour(perInstance, "etcd_server_leader_changes_seen_total"))).
			unit("short").decimals(1).runbooks("EtcdServerLeaderFlapping"),
		graph("Slow applies and reads", "Per second: applies that took over 100 ms, and linearizable reads that waited for the leader.",
			q("{{instance}} applies", instances.rate(perInstance, "etcd_server_slow_apply_total")),
			q("{{instance}} reads", instances.rate(perInstance, "etcd_server_slow_read_indexes_total"))).
			unit("cps").runbooks("EtcdServerSlowApplies", "EtcdServerSlowReadIndex"),
		graph("Late heartbeats", "Heartbeats per second that the leader sent too late, because its disk or CPU is overloaded.",
			q("{{instance}}", instances.rate(perInstance, "etcd_server_heartbeat_send_failures_total"))).unit("cps").runbooks("EtcdServerHeartbeatSendFailures"),
	}
}

func nativeDisk() []*panel {
	size, inUse := instances.gauge(perInstance, "etcd_mvcc_db_total_size_in_bytes"), instances.gauge(perInstance, "etcd_mvcc_db_total_size_in_use_in_bytes")
	return []*panel{
		graph("WAL fsync, p99", "Latency of write-ahead log syncs, which every write waits for. Healthy: below 10 ms. Dashed lines: the alert thresholds.",
			q("{{instance}}", instances.quantile("0.99", perInstance, "etcd_disk_wal_fsync_duration_seconds"))).unit("s").logarithmic().
			fixedLimits(0.1, 0.5).runbooks("EtcdServerWALFsyncSlow"),
		graph("Backend commit, p99", "Latency of database commits. Healthy: below 25 ms. Dashed line: the alert threshold.",
			q("{{instance}}", instances.quantile("0.99", perInstance, "etcd_disk_backend_commit_duration_seconds"))).unit("s").logarithmic().
			fixedLimits(0.25).runbooks("EtcdServerBackendCommitSlow"),
		graph("Quota used", "Size of the database file, as a percentage of its quota. At 100 %, etcd raises NOSPACE and rejects writes. Dashed lines: the alert thresholds.",
			q("{{instance}}", nativeQuotaShare())).unit("percentunit").fixedLimits(0.8, 0.95).
			runbooks("EtcdServerDatabaseNearQuota").empty("requires a member with a quota"),
		graph("Database", "Size of the database file, and the space in use.", q("{{instance}} file", size), q("{{instance}} in use", inUse)).
			unit("bytes").runbooks("EtcdServerDatabaseFillingUp"),
		graph("Space that a defragmentation would free", "Per member, because each has its own database file.", q("{{instance}}", size+"\n-\n"+inUse)).
			unit("bytes").runbooks("EtcdServerDatabaseFragmented"),
		graph("Keys", "Number of keys on each member.", q("{{instance}}", instances.gauge(perInstance, "etcd_debugging_mvcc_keys_total"))).
			unit("short").runbooks("EtcdServerKeysGrowth"),
	}
}

func nativeNetwork() []*panel {
	peers := func(metric string) string {
		return most("sum", perInstance, instances.rate("cluster, job, instance, To, From", metric))
	}
	return []*panel{
		graph("Clients", "Bytes per second sent to clients, and received from them (below zero).",
			q("{{instance}} out", instances.rate(perInstance, "etcd_network_client_grpc_sent_bytes_total")),
			q("{{instance}} in", "-"+instances.rate(perInstance, "etcd_network_client_grpc_received_bytes_total"))).unit("binBps"),
		graph("Peers", "Bytes per second sent to peers, and received from them (below zero).",
			q("{{instance}} out", peers("etcd_network_peer_sent_bytes_total")),
			q("{{instance}} in", "-"+peers("etcd_network_peer_received_bytes_total"))).unit("binBps").empty("requires more than one member"),
		graph("Peer round trips, p99", "From each member to each peer. Peers appear with their IDs. Dashed line: the alert threshold.",
			q("{{instance}} to {{To}}", instances.quantile("0.99", "cluster, job, instance, To", "etcd_network_peer_round_trip_time_seconds"))).
			unit("s").logarithmic().fixedLimits(0.15).runbooks("EtcdServerPeerRoundTripSlow").empty("requires more than one member"),
	}
}

func nativeProcess() []*panel {
	net := instances.gauge(perInstance, "etcd_debugging_lease_granted_total") + "\n-\n" + instances.gauge(perInstance, "etcd_debugging_lease_revoked_total")
	return []*panel{
		graph("CPU", "Number of cores in use.", q("{{instance}}", instances.rate(perInstance, "process_cpu_seconds_total"))).unit("short").runbooks("EtcdServerCPUHigh"),
		graph("Memory", "Resident memory.", q("{{instance}}", instances.gauge(perInstance, "process_resident_memory_bytes"))).unit("bytes"),
		graph("File descriptors, percentage of the limit", "At 100 %, the member rejects connections and cannot open files. Dashed line: 80 %.",
			q("{{instance}}", instances.gauge(perInstance, "process_open_fds")+"\n/\n"+instances.gauge(perInstance, "process_max_fds"))).
			unit("percentunit").fixedLimits(0.8).runbooks("EtcdServerFileDescriptorsNearLimit"),
		graph("Watchers", "Number of watchers, and of the streams they use.",
			q("{{instance}} watchers", instances.gauge(perInstance, "etcd_debugging_mvcc_watcher_total")),
			q("{{instance}} streams", instances.gauge(perInstance, "etcd_debugging_mvcc_watch_stream_total"))).
			unit("short").runbooks("EtcdServerWatcherExplosion"),
		graph("Slow watchers and pending events", "Watchers that are behind, and events that still have to be sent.",
			q("{{instance}} watchers", instances.gauge(perInstance, "etcd_debugging_mvcc_slow_watcher_total")),
			q("{{instance}} events", instances.gauge(perInstance, "etcd_debugging_mvcc_pending_events_total"))).
			unit("short").runbooks("EtcdServerSlowWatchers"),
		graph("Leases, net", "Leases granted minus leases revoked or expired since the process started. Negative if older leases have ended since.", q("{{instance}}", net)).
			unit("short").runbooks("EtcdServerLeaseExplosion"),
	}
}
