package main

import (
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

// catalogue is the URL of the page that documents every finding code.
const catalogue = docs.URL + "checks.md"

// The findings tables are sorted by query value. Faults use their rank, from 1 to 20, and these constants
// place the other rows after them.
const (
	unrankedAt = 30
	unknownAt  = 40
	remarksAt  = 50
	nothingAt  = 100
)

// findingsID is the panel ID of the findings tables. It lies outside the sequential IDs, so that users' links
// to the other panels stay valid.
const findingsID = 1000

const rank = "etcd_monitor_cluster_finding_rank"

// fault matches findings that are root causes or symptoms, as opposed to remarks.
const fault = `status!="remark"`

// ofWitnesses returns a selector for metric that ignores an exporter if it cannot reach a cluster that
// another exporter can. In that case, the problem lies with the exporter and not with the cluster.
func ofWitnesses(metric string, matchers ...string) string {
	return clusters.of(metric, matchers...) + exceptCutOff()
}

func exceptCutOff() string {
	up := clusters.of("etcd_monitor_cluster_up")
	return " unless on (cluster, job, instance) (" + up + " == 0 and on (cluster) " + up + " == 1)"
}

// ranked returns a query for the findings, whose values sort them in the same order as etcd-monitor diagnose.
// If two exporters give different findings the same rank, the more severe finding comes first.
func ranked() string {
	places := clusters.of(rank, fault, `severity="critical"`) +
		"\nor " + clusters.of(rank, fault, `severity="warning"`) + " + 0.1" +
		"\nor " + clusters.of(rank, fault) + " + 0.2" +
		"\nor " + clusters.of(rank) + " + " + strconv.Itoa(remarksAt)

	return most("min", "cluster, code, member, severity, cause, reason", "("+places+")"+exceptCutOff())
}

// unranked returns a query for all findings, without ranks or reasons. It also covers etcd-monitor 1.1.
func unranked() string {
	return most("max", "cluster, code, member, severity", ofWitnesses("etcd_monitor_cluster_finding"))
}

// placed turns the results of query, whose values must be 1, into table rows with the given sort position and reason.
func placed(at int, reason, query string) string {
	return saying("reason", reason, strconv.Itoa(at)+" * ("+query+")")
}

// withoutFindings returns a query for the fallback row of each cluster that has no findings. A metric filter
// that drops the findings looks the same as having none, so "none reported" is not green, and appears only if
// other metrics also show a healthy cluster.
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

// firstFindings returns the table of each cluster's top finding. The table omits symptoms, so an Effect
// column shows whether the root cause, such as a member being down, has led to a loss of quorum.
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

// findingsTable returns a table of findings. The related column shows either their causes or their effects.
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

	// Sort with a transformation, because a table panel can sort only by a visible column.
	order := transformation{"sortBy", map[string]any{"sort": []map[string]any{{"field": "Value"}}}}
	p.ID, p.Transformations = findingsID, append([]transformation{order}, p.Transformations...)
	return p
}

var findingWords = says("critical", "critical", "red", "warning", "warning", "orange", "unknown", "unknown", grey,
	"info", "info", "blue", "none", "none reported", "text")
