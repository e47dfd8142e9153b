package main

import "fmt"

// Each cluster can have its own thresholds, but a Grafana panel has only one set of colour thresholds. The
// queries in this file therefore make the same comparisons as the alerts, and value mappings turn the results
// into text and colours.

func thresholdQuery(name string) string {
	return clusterScope.gauge(perCluster, "etcd_monitor_threshold", fmt.Sprintf("name=%q", name))
}

// compareToLimit returns a query that compares values with their cluster's limit, and is 1 if the comparison holds and 0 if not.
func compareToLimit(values, operator, limit string) string {
	return fmt.Sprintf("(%s %s bool on (cluster) group_left () %s)", values, operator, limit)
}

// severityQuery combines two condition queries into a severity level: 2 if the critical query is 1, otherwise 1 if
// the warning query is positive, and otherwise 0.
func severityQuery(warning, critical string) string {
	return "2 * " + critical + " > 0\nor\nclamp_max(" + warning + ", 1)"
}

// quotaSeverity returns a query for the severity that EtcdDatabaseNearQuota would have for each member: 0 for none, 1
// for warning or 2 for critical.
func (s scope) quotaSeverity() string {
	used, size := s.quotaUsedRatio(), s.gauge(perMember, "etcd_monitor_member_db_size_bytes")
	warning := compareToLimit(used, ">", thresholdQuery("db_quota_ratio_warning")) +
		"\n+ " + compareToLimit("1 - "+used, "<", thresholdQuery("min_free_quota_ratio")) +
		"\n+ " + compareToLimit(size, ">", thresholdQuery("max_db_size_bytes"))
	return severityQuery(warning, compareToLimit(used, ">", thresholdQuery("db_quota_ratio_critical")))
}

var spaceMappings = mapValues(0, "ok", "green", 1, "low", "orange", 2, "CRITICAL", "red")

// expirySeverity returns a query for the severity that EtcdCertificateExpiring would have, given a query for the
// seconds until expiry.
func expirySeverity(left string) string {
	return severityQuery(compareToLimit(left, "<", thresholdQuery("certificate_warning_seconds")), compareToLimit(left, "<", thresholdQuery("certificate_critical_seconds")))
}

var expiryMappings = mapValues(-1, "unknown", grey, 0, "ok", "green", 1, "renew", "orange", 2, "RENEW NOW", "red")

// faultTolerance returns a query for the number of voting members that can fail without losing the quorum. It
// has two special values. 0.5 marks a working cluster that is too small to tolerate any failure, for which
// EtcdNoFaultTolerance does not fire either. -1 means that the quorum is lost. Lower values are clamped to
// -1, so that they are not mistaken for the number of members that must recover.
func faultTolerance() string {
	spare := clusterScope.gauge(perCluster, "etcd_monitor_cluster_failure_tolerance")
	return firstPerCluster("("+spare+" == 0) + 0.5 and "+clusterScope.gauge(perCluster, "etcd_monitor_cluster_voters")+" < 3", "clamp_min("+spare+", -1)")
}

var toleranceMappings = mapValues(-1, "no quorum", "red", 0.5, "0 by design", "blue")

// timeToQuota returns a query for the seconds until a cluster's first database reaches its quota, or -1 if no
// database is growing. An active NOSPACE alarm takes precedence and gives 0, because a full database does not
// grow either, and etcd may raise the alarm slightly below the quota. The estimates are then tried in the
// same order as in EtcdDatabaseFillingUp.
func timeToQuota() string {
	left := aggregate("min", perCluster, clusterScope.selector("etcd_monitor_member_db_seconds_to_quota"))
	full := clusterScope.gauge(perCluster, "etcd_monitor_member_alarm_active", `alarm="NOSPACE"`)
	alerted := aggregate("min", perCluster, clusterScope.selector("etcd_monitor:db_filling_seconds"))
	soon := fmt.Sprintf("%s < %d", left, quotaForecastSeconds)

	return firstPerCluster("0 * ("+full+" == 1)", soon, alerted, left+" < +Inf", "-("+left+" == bool +Inf)")
}

var timeToQuotaMappings = mapValues(-1, "not growing", "blue", 0, "FULL", "red")

// quotaForecastSeconds is how far ahead EtcdDatabaseFillingUp predicts that a database will reach its quota, in seconds.
const quotaForecastSeconds = 2 * 86400
