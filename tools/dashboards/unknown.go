package main

import (
	"cmp"
	"slices"
	"strings"
)

// Missing data must not look like either a healthy or a failed state. A healthy state is therefore always a
// value that a query returns, and an empty panel or cell is grey.

const grey = "gray"

// noDataHint sets the panel's "No data" message, followed by the likely reason.
func (p *panel) noDataHint(reason string) *panel {
	p.FieldConfig.Defaults.NoValue = "No data: " + reason
	return p
}

// withMissingMapping adds a value mapping that shows null and NaN as grey text. Grafana would otherwise use the colour
// of the lowest threshold.
func withMissingMapping(words []mapping, text string) []mapping {
	missing := mapping{"special", map[string]any{"match": "null+nan", "result": mappingResult{Text: text, Color: grey}}}
	return append(slices.Clone(words), missing)
}

// showMissing configures how the panel displays missing data. It must be called after the panel's other
// settings are complete.
func (p *panel) showMissing() {
	switch f := &p.FieldConfig.Defaults; {
	case p.Type == "stat" || p.Type == "bargauge":
		f.NoValue = cmp.Or(f.NoValue, "unknown")
		f.Mappings = withMissingMapping(f.Mappings, f.NoValue)
	case f.NoValue == "":
	case p.Type == "table":
		// Without this override, Grafana would repeat the "No data" message in every empty cell.
		p.override("byRegexp", "/.*/", property{"noValue", ""})
	default:
		// The same goes for legends and tooltips. A graph fills its gaps with this text if it reads as a number,
		// and an empty text reads as 0.
		p.override("byRegexp", "/.*/", property{"noValue", "–"})
	}
}

// knownClusters returns a query that is 1 for each cluster, even after its exporter has disappeared. Such a
// cluster remains in the result for one hour, during which EtcdClusterNoLongerObserved may fire, and for as
// long as the recording rule etcd_monitor:unobserved lists it.
func knownClusters() string {
	return aggregate("group", perCluster, clusterScope.lastSeen("etcd_monitor_cluster_up")+" or "+clusterScope.selector("etcd_monitor:unobserved"))
}

// knownMembers returns a query that is 1 for each member, including the last known members of a cluster whose
// exporter has disappeared.
func knownMembers() string {
	const metric = "etcd_monitor_member_configured"
	return aggregate("group", perMember, memberScope.selector(metric)+" or "+memberScope.lastSeen(metric)+" unless on (cluster) "+clusterScope.selector(metric))
}

func (s scope) lastSeen(metric string) string {
	return "last_over_time(" + s.selector(metric) + "[1h])"
}

// membersInUnknownState returns a query for the configured members whose up or down state is unknown.
func membersInUnknownState() string {
	return clusterScope.gauge(perMember, "etcd_monitor_member_configured") + " unless " + clusterScope.gauge(perMember, "etcd_monitor_member_up")
}

// unobservedClusters returns a query for the known clusters whose exporter has disappeared.
func unobservedClusters() string {
	return "(" + knownClusters() + " unless " + clusterScope.gauge(perCluster, "etcd_monitor_cluster_up") + ")"
}

// A member has statusMetric while it responds, and digestMetric while its own metrics can be read.
const statusMetric, digestMetric = "etcd_monitor_member_db_size_bytes", "etcd_monitor_member_proposals_pending"

// lostMembers returns a query for the members that had metric within the last hour, but lack it now.
// A member that never has it, as without the digest collector, leaves no gap in a figure.
func (s scope) lostMembers(metric string) string {
	return s.lastSeen(metric) + " unless on (cluster, member) " + s.selector(metric)
}

// incompleteClusters returns a query that is 1 for each cluster with a lost member that has not been removed.
func (s scope) incompleteClusters(metric string) string {
	return aggregate("group", perCluster, s.lostMembers(metric)+" and on (cluster, member) "+s.selector("etcd_monitor_member_configured"))
}

// combinesMembers is for a panel that shows the worst or the sum of the members that have metric.
func (p *panel) combinesMembers(s scope, metric string) *panel {
	if p.Type == "stat" {
		// A lone tile would hide its name, and a tile outlasts its exporter.
		return p.showSeriesNames().markIncomplete(s.incompleteClusters(metric), knownClusters())
	}
	return p.markIncomplete(s.incompleteClusters(metric), aggregate("group", perCluster, clusterScope.selector("etcd_monitor_cluster_up")))
}

const incompleteNote = "(some members unknown)"

// withIncompleteLabel adds incompleteNote to the results for incomplete clusters. all must be 1 for every cluster.
func withIncompleteLabel(query, incomplete, all string) string {
	return "(" + query + ")\n* on (cluster) group_left (incomplete) (" + withLabel("incomplete", incompleteNote, incomplete) + " or on (cluster) " + all + ")"
}

// markIncomplete renames the series of incomplete clusters, because they improve when the worst member drops
// out. Hiding them would leave the panel empty during an incident.
func (p *panel) markIncomplete(incomplete, all string) *panel {
	for i, t := range p.Targets {
		if strings.Contains(t.LegendFormat, "{{cluster}}") {
			p.Targets[i].Expr = withIncompleteLabel(t.Expr, incomplete, all)
			p.Targets[i].LegendFormat += " {{incomplete}}"
		}
	}
	return p
}

// firstPerCluster combines queries so that each cluster gets the results of the first query that has any for it.
func firstPerCluster(queries ...string) string { return strings.Join(queries, "\nor on (cluster) ") }

// orNaNPerCluster is like firstPerCluster, but adds NaN for known clusters without a result. Otherwise their tiles would
// vanish, and one healthy cluster could appear to represent them all.
func orNaNPerCluster(queries ...string) string {
	return firstPerCluster(append(queries, knownClusters()+" * NaN")...)
}

// orNaNPerMember extends query with NaN for each known member that has no result.
func orNaNPerMember(query string) string { return query + "\nor\n" + knownMembers() + " * NaN" }

// countMatching returns a query for the number of values that meet condition. If there are no values at all, the
// query has no result instead of 0.
func countMatching(values, condition string) string {
	return "count(" + values + " " + condition + ")\nor\n0 * count(" + values + ")"
}

// countInFleet is like countMatching, but has no result instead of 0 if any known cluster is missing from values.
func countInFleet(values, condition string) string {
	return countMatching(values, condition) + "\nunless on () (" + knownClusters() + " unless on (cluster) " + values + ")"
}

// watchdogQuery returns a query that is 1 if the ALERTS series of the bundled rules are available in Prometheus.
// It looks for EtcdMonitorWatchdog, which always fires. That alert has a cluster label only if cluster is an
// external label, so the query accepts both forms.
func watchdogQuery() string {
	const name = `alertname="EtcdMonitorWatchdog"`
	return "group(" + noCluster.selector("ALERTS", name) + " or " + clusterScope.selector("ALERTS", name) + ")"
}

// alertsAreCurrent is like watchdogQuery, but has no result while an exporter is missing, whose warnings then end.
func alertsAreCurrent() string {
	return "(" + watchdogQuery() + " unless on () " + unobservedClusters() + ")"
}

// withLabel adds a label with a fixed text to the results of query, for display in a text column. The text must
// not contain an apostrophe, because it is put in single quotes to keep the JSON short.
func withLabel(label, text, query string) string {
	return "label_replace(" + query + ", '" + label + "', '" + text + "', '', '')"
}
