package main

// fleet returns the Fleet dashboard, which is the starting point for users: it shows which clusters have a problem.
func fleet() *dashboard {
	d := newDashboard("fleet", "etcd / Fleet", "All clusters that etcd-monitor monitors, and which of them have a problem. Click a cluster to open its dashboard.")
	d.addVariable("cluster", "Cluster", clusterVariableQuery("etcd_monitor_cluster_up"))
	d.addAnnotations(leaderChangeAnnotation, membershipAnnotation)
	d.row("Clusters", append(fleetCountPanels(), topFindingsTable(), fleetTable(), exporterAlertsTable().size(24, 6))...)
	d.row("Trends", fleetTrendPanels()...)
	d.collapsedRow("Backups", backupsTable())
	d.collapsedRow("Certificates and monitoring", certificatesTable(), scrapeDuration())
	return d
}

func fleetCountPanels() []*panel {
	c := clusterScope
	hasQuorum, voters := c.gauge(perCluster, "etcd_monitor_cluster_has_quorum"), c.gauge(perCluster, "etcd_monitor_cluster_voters")
	spare := "(" + c.gauge(perCluster, "etcd_monitor_cluster_failure_tolerance") + " and " + voters + ")"
	return []*panel{
		stat("Clusters", "Number of monitored clusters, including those whose exporter has disappeared.",
			instantQuery("clusters", "count("+knownClusters()+")")).colors("blue"),
		stat("Unreachable", "Clusters in which no member is responding. Either the cluster or the network is down.",
			instantQuery("unreachable", countInFleet(c.gauge(perCluster, "etcd_monitor_cluster_up"), "== 0"))).
			colors("green", 1, "red").linkRunbooks("EtcdClusterUnreachable"),
		stat("Quorum lost", "Clusters that cannot serve linearizable reads. Writes fail too.",
			instantQuery("quorum lost", countInFleet(hasQuorum, "== 0"))).
			colors("green", 1, "red").linkRunbooks("EtcdQuorumLost"),
		stat("Quorum unknown", "Clusters whose quorum state is unknown. The cluster's dashboard shows why.",
			instantQuery("quorum unknown", countMatching(knownClusters(), "unless "+hasQuorum))).
			colors("green", 1, "orange"),
		stat("No fault tolerance", "Clusters with three or more voting members that cannot lose another one, or have lost too many.",
			instantQuery("no fault tolerance", countInFleet(spare, "<= 0 and "+voters+" >= 3"))).
			colors("green", 1, "orange").linkRunbooks("EtcdNoFaultTolerance"),
		stat("Members down", "Members that are not responding.",
			instantQuery("members down", countInFleet(c.gauge(perMember, "etcd_monitor_member_up"), "== 0")+"\nunless on () ("+membersInUnknownState()+")")).
			colors("green", 1, "orange").linkRunbooks("EtcdMemberDown"),
		stat("etcd alarms", "Active NOSPACE and CORRUPT alarms. Either one makes etcd reject writes.",
			instantQuery("alarms", countInFleet(c.gauge("cluster, member, alarm", "etcd_monitor_member_alarm_active"), "== 1"))).
			colors("green", 1, "red").linkRunbooks("EtcdAlarmActive"),
		stat("Firing alerts", "Firing warnings and critical alerts from etcd-monitor's rules.",
			instantQuery("firing", "count("+allAlerts(problemSeverities)+")\nor\n0 * "+alertsAreCurrent())).colors("green", 1, "orange"),
	}
}

