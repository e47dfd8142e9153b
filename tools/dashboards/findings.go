package main

import (
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

// catalogue has an entry for each code of a finding.
const catalogue = docs.URL + "checks.md"

// The values of the queries are the order of the rows. Faults have their ranks, from 1 to 20.
const (
	unrankedAt = 30
	unknownAt  = 40
	remarksAt  = 50
	nothingAt  = 100
)

// findingsID is outside of the sequence of IDs, by which people link to the other panels.
const findingsID = 1000

const rank = "etcd_monitor_cluster_finding_rank"

// fault matches causes and their symptoms.
const fault = `status!="remark"`

// ofWitnesses leaves out an exporter that cannot reach a cluster which another one reaches: the fault is its own.
func ofWitnesses(metric string, matchers ...string) string {
	return clusters.of(metric, matchers...) + exceptCutOff()
}

func exceptCutOff() string {
	up := clusters.of("etcd_monitor_cluster_up")
	return " unless on (cluster, job, instance) (" + up + " == 0 and on (cluster) " + up + " == 1)"
}

// ranked has the findings in the order of diagnose. If two exporters differ, the graver finding comes first.
func ranked() string {
	places := clusters.of(rank, fault, `severity="critical"`) +
		"\nor " + clusters.of(rank, fault, `severity="warning"`) + " + 0.1" +
		"\nor " + clusters.of(rank, fault) + " + 0.2" +
		"\nor " + clusters.of(rank) + " + " + strconv.Itoa(remarksAt)

	return most("min", "cluster, code, member, severity, cause, reason", "("+places+")"+exceptCutOff())
}

// unranked has all findings, also those of etcd-monitor 1.1, without their order and their texts.
func unranked() string {
	return most("max", "cluster, code, member, severity", ofWitnesses("etcd_monitor_cluster_finding"))
}

// placed turns results of 1 into rows with a place and a text.
func placed(at int, reason, query string) string {
	return saying("reason", reason, strconv.Itoa(at)+" * ("+query+")")
}

// withoutFindings has a row for each cluster. A filter that drops the findings looks like their absence,
// so "none reported" is not green, and other metrics must agree with it.
func withoutFindings() string {
	well := clusters.gauge(perCluster, "etcd_monitor_cluster_has_quorum") + " == 1" +
		"\nand " + most("min", perCluster, ofWitnesses("etcd_monitor_member_confirmed")) + " == 1" +
		"\nand " + most("min", perCluster, ofWitnesses("etcd_monitor_member_up")) + " == 1" +
		"\nand " + clusters.alarms(perCluster) + " == 0" +
		"\nunless on (cluster) " + unranked()
	alerting := most("group", perCluster, clusters.alerts(problems)) + " and " + clusters.gauge(perCluster, "etcd_monitor_cluster_up")

	return firstOf(
		saying("severity", "unknown", placed(unknownAt, "Alerts are firing, but Prometheus has no finding that explains them. Run etcd-monitor diagnose.", alerting)),
		saying("severity", "none", placed(nothingAt, "There is a quorum, and all members are responding.", well)),
		saying("severity", "unknown", placed(unknownAt, "The exporter is down or too old, or its metrics are filtered.", knownClusters())))
}

func findings() *panel {
	rows := firstOf("bottomk by (cluster, code, member, severity) (1, "+ranked()+")",
		placed(unrankedAt, "The order is unknown: the exporter is too old, or its metrics are filtered.", unranked()),
		withoutFindings())

	return findingsTable("Findings", "Current findings, at most 20 per cluster: the root cause first, then its symptoms, then remarks.",
		rows, column{title: "Caused by", label: "cause", link: catalogueEntry("cause"), width: 180}).size(24, 6)
}

// firstFindings has no rows for symptoms, so a member that is down must show that it has cost the quorum.
func firstFindings() *panel {
	const lost = "quorum lost"
	first := "bottomk by (cluster) (1, " + ranked() + ")"
	critical := most("group", perCluster, ofWitnesses(rank, fault, `severity="critical"`))
	rows := firstOf(saying("severity", "critical", "floor("+first+") and on (cluster) "+critical), first, withoutFindings())

	// The join would drop the row of a cluster that is missing from effects.
	noQuorum := most("group", perCluster, clusters.gauge(perCluster, "etcd_monitor_cluster_has_quorum")+" == 0")
	effects := firstOf(saying("effect", lost, noQuorum), knownClusters(), most("group", perCluster, clusters.of(rank)))

	return findingsTable("Top finding per cluster",
		"The root cause of each cluster's worst fault, or a remark if there is no fault. The cause is shown as critical if the fault is critical. Click a cluster to see all its findings.",
		"("+rows+")\n* on (cluster) group_left (effect) ("+effects+")",
		column{title: "Effect", label: "effect", words: says(lost, lost, "red"), width: 120}).size(24, 9)
}

func catalogueEntry(label string) *link {
	return &link{Title: "Evidence and first step", Type: "link", URL: catalogue + "#${__data.fields." + label + "}", Tags: []string{}, TargetBlank: true}
}

// findingsTable lists findings. The column related has their causes or their effects.
func findingsTable(title, description, query string, related column) *panel {
	open := to("Show this cluster", "etcd-monitor-cluster", "cluster").row()

	p := table(title, description+" Click a finding to open its entry in the catalogue.",
		[]column{
			{title: "Cluster", label: "cluster", link: &open, width: 130},
			{title: "Severity", label: "severity", words: findingWords, width: 120},
			{title: "Finding", label: "code", link: catalogueEntry("code"), width: 210},
			{title: "Member", label: "member", width: 130},
			related,
			{title: "Details", label: "reason", long: true},
		},
		column{query: query},
	).empty("this Prometheus has no metrics from the exporter")

	// The table itself can only sort by a column that it shows.
	order := transformation{"sortBy", map[string]any{"sort": []map[string]any{{"field": "Value"}}}}
	p.ID, p.Transformations = findingsID, append([]transformation{order}, p.Transformations...)
	return p
}

var findingWords = says("critical", "critical", "red", "warning", "warning", "orange", "unknown", "unknown", grey,
	"info", "info", "blue", "none", "none reported", "text")
