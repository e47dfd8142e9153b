package main

// fleet is the dashboard to look at first: it shows which of many clusters have
// a problem.
func fleet() *dashboard {
	d := newDashboard("fleet", "etcd / Fleet", "All clusters that etcd-monitor monitors, and which of them have a problem. Click a cluster to open its dashboard.")
	d.choose("cluster", "Cluster", clustersOf("etcd_monitor_cluster_up"))
	d.marks(leaderChanged, membershipChanged)
	top := append([]*panel{firstFindings()}, fleetCounts()...)
	d.row("Clusters", append(top, fleetTable(), ourFiring().size(24, 6))...)
	d.row("Trends", fleetLines()...)
	d.collapsedRow("Backups", backups())
	d.collapsedRow("Certificates and monitoring", certificates(), rounds())
	return d
}

func fleetCounts() []*panel {
	c := clusters
	hasQuorum, voters := c.gauge(perCluster, "etcd_monitor_cluster_has_quorum"), c.gauge(perCluster, "etcd_monitor_cluster_voters")
	spare := "(" + c.gauge(perCluster, "etcd_monitor_cluster_failure_tolerance") + " and " + voters + ")"
	return []*panel{
		stat("Clusters", "Clusters monitored by the etcd-monitors that Prometheus scrapes, and those whose etcd-monitor is gone.",
			now("clusters", "count("+knownClusters()+")")).colors("blue"),
		stat("Unreachable", "Clusters without any member that responds: the cluster is down, or the network to it is.",
			now("unreachable", countInFleet(c.gauge(perCluster, "etcd_monitor_cluster_up"), "== 0"))).
			colors("green", 1, "red").runbooks("EtcdClusterUnreachable"),
		stat("Quorum lost", "Clusters that cannot serve linearizable reads. Writes fail too.",
			now("quorum lost", countInFleet(hasQuorum, "== 0"))).
			colors("green", 1, "red").runbooks("EtcdQuorumLost"),
		stat("Quorum unknown", "Clusters for which it is unknown whether there is a quorum. The cluster's dashboard shows why.",
			now("quorum unknown", count(knownClusters(), "unless "+hasQuorum))).
			colors("green", 1, "orange"),
		stat("No tolerance", "Clusters with three or more voting members that cannot lose another one, or have lost too many.",
			now("no tolerance", countInFleet(spare, "<= 0 and "+voters+" >= 3"))).
			colors("green", 1, "orange").runbooks("EtcdNoFaultTolerance"),
		stat("Members down", "Members that do not respond.",
			now("members down", countInFleet(c.gauge(perMember, "etcd_monitor_member_up"), "== 0")+"\nunless on () ("+unchecked()+")")).
			colors("green", 1, "orange").runbooks("EtcdMemberDown"),
		stat("etcd alarms", "Active alarms in etcd: NOSPACE and CORRUPT. With either, etcd rejects writes.",
			now("alarms", countInFleet(c.gauge("cluster, member, alarm", "etcd_monitor_member_alarm_active"), "== 1"))).
			colors("green", 1, "red").runbooks("EtcdAlarmActive"),
		stat("Firing alerts", "Firing warnings and critical alerts of etcd-monitor's rules.",
			now("firing", "count("+allAlerts(problems)+")\nor\n0 * "+watchdog())).colors("green", 1, "orange"),
	}
}

func fleetTable() *panel {
	c := clusters
	open := to("Show this cluster", "etcd-monitor-cluster", "cluster").row()
	key := []column{{title: "Cluster", label: "cluster", link: &open}}
	up := c.gauge(perCluster, "etcd_monitor_cluster_up")
	alerts := firstOf(most("count", perCluster, c.alerts(problems))+" and "+knownClusters(), "0 * "+up+" and on () "+watchdog())
	latency := c.probeQuantile("0.99", perMember, "read_linearizable")
	ends := most("min", perCluster, c.of("etcd_monitor_certificate_not_after_timestamp_seconds")) + " - time()"
	return table("Clusters",
		"One row per cluster. Click its name to open its dashboard. Latency is that of the slowest member, quota used that of the fullest. A dash means that there is no value.",
		key,
		column{title: "Answers", query: firstOf(up, "-"+knownClusters()), words: upWords, width: 100},
		column{title: "Quorum", query: quorum(), words: quorumWords, width: 85},
		column{title: "Leader", query: "topk by (cluster) (1, " + leader() + ")", label: "member"},
		column{title: "Can lose", query: tolerance(), words: toleranceWords, steps: steps("red", 0, "orange", 1, "green"), width: 100},
		column{title: "Voters up", query: c.gauge(perCluster, "etcd_monitor_cluster_voters_up"), width: 85},
		column{title: "of", query: c.gauge(perCluster, "etcd_monitor_cluster_voters"), width: 45},
		column{title: "Alarms", query: c.alarms(perCluster), steps: steps("green", 1, "red"), width: 75},
		column{title: "p99 read", query: most("max", perCluster, latency), unit: "s", width: 90},
		column{title: "Quota used", query: most("max", perCluster, c.quotaShare()), unit: "percentunit", width: 100},
		column{title: "Space", query: most("max", perCluster, c.space()), words: spaceWords, width: 90},
		column{title: "Time to quota", query: timeToQuota(), words: timeToQuotaWords, steps: steps("orange", fillingHorizon, "text"), unit: "dtdurations", width: 140},
		column{title: "Leader changes, 1h", query: c.lastHour(perCluster, "etcd_monitor_cluster_leader_changes_total") + " and " + up, whole: true, width: 120},
		column{title: "Certificate expires in", query: ends, unit: "dtdurations", width: 140},
		column{title: "Alerts", query: alerts, steps: steps("green", 1, "orange"), width: 70},
	).size(24, 8).sorted("Can lose")
}