func fleetTable() *panel {
	c := clusterScope
	open := dashboardLink("Show this cluster", "etcd-monitor-cluster", "cluster").forTableCell()
	key := []column{
		{title: "Cluster", label: "cluster", link: &open},
		{title: "Data", label: "incomplete", mappings: mapValues(incompleteNote, "partly unknown", grey), width: 130},
	}
	up := c.gauge(perCluster, "etcd_monitor_cluster_up")
	alerts := firstPerCluster(aggregate("count", perCluster, c.alerts(problemSeverities))+" and "+knownClusters(), "0 * "+up+" and on () "+watchdogQuery())
	ends := aggregate("min", perCluster, c.selector("etcd_monitor_certificate_not_after_timestamp_seconds")) + " - time()"

	incomplete, space := c.incompleteClusters(statusMetric), aggregate("max", perCluster, c.quotaSeverity())
	complete := "(" + aggregate("group", perCluster, c.selector("etcd_monitor_member_configured")) + " unless " + incomplete + ")"
	reachable := withIncompleteLabel(firstPerCluster(up, "-"+knownClusters()), incomplete, knownClusters())

	return table("Clusters",
		"One row per cluster. Click its name to open its dashboard. Read p99 shows the slowest member, and Quota used the fullest. A dash means that there is no value, and partly unknown that a member is missing from these figures.",
		key,
		column{title: "Reachable", query: reachable, mappings: upMappings, width: 100},
		column{title: "Quorum", query: quorumQuery(), mappings: quorumMappings, width: 85},
		column{title: "Leader", query: "topk by (cluster) (1, " + leaderQuery() + ")", label: "member"},
		column{title: "Fault tolerance", query: faultTolerance(), mappings: toleranceMappings, steps: thresholdSteps("red", 0, "orange", 1, "green"), width: 100},
		column{title: "Voters up", query: c.gauge(perCluster, "etcd_monitor_cluster_voters_up"), width: 85},
		column{title: "Voters", query: c.gauge(perCluster, "etcd_monitor_cluster_voters"), width: 45},
		column{title: "Alarms", query: c.alarms(perCluster), steps: thresholdSteps("green", 1, "red"), width: 75},
		column{title: "Read p99", query: slowestRead(alertWindow), unit: "s", width: 90},
		column{title: "Quota used", query: aggregate("max", perCluster, c.quotaUsedRatio()), unit: "percentunit", width: 100},
		column{title: "Space", query: space + " > 0\nor " + space + " and " + complete, mappings: spaceMappings, width: 90},
		column{title: "Time to quota", query: timeToQuota(), mappings: timeToQuotaMappings, steps: thresholdSteps("orange", quotaForecastSeconds, "text"), unit: "dtdurations", width: 140},
		column{title: "Leader changes (1h)", query: leaderChanges() + " and " + up, decimals: new(0), width: 120},
		column{title: "Cert expires in", query: ends, unit: "dtdurations", width: 140},
		column{title: "Alerts", query: alerts, steps: thresholdSteps("green", 1, "orange"), width: 70},
	).size(24, 8).sortBy("Fault tolerance")
}

func fleetTrendPanels() []*panel {
	c := clusterScope
	return []*panel{
		timeline("Quorum", "Whether each cluster has a quorum. If it is unknown, the cluster's dashboard shows why.",
			rangeQuery("{{cluster}}", quorumQuery())).valueMappings(quorumMappings).linkRunbooks("EtcdQuorumLost"),
		graph("Fault tolerance", "How many more voting members can fail without losing the quorum. At 0, the next failure causes an outage. -1 means that the quorum is lost.",
			rangeQuery("{{cluster}}", "clamp_min("+c.gauge(perCluster, "etcd_monitor_cluster_failure_tolerance")+", -1)")).unit("short").
			custom("lineInterpolation", "stepAfter").linkRunbooks("EtcdNoFaultTolerance").size(24, 8).inDetailsRow(),
		availabilityTable(),
		graph("Read latency p99 (slowest member)", "Latency of linearizable read probes on the slowest member of each cluster. Dashed line: the strictest alert threshold of the selected clusters.",
			rangeQuery("{{cluster}}", slowestRead(rateInterval))).unit("s").logarithmic().thresholdLines(thresholdQuery("max_latency_seconds")).
			combinesMembers(c, statusMetric).linkRunbooks("EtcdProbeLatencyHigh").size(12, 8),
		graph("Quota used (fullest member)", "At 100%, etcd raises NOSPACE and rejects writes. Dashed lines: the alert thresholds.",
			rangeQuery("{{cluster}}", aggregate("max", perCluster, c.quotaUsedRatio()))).unit("percentunit").
			thresholdLines(quotaWarningThreshold(), thresholdQuery("db_quota_ratio_critical")).
			combinesMembers(c, statusMetric).linkRunbooks("EtcdDatabaseNearQuota").size(24, 8).inDetailsRow(),
	}
}

