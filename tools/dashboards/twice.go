package main

import (
	"slices"
	"strings"
)

// Prometheus may scrape one member as several targets: in two jobs, on two ports, or both directly and
// through the exporter's proxy. The queries in this file deduplicate such targets by member ID, without
// recording rules. IDs can repeat across clusters, so the targets must also have the same cluster label or,
// if one of them has none, the same host.

const (
	memberIdentityLabels = "cluster, on_host, server_id"
	perClusterMemberID   = "cluster, server_id"
	sameHost             = " on (on_host, server_id) "
)

// withHost adds an on_host label, which is the instance without its port. The expression appears in almost
// every query, so to keep the JSON small it omits spaces and uses single quotes, which need no escaping.
func withHost(query string) string {
	return "label_replace(" + query + `,'on_host','${1}','instance','(.*?)(:[0-9]+)?')`
}

// withIdentityLabels adds the on_host label to member ID series that have no cluster label, so that each series has
// the labels that identify its member.
func withIdentityLabels(query string) string {
	return "label_replace(" + withHost(query) + `,'on_host','',"cluster",'.+')`
}

// onePerGroup returns a query that keeps one result per group. If values are equal, Prometheus picks the series
// that it stored first, unless an operator in the query has reordered the series.
func onePerGroup(by, query string) string { return "topk by (" + by + ") (1, " + query + ")" }

// representativeTargets returns a query for the one target that represents each selected member, preferring a
// target with a cluster label. It must be joined with series from instanceScope.
func representativeTargets(of, processOf func(scope) string) string {
	return "(" + onePerGroup(perClusterMemberID, of(withClusterJoin)) + "\nor " + onePerGroup(memberIdentityLabels, withHost(of(withoutClusterJoin))) +
		"\nunless" + sameHost + withHost(of(withClusterLabel)) + unlessDuplicateTarget(processOf) + ")"
}

// dedupeByMember merges the per-target results of query into one result per member, keeping any additional labels. It
// considers all targets of a member, because one job may drop a metric that another keeps.
func dedupeByMember(query string, labels ...string) string {
	with := func(by string) string { return strings.Join(slices.Concat([]string{by}, labels), ", ") }
	merged := aggregate("max", with(memberIdentityLabels),
		"("+query+")\n*"+sameTarget+"group_left (on_host, server_id) "+onePerGroup(perInstance, withIdentityLabels(memberIDs(jobOnly))))

	return aggregate("max", with(perInstance), merged+"\n* on ("+memberIdentityLabels+") group_left (job, instance) "+representativeTargets(memberIDs, processStartTimes))
}

// memberLines returns a range query that draws each member once, even if it is scraped as several targets.
func memberLines(legend, query string, labels ...string) target {
	return rangeQuery(legend, dedupeByMember(query, labels...))
}

// twoLinesPerMember returns a range query that draws two lines per member. Combining them saves space, because most of
// the query text is there to deduplicate members.
func twoLinesPerMember(name, query, otherName, other string) target {
	return memberLines("{{instance}} {{line}}", namedLines(name, query, otherName, other), "line")
}

// unscrapedMembers returns a query that is 1 for each member whose scrape targets are all down or gone. If possible,
// the result has the same instance label that the member was shown with while it was up.
func unscrapedMembers() string {
	down := func(recent, failing string) string {
		return "(" + onePerGroup(memberIdentityLabels, recent) + " unless" + sameTarget + jobOnly.selector("up") + " == 1" +
			"\nor on (" + memberIdentityLabels + ") " + onePerGroup(memberIdentityLabels, failing) + ")"
	}
	withCluster := down(recentMemberIDs(withClusterLabel), downTargetIDs(withClusterLabel)) + "\nunless on (" + perClusterMemberID + ") " + memberIDs(withClusterLabel)
	without := down(withHost(recentMemberIDs(withoutClusterLabel)), withHost(downTargetIDs(withoutClusterLabel))) +
		"\nunless" + sameHost + withHost(downTargetIDs(withClusterLabel)+" or "+memberIDs(withClusterLabel)) + unlessDuplicateTarget(lastProcessStartTimes)

	// A member also counts as scraped if its only working target has no cluster label.
	return aggregate("group", perInstance, withHost(withCluster+"\nor "+without)+
		"\nunless"+sameHost+withHost(memberIDs(withoutClusterLabel))+
		"\nunless on (cluster, instance) "+memberIDs(jobOnly))
}

// unlessDuplicateTarget returns an unless clause that drops a target if another target with a cluster label
// scrapes the same process. This catches a member that is scraped both directly and through the exporter's
// proxy, whose instance label is not a host name.
func unlessDuplicateTarget(of func(scope) string) string {
	return "\nunless" + sameTarget + of(jobOnly) + " == on (server_id) group_left " + aggregate("max", "server_id", of(withClusterLabel))
}

// processStartTimes returns a query with one series per target that is up. The series has the member ID as a label and
// the process start time as its value.
func processStartTimes(s scope) string {
	return memberIDs(s) + " * ignoring (server_id) group_left " + jobOnly.selector("process_start_time_seconds")
}

// lastProcessStartTimes is like processStartTimes, but includes targets that are down. It adds the value of
// up (0 or 1) to the start time, so that a target that is down is never taken for a duplicate of one that is
// up.
func lastProcessStartTimes(s scope) string {
	started := aggregate("max", perInstance, jobOnly.lastSeen("process_start_time_seconds"))
	return recentMemberIDs(s) + " *" + sameTarget + "group_left () (" + started + " + " + jobOnly.gauge(perInstance, "up") + ")"
}

// defaultClusterToJob sets the cluster label to the job for series that have no cluster label, as the native alerts do.
func defaultClusterToJob(query string) string {
	return "label_replace(label_join(" + query + `, 'either', ';', "cluster", 'job'), "cluster", '${1}', 'either', ';(.*)')`
}

// sumOfMembers returns a query that sums query over the members of a cluster, using one target per member.
// Unlike dedupeByMember, it works with native histograms.
func sumOfMembers(by, query string) string {
	reporting := defaultClusterToJob(withIdentityLabels(selectedIDs() + " and" + sameTarget + query))
	return aggregate("sum", by, defaultClusterToJob(query)+"\nand"+sameTarget+onePerGroup(memberIdentityLabels, reporting))
}

// clusterP99 returns a query for the 99th percentile of a histogram across the members of each cluster.
func clusterP99(by, metric string, matchers ...string) string {
	const each = perInstance + ", grpc_service, grpc_method, type, success, le"
	of := func(by, metric string) string {
		// Two Prometheus replicas may both have stored a target. Merge them with avg, because max does not
		// support native histograms.
		rates := aggregate("avg", each, "rate("+instanceScope.selector(metric, matchers...)+"[$__rate_interval])")
		return "histogram_quantile(0.99, " + sumOfMembers(by, rates) + ")"
	}
	return positive(of(by+", le", metric+"_bucket") + "\nor\n" + of(by, metric))
}
