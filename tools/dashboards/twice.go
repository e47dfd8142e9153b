package main

import (
	"slices"
	"strings"
)

// One member may be several targets: in two jobs, on two ports, or also behind the exporter. These queries
// recognize it by its ID, without recording rules. Two clusters may have equal IDs, so the targets must
// also have the same label cluster or, if one has none, the same host.

const (
	identity   = "cluster, member_host, server_id"
	sameTarget = " on (" + perInstance + ") "
)

// ids has the ID of each target that is up.
func ids(s scope) string { return s.of("etcd_server_id") }

func recentIDs(s scope) string { return s.lately("etcd_server_id") }

// failingIDs has the last ID of each target that is down. The address stands in for an unknown one.
func failingIDs(s scope) string {
	down := s.gauge(perInstance, "up") + " == 0"
	return "(" + recentIDs(s) + " or" + sameTarget + s.of("etcd_server:target") + ") and" + sameTarget + down +
		"\nor on (cluster, instance) label_join(" + down + `, "server_id", "", "instance")`
}

func withHost(query string) string {
	return "label_replace(" + query + `, "member_host", "${1}", "instance", "(.*?)(:[0-9]+)?")`
}

// identified gives IDs the other labels of identity.
func identified(query string) string {
	return "label_replace(" + withHost(query) + `, "member_host", "", "cluster", ".+")`
}

// oneOf keeps one result of each group. Among equal values, Prometheus takes the first that it has stored.
func oneOf(by, query string) string { return "topk by (" + by + ") (1, " + query + ")" }

// namesakes has for each member the target after which it is named, if possible one with a cluster.
func namesakes(of func(scope) string) string {
	return "(" + oneOf(identity, identified(of(instances))) +
		"\nunless on (member_host, server_id) " + withHost(of(instances+`,cluster=~".+"`)) + ")"
}

// once turns results for each target, and for further labels, into results for each member. It reads
// all targets, because one job may drop a metric that another keeps.
func once(query string, labels ...string) string {
	with := func(by string) string { return strings.Join(slices.Concat([]string{by}, labels), ", ") }
	merged := most("max", with(identity),
		"("+query+")\n*"+sameTarget+"group_left (member_host, server_id) "+oneOf(perInstance, identified(ids(instances))))

	return most("max", with(perInstance), merged+"\n* on ("+identity+") group_left (job, instance) "+namesakes(ids))
}

// memberLines is a query over the time range that draws each member once.
func memberLines(legend, query string, labels ...string) target {
	return q(legend, once(query, labels...))
}

// unscraped is 1 for each member of which no target is up. If possible, it has the name that it had before.
func unscraped() string {
	named := namesakes(recentIDs) + " and" + sameTarget + instances.of("up") + " == 0\nor on (" + identity + ") " + namesakes(failingIDs)
	silent := withHost("(" + named + ")" +
		"\nunless on (" + identity + ") " + identified(ids(instances)) +
		"\nunless on (member_host, server_id) " + withHost(ids(instances)) +
		"\nunless on (cluster, instance) " + ids(instances))

	// A target without a cluster can also answer for one that has a cluster.
	return most("group", perInstance, silent+"\nunless on (member_host, server_id) "+identified(ids(instances)))
}

// sameProcess selects the targets that have the ID, the start time and the value of up of one of the others.
// That finds a member without a cluster again behind the exporter, where its instance names no host.
func sameProcess(targets, others scope) string {
	process := func(s scope) string {
		last := func(by, metric string) string { return most("max", by, "last_over_time("+s.of(metric)+"[$__range])") }
		return last(perInstance+", server_id", "etcd_server_id") + " *" + sameTarget + "group_left () (" +
			last(perInstance, "process_start_time_seconds") + " + " + s.gauge(perInstance, "up") + ")"
	}
	return "(" + process(targets) + " == on (server_id) group_left () " + most("max", "server_id", process(others)) + ")"
}

// orJob names the cluster after the job if it has no name, as the native alerts do.
func orJob(query string) string {
	return "label_replace(label_join(" + query + `, "either", ";", "cluster", "job"), "cluster", "${1}", "either", ";(.*)")`
}

// sumOfMembers adds up one target of each member of a cluster. Unlike once, it works for native histograms.
func sumOfMembers(by, query string) string {
	reporting := orJob(identified(ids(instances) + " and" + sameTarget + query))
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
