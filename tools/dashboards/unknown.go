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
	case f.NoValue != "":
		// Without this override, Grafana would repeat the "No data" message in every empty cell of a table,
		// legend or tooltip.
		p.override("byRegexp", "/.*/", property{"noValue", ""})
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

// firstPerCluster combines queries so that each cluster gets the results of the first query that has any for it.
func firstPerCluster(queries ...string) string { return strings.Join(queries, "\nor on (cluster)\n") }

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

// withLabel adds a label with a fixed text to the results of query, for display in a text column. The text must
// not contain an apostrophe, because it is put in single quotes to keep the JSON short.
func withLabel(label, text, query string) string {
	return "label_replace(" + query + ", '" + label + "', '" + text + "', '', '')"
}
