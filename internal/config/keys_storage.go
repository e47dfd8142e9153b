package config

import "time"

// storageKeys configure persistent history.
var storageKeys = []key{
	{
		path: "storage", kind: kindSection,
		doc: "Persistent history, stored in a file or in PostgreSQL, or read from Prometheus. " +
			"See [History](api.md#history) for which one to choose.",
	},
	{path: "storage.path", kind: kindFile, flag: "storage.path", needsRestart: true, doc: "SQLite database file for the history. It is created if it does not exist."},
	{path: "storage.enabled", kind: kindBool, def: "false", needsRestart: true, doc: "Keep history in PostgreSQL."},
	{
		path: "storage.type", kind: kindText, def: "postgresql", check: oneOf("postgresql", "timescaledb"), needsRestart: true, precondition: unlessSetInFile("storage.enabled", requireTrue("storage.enabled")),
		doc: "`postgresql` uses the TimescaleDB extension if the database has it; `timescaledb` requires it.",
	},
	{path: "storage.postgresql", kind: kindSection, precondition: unlessSetInFile("storage.enabled", requireTrue("storage.enabled")), doc: "Connection to the database."},
	{path: "storage.postgresql.host", kind: kindText, def: "localhost", check: notEmpty, needsRestart: true, precondition: requireUnset("dsn_file"), doc: "Host name, or the directory of a Unix socket."},
	{path: "storage.postgresql.port", kind: kindInt, def: "5432", check: within(1, 65535), needsRestart: true, precondition: requireUnset("dsn_file"), doc: "Port."},
	{path: "storage.postgresql.database", kind: kindText, def: "etcd_monitor", check: notEmpty, needsRestart: true, precondition: requireUnset("dsn_file"), doc: "Name of the database. The user must be allowed to create tables in it."},
	{path: "storage.postgresql.user", kind: kindText, def: "etcd_monitor", check: notEmpty, needsRestart: true, precondition: requireUnset("dsn_file"), doc: "User name."},
	{path: "storage.postgresql.password", kind: kindSecret, needsRestart: true, precondition: requireUnset("dsn_file"), doc: "Password."},
	{
		path: "storage.postgresql.password_file", kind: kindFile, needsRestart: true,
		doc: "File containing the password, instead of `password`. It is read again for each connection.",
	},
	{path: "storage.postgresql.ssl_mode", kind: kindText, def: "prefer", check: oneOf("disable", "allow", "prefer", "require", "verify-ca", "verify-full"), needsRestart: true, precondition: requireUnset("dsn_file"), doc: "TLS mode: disable, allow, prefer, require, verify-ca or verify-full."},
	{
		path: "storage.postgresql.ssl_root_cert", kind: kindFile, needsRestart: true, precondition: requireAll(requireUnset("dsn_file"), requireValueIn("ssl_mode", "require", "verify-ca", "verify-full")),
		doc: "File containing the CA certificates used to verify the server.",
	},
	{
		path: "storage.postgresql.dsn_file", kind: kindFile, needsRestart: true,
		doc: "File containing a connection string, instead of the other keys in this section.",
	},
	{path: "storage.postgresql.max_connections", kind: kindInt, def: "10", check: within(1, 1000), needsRestart: true, doc: "Maximum number of connections."},
	{
		path: "storage.prometheus", kind: kindSection, precondition: requireAnyOf("url"),
		doc: "Prometheus, Thanos, Mimir or VictoriaMetrics server to read past measurements from. " +
			"Measurements are then not stored anywhere else.",
	},
	{path: "storage.prometheus.url", kind: kindText, check: checkWebURL, flag: "storage.prometheus-url", needsRestart: true, doc: "URL of the Prometheus API, without `/api/v1`. This Prometheus must scrape this exporter."},
	{path: "storage.prometheus.tenant", kind: kindText, needsRestart: true, doc: "Tenant, sent as `X-Scope-OrgID`."},
	{path: "storage.prometheus.username", kind: kindText, needsRestart: true, doc: "User name for basic authentication."},
	{
		path: "storage.prometheus.password_file", kind: kindFile, needsRestart: true,
		doc: "File containing the password. Like the other files, it is read again when it is needed.",
	},
	{
		path: "storage.prometheus.token_file", kind: kindFile, needsRestart: true,
		doc: "File containing a bearer token, instead of user name and password.",
	},
	{
		path: "storage.prometheus.ca_file", kind: kindFile, needsRestart: true, precondition: requireSchemeNot("url", "http"),
		doc: "File containing the CA certificates used to verify the server.",
	},
	{path: "storage.retention", kind: kindSection, precondition: requireDatabase, doc: "How long to keep history."},
	{
		path: "storage.retention.metrics", kind: kindDuration, def: "90d", check: durationWithin(time.Hour, 100*365*day), needsRestart: true,
		doc: "How long to keep the hourly and daily summaries of measurements. " +
			"Individual measurements are kept for 2 days and per-minute summaries for 14 days.",
	},
	{
		path: "storage.retention.alerts", kind: kindDuration, def: "30d", check: durationWithin(time.Hour, 100*365*day), needsRestart: true,
		doc: "How long to keep alerts.",
	},
	{
		path: "storage.retention.events", kind: kindDuration, def: "30d", check: durationWithin(time.Hour, 100*365*day), needsRestart: true,
		doc: "How long to keep events.",
	},
	{
		path: "storage.retention.audit", kind: kindDuration, def: "365d", check: durationWithin(time.Hour, 100*365*day), needsRestart: true,
		doc: "How long to keep the audit log.",
	},
	{
		path: "storage.retention.benchmarks", kind: kindDuration, def: "365d", check: durationWithin(time.Hour, 100*365*day), needsRestart: true,
		doc: "How long to keep benchmark results.",
	},
	{
		path: "storage.retention.backups", kind: kindDuration, def: "365d", check: durationWithin(time.Hour, 100*365*day), needsRestart: true,
		doc: "How long to keep backup records: time, creator, size, hash, and whether a test restore succeeded.",
	},
	{path: "storage.rollups", kind: kindList, def: "1m,1h,1d", check: each(asDuration(durationWithin(time.Second, 365*day))), needsRestart: true, precondition: requireDatabase, doc: "Intervals of the summaries. Each must be a multiple of the previous one."},
	{path: "storage.batch", kind: kindSection, precondition: requireDatabase, doc: "Write batching."},
	{path: "storage.batch.size", kind: kindInt, def: "500", check: within(1, 100_000), needsRestart: true, doc: "Maximum number of rows per batch."},
	{path: "storage.batch.flush_interval", kind: kindDuration, def: "10s", check: durationWithin(time.Second, time.Hour), needsRestart: true, doc: "Maximum time before a row is written."},
}
