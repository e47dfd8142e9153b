package config

import "time"

// benchmarkKeys configure the default benchmark settings, which flags can override.
var benchmarkKeys = []key{
	{path: "benchmark", kind: kindSection, doc: "Benchmarks, which write to etcd."},
	{path: "benchmark.enabled", kind: kindBool, def: "false", flag: "benchmark-enabled", doc: "Run scheduled benchmarks in `serve`, one cluster at a time. They write to etcd."},
	{path: "benchmark.interval", kind: kindDuration, def: "1h", check: durationWithin(time.Minute, 30*day), flag: "benchmark-interval", precondition: requireTrue("enabled"), doc: "Time between scheduled benchmarks. The first one starts after one interval."},
	{path: "benchmark.pushgateway", kind: kindSection, doc: "Pushgateway for the results."},
	{path: "benchmark.pushgateway.url", kind: kindText, check: checkWebURL, doc: "URL of the Pushgateway. If empty, results are not pushed."},
	{path: "benchmark.pushgateway.job", kind: kindText, def: "etcd-monitor-benchmark", check: notEmpty, doc: "Value of the `job` label."},
	{path: "benchmark.pushgateway.username", kind: kindText, precondition: requireAnyOf("url"), doc: "User name for basic authentication."},
	{
		path: "benchmark.pushgateway.password_file", kind: kindFile, precondition: requireAnyOf("url"),
		doc: "File containing the password for basic authentication.",
	},
	{
		path: "benchmark.pushgateway.ca_file", kind: kindFile, precondition: requireAll(requireAnyOf("url"), requireSchemeNot("url", "http"), requireFalse("insecure_skip_verify")),
		doc: "File containing the CA certificates used to verify the Pushgateway. Default: the system's CAs.",
	},
	{
		path: "benchmark.pushgateway.cert_file", kind: kindFile, precondition: requireAll(requireAnyOf("url"), requireSchemeNot("url", "http")),
		doc: "File containing the client certificate.",
	},
	{
		path: "benchmark.pushgateway.key_file", kind: kindFile, precondition: requireAll(requireAnyOf("url"), requireSchemeNot("url", "http")),
		doc: "File containing the client certificate's private key.",
	},
	{
		path: "benchmark.pushgateway.insecure_skip_verify", kind: kindBool, def: "false", precondition: requireAll(requireAnyOf("url"), requireSchemeNot("url", "http")),
		doc: "Do not verify the Pushgateway's certificate.",
	},
	{path: "benchmark.default", kind: kindSection, doc: "Default benchmark settings."},
	{
		path: "benchmark.default.type", kind: kindText, def: "mixed", flag: "benchmark-type",
		check: oneOf("write", "read", "mixed", "range", "delete", "txn", TransactionAlias, "cas", "lease", "watch"),
		doc:   "Workload type: write, read, mixed, range, delete, txn (or transaction), cas, lease or watch.",
	},
	{path: "benchmark.default.connections", kind: kindInt, def: "10", check: within(1, 10_000), doc: "Number of TCP connections."},
	{path: "benchmark.default.clients", kind: kindInt, def: "10", check: within(1, 10_000), doc: "Concurrent calls per connection."},
	{
		path: "benchmark.default.key_size", kind: kindInt, def: "32", check: within(16, 4096),
		doc: "Key size in bytes. It must be large enough for the prefix and a six-digit number.",
	},
	{path: "benchmark.default.value_size", kind: kindInt, def: "256", check: within(0, 10<<20), doc: "Value size in bytes."},
	{path: "benchmark.default.total_operations", kind: kindInt, def: "10000", check: within(1, 1e9), flag: "benchmark-ops", precondition: requireUnset("duration"), doc: "Number of operations."},
	{
		path: "benchmark.default.duration", kind: kindDuration, def: "0s", check: durationWithin(0, 7*day),
		doc: "Run for this long instead of for a fixed number of operations; 0s to use `total_operations`.",
	},
	{path: "benchmark.default.key_prefix", kind: kindText, def: "/benchmark-test", check: unreservedPrefix, doc: "Prefix of the keys that the benchmark writes."},
	{path: "benchmark.default.target_leader", kind: kindBool, def: "false", doc: "Send requests only to the leader and follow leader changes."},
	{
		path: "benchmark.default.rate_limit", kind: kindInt, def: "0", check: within(0, 1e7),
		doc: "Total operations per second, sent on a fixed schedule whether or not etcd keeps up; 0 to send as fast as possible.",
	},
	{path: "benchmark.default.read_ratio", kind: kindNumber, def: "0.7", check: checkRatio, doc: "Fraction of reads in a mixed benchmark, from 0 to 1."},
	{path: "benchmark.default.range_size", kind: kindInt, def: "100", check: within(1, 1e6), doc: "Number of keys per range read."},
	{path: "benchmark.default.txn_ops", kind: kindInt, def: "4", check: within(1, 128), doc: "Number of writes per transaction."},
	{path: "benchmark.slo", kind: kindSection, doc: "Service level objectives (SLOs) that a benchmark is checked against."},
	{path: "benchmark.slo.read_throughput", kind: kindNumber, def: "40000", check: within(0, 1e9), doc: "Minimum reads per second."},
	{path: "benchmark.slo.write_throughput", kind: kindNumber, def: "20000", check: within(0, 1e9), doc: "Minimum writes per second."},
	{path: "benchmark.slo.p99_latency_ms", kind: kindNumber, def: "100", check: within(0, 1e6), doc: "Maximum 99th percentile latency in milliseconds."},
	{path: "benchmark.slo.max_error_rate", kind: kindNumber, def: "0", check: checkRatio, precondition: requireTrue("enforce"), doc: "Maximum fraction of failed operations, from 0 to 1."},
	{path: "benchmark.slo.enforce", kind: kindBool, def: "false", doc: "Fail the benchmark if it misses an objective. Otherwise the objectives are only reported."},
	{
		path: "benchmark.max_api_operations", kind: kindInt, def: "100000", check: within(1, 1e9), needsRestart: true, precondition: requireTrue("api.enable_admin"),
		doc: "Maximum number of operations in a benchmark started through the API.",
	},
}
