package main

import (
	"cmp"
	"slices"
	"strings"
)

// Missing data must not look like good news or bad news. So good news is always a value that a query
// returns, and an empty panel or cell is grey.

const grey = "gray"

// empty adds a likely reason to the text of a panel without data.
func (p *panel) empty(reason string) *panel {
	p.FieldConfig.Defaults.NoValue = "No data: " + reason
	return p
}

// orMissing adds the words for a missing value. Grafana would give it the colour of the lowest threshold.
func orMissing(words []mapping, text string) []mapping {
	missing := mapping{"special", map[string]any{"match": "null+nan", "result": result{Text: text, Color: grey}}}
	return append(slices.Clone(words), missing)
}

// showMissing sets how a finished panel shows what is missing.
func (p *panel) showMissing() {
	switch f := &p.FieldConfig.Defaults; {
	case p.Type == "stat" || p.Type == "bargauge":
		f.NoValue = cmp.Or(f.NoValue, "unknown")
		f.Mappings = orMissing(f.Mappings, f.NoValue)
	case f.NoValue != "":
		// Grafana would repeat the text in each empty cell of a table, a legend or a tooltip.
		p.override("byRegexp", "/.*/", property{"noValue", ""})
	}
}

// knownClusters is 1 for each cluster, also while its exporter is gone: for the hour in which
// EtcdClusterNoLongerObserved may fire, and for as long as the rules miss that exporter.
func knownClusters() string {
	return most("group", perCluster, clusters.lately("etcd_monitor_cluster_up")+" or "+clusters.of("etcd_monitor:unobserved"))
}

// knownMembers is 1 for each member, and for the last members of a cluster whose exporter is gone.
func knownMembers() string {
	const metric = "etcd_monitor_member_configured"
	return most("group", perMember, members.of(metric)+" or "+members.lately(metric)+" unless on (cluster) "+clusters.of(metric))
}

func (s scope) lately(metric string) string { return "last_over_time(" + s.of(metric) + "[1h])" }

// unchecked selects the members of which it is unknown whether they respond.
func unchecked() string {
	return clusters.gauge(perMember, "etcd_monitor_member_configured") + " unless " + clusters.gauge(perMember, "etcd_monitor_member_up")
}

// firstOf returns for each cluster the results of the first query that has any.
func firstOf(queries ...string) string { return strings.Join(queries, "\nor on (cluster)\n") }

// eachCluster is like firstOf, with NaN for the other clusters. Without their tiles, a healthy cluster
// would seem to stand for all.
func eachCluster(queries ...string) string {
	return firstOf(append(queries, knownClusters()+" * NaN")...)
}

// eachMember is eachCluster for members.
func eachMember(query string) string { return query + "\nor\n" + knownMembers() + " * NaN" }

// count returns how many values meet a condition. It is 0 only if there are values.
func count(values, condition string) string {
	return "count(" + values + " " + condition + ")\nor\n0 * count(" + values + ")"
}

// countInFleet is like count, but is 0 only if each cluster has values.
func countInFleet(values, condition string) string {
	return count(values, condition) + "\nunless on () (" + knownClusters() + " unless on (cluster) " + values + ")"
}

// watchdog is 1 if Prometheus has the alerts of our rules, because this one always fires. It has a
// cluster only if that is an external label.
func watchdog() string {
	const name = `alertname="EtcdMonitorWatchdog"`
	return "group(" + noCluster.of("ALERTS", name) + " or " + clusters.of("ALERTS", name) + ")"
}

// saying gives the results of a query a fixed label, for a column of text. The text must not contain
// an apostrophe. Single quotes keep the JSON short.
func saying(label, text, query string) string {
	return "label_replace(" + query + ", '" + label + "', '" + text + "', '', '')"
}
