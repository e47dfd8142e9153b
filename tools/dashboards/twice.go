package main

import (
	"slices"
	"strings"
)

// One member may be several targets: in two jobs, on two ports, or also behind the exporter. These queries
// recognize it by its ID, without recording rules. Two clusters may have equal IDs, so the targets must
// also have the same label cluster or, if one has none, the same host.

const (
	identity  = "cluster, on_host, server_id"
	inCluster = "cluster, server_id"
	sameHost  = " on (on_host, server_id) "
)

// withHost is part of almost every query, so it omits spaces and uses quotes that JSON does not escape.
func withHost(query string) string {
	return "label_replace(" + query + `,'on_host','${1}','instance','(.*?)(:[0-9]+)?')`
}

// identified gives IDs the other labels of identity.
func identified(query string) string {
	return "label_replace(" + withHost(query) + `,'on_host','',"cluster",'.+')`
}

// oneOf keeps one result of each group. Among equal values, Prometheus takes the first that it has stored,
// unless an operator in the query has shuffled them.
func oneOf(by, query string) string { return "topk by (" + by + ") (1, " + query + ")" }

// namesakes has for each chosen member the target after which it is named, if possible one with a cluster.
// It is for a join with series of instances.
func namesakes(of, processOf func(scope) string) string {
	return "(" + oneOf(inCluster, of(namedJoin)) + "\nor " + oneOf(identity, withHost(of(unnamedJoin))) +
		"\nunless" + sameHost + withHost(of(named)) + exceptCopies(processOf) + ")"
}

// once turns results for each target, and for further labels, into results for each member. It reads
// all targets, because one job may drop a metric that another keeps.
func once(query string, labels ...string) string {
	with := func(by string) string { return strings.Join(slices.Concat([]string{by}, labels), ", ") }
	merged := most("max", with(identity),
		"("+query+")\n*"+sameTarget+"group_left (on_host, server_id) "+oneOf(perInstance, identified(ids(lookup))))

	return most("max", with(perInstance), merged+"\n* on ("+identity+") group_left (job, instance) "+namesakes(ids, process))
}

// memberLines is a query over the time range that draws each member once.
func memberLines(legend, query string, labels ...string) target {
	return q(legend, once(query, labels...))
}

// twoLines draws two lines for each member. They share a query, because most of its text identifies members.
func twoLines(name, query, otherName, other string) target {
	return memberLines("{{instance}} {{line}}", saying("line", name, query)+"\nor "+saying("line", otherName, other), "line")
}

// unscraped is 1 for each member of which no target is up. If possible, it has the name that it had before.
func unscraped() string {
	down := func(recent, failing string) string {
		return "(" + oneOf(identity, recent) + " and" + sameTarget + lookup.of("up") + " == 0" +
			"\nor on (" + identity + ") " + oneOf(identity, failing) + ")"
	}
	withCluster := down(recentIDs(named), failingIDs(named)) + "\nunless on (" + inCluster + ") " + ids(named)
	without := down(withHost(recentIDs(unnamed)), withHost(failingIDs(unnamed))) +
		"\nunless" + sameHost + withHost(failingIDs(named)+" or "+ids(named)) + exceptCopies(lastProcess)

	// A target without a cluster can also answer for one that has a cluster.
	return most("group", perInstance, withHost(withCluster+"\nor "+without)+
		"\nunless"+sameHost+withHost(ids(unnamed))+
		"\nunless on (cluster, instance) "+ids(instances))
}

// exceptCopies is a clause that leaves out the targets whose process is also scraped with a cluster.
// That finds a member without a cluster again behind the exporter, where its instance names no host.
func exceptCopies(of func(scope) string) string {
	return "\nunless" + sameTarget + of(lookup) + " == on (server_id) group_left " + most("max", "server_id", of(named))
}

// process has the ID of each target that is up, with the start time as its value.
func process(s scope) string {
	return ids(s) + " * ignoring (server_id) group_left " + lookup.of("process_start_time_seconds")
}

// lastProcess is like process, also for targets that are down. Their values differ from those that are up.
func lastProcess(s scope) string {
	started := most("max", perInstance, lookup.lately("process_start_time_seconds"))
	return recentIDs(s) + " *" + sameTarget + "group_left () (" + started + " + " + lookup.gauge(perInstance, "up") + ")"
}

// orJob names the cluster after the job if it has no name, as the native alerts do.
func orJob(query string) string {
	return "label_replace(label_join(" + query + `, 'either', ';', "cluster", 'job'), "cluster", '${1}', 'either', ';(.*)')`
}

// sumOfMembers adds up one target of each member of a cluster. Unlike once, it works for native histograms.
func sumOfMembers(by, query string) string {
	reporting := orJob(identified(chosenIDs() + " and" + sameTarget + query))
	return most("sum", by, orJob(query)+"\nand"+sameTarget+oneOf(identity, reporting))
}

// clusterP99 is the 99th percentile of a histogram over the members of each cluster.
func clusterP99(by, metric string, matchers ...string) string {
	const each = perInstance + ", grpc_service, grpc_method, type, success, le"
	of := func(by, metric string) string {
		// Two replicas of Prometheus may have stored a target, and native histograms have no maximum.
		rates := most("avg", each, "rate("+instances.of(metric, matchers...)+"[$__rate_interval])")
		return "histogram_quantile(0.99, " + sumOfMembers(by, rates) + ")"
	}
	return positive(of(by+", le", metric+"_bucket") + "\nor\n" + of(by, metric))
}
