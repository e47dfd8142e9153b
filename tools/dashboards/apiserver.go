package main

// apiServer returns the dashboard that shows etcd as the Kubernetes API server sees it. It queries the series
// recorded by the API server rules, because only they include the quota and have the same names in every
// Kubernetes release.
func apiServer() *dashboard {
	d := newDashboard("apiserver", "etcd / API server", "Shows etcd as the Kubernetes API server sees it, for managed control planes. It needs etcd-apiserver.rules.yml, and no exporter.")
	d.Time.From = "now-6h"
	d.addClusterOrJobVariable("etcd_apiserver:scraped{")

	d.row("Database", apiServerDatabase()...)
	d.row("Resources", apiServerResources()...)
	d.row("Requests to etcd", apiServerRequests()...)
	return d
}

const (
	perStorage      = "cluster, storage"
	perResource     = "cluster, resource"
	notRecordedHint = "not reported, or the rules are not loaded"

	jobAsClusterScope scope = `cluster="",job=~"$cluster"`
)

// recordedValue returns a query for a series recorded by the API server rules. If the series has no cluster label,
// its job is used as the cluster name.
func recordedValue(by, metric string) string { return recordedValueAt(by, metric, "") }

func recordedValueAt(by, metric, offset string) string {
	return aggregate("max", by, clusterScope.selector(metric)+offset+" or "+jobAsCluster(jobAsClusterScope.selector(metric)+offset))
}

// lastHourChange returns a query for the change in a recorded gauge over the last hour.
func lastHourChange(by, metric string) string {
	return recordedValue(by, metric) + "\n-\n" + recordedValueAt(by, metric, " offset 1h")
}

func apiServerDatabase() []*panel {
	const storage = "{{cluster}} {{storage}}"
	size, quota := recordedValue(perStorage, "etcd_apiserver:db_size_bytes"), recordedValue(perCluster, "etcd_apiserver:quota_bytes")
	alerts := clusterScope.gauge("severity, alertname, cluster, resource", "ALERTS", `origin="apiserver"`, `alertstate="firing"`)
	const scraped = "etcd_apiserver:scraped"
	known := aggregate("group", perCluster, clusterScope.lastSeen(scraped)+" or "+jobAsCluster(jobAsClusterScope.lastSeen(scraped)))

	return []*panel{
		stat("Quota used", "The size of the database file as a fraction of the quota that is set in the rules. The API server does not report the real quota.",
			instantQuery(storage, size+"\n/ on (cluster) group_left\n"+quota+"\nor on (cluster)\n"+known+" * NaN")).
			unit("percentunit").colors("green", 0.8, "orange", 0.95, "red").linkRunbooks("EtcdAPIServerDatabaseNearQuota").size(8, 7),
		firingAlertsTable("Firing alerts from the API server rules.", column{title: "Resource", label: "resource"},
			orNoneReported(alerts, recordedValue(perCluster, scraped))).size(16, 7),
		graph("Database size", "The size of the file, free pages included. It shrinks only when the provider defragments it.",
			rangeQuery(storage, size), rangeQuery("{{cluster}} quota", quota)).
			unit("bytes").override("byFrameRefID", "B", dashed, unfilled).noDataHint(notRecordedHint).linkRunbooks("EtcdAPIServerDatabaseNearQuota").size(12, 8),
		graph("Database growth (1h)", "Change in the database size over the preceding hour.", rangeQuery(storage, lastHourChange(perStorage, "etcd_apiserver:db_size_bytes"))).
			unit("bytes").noDataHint("requires an hour of history").linkRunbooks("EtcdAPIServerDatabaseFillingUp").size(12, 8),
	}
}

func apiServerResources() []*panel {
	top := func(query string) target {
		return rangeQuery("{{cluster}} {{resource}}", "topk(10, "+positive(query)+")")
	}
	return []*panel{
		graph("Top resources by object count", "The ten resources with the most objects.", top(recordedValue(perResource, "etcd_apiserver:objects"))).
			unit("short").legendValues().noDataHint(notRecordedHint).size(12, 8),
		graph("Top resources by growth (1h)", "The ten resources that have gained the most objects within the last hour.", top(lastHourChange(perResource, "etcd_apiserver:objects"))).
			unit("short").legendValues().noDataHint("no resource has grown, or there is less than an hour of history").linkRunbooks("EtcdAPIServerResourceGrowing").size(12, 8).inDetailsRow(),
		graph("Top resources by size", "The ten largest resources, as the API server estimates them, without old revisions.", top(recordedValue(perResource, "etcd_apiserver:resource_size_bytes"))).
			unit("bytes").legendValues().noDataHint("requires Kubernetes 1.34 or later").linkRunbooks("EtcdAPIServerResourceLarge").size(12, 8).inDetailsRow(),
		graph("Top resources by write rate", "The ten resources with the most successful create, update and delete requests. Each change stores the whole object again.",
			top(recordedValue(perResource, "etcd_apiserver:writes:rate5m"))).
			unit("reqps").legendValues().noDataHint("either no write succeeded, or the rules are not loaded").size(12, 8),
	}
}

func apiServerRequests() []*panel {
	return []*panel{
		graph("Request latency p99", "How long the API server waits for etcd in requests for a single object, over five minutes. Dashed line: the alert threshold.",
			rangeQuery("{{cluster}} {{operation}}", recordedValue("cluster, operation", "etcd_apiserver:request_duration_seconds:p99"))).
			unit("s").logarithmic().fixedThresholdLines(1).noDataHint(notRecordedHint).linkRunbooks("EtcdAPIServerRequestsSlow").size(12, 8),
		graph("Write error rate", "The fraction of writes to etcd that fail, over five minutes. Before Kubernetes 1.28, the graph shows failed writes to the API server instead, including admission webhook failures. Dashed lines: the alert thresholds.",
			rangeQuery("{{cluster}}", recordedValue(perCluster, "etcd_apiserver:write_errors:ratio_rate5m"))).
			unit("percentunit").fixedThresholdLines(0.05, 0.5).noDataHint(notRecordedHint).linkRunbooks("EtcdAPIServerWritesFailing").size(12, 8),
	}
}
