package check

// Monitoring groups the checks on etcd-monitor itself, its benchmarks and remedies, and the delivery of
// metrics to Prometheus.
const Monitoring Subject = "Monitoring"

var monitoring = subject{name: Monitoring, checks: []Check{
	monitorThrottled,
	byRule("monitor_down", "EtcdMonitorDown", "An exporter is not responding."),
	byRule("monitor_never_up", "EtcdMonitorNeverUp", "Prometheus has never reached an exporter."),
	byRule("target_never_up", "EtcdServerTargetNeverUp", "Prometheus has never reached a member."),
	byRule("cluster_not_observed", "EtcdClusterNoLongerObserved", "A cluster is no longer monitored."),
	byRule("labels_replaced", "EtcdMonitorLabelsReplaced", "Prometheus is overwriting the label that distinguishes an exporter's clusters."),
	byRule("metrics_missing", "EtcdMetricsMissing", "Exporter metrics are missing, so some alerts cannot fire."),
	byRule("server_metrics_missing", "EtcdServerMetricsMissing", "Member metrics are missing, so some alerts cannot fire."),
	byRule("apiserver_metrics_missing", "EtcdAPIServerMetricsMissing", "API server metrics are missing, so some alerts cannot fire."),
	byRule("warning_returned", "EtcdWarningReturned", "A warning that was muted when it ended is firing again."),
	byRule("config_rejected", "EtcdMonitorConfigRejected", "An exporter has rejected its new configuration."),
	byRule("collector_failed", "EtcdMonitorScrapeErrors", "A collector is failing."),
	byRule("digest_failed", "EtcdMonitorScrapeErrors", "The exporter cannot read a member's metrics."),
	byRule("scrape_slow", "EtcdMonitorScrapeSlow", "Checking a cluster is taking a long time."),
	byRule("storage_failing", "EtcdMonitorStorageFailing", "An exporter cannot write its history."),
	byRule("storage_dropping", "EtcdMonitorStorageDropping", "An exporter is losing history."),
	byRule("storage_nearly_full", "EtcdMonitorStorageNearlyFull", "The disk that stores the history is nearly full."),
	byRule("benchmark_slo_violated", "EtcdBenchmarkSLOViolated", "A benchmark has missed its objective."),
	byRule("benchmark_failing", "EtcdBenchmarkFailing", "A scheduled benchmark is failing."),
	byRule("benchmark_stale", "EtcdBenchmarkStale", "A benchmark has stopped running."),
	byRule("benchmark_push_failing", "EtcdBenchmarkPushFailing", "The Pushgateway is rejecting benchmark results."),
	byRule("remedy_proposed", "EtcdRemedyProposed", "A policy has proposed a remedy."),
	byRule("remedy_failed", "EtcdRemedyFailed", "A remedy has failed."),
	byRule("lock_left_behind", "EtcdLockLeftBehind", "An operation has held the lock for too long."),
	byRule(CatchAllKind, CatchAll, "A finding without a dedicated alert has lasted for ten minutes."),
	byRule("watchdog", "EtcdMonitorWatchdog", "This alert always fires, to show that alerts are being delivered."),
}}
