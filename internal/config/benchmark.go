package config

import (
	"strings"
	"time"
)

// Benchmark holds the default benchmark settings, which flags can override.
type Benchmark struct {
	Enabled  bool          `key:"enabled"` // if true, the serve command runs benchmarks on a schedule
	Interval time.Duration `key:"interval"`

	Pushgateway Pushgateway `key:"pushgateway"`

	Type            string        `key:"default.type"`
	Connections     int           `key:"default.connections"`
	Clients         int           `key:"default.clients"`
	KeySize         int           `key:"default.key_size"`   // bytes
	ValueSize       int           `key:"default.value_size"` // bytes
	Operations      int64         `key:"default.total_operations"`
	Duration        time.Duration `key:"default.duration"` // overrides Operations; 0 if not set
	KeyPrefix       string        `key:"default.key_prefix"`
	TargetLeader    bool          `key:"default.target_leader"`
	Rate            float64       `key:"default.rate_limit"` // operations per second; 0 for as fast as possible
	ReadRatio       float64       `key:"default.read_ratio"`
	RangeSize       int64         `key:"default.range_size"`
	TxnOps          int           `key:"default.txn_ops"`
	ReadThroughput  float64       `key:"slo.read_throughput"`  // target, per second
	WriteThroughput float64       `key:"slo.write_throughput"` // target, per second
	P99Seconds      float64       // target for the 99th percentile latency
	MaxErrorRate    float64       `key:"slo.max_error_rate"`
	EnforceSLO      bool          `key:"slo.enforce"`
}

// Pushgateway configures the Prometheus Pushgateway that receives benchmark results.
type Pushgateway struct {
	URL                string `key:"url"` // without a URL, results are not pushed
	Job                string `key:"job"`
	Username           string `key:"username"`
	PasswordFile       string `key:"password_file,file"`
	CAFile             string `key:"ca_file,file"`
	CertFile           string `key:"cert_file,file"`
	KeyFile            string `key:"key_file,file"`
	InsecureSkipVerify bool   `key:"insecure_skip_verify"`
}

// TransactionAlias is an alias for the txn workload type. Reports and metrics always use txn.
const TransactionAlias = "transaction"

// BenchmarkType returns the canonical name of a workload type, resolving any alias.
func BenchmarkType(name string) string {
	if name == TransactionAlias {
		return "txn"
	}
	return name
}

// Benchmark returns the default benchmark settings.
func (f *File) Benchmark() Benchmark {
	b := decode[Benchmark](f.c.doc, "benchmark")
	b.Type = BenchmarkType(b.Type)
	b.KeyPrefix = strings.TrimRight(b.KeyPrefix, "/")
	b.P99Seconds = get[float64](f.c.doc, "benchmark.slo.p99_latency_ms") / 1000
	return b
}

// checkPushgatewayFiles checks the Pushgateway's password and TLS files, so that errors are reported before a
// benchmark runs rather than after it.
func (d *document) checkPushgatewayFiles() {
	const at = "benchmark.pushgateway."
	for _, name := range []string{"password_file", "ca_file", "cert_file", "key_file"} {
		d.readReferencedFile(at + name)
	}
	d.checkRequiredKeys(at, "password_file", "username")
	d.checkRequiredKeys(at, "cert_file", "key_file")
	d.checkRequiredKeys(at, "key_file", "cert_file")
}
