package main

// fleet is the dashboard to look at first: it shows which of many clusters have
// a problem.
func fleet() *dashboard {
	d := newDashboard("fleet", "etcd / Fleet", "All clusters that etcd-monitor monitors, and which of them have a problem. Click a cluster to open its dashboard.")
	d.choose("cluster", "Cluster", clustersOf("etcd_monitor_cluster_up"), ".+")
	d.marks(leaderChanged, membershipChanged)
	d.row("Clusters", append(fleetCounts(), fleetTable(), ourFiring().size(24, 6))...)
	d.row("Trends", fleetLines()...)
	d.row("Certificates and monitoring", certificates(), rounds())
	return d
}

func fleetCounts() []*panel {
	c := clusters
	return []*panel{
		stat("Clusters", "Clusters monitored by the etcd-monitors that Prometheus scrapes.",
			now("clusters", "count("+c.gauge(perCluster, "etcd_monitor_cluster_up")+")")).colors("blue"),
		stat("Unreachable", "Clusters without any member that responds: the cluster is down, or the network to it is.",
			now("unreachable", count(c.gauge(perCluster, "etcd_monitor_cluster_up")+" == 0"))).
			colors("green", 1, "red").runbooks("EtcdClusterUnreachable"),
		stat("Quorum lost", "Clusters that cannot serve linearizable reads. Writes fail too.",
			now("quorum lost", count(c.gauge(perCluster, "etcd_monitor_cluster_has_quorum")+" == 0"))).
			colors("green", 1, "red").runbooks("EtcdQuorumLost"),
		stat("Quorum unknown", "Clusters for which it is unknown whether there is a quorum. The cluster's dashboard shows why.",
			now("quorum unknown", count(c.gauge(perCluster, "etcd_monitor_cluster_quorum_unknown")+
				" unless on (cluster) "+c.gauge(perCluster, "etcd_monitor_cluster_has_quorum")))).
			colors("green", 1, "orange"),
		stat("No tolerance", "Clusters with three or more voting members in which the next failure is an outage.",
			now("no tolerance", count(c.gauge(perCluster, "etcd_monitor_cluster_failure_tolerance")+" <= 0 and on (cluster) "+
				c.gauge(perCluster, "etcd_monitor_cluster_voters")+" >= 3"))).
			colors("green", 1, "orange").runbooks("EtcdNoFaultTolerance"),
		stat("Members down", "Members that do not respond.",
			now("members down", count(c.gauge(perMember, "etcd_monitor_member_up")+" == 0"))).
			colors("green", 1, "orange").runbooks("EtcdMemberDown"),
		stat("etcd alarms", "Active alarms in etcd: NOSPACE and CORRUPT. With either, etcd rejects writes.",
			now("alarms", count(c.gauge("cluster, member, alarm", "etcd_monitor_member_alarm_active")+" == 1"))).
			colors("green", 1, "red").runbooks("EtcdAlarmActive"),
		stat("Firing alerts", "Firing alerts of etcd-monitor's rules.", now("firing", count(everywhere.alerts()))).colors("green", 1, "orange"),
	}
}

