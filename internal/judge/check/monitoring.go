package check

// Monitoring groups the checks on etcd-monitor itself, its benchmarks and remedies, and the delivery of
// metrics to Prometheus.
const Monitoring Subject = "Monitoring"

var monitoring = subject{name: Monitoring, checks: []Check{
	monitorThrottled,
	ruleOnlyCheck("monitor_down", "EtcdMonitorDown", "An exporter is not responding."),
	ruleOnlyCheck("monitor_never_up", "EtcdMonitorNeverUp", "Prometheus has never reached an exporter."),
	ruleOnlyCheck("target_never_up", "EtcdServerTargetNeverUp", "Prometheus has never reached a member, or has no target for any."),
	ruleOnlyCheck("cluster_not_observed", "EtcdClusterNoLongerObserved", "A cluster is no longer monitored."),
	ruleOnlyCheck("labels_replaced", "EtcdMonitorLabelsReplaced", "Prometheus is overwriting the label that distinguishes an exporter's clusters."),
	ruleOnlyCheck("metrics_missing", "EtcdMetricsMissing", "Exporter metrics are missing, so some alerts cannot fire."),
	ruleOnlyCheck("server_metrics_missing", "EtcdServerMetricsMissing", "Member metrics are missing, so some alerts cannot fire."),
	ruleOnlyCheck("apiserver_metrics_missing", "EtcdAPIServerMetricsMissing", "API server metrics are missing, so some alerts cannot fire."),
	ruleOnlyCheck("warning_returned", "EtcdWarningReturned", "A warning that was muted when it ended is firing again."),
	ruleOnlyCheck("config_rejected", "EtcdMonitorConfigRejected", "An exporter has rejected its new configuration."),
	ruleOnlyCheck("collector_failed", "EtcdMonitorScrapeErrors", "A collector is failing."),
	ruleOnlyCheck("digest_failed", "EtcdMonitorScrapeErrors", "The exporter cannot read a member's metrics."),
	ruleOnlyCheck("scrape_slow", "EtcdMonitorScrapeSlow", "Checking a cluster is taking a long time."),
	ruleOnlyCheck("storage_failing", "EtcdMonitorStorageFailing", "An exporter cannot write its history."),
	ruleOnlyCheck("storage_dropping", "EtcdMonitorStorageDropping", "An exporter is losing history."),
	ruleOnlyCheck("storage_nearly_full", "EtcdMonitorStorageNearlyFull", "The disk that stores the history is nearly full."),
	ruleOnlyCheck("benchmark_slo_violated", "EtcdBenchmarkSLOViolated", "A benchmark has missed its objective."),
	ruleOnlyCheck("benchmark_failing", "EtcdBenchmarkFailing", "A scheduled benchmark is failing."),
	ruleOnlyCheck("benchmark_stale", "EtcdBenchmarkStale", "A benchmark has stopped running."),
	ruleOnlyCheck("benchmark_push_failing", "EtcdBenchmarkPushFailing", "The Pushgateway is rejecting benchmark results."),
	ruleOnlyCheck("remedy_proposed", "EtcdRemedyProposed", "A policy has proposed a remedy."),
	ruleOnlyCheck("remedy_failed", "EtcdRemedyFailed", "A remedy has failed."),
	ruleOnlyCheck("lock_left_behind", "EtcdLockLeftBehind", "An operation has held the lock for too long."),
	ruleOnlyCheck(CatchAllKind, CatchAll, "A finding without a dedicated alert persists."),
	ruleOnlyCheck("watchdog", "EtcdMonitorWatchdog", "This alert always fires, to show that alerts are being delivered."),
}}
