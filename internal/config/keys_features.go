package config

// featureKeys enable or disable entire features.
var featureKeys = []key{
	{path: "features", kind: kindSection, doc: "Feature switches."},
	{path: "features.multi_cluster", kind: kindWord, def: "auto", check: oneOf("auto", "true", "false"), doc: "If false, a configuration with more than one cluster is rejected."},
	{path: "features.backup_monitoring", kind: kindBool, def: "true", doc: "Monitor the age of backups and whether they can be restored, for clusters that have `backups`."},
	{
		path: "features.audit_logs", kind: kindBool, def: "true", needsRestart: true,
		doc: "Log who changed what, and which requests were rejected. `/api/v1/audit` provides this information regardless of this setting.",
	},
	{path: "features.prometheus_export", kind: kindBool, def: "true", needsRestart: true, doc: "Serve the Prometheus endpoints `/metrics`, `/probe`, `/sd` and `/proxy`. If false, they return 404 with an explanation."},
	{path: "features.grafana_dashboards", kind: kindBool, needsRestart: true, def: "true", doc: "Serve the Grafana dashboards at /dashboards/."},
}