func exporterAlertsTable() *panel {
	return firingAlertsTable("Firing alerts from etcd-monitor's rules.", column{title: "Member", label: "member"},
		allAlerts(listedSeverities)+"\nor on ()\n"+withLabel("severity", "none", alertsAreCurrent())+
			"\nor on ()\n"+withLabel("severity", "unknown", watchdogQuery()))
}

const unreportedSeverity = "unreported"

// orNoneReported extends an alerts query with a "none reported" row, which appears if no alerts are firing
// and recordedSeries shows that the rules are loaded. The row is not green, because the alerts may merely
// have been dropped by a metric filter. Only an always-firing watchdog alert could rule that out.
func orNoneReported(alerts, recordedSeries string) string {
	return alerts + "\nor on ()\n" + withLabel("severity", unreportedSeverity, "group("+recordedSeries+")")
}

// firingAlertsTable returns a table of firing alerts, each linked to its runbook. It queries Prometheus directly, so it
// does not need Grafana's alerting.
func firingAlertsTable(description string, who column, query string) *panel {
	open := link{Title: "Runbook", Type: "link", URL: runbookBaseURL + "${__data.fields.alertname}.md", Tags: []string{}, TargetBlank: true}
	return table("Firing alerts", description+" Click an alert to open its runbook.",
		[]column{
			{title: "Severity", label: "severity", mappings: severityMappings, width: 110},
			{title: "Alert", label: "alertname", link: &open, width: 280},
			{title: "Cluster", label: "cluster", width: 110},
			who,
		},
		column{query: query},
	).noDataHint("the rules may not be loaded in this Prometheus").sortBy("Severity")
}

// certificatesTable returns a table of certificates, sorted by expiry.
func certificatesTable() *panel {
	const metric, each = "etcd_monitor_certificate_not_after_timestamp_seconds", "cluster, endpoint, file, kind, subject"
	c := clusterScope
	left := aggregate("min", each, c.selector(metric)) + " - time()"

	// A certificate that disappears from a cluster in full view is no longer in use.
	lost := aggregate("group", each, c.lastSeen(metric)) + " and on (cluster) (" + unobservedClusters() + " or " + c.incompleteClusters(statusMetric) + ")"
	state := "(" + expirySeverity(left) + ")\nor on (cluster, endpoint, file, kind)\n-(" + lost + ")"

	return table("Certificate expiry", "The certificates that endpoints presented in the last TLS handshake, and etcd-monitor's own files.",
		[]column{
			{title: "Cluster", label: "cluster"},
			{title: "Endpoint", label: "endpoint"},
			{title: "File", label: "file"},
			{title: "Kind", label: "kind", width: 110},
			{title: "Subject", label: "subject"},
		},
		column{title: "Expires in", query: left, unit: "dtdurations", width: 140},
		column{title: "State", query: state, mappings: expiryMappings, width: 110},
	).size(12, 8).sortBy("Expires in").noDataHint("only clusters with TLS have certificates").linkRunbooks("EtcdCertificateExpiring")
}

// scrapeDuration returns a graph of the exporter's scrape duration, which shows whether the dashboard's data
// is up to date.
func scrapeDuration() *panel {
	return graph("Scrape duration", "How long etcd-monitor takes to check each cluster. A hung member delays the scrape until the timeout, up to five seconds.",
		rangeQuery("{{cluster}}", clusterScope.gauge(perCluster, "etcd_monitor_scrape_duration_seconds"))).
		size(12, 8).unit("s").linkRunbooks("EtcdMonitorScrapeSlow", "EtcdMonitorScrapeErrors")
}