func fleetTable() *panel {
	c := clusters
	open := to("Show this cluster", "etcd-monitor-cluster", "cluster").row()
	key := []column{{title: "Cluster", label: "cluster", link: &open}}
	latency := c.probeQuantile("0.99", perMember, "read_linearizable")
	ends := most("min", perCluster, c.of("etcd_monitor_certificate_not_after_timestamp_seconds")) + " - time()"
	return table("Clusters",
		"One row per cluster. Click its name to open its dashboard. Latency is that of the slowest member, quota used that of the fullest. Time to quota is empty if the database is not growing.",
		key,
		column{title: "Answers", query: c.gauge(perCluster, "etcd_monitor_cluster_up"), words: upWords, width: 80},
		column{title: "Quorum", query: quorum(), words: quorumWords, width: 85},
		column{title: "Leader", query: "topk by (cluster) (1, " + leader() + ")", label: "member"},
		column{title: "Can lose", query: c.gauge(perCluster, "etcd_monitor_cluster_failure_tolerance"), steps: steps("red", 0, "orange", 1, "green"), width: 100},
		column{title: "Voters up", query: c.gauge(perCluster, "etcd_monitor_cluster_voters_up"), width: 85},
		column{title: "of", query: c.gauge(perCluster, "etcd_monitor_cluster_voters"), width: 45},
		column{title: "Alarms", query: c.alarms(perCluster), steps: steps("green", 1, "red"), width: 75},
		column{title: "p99 read", query: most("max", perCluster, latency), unit: "s", width: 90},
		column{title: "Quota used", query: most("max", perCluster, c.quotaShare()), unit: "percentunit", steps: steps("green", 0.8, "orange", 0.95, "red"), width: 100},
		column{title: "Time to quota", query: most("min", perCluster, c.of("etcd_monitor_member_db_seconds_to_quota")) + " < +Inf", unit: "dtdurations", width: 120},
		column{title: "Leader changes, 1h", query: c.lastHour(perCluster, "etcd_monitor_cluster_leader_changes_total"), whole: true, width: 140},
		column{title: "Certificate expires in", query: ends, unit: "dtdurations", steps: steps("red", 604800, "orange", 2592000, "green"), width: 140},
		column{title: "Alerts", query: most("count", perCluster, c.alerts()) + " and on (cluster) " + c.gauge(perCluster, "etcd_monitor_cluster_up"), steps: steps("green", 1, "orange"), width: 70},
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
			custom("lineInterpolation", "stepAfter").runbooks("EtcdNoFaultTolerance"),
		graph("Slowest linearizable read, p99", "Latency of probes through the slowest member of each cluster. Dashed line: the alert threshold; if clusters differ, the strictest.",
			q("{{cluster}}", slowest)).unit("s").logarithmic().limits("max_latency_seconds").runbooks("EtcdProbeLatencyHigh"),
		graph("Quota used, fullest member", "At 100 %, etcd raises NOSPACE and rejects writes. Dashed lines: the alert thresholds.",
			q("{{cluster}}", most("max", perCluster, c.quotaShare()))).unit("percentunit").
			limits("db_quota_ratio_warning", "db_quota_ratio_critical").runbooks("EtcdDatabaseNearQuota"),
	}
}

func ourFiring() *panel {
	return firing("Firing alerts of etcd-monitor's rules.", column{title: "Member", label: "member"}, everywhere.alerts())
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
	).empty("No firing alerts (or Prometheus has not loaded the rules)").sorted("Severity")
}

// certificates lists the certificates that expire first.
func certificates() *panel {
	ends := most("min", "cluster, endpoint, file, kind, subject", clusters.of("etcd_monitor_certificate_not_after_timestamp_seconds"))
	return table("Certificates by expiry", "The certificates that endpoints presented in the last TLS handshake, and etcd-monitor's own files.",
		[]column{
			{title: "Cluster", label: "cluster"},
			{title: "Endpoint", label: "endpoint"},
			{title: "File", label: "file"},
			{title: "Kind", label: "kind", width: 110},
			{title: "Subject", label: "subject"},
		},
		column{title: "Expires in", query: "bottomk(20, " + ends + " - time())", unit: "dtdurations", steps: steps("red", 604800, "orange", 2592000, "green"), width: 140},
	).size(12, 8).sorted("Expires in").empty("No certificates: the clusters do not use TLS").runbooks("EtcdCertificateExpiring")
}

// rounds shows whether the data on the dashboard are up to date.
func rounds() *panel {
	return graph("Duration of checks", "How long etcd-monitor takes to check each cluster. A member that hangs delays it until the timeout, up to five seconds.",
		q("{{cluster}}", clusters.gauge(perCluster, "etcd_monitor_scrape_duration_seconds"))).
		size(12, 8).unit("s").runbooks("EtcdMonitorScrapeSlow", "EtcdMonitorScrapeErrors")
}
