package config

import "time"

// apiKeys configure the HTTP server and the API.
var apiKeys = []key{
	{path: "default_cluster", kind: kindText, derivedDefault: "the first cluster", doc: "Cluster to use for API requests that do not specify one."},
	{path: "api", kind: kindSection, doc: "The HTTP server. TLS, client certificates and basic authentication are configured in the file given by `--web.config.file`."},
	{path: "api.host", kind: kindText, check: checkListenHost, needsRestart: true, def: "0.0.0.0", flag: "api-host", doc: "Host or address to listen on. `--web.listen-address` takes precedence over `host` and `port`."},
	{path: "api.port", kind: kindInt, needsRestart: true, def: "8080", check: within(1, 65535), flag: "api-port", doc: "Port to listen on."},
	{
		path: "api.external_url", kind: kindText, needsRestart: true, check: externalURL, flag: "web.external-url",
		doc: "URL at which etcd-monitor is externally reachable. Its path becomes the prefix of all routes.",
	},
	{
		path: "api.telemetry_path", kind: kindText, def: DefaultTelemetryPath, needsRestart: true, check: checkTelemetryPath,
		flag: "web.telemetry-path", precondition: requireTrue("features.prometheus_export"),
		doc: "Path at which the metrics are served, after any prefix from `api.external_url`. It must not belong to another route.",
	},
	{
		path: "api.disable_exporter_metrics", kind: kindBool, def: "false", needsRestart: true,
		flag: "web.disable-exporter-metrics", precondition: requireTrue("features.prometheus_export"),
		doc: "Omit the metrics about the exporter's own process (`go_*` and `process_*`). No alert or dashboard needs them.",
	},
	{
		path: "api.enable_admin", kind: kindBool, def: "false", needsRestart: true, flag: "web.enable-admin-api",
		doc: "Allow API requests that modify a cluster or put load on it, such as benchmarks. " +
			"The user must have the `operator` role in `api.auth.bindings`, and the cluster must have an `operations` section.",
	},
	{
		path: "api.enable_pprof", kind: kindBool, def: "false", needsRestart: true, flag: "web.enable-pprof",
		doc: "Serve profiles of etcd-monitor itself at `/debug/pprof/` to users who have the `admin` role on all clusters. " +
			"Without bindings, profiles are served to any caller that is allowed to reload the configuration.",
	},
	{
		path: "api.timeout", kind: kindDuration, def: "30s", check: durationWithin(time.Second, time.Hour), needsRestart: true,
		doc: "Timeout for API requests. It does not apply to streams.",
	},
	{
		path: "api.max_concurrent", kind: kindInt, def: "256", check: within(1, 100_000), needsRestart: true,
		doc: "Maximum number of concurrent API requests. Event streams and open status pages each have a separate limit of the same size. " +
			"Requests above the limit get status 503. Requests for metrics do not count towards the limit.",
	},
	{
		path: "api.rate_limit", kind: kindSection, precondition: requireTrue("enabled"),
		doc: "Rate limit per client. Requests above the limit get status 429. " +
			"Clients are identified by user if authenticated, and otherwise by IP address.",
	},
	{path: "api.rate_limit.enabled", kind: kindBool, def: "false", needsRestart: true, doc: "Enforce the rate limit."},
	{path: "api.rate_limit.requests_per_minute", kind: kindInt, def: "6000", check: within(1, 1e6), needsRestart: true, doc: "Requests per minute for each client."},
	{path: "api.rate_limit.burst", kind: kindInt, def: "200", check: within(1, 1e6), needsRestart: true, doc: "Number of requests that a client may send in a burst."},
	{path: "api.cors", kind: kindSection, precondition: requireTrue("enabled"), doc: "Cross-origin requests from web pages (CORS)."},
	{path: "api.cors.enabled", kind: kindBool, def: "false", needsRestart: true, precondition: requireCORSOrigins, doc: "Allow cross-origin requests."},
	{path: "api.cors.allowed_origins", kind: kindList, check: each(notEmpty), needsRestart: true, doc: "Allowed origins, such as `https://portal.example.com`, or `*` for any origin. With `*`, only read requests are allowed."},
	{path: "api.cors.allowed_methods", kind: kindList, def: "GET", check: each(oneOf("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS")), needsRestart: true, doc: "Allowed methods."},
	{path: "api.cors.allowed_headers", kind: kindList, check: each(notEmpty), needsRestart: true, doc: "Allowed request headers, or `*` for all."},
	{
		path: "api.cors.allow_credentials", kind: kindBool, def: "false", needsRestart: true,
		doc: "Allow requests with credentials. Cannot be combined with the `*` origin.",
	},
}
