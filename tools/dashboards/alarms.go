package main

const (
	alarmCount = "etcd_debugging_server_alarms"
	putCount   = "etcd_mvcc_put_total"
)

// nativeAlarms returns a query that is 1 for each active alarm, 0 for a cluster that is known to have none,
// and NaN otherwise. etcd's alarm count can stay above zero after an alarm is disarmed, so the query makes
// the same exceptions as EtcdServerAlarmActive. It does not use that alert, which keeps firing for a while
// after a repair.
func nativeAlarms() string {
	const by, sameAlarm = "cluster, alarm", " on (cluster, job, instance, server_id, alarm_type) "
	counts, puts := instances.of(alarmCount), instances.gauge(perInstance, putCount)
	exported := clusters.gauge(by, "etcd_monitor_member_alarm_active")

	counted := counts + " > 0\nunless" + sameTarget + puts + " > (" + putsAtAlarm() + ")" +
		"\nunless" + sameAlarm + lookup.of("etcd_server:alarm_disarmed") +
		"\nunless" + sameAlarm + "(" + alarmFell() + ")"
	raised := most("group", by, "label_join("+orJob(counted)+`, "alarm", "", "alarm_type")`) + " unless " + exported + " == 0" +
		"\nor " + exported + " == 1"

	// While a NOSPACE or CORRUPT alarm is active, etcd rejects every put.
	writable := instances.of(putCount) + " > " + instances.of(putCount) + " offset 2m"
	none := most("group", perCluster, orJob(counts+" or "+writable)+" or "+exported)
	unknown := most("group", perCluster, orJob(lastIDs())) + " * NaN"

	// Without the aggregation, VictoriaMetrics would fill each alarm that was filtered out with a 0.
	return "(" + firstOf(most("group", by, raised), "0 * "+none, unknown) + ")\nand on (cluster) " + chosenClusters()
}

// putsAtAlarm returns a query for the value of the put counter when an alarm was last raised. If the
// recording rules are not loaded, the query searches the last day.
func putsAtAlarm() string {
	counts := instances.of(alarmCount)
	atRise := most("max", perInstance, instances.of(putCount)+" and"+sameTarget+"("+counts+" unless "+counts+" <= "+counts+" offset 1m)")

	return lookup.gauge(perInstance, "etcd_server:puts_at_alarm") +
		"\nor " + atRise +
		"\nor last_over_time(" + atRise + "[1d:1m])" +
		"\nor " + most("max", perInstance, instances.of(putCount)+" offset 1d")
}

// alarmFell returns a query for alarms whose count has dropped within the last day, as a fallback for the
// recording rule etcd_server:alarm_disarmed. It excludes members that restarted, because a restart also
// lowers the count.
func alarmFell() string {
	counts := instances.of(alarmCount)
	restarted := func(metric string) string { return "resets(" + instances.of(metric) + "[1d]) > 0" }

	return counts + " < max_over_time(" + counts + "[1d])\nunless" + sameTarget +
		"(" + lookup.of("etcd_server:alarms") + " or " + restarted(putCount) + " or " + restarted("process_cpu_seconds_total") + ")"
}
