package main

const (
	alarmCountMetric = "etcd_debugging_server_alarms"
	putCountMetric   = "etcd_mvcc_put_total"
)

// nativeAlarms returns a query that is 1 for each active alarm, 0 for a cluster that is known to have none,
// and NaN otherwise. etcd's alarm count can stay above zero after an alarm is disarmed, so the query makes
// the same exceptions as EtcdServerAlarmActive. It does not use that alert, which keeps firing for a while
// after a repair.
func nativeAlarms() string {
	const by, sameAlarm = "cluster, alarm", " on (cluster, job, instance, server_id, alarm_type) "
	counts, puts := instanceScope.selector(alarmCountMetric), instanceScope.gauge(perInstance, putCountMetric)
	exported := clusterScope.gauge(by, "etcd_monitor_member_alarm_active")

	counted := counts + " > 0\nunless" + sameTarget + puts + " > (" + putsAtAlarm() + ")" +
		"\nunless" + sameAlarm + jobOnly.selector("etcd_server:alarm_disarmed") +
		"\nunless" + sameAlarm + "(" + alarmCountDropped() + ")"
	raised := aggregate("group", by, "label_join("+defaultClusterToJob(counted)+`, "alarm", "", "alarm_type")`) + " unless " + exported + " == 0" +
		"\nor " + exported + " == 1"

	// A rising put count proves that no NOSPACE or CORRUPT alarm is active, because etcd rejects every put
	// during those alarms.
	writable := instanceScope.selector(putCountMetric) + " > " + jobOnly.selector(putCountMetric) + " offset 2m"
	none := aggregate("group", perCluster, defaultClusterToJob(counts+" or "+writable)+" or "+exported)
	unknown := clustersOf(lastKnownMemberIDs()) + " * NaN"

	// Aggregate the raised alarms first. Otherwise VictoriaMetrics would fill in a 0 for each alarm that was
	// filtered out.
	return "(" + firstPerCluster(aggregate("group", by, raised), "0 * "+none, unknown) + ")\nand on (cluster) " + knownNativeClusters()
}

// putsAtAlarm returns a query for the value of the put counter when an alarm was last raised. If the
// recording rules are not loaded, the query searches the last day.
func putsAtAlarm() string {
	counts := instanceScope.selector(alarmCountMetric)
	atRise := aggregate("max", perInstance, instanceScope.selector(putCountMetric)+" and"+sameTarget+"("+counts+" unless "+counts+" <= "+jobOnly.selector(alarmCountMetric)+" offset 1m)")

	return jobOnly.gauge(perInstance, "etcd_server:puts_at_alarm") +
		"\nor " + atRise +
		"\nor last_over_time(" + atRise + "[1d:1m])" +
		"\nor " + aggregate("max", perInstance, instanceScope.selector(putCountMetric)+" offset 1d")
}

// alarmCountDropped returns a query for alarms whose count has dropped within the last day, as a fallback for the
// recording rule etcd_server:alarm_disarmed. It excludes members that restarted, because a restart also
// lowers the count.
func alarmCountDropped() string {
	counts := instanceScope.selector(alarmCountMetric)
	restarted := func(metric string) string { return "resets(" + jobOnly.selector(metric) + "[1d]) > 0" }

	return counts + " < max_over_time(" + counts + "[1d])\nunless" + sameTarget +
		"(" + jobOnly.selector("etcd_server:alarms") + " or " + restarted(putCountMetric) + " or " + restarted("process_cpu_seconds_total") + ")"
}