func fleetLines() []*panel {
	c := clusters
	slowest := most("max", perCluster, c.probeQuantile("0.99", perMember, "read_linearizable"))
	return []*panel{
		timeline("Quorum", "Whether each cluster has a quorum. If it is unknown, the cluster's dashboard shows why.",
			q("{{cluster}}", quorum())).words(quorumWords).runbooks("EtcdQuorumLost"),
		graph("Fault tolerance", "How many more voting members can fail before the quorum is lost. At 0, the next failure is an outage. Below 0, the quorum is lost.",
			q("{{cluster}}", c.gauge(perCluster, "etcd_monitor_cluster_failure_tolerance"))).unit("short").
			custom("lineInterpolation", "stepAfter").runbooks("EtcdNoFaultTolerance").size(24, 8).detail(),
		graph("Slowest linearizable read, p99", "Latency of probes through the slowest member of each cluster. Dashed line: the alert threshold; if clusters differ, the strictest.",
			q("{{cluster}}", slowest)).unit("s").logarithmic().limits("max_latency_seconds").runbooks("EtcdProbeLatencyHigh").size(12, 8),
		graph("Quota used, fullest member", "At 100 %, etcd raises NOSPACE and rejects writes. Dashed lines: the alert thresholds.",
			q("{{cluster}}", most("max", perCluster, c.quotaShare()))).unit("percentunit").
			limits("db_quota_ratio_warning", "db_quota_ratio_critical").runbooks("EtcdDatabaseNearQuota").size(12, 8),
	}
}

func ourFiring() *panel {
	return firing("Firing alerts of etcd-monitor's rules.", column{title: "Member", label: "member"},
		allAlerts(listed)+"\nor on ()\n"+saying("severity", "none", watchdog())).empty("this Prometheus may lack the rules")
}

// firing lists the firing alerts. It queries Prometheus, so it needs no
// alerting in Grafana, and a click on a name opens its runbook.
func firing(description string, who column, query string) *panel {
	open := link{Title: "Runbook", Type: "link", URL: base + "${__data.fields.alertname}.md", Tags: []string{}, TargetBlank: true}
	return table("Firing alerts", description+" Click an alert to open its runbook.",
		[]column{
			{title: "Severity", label: "severity", words: severityWords, width: 100},
			{title: "Alert", label: "alertname", link: &open},
			{title: "Cluster", label: "cluster"},
			who,
		},
		column{query: query},
	).empty("either no alert fires, or this Prometheus lacks the rules").sorted("Severity")
}

// certificates lists the certificates in the order of their expiry.
func certificates() *panel {
	ends := most("min", "cluster, endpoint, file, kind, subject", clusters.of("etcd_monitor_certificate_not_after_timestamp_seconds"))
	left := ends + " - time()"
	return table("Certificates by expiry", "The certificates that endpoints presented in the last TLS handshake, and etcd-monitor's own files.",
		[]column{
			{title: "Cluster", label: "cluster"},
			{title: "Endpoint", label: "endpoint"},
			{title: "File", label: "file"},
			{title: "Kind", label: "kind", width: 110},
			{title: "Subject", label: "subject"},
		},
		column{title: "Expires in", query: left, unit: "dtdurations", width: 140},
		column{title: "State", query: expiry(left), words: expiryWords, width: 110},
	).size(12, 8).sorted("Expires in").empty("only clusters with TLS have certificates").runbooks("EtcdCertificateExpiring")
}

// rounds shows whether the data on the dashboard are up to date.
func rounds() *panel {
	return graph("Duration of checks", "How long etcd-monitor takes to check each cluster. A member that hangs delays it until the timeout, up to five seconds.",
		q("{{cluster}}", clusters.gauge(perCluster, "etcd_monitor_scrape_duration_seconds"))).
		size(12, 8).unit("s").runbooks("EtcdMonitorScrapeSlow", "EtcdMonitorScrapeErrors")
}
