package main

import (
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

// catalogueURL is the URL of the page that documents every finding code.
const catalogueURL = docs.URL + "checks.md"

// The findings tables are sorted by query value. Faults use their rank, from 1 to 20, and these constants
// place the other rows after them.
const (
	unrankedSortKey   = 30
	unknownSortKey    = 40
	remarkSortOffset  = 50
	noFindingsSortKey = 100
)

// findingsPanelID is the panel ID of the findings tables. It lies outside the sequential IDs, so that users' links
// to the other panels stay valid.
const findingsPanelID = 1000

const findingRankMetric = "etcd_monitor_cluster_finding_rank"

// faultMatcher matches findings that are root causes or symptoms, as opposed to informational ones (status "remark").
const faultMatcher = `status!="remark"`

// fromConnectedExporters returns a selector for metric that ignores the series of an exporter that cannot
// reach a cluster while another exporter can. In that case, the problem lies with the exporter and not with
// the cluster.
func fromConnectedExporters(metric string, matchers ...string) string {
	return clusterScope.selector(metric, matchers...) + unlessExporterDisconnected()
}

func unlessExporterDisconnected() string {
	up := clusterScope.selector("etcd_monitor_cluster_up")
	return " unless on (cluster, job, instance) (" + up + " == 0 and on (cluster) " + up + " == 1)"
}

// rankedFindings returns a query for the findings, whose values sort them in the same order as etcd-monitor diagnose.
// If two exporters give different findings the same rank, the more severe finding comes first.
func rankedFindings() string {
	places := clusterScope.selector(findingRankMetric, faultMatcher, `severity="critical"`) +
		"\nor " + clusterScope.selector(findingRankMetric, faultMatcher, `severity="warning"`) + " + 0.1" +
		"\nor " + clusterScope.selector(findingRankMetric, faultMatcher) + " + 0.2" +
		"\nor " + clusterScope.selector(findingRankMetric) + " + " + strconv.Itoa(remarkSortOffset)

	return aggregate("min", "cluster, code, member, severity, cause, reason", "("+places+")"+unlessExporterDisconnected())
}

// unrankedFindings returns a query for all findings, without ranks or reasons. It also works with
// etcd-monitor 1.1, which exports neither.
func unrankedFindings() string {
	return aggregate("max", "cluster, code, member, severity", fromConnectedExporters("etcd_monitor_cluster_finding"))
}

// findingRow turns the results of query, whose values must be 1, into table rows with the given sort position and reason.
func findingRow(at int, reason, query string) string {
	return withLabel("reason", reason, strconv.Itoa(at)+" * ("+query+")")
}

// noFindingsRows returns a query for the table row that is shown for a cluster without findings. The findings
// may merely have been dropped by a metric filter. The row therefore says "none reported" only if other
// metrics also show a healthy cluster, and even then it is not green.
func noFindingsRows() string {
	well := clusterScope.gauge(perCluster, "etcd_monitor_cluster_has_quorum") + " == 1" +
		"\nand " + aggregate("min", perCluster, fromConnectedExporters("etcd_monitor_member_confirmed")) + " == 1" +
		"\nand " + aggregate("min", perCluster, fromConnectedExporters("etcd_monitor_member_up")) + " == 1" +
		"\nand " + clusterScope.alarms(perCluster) + " == 0" +
		"\nunless on (cluster) " + unrankedFindings()
	alerting := aggregate("group", perCluster, clusterScope.alerts(problemSeverities)) + " and " + clusterScope.gauge(perCluster, "etcd_monitor_cluster_up")

	return firstPerCluster(
		withLabel("severity", "unknown", findingRow(unknownSortKey, "Alerts are firing, but Prometheus has no finding that explains them. Run etcd-monitor diagnose.", alerting)),
		withLabel("severity", "none", findingRow(noFindingsSortKey, "There is a quorum, and all members are responding.", well)),
		withLabel("severity", "unknown", findingRow(unknownSortKey, "The exporter is down or too old, or its metrics are filtered.", knownClusters())))
}

func clusterFindingsTable() *panel {
	rows := firstPerCluster("bottomk by (cluster, code, member, severity) (1, "+rankedFindings()+")",
		findingRow(unrankedSortKey, "The order is unknown: the exporter is too old, or its metrics are filtered.", unrankedFindings()),
		noFindingsRows())

	return findingsTable("Findings", "Current findings, at most 20 per cluster: the root cause first, then its symptoms, then remarks.",
		rows, column{title: "Caused by", label: "cause", link: catalogueLink("cause"), width: 180}).size(24, 6)
}

// topFindingsTable returns the table of each cluster's top finding. The table omits symptoms, so an Effect
// column shows whether the root cause, such as a member being down, has led to a loss of quorum.
func topFindingsTable() *panel {
	const lost = "quorum lost"
	first := "bottomk by (cluster) (1, " + rankedFindings() + ")"
	critical := aggregate("group", perCluster, fromConnectedExporters(findingRankMetric, faultMatcher, `severity="critical"`))
	rows := firstPerCluster(withLabel("severity", "critical", "floor("+first+") and on (cluster) "+critical), first, noFindingsRows())

	// The effects query must cover every cluster, or the join would drop that cluster's row.
	noQuorum := aggregate("group", perCluster, clusterScope.gauge(perCluster, "etcd_monitor_cluster_has_quorum")+" == 0")
	effects := firstPerCluster(withLabel("effect", lost, noQuorum), knownClusters(), aggregate("group", perCluster, clusterScope.selector(findingRankMetric)))

	return findingsTable("Top finding per cluster",
		"The root cause of each cluster's worst fault, or a remark if there is no fault. The cause is shown as critical if the fault is critical. Click a cluster to see all its findings.",
		"("+rows+")\n* on (cluster) group_left (effect) ("+effects+")",
		column{title: "Effect", label: "effect", mappings: mapValues(lost, lost, "red"), width: 120}).size(24, 9)
}

func catalogueLink(label string) *link {
	return &link{Title: "Evidence and first step", Type: "link", URL: catalogueURL + "#${__data.fields." + label + "}", Tags: []string{}, TargetBlank: true}
}

// findingsTable returns a table of findings. The related column shows either their causes or their effects.
func findingsTable(title, description, query string, related column) *panel {
	open := dashboardLink("Show this cluster", "etcd-monitor-cluster", "cluster").forTableCell()

	p := table(title, description+" Click a finding to open its entry in the catalogue.",
		[]column{
			{title: "Cluster", label: "cluster", link: &open, width: 130},
			{title: "Severity", label: "severity", mappings: findingMappings, width: 120},
			{title: "Finding", label: "code", link: catalogueLink("code"), width: 210},
			{title: "Member", label: "member", width: 130},
			related,
			{title: "Details", label: "reason", wrapText: true},
		},
		column{query: query},
	).noDataHint("this Prometheus has no metrics from the exporter")

	// Sort with a transformation, because a table panel can sort only by a visible column.
	order := transformation{"sortBy", map[string]any{"sort": []map[string]any{{"field": "Value"}}}}
	p.ID, p.Transformations = findingsPanelID, append([]transformation{order}, p.Transformations...)
	return p
}

var findingMappings = mapValues("critical", "critical", "red", "warning", "warning", "orange", "unknown", "unknown", grey,
	"info", "info", "blue", "none", "none reported", "text")
