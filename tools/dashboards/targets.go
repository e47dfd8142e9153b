package main

import "github.com/etcd-monitor/etcd-monitor/internal/base/promql"

// No single selector matches exactly the targets that are selected on the Native dashboard: "All" also
// matches other programs, and a target without a cluster label uses its job as the cluster name. Each query
// therefore joins its series with the IDs of the selected members.

const (
	perInstance = "cluster, job, instance"
	sameTarget  = " on (" + perInstance + ") "

	// withClusterLabel and withoutClusterLabel match the selected targets that do and do not have a cluster label.
	withClusterLabel    scope = `job=~"$job",cluster=~"$cluster",instance=~"$instance"`
	withoutClusterLabel scope = `job=~"$job",job=~"$cluster",cluster="",instance=~"$instance"`
	// instanceScope matches the selected targets. It also matches too much: a target without a cluster label is
	// included even if its job, which serves as its cluster name, is not selected in the cluster variable.
	instanceScope scope = `job=~"$job",cluster=~"$cluster|",instance=~"$instance"`
	// withClusterJoin and withoutClusterJoin select the same targets as withClusterLabel and
	// withoutClusterLabel, but are only for joins with series from instanceScope. Those series are already
	// filtered by prometheus.keep_labels, so package dashboards does not add that filter here. It recognises
	// these two scopes by the order of their matchers.
	withClusterJoin    scope = `job=~"$job",instance=~"$instance",cluster=~"$cluster"`
	withoutClusterJoin scope = `job=~"$job",job=~"$cluster",instance=~"$instance",cluster=""`
	// jobOnly matches only the job, which keeps queries short. It is for series that are joined to an already
	// selected target.
	jobOnly scope = `job=~"$job"`
)

// nativeInstances returns the query for the instance variable, which lists the targets of the selected clusters.
func nativeInstances() string {
	seen := func(s scope) string { return "last_over_time(" + memberIDs(s) + "[$__range])" }
	of := func(s scope) string { return seen(s) + " or " + presumedEtcdTargets(s, seen(jobOnly)) }

	return aggregate("group", "instance", of(`job=~"$job",cluster=~"$cluster"`)+" or "+of(`job=~"$job",job=~"$cluster",cluster=""`))
}

// presumedEtcdTargets returns a query for targets that are down and are assumed to be etcd members because of their job:
// the job is named after etcd and contains at least one of the known members.
func presumedEtcdTargets(s scope, known string) string {
	return s.gauge(perInstance, "up", promql.DefaultJobMatcher) + " == 0 and on (job) " + known
}

// memberIDs returns a selector for the member ID of each target that is up.
func memberIDs(s scope) string { return s.selector("etcd_server_id") }

func recentMemberIDs(s scope) string { return s.lastSeen("etcd_server_id") }

// lastKnownMemberIDs returns a query for the last known member ID of each target, whether or not the target is selected.
func lastKnownMemberIDs() string {
	return "(" + recentMemberIDs(jobOnly) + " or" + sameTarget + jobOnly.selector("etcd_server:target") + ")"
}

// downTargetIDs returns a query for the last known member ID of each target that is down. If the ID is unknown,
// the instance label is used instead.
func downTargetIDs(s scope) string {
	return lastKnownMemberIDs() + " and" + sameTarget + s.gauge(perInstance, "up") + " == 0" +
		"\nor on (cluster, instance) label_join(" + presumedEtcdTargets(s, recentMemberIDs(jobOnly)) + `, "server_id", "", "instance")`
}

// selectedIDs returns a query for the member ID of each selected target that is up. It must be joined with
// series from instanceScope.
func selectedIDs() string {
	return "(" + memberIDs(withClusterJoin) + " or " + memberIDs(withoutClusterJoin) + unlessDuplicateTarget(processStartTimes) + ")"
}

// selectedClusters returns a query that is 1 for each selected cluster, even if all its targets are down.
func selectedClusters() string {
	targets := withClusterLabel.selector("up") + " or " + withoutClusterLabel.selector("up") + unlessDuplicateTarget(lastProcessStartTimes)
	return aggregate("group", perCluster, defaultClusterToJob("("+targets+") and"+sameTarget+lastKnownMemberIDs()))
}
