package main

// apiServer returns the dashboard that shows etcd as the Kubernetes API server sees it. It queries the series
// recorded by the API server rules, because only they include the quota and have the same names in every
// Kubernetes release.
func apiServer() *dashboard {
	d := newDashboard("apiserver", "etcd / API server", "Shows etcd as the Kubernetes API server sees it, for managed control planes. It needs etcd-apiserver.rules.yml, and no exporter.")
	d.Time.From = "now-6h"
	d.chooseClusterOrJob("etcd_apiserver:scraped{")

	d.row("Database", apiServerDatabase()...)
	d.row("Resources", apiServerResources()...)
	d.row("Requests to etcd", apiServerRequests()...)
	return d
}

const (
	perStorage  = "cluster, storage"
	perResource = "cluster, resource"
	notRecorded = "not reported, or the rules are not loaded"
)

// recorded returns a query for a series recorded by the API server rules. If the series has no cluster label,
// its job is used as the cluster name.
func recorded(by, metric string) string { return recordedAt(by, metric, "") }

func recordedAt(by, metric, offset string) string {
	const jobs scope = `cluster="",job=~"$cluster"`
	return most("max", by, clusters.of(metric)+offset+" or "+jobAsCluster(jobs.of(metric)+offset))
}

// lastHourChange returns a query for the change in a recorded gauge over the last hour.
func lastHourChange(by, metric string) string {
	return recorded(by, metric) + "\n-\n" + recordedAt(by, metric, " offset 1h")
}

func apiServerDatabase() []*panel {
	const storage = "{{cluster}} {{storage}}"
	size, quota := recorded(perStorage, "etcd_apiserver:db_size_bytes"), recorded(perCluster, "etcd_apiserver:quota_bytes")
	alerts := clusters.gauge("severity, alertname, cluster, resource", "ALERTS", `origin="apiserver"`, `alertstate="firing"`)

	return []*panel{
		stat("Quota used", "The size of the database file as a fraction of the quota that is set in the rules. The API server does not report the real quota.",
			now(storage, size+"\n/ on (cluster) group_left\n"+quota+"\nor on (cluster)\n"+recorded(perCluster, "etcd_apiserver:scraped")+" * NaN")).
			unit("percentunit").colors("green", 0.8, "orange", 0.95, "red").runbooks("EtcdAPIServerDatabaseNearQuota").size(8, 7),
		firing("Firing alerts from the API server rules.", column{title: "Resource", label: "resource"},
			orNoneReported(alerts, recorded(perCluster, "etcd_apiserver:scraped"))).size(16, 7),
		graph("Database size", "The size of the file, free pages included. It shrinks only when the provider defragments it.",
			q(storage, size), q("{{cluster}} quota", quota)).
			unit("bytes").override("byFrameRefID", "B", dashed, unfilled).empty(notRecorded).runbooks("EtcdAPIServerDatabaseNearQuota").size(12, 8),
		graph("Database growth (1h)", "Change in the database size over the preceding hour.", q(storage, lastHourChange(perStorage, "etcd_apiserver:db_size_bytes"))).
			unit("bytes").empty("requires an hour of history").runbooks("EtcdAPIServerDatabaseFillingUp").size(12, 8),
	}
}

func apiServerResources() []*panel {
	top := func(query string) target { return q("{{cluster}} {{resource}}", "topk(10, "+positive(query)+")") }
	return []*panel{
		graph("Top resources by object count", "The ten resources with the most objects.", top(recorded(perResource, "etcd_apiserver:objects"))).
			unit("short").valued().empty(notRecorded).size(12, 8),
		graph("Top resources by growth (1h)", "The ten resources that have gained the most objects within the last hour.", top(lastHourChange(perResource, "etcd_apiserver:objects"))).
			unit("short").valued().empty("no resource has grown, or there is less than an hour of history").runbooks("EtcdAPIServerResourceGrowing").size(12, 8).detail(),
		graph("Top resources by size", "The ten largest resources, as the API server estimates them, without old revisions.", top(recorded(perResource, "etcd_apiserver:resource_size_bytes"))).
			unit("bytes").valued().empty("requires Kubernetes 1.34 or later").runbooks("EtcdAPIServerResourceLarge").size(12, 8).detail(),
		graph("Top resources by write rate", "The ten resources with the most successful create, update and delete requests. Each change stores the whole object again.",
			top(recorded(perResource, "etcd_apiserver:writes:rate5m"))).
			unit("reqps").valued().empty("either no write succeeded, or the rules are not loaded").size(12, 8),
	}
}

func apiServerRequests() []*panel {
	return []*panel{
		graph("Request latency p99", "How long the API server waits for etcd in requests for a single object, over five minutes. Dashed line: the alert threshold.",
			q("{{cluster}} {{operation}}", recorded("cluster, operation", "etcd_apiserver:request_duration_seconds:p99"))).
			unit("s").logarithmic().fixedLimits(1).empty(notRecorded).runbooks("EtcdAPIServerRequestsSlow").size(12, 8),
		graph("Write error rate", "The fraction of writes to etcd that fail, over five minutes. Before Kubernetes 1.28, the graph shows failed writes to the API server instead, including admission webhook failures. Dashed lines: the alert thresholds.",
			q("{{cluster}}", recorded(perCluster, "etcd_apiserver:write_errors:ratio_rate5m"))).
			unit("percentunit").fixedLimits(0.05, 0.5).empty(notRecorded).runbooks("EtcdAPIServerWritesFailing").size(12, 8),
	}
}
