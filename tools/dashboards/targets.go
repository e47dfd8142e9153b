package main

import "github.com/etcd-monitor/etcd-monitor/internal/base/promql"

// No single selector finds the targets that are chosen in Native: "All" also matches other programs, and
// the job stands for the cluster of a target without one. So each query joins its series with the IDs of
// the chosen members.

const (
	perInstance = "cluster, job, instance"
	sameTarget  = " on (" + perInstance + ") "

	// named and unnamed are the chosen targets with and without the label cluster.
	named   scope = `job=~"$job",cluster=~"$cluster",instance=~"$instance"`
	unnamed scope = `job=~"$job",job=~"$cluster",cluster="",instance=~"$instance"`
	// instances has both, and the targets without a cluster in other jobs.
	instances scope = `job=~"$job",cluster=~"$cluster|",instance=~"$instance"`
	// namedJoin and unnamedJoin are for joins with series of instances, which have already selected the kept
	// labels of a site. The package dashboards recognizes them by their order, and does not repeat those labels.
	namedJoin   scope = `job=~"$job",instance=~"$instance",cluster=~"$cluster"`
	unnamedJoin scope = `job=~"$job",job=~"$cluster",instance=~"$instance",cluster=""`
	// lookup is for series that only add a fact about a chosen target. It keeps queries short.
	lookup scope = `job=~"$job"`
)

// nativeInstances lists the targets of the chosen clusters, for the variable instance.
func nativeInstances() string {
	seen := func(s scope) string { return "last_over_time(" + ids(s) + "[$__range])" }
	of := func(s scope) string { return seen(s) + " or " + presumed(s, seen(lookup)) }

	return most("group", "instance", of(`job=~"$job",cluster=~"$cluster"`)+" or "+of(`job=~"$job",job=~"$cluster",cluster=""`))
}

// presumed selects targets that are down, and of which only the job shows that they are etcd: it is named
// after etcd, and has one of the known members.
func presumed(s scope, known string) string {
	return s.gauge(perInstance, "up", promql.DefaultJobMatcher) + " == 0 and on (job) " + known
}

// ids has the ID of each target that is up.
func ids(s scope) string { return s.of("etcd_server_id") }

func recentIDs(s scope) string { return s.lately("etcd_server_id") }

// lastIDs has the last ID of each target, whether it is chosen or not.
func lastIDs() string {
	return "(" + recentIDs(lookup) + " or" + sameTarget + lookup.of("etcd_server:target") + ")"
}

// failingIDs has the last ID of each target that is down. The address stands in for an unknown one.
func failingIDs(s scope) string {
	return lastIDs() + " and" + sameTarget + s.gauge(perInstance, "up") + " == 0" +
		"\nor on (cluster, instance) label_join(" + presumed(s, recentIDs(lookup)) + `, "server_id", "", "instance")`
}

// chosenIDs has the ID of each chosen target that is up, for a join with series of instances.
func chosenIDs() string {
	return "(" + ids(namedJoin) + " or " + ids(unnamedJoin) + exceptCopies(process) + ")"
}

// chosenClusters is 1 for each chosen cluster, even if all its targets are down.
func chosenClusters() string {
	targets := named.of("up") + " or " + unnamed.of("up") + exceptCopies(lastProcess)
	return most("group", perCluster, orJob("("+targets+") and"+sameTarget+lastIDs()))
}
