package config

import "time"

// serveKeys configure monitoring and logging.
var serveKeys = []key{
	{path: "monitoring", kind: kindSection, doc: "Intervals, probes and thresholds."},
	{path: "monitoring.health_check_interval", kind: kindDuration, def: "30s", check: durationWithin(time.Second, time.Hour), flag: "health-check-interval", precondition: requireAtMost("watch_interval"), doc: "How often to check each cluster. Scrapes count as checks."},
	{
		path: "monitoring.metrics_interval", kind: kindDuration, def: "10s", check: durationWithin(time.Second, time.Hour), flag: "metrics-interval",
		doc: "How often to add a point to each cluster's history, and how often at most to read the members' own metrics. " +
			"Latency probes are spread over this interval.",
	},
	{
		path: "monitoring.watch_interval", kind: kindDuration, derivedDefault: "`health_check_interval`", check: durationWithin(time.Second, time.Hour), precondition: requireAtMost("health_check_interval"),
		doc: "How often to check for leader and membership changes, which are recorded as events. " +
			"Only useful if shorter than `health_check_interval`.",
	},
	{
		path: "monitoring.collector_timeout", kind: kindDuration, def: "0s", check: durationWithin(0, time.Hour), flag: "collector.timeout", precondition: requireTrue("features.prometheus_export"),
		doc: "Maximum duration of a scrape, even if Prometheus's scrape timeout is longer. With 0s, only the scrape timeout applies.",
	},
	{
		path: "monitoring.hash_interval", kind: kindDuration, def: "5m", check: durationWithin(10*time.Second, 7*day), flag: "collector.hash.interval", precondition: requireCollector("hash"),
		doc: "How often the hash collector, if enabled, compares the members' data.",
	},
	{path: "monitoring.probe", kind: kindSection, precondition: requireTrue("enabled"), doc: "Latency probes."},
	{path: "monitoring.probe.enabled", kind: kindBool, def: "true", flag: "collector.probes", doc: "Measure read latency with probes."},
	{path: "monitoring.probe.samples", kind: kindInt, def: "0", check: within(0, 100), flag: "probe.samples", doc: "Number of samples of each probe (linearizable read, serializable read, write), per member and metrics interval; 0 means 10, or fewer if there are more than 200 members."},
	{
		path: "monitoring.probe.discovered", kind: kindBool, def: "true",
		doc: "Also probe members that are not listed as endpoints. " +
			"Disable this if every member has its own exporter, so that each member is probed only once.",
	},
	{path: "monitoring.probe.write", kind: kindBool, def: "false", flag: "probe.write", doc: "Also measure write latency. This writes one key with a lease to each cluster, `samples` times per metrics interval."},
	{path: "monitoring.probe.key_prefix", kind: kindText, def: "/etcd-monitor/probe", check: unreservedPrefix, flag: "probe.key-prefix", precondition: requireTrue("write"), doc: "Prefix of the key that write probes use."},
	{path: "monitoring.history", kind: kindSection, doc: "How much history to keep in memory."},
	{path: "monitoring.history.max_points", kind: kindInt, def: "1000", check: within(10, 100_000), doc: "Number of history points per cluster, one for each metrics interval."},
	{path: "monitoring.history.leader_changes", kind: kindInt, def: "100", check: within(1, 10_000), doc: "Number of leader and membership changes per cluster."},
	{
		path: "monitoring.history.alerts", kind: kindInt, def: "1000", check: within(1, 100_000), needsRestart: true,
		doc: "Number of alert state changes received from Alertmanager, across all clusters.",
	},
	{
		path: "monitoring.history.events", kind: kindInt, def: "1000", check: within(1, 100_000), needsRestart: true,
		doc: "Number of events, across all clusters.",
	},
	{path: "monitoring.watch", kind: kindSection, doc: "Key watches."},
	{
		path: "monitoring.watch.prefixes", kind: kindList, check: each(notEmpty),
		doc: "Key prefixes to watch in every cluster. Changes are recorded as events, which contain key names but never values. " +
			"The etcd user that etcd-monitor logs in as needs permission to read the keys.",
	},
	{
		path: "monitoring.exporter_group", kind: kindText, flag: "exporter-group", needsRestart: true,
		doc: "Exporters of one group, with the same endpoints and CA, mean the same cluster by `default`. One that is cut off or down " +
			"then does not page while another sees it. The chart sets this for each release.",
	},
	{
		path: "monitoring.thresholds", kind: kindSection,
		doc: "Thresholds for the bundled alerting rules, exported as `etcd_monitor_threshold`. " +
			"If you move a warning past the default of its critical threshold, or the reverse, that default moves with it, and the log says so.",
	},

	{path: "logging", kind: kindSection, doc: "Logging."},
	{path: "logging.level", kind: kindText, def: "info", check: oneOf("debug", "info", "warn", "error"), flag: "log.level", doc: "Log level: debug, info, warn or error. It does not apply to the audit log."},
	{path: "logging.format", kind: kindText, needsRestart: true, def: "logfmt", check: oneOf("logfmt", "json", "console"), flag: "log.format", doc: "Log format: logfmt, json or console (an alias of logfmt)."},
	{path: "logging.output", kind: kindText, needsRestart: true, def: "stderr", check: oneOf("stdout", "stderr", "file"), doc: "Log destination: stdout, stderr or file."},
	{path: "logging.file", kind: kindSection, precondition: requireValueIn("logging.output", "file"), doc: "Log file, for `output: file`."},
	{
		path: "logging.file.path", kind: kindText, needsRestart: true, def: "/var/log/etcd-monitor/app.log", check: notEmpty,
		doc: "Path to the log file. Missing directories are created. " +
			"Rotated files stay in the same directory, with a timestamp in their names.",
	},
	{path: "logging.file.max_size_mb", kind: kindInt, needsRestart: true, def: "100", check: within(1, 1<<20), doc: "Maximum size in MiB before the file is rotated."},
	{path: "logging.file.max_backups", kind: kindInt, needsRestart: true, def: "10", check: within(0, 10_000), doc: "Number of rotated files to keep; 0 for no limit."},
	{path: "logging.file.max_age_days", kind: kindInt, needsRestart: true, def: "30", check: within(0, 36_500), doc: "Days to keep rotated files; 0 for no limit."},
	{path: "logging.file.compress", kind: kindBool, needsRestart: true, def: "true", doc: "Compress rotated files."},
}
