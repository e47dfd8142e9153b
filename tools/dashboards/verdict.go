package main

import "fmt"

// Each cluster has thresholds of its own, and Grafana's colours have one set for all. So these queries
// make the comparisons of the alerts, and their results have words and colours.

func threshold(name string) string {
	return clusters.gauge(perCluster, "etcd_monitor_threshold", fmt.Sprintf("name=%q", name))
}

// is compares values with a limit of their cluster, and returns 1 or 0.
func is(values, operator, limit string) string {
	return fmt.Sprintf("(%s %s bool on (cluster) group_left () %s)", values, operator, limit)
}

// severity is 2 if critical is 1, otherwise 1 if warning is positive, otherwise 0.
func severity(warning, critical string) string {
	return "2 * " + critical + " > 0\nor\nclamp_max(" + warning + ", 1)"
}

// space is the severity of EtcdDatabaseNearQuota for each member.
func (s scope) space() string {
	used, size := s.quotaShare(), s.gauge(perMember, "etcd_monitor_member_db_size_bytes")
	warning := is(used, ">", threshold("db_quota_ratio_warning")) +
		"\n+ " + is("1 - "+used, "<", threshold("min_free_quota_ratio")) +
		"\n+ " + is(size, ">", threshold("max_db_size_bytes"))
	return severity(warning, is(used, ">", threshold("db_quota_ratio_critical")))
}

var spaceWords = says(0, "ok", "green", 1, "low", "orange", 2, "CRITICAL", "red")

// expiry is the severity of EtcdCertificateExpiring for the seconds that are left.
func expiry(left string) string {
	return severity(is(left, "<", threshold("certificate_warning_seconds")), is(left, "<", threshold("certificate_critical_seconds")))
}

var expiryWords = says(0, "ok", "green", 1, "renew", "orange", 2, "RENEW NOW", "red")

// tolerance is how many members may fail. It is 0.5 for a working cluster that is too small to tolerate
// a failure, for which EtcdNoFaultTolerance does not fire either. It is -1 without a quorum: the metric
// can be lower, but that is not the number of members that have to return.
func tolerance() string {
	spare := clusters.gauge(perCluster, "etcd_monitor_cluster_failure_tolerance")
	return firstOf("("+spare+" == 0) + 0.5 and "+clusters.gauge(perCluster, "etcd_monitor_cluster_voters")+" < 3", "clamp_min("+spare+", -1)")
}

var toleranceWords = says(-1, "no quorum", "red", 0.5, "0 by design", "blue")

// timeToQuota is in seconds, and -1 if no database grows. A full one does not grow either, and etcd
// may raise NOSPACE a little below the quota, so the alarm comes first. The estimates follow in the
// order in which EtcdDatabaseFillingUp takes its figure from them.
func timeToQuota() string {
	left := most("min", perCluster, clusters.of("etcd_monitor_member_db_seconds_to_quota"))
	full := clusters.gauge(perCluster, "etcd_monitor_member_alarm_active", `alarm="NOSPACE"`)
	alerted := most("min", perCluster, clusters.of("etcd_monitor:db_filling_seconds"))
	soon := fmt.Sprintf("%s < %d", left, fillingHorizon)

	return firstOf("0 * ("+full+" == 1)", soon, alerted, left+" < +Inf", "-("+left+" == bool +Inf)")
}

var timeToQuotaWords = says(-1, "not growing", "blue", 0, "FULL", "red")

// fillingHorizon is the longest time that EtcdDatabaseFillingUp reports, in seconds.
const fillingHorizon = 2 * 86400
