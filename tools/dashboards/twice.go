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
	identity  = "cluster, on_host, server_id"
	inCluster = "cluster, server_id"
	sameHost  = " on (on_host, server_id) "
)

// withHost adds an on_host label, which is the instance without its port. It appears in almost every query,
// so to save space it omits spaces and uses single quotes, which JSON does not escape.
func withHost(query string) string {
	return "label_replace(" + query + `,'on_host','${1}','instance','(.*?)(:[0-9]+)?')`
}

// identified adds the on_host label to member ID series that have no cluster label, so that each series has
// the labels that identify its member.
func identified(query string) string {
	return "label_replace(" + withHost(query) + `,'on_host','',"cluster",'.+')`
}

// oneOf returns a query that keeps one result per group. If values are equal, Prometheus picks the series
// that it stored first, unless an operator in the query has reordered the series.
func oneOf(by, query string) string { return "topk by (" + by + ") (1, " + query + ")" }

// namesakes returns a query for the one target that represents each selected member, preferring a target with
// a cluster label. It must be joined with series from the instances scope.
func namesakes(of, processOf func(scope) string) string {
	return "(" + oneOf(inCluster, of(namedJoin)) + "\nor " + oneOf(identity, withHost(of(unnamedJoin))) +
		"\nunless" + sameHost + withHost(of(named)) + exceptCopies(processOf) + ")"
}

// once merges the per-target results of query into one result per member, keeping any additional labels. It
// considers all targets of a member, because one job may drop a metric that another keeps.
func once(query string, labels ...string) string {
	with := func(by string) string { return strings.Join(slices.Concat([]string{by}, labels), ", ") }
	merged := most("max", with(identity),
		"("+query+")\n*"+sameTarget+"group_left (on_host, server_id) "+oneOf(perInstance, identified(ids(lookup))))

	return most("max", with(perInstance), merged+"\n* on ("+identity+") group_left (job, instance) "+namesakes(ids, process))
}

// memberLines returns a range query that draws each member once, even if it is scraped as several targets.
func memberLines(legend, query string, labels ...string) target {
	return q(legend, once(query, labels...))
}

// twoLines returns a range query that draws two lines per member. Combining them saves space, because most of
// the query text is there to deduplicate members.
func twoLines(name, query, otherName, other string) target {
	return memberLines("{{instance}} {{line}}", saying("line", name, query)+"\nor "+saying("line", otherName, other), "line")
}

// unscraped returns a query that is 1 for each member whose targets are all down. If possible, the result
// keeps the instance that represented the member while it was up.
func unscraped() string {
	down := func(recent, failing string) string {
		return "(" + oneOf(identity, recent) + " and" + sameTarget + lookup.of("up") + " == 0" +
			"\nor on (" + identity + ") " + oneOf(identity, failing) + ")"
	}
	withCluster := down(recentIDs(named), failingIDs(named)) + "\nunless on (" + inCluster + ") " + ids(named)
	without := down(withHost(recentIDs(unnamed)), withHost(failingIDs(unnamed))) +
		"\nunless" + sameHost + withHost(failingIDs(named)+" or "+ids(named)) + exceptCopies(lastProcess)

	// A member also counts as scraped if its only working target has no cluster label.
	return most("group", perInstance, withHost(withCluster+"\nor "+without)+
		"\nunless"+sameHost+withHost(ids(unnamed))+
		"\nunless on (cluster, instance) "+ids(instances))
}

// exceptCopies returns an unless clause that drops targets whose process is also scraped with a cluster
// label. This detects a member that is scraped both directly, without a cluster label, and through the
// exporter's proxy, where the instance label is not a host name.
func exceptCopies(of func(scope) string) string {
	return "\nunless" + sameTarget + of(lookup) + " == on (server_id) group_left " + most("max", "server_id", of(named))
}

// process returns a query with one series per target that is up. The series has the member ID as a label and
// the process start time as its value.
func process(s scope) string {
	return ids(s) + " * ignoring (server_id) group_left " + lookup.of("process_start_time_seconds")
}

// lastProcess is like processStartTimes, but includes targets that are down. It adds the up metric to the
// start time, so a target that is down never matches one that is up.
func lastProcess(s scope) string {
	started := most("max", perInstance, lookup.lately("process_start_time_seconds"))
	return recentIDs(s) + " *" + sameTarget + "group_left () (" + started + " + " + lookup.gauge(perInstance, "up") + ")"
}

// orJob sets the cluster label to the job for series that have no cluster label, as the native alerts do.
func orJob(query string) string {
	return "label_replace(label_join(" + query + `, 'either', ';', "cluster", 'job'), "cluster", '${1}', 'either', ';(.*)')`
}

// sumOfMembers returns a query that sums query over the members of a cluster, using one target per member.
// Unlike perMemberOnce, it works with native histograms.
func sumOfMembers(by, query string) string {
	reporting := orJob(identified(chosenIDs() + " and" + sameTarget + query))
	return most("sum", by, orJob(query)+"\nand"+sameTarget+oneOf(identity, reporting))
}

// clusterP99 returns a query for the 99th percentile of a histogram across the members of each cluster.
func clusterP99(by, metric string, matchers ...string) string {
	const each = perInstance + ", grpc_service, grpc_method, type, success, le"
	of := func(by, metric string) string {
		// Two Prometheus replicas may both have stored a target. Merge them with avg, because max does not
		// support native histograms.
		rates := most("avg", each, "rate("+instances.of(metric, matchers...)+"[$__rate_interval])")
		return "histogram_quantile(0.99, " + sumOfMembers(by, rates) + ")"
	}
	return positive(of(by+", le", metric+"_bucket") + "\nor\n" + of(by, metric))
}
