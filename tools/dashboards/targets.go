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
	return clustersOf("(" + targets + ") and" + sameTarget + lastKnownMemberIDs())
}

// lostTargets returns a query for the selected targets whose member was scraped within the last hour, but is not now.
func lostTargets() string {
	return recentTargetsWithout(memberIDs(jobOnly))
}

// recentTargetsWithout returns a query for the selected targets of the last hour that have no series in present,
// unless another target scrapes their member.
func recentTargetsWithout(present string) string {
	return "(" + recentMemberIDs(withClusterLabel) + " or " + recentMemberIDs(withoutClusterLabel) + ")" +
		" unless on (" + perClusterMemberID + ") " + memberIDs(jobOnly) + " unless" + sameTarget + present
}

// departedTargets returns a query for the lost targets that service discovery has dropped too. Their members may
// have failed or been removed.
func departedTargets() string {
	return recentTargetsWithout(jobOnly.selector("up"))
}

// clustersOf returns a query that is 1 for each cluster of the targets.
func clustersOf(targets string) string {
	return aggregate("group", perCluster, defaultClusterToJob(targets))
}

// knownNativeClusters is like selectedClusters, but keeps a cluster for an hour after its targets have departed.
func knownNativeClusters() string {
	return "(" + selectedClusters() + " or " + clustersOf(departedTargets()) + ")"
}

// combinesTargets is the Native dashboard's form of combinesMembers.
func (p *panel) combinesTargets() *panel {
	return p.markIncomplete(clustersOf(lostTargets()), clustersOf(memberIDs(jobOnly)))
}

// targetsDown returns a query for the number of members with a target that is down. If no member was ever
// scraped, it counts the targets of jobs that are named after etcd, apart from the exporter's.
func targetsDown() string {
	down := func(s scope) string {
		return s.selector("up", promql.DefaultJobMatcher, `job!~".*etcd-monitor.*"`) + " == 0"
	}

	return "count(" + representativeTargets(downTargetIDs, lastProcessStartTimes) + " and" + sameTarget + instanceScope.selector("up") + ")" +
		"\nor\n0 * count(" + selectedClusters() + ") unless on () count(" + departedTargets() + ")" +
		"\nor\ncount(" + down(withClusterLabel) + " or " + down(withoutClusterLabel) + ") unless on () count(" + recentMemberIDs(jobOnly) + ")"
}
