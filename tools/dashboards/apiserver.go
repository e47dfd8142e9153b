package main

// apiServer shows etcd as the API server of Kubernetes sees it. It reads what the rules for API
// servers record, because only they have the quota, and the same names for every release.
func apiServer() *dashboard {
	d := newDashboard("apiserver", "etcd / API server", "Shows etcd as the API server of Kubernetes sees it, for managed control planes. It needs etcd-apiserver.rules.yml, and no exporter.")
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

// recorded reads a series of the rules. It has a job instead of a cluster if their input has no cluster.
func recorded(by, metric string) string { return recordedAt(by, metric, "") }

func recordedAt(by, metric, offset string) string {
	const jobs scope = `cluster="",job=~"$cluster"`
	return most("max", by, clusters.of(metric)+offset+" or "+jobAsCluster(jobs.of(metric)+offset))
}

// lastHourChange is the difference of a gauge to its value an hour ago.
func lastHourChange(by, metric string) string {
	return recorded(by, metric) + "\n-\n" + recordedAt(by, metric, " offset 1h")
}

func apiServerDatabase() []*panel {
	const storage = "{{cluster}} {{storage}}"
	size, quota := recorded(perStorage, "etcd_apiserver:db_size_bytes"), recorded(perCluster, "etcd_apiserver:quota_bytes")
	return []*panel{
		stat("Quota used", "The size of the database file as a fraction of the quota that is set in the rules. The API server does not report the real quota.",
			now(storage, size+"\n/ on (cluster) group_left\n"+quota+"\nor on (cluster)\n"+recorded(perCluster, "etcd_apiserver:scraped")+" * NaN")).
			unit("percentunit").colors("green", 0.8, "orange", 0.95, "red").runbooks("EtcdAPIServerDatabaseNearQuota").size(8, 7),
		firing("Firing alerts of the rules for API servers.", column{title: "Resource", label: "resource"},
			clusters.gauge("severity, alertname, cluster, resource", "ALERTS", `origin="apiserver"`, `alertstate="firing"`)).size(16, 7),
		graph("Database size", "The size of the file, free pages included. It shrinks only when the provider defragments it.",
			q(storage, size), q("{{cluster}} quota", quota)).
			unit("bytes").override("byFrameRefID", "B", dashed, unfilled).empty(notRecorded).runbooks("EtcdAPIServerDatabaseNearQuota").size(12, 8),
		graph("Growth, 1h", "The change of the size within the last hour.", q(storage, lastHourChange(perStorage, "etcd_apiserver:db_size_bytes"))).
			unit("bytes").empty("needs the size of an hour ago").runbooks("EtcdAPIServerDatabaseFillingUp").size(12, 8),
	}
}

func apiServerResources() []*panel {
	top := func(query string) target { return q("{{cluster}} {{resource}}", "topk(10, "+positive(query)+")") }
	return []*panel{
		graph("Most objects", "The ten resources with the most objects.", top(recorded(perResource, "etcd_apiserver:objects"))).
			unit("short").valued().empty(notRecorded).size(12, 8),
		graph("Growing most, 1h", "The ten resources that have gained the most objects within the last hour.", top(lastHourChange(perResource, "etcd_apiserver:objects"))).
			unit("short").valued().empty("either none has grown, or the counts of an hour ago are unknown").runbooks("EtcdAPIServerResourceGrowing").size(12, 8),
		graph("Largest", "The ten largest resources, as the API server estimates them, without old revisions.", top(recorded(perResource, "etcd_apiserver:resource_size_bytes"))).
			unit("bytes").valued().empty("needs Kubernetes 1.34 or later").runbooks("EtcdAPIServerResourceLarge").size(12, 8),
		graph("Written most", "The ten resources with the most successful requests that create, change or delete. Each change stores the whole object again.",
			top(recorded(perResource, "etcd_apiserver:writes:rate5m"))).
			unit("reqps").valued().empty("either no write succeeded, or the rules are not loaded").size(12, 8),
	}
}

func apiServerRequests() []*panel {
	return []*panel{
		graph("Latency, p99", "How long the API server waits for etcd in requests for a single object, over five minutes.",
			q("{{cluster}} {{operation}}", recorded("cluster, operation", "etcd_apiserver:request_duration_seconds:p99"))).
			unit("s").logarithmic().fixedLimits(1).empty(notRecorded).runbooks("EtcdAPIServerRequestsSlow").size(12, 8),
		graph("Failed writes", "The fraction of writes to etcd that fail, over five minutes. Before Kubernetes 1.28, it is that of writes to the API server, and includes failures of admission webhooks.",
			q("{{cluster}}", recorded(perCluster, "etcd_apiserver:write_errors:ratio_rate5m"))).
			unit("percentunit").fixedLimits(0.05, 0.5).empty(notRecorded).runbooks("EtcdAPIServerWritesFailing").size(12, 8),
	}
}
