package config

import (
	"strings"
	"time"
)

// Benchmark holds the defaults of benchmarks, which flags can override.
type Benchmark struct {
	Enabled  bool          `key:"enabled"` // serve runs benchmarks on a schedule
	Interval time.Duration `key:"interval"`

	Pushgateway Pushgateway `key:"pushgateway"`

	Type            string        `key:"default.type"`
	Connections     int           `key:"default.connections"`
	Clients         int           `key:"default.clients"`
	KeySize         int           `key:"default.key_size"`   // bytes
	ValueSize       int           `key:"default.value_size"` // bytes
	Operations      int64         `key:"default.total_operations"`
	Duration        time.Duration `key:"default.duration"` // instead of Operations; 0 if not set
	KeyPrefix       string        `key:"default.key_prefix"`
	TargetLeader    bool          `key:"default.target_leader"`
	Rate            float64       `key:"default.rate_limit"` // operations per second; 0 for as fast as possible
	ReadRatio       float64       `key:"default.read_ratio"`
	RangeSize       int64         `key:"default.range_size"`
	TxnOps          int           `key:"default.txn_ops"`
	ReadThroughput  float64       `key:"slo.read_throughput"`  // target, per second
	WriteThroughput float64       `key:"slo.write_throughput"` // target, per second
	P99Seconds      float64       // target
	MaxErrorRate    float64       `key:"slo.max_error_rate"`
	EnforceSLO      bool          `key:"slo.enforce"`
}

// Pushgateway configures where results are pushed to.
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

// TransactionAlias is accepted for the workload type txn. Reports and metrics always use txn.
const TransactionAlias = "transaction"

// BenchmarkType returns the workload type for a name that a user gave, which may be an alias.
func BenchmarkType(name string) string {
	if name == TransactionAlias {
		return "txn"
	}
	return name
}

// Benchmark returns the defaults of benchmarks.
func (f *File) Benchmark() Benchmark {
	b := decode[Benchmark](f.c.doc, "benchmark")
	b.Type = BenchmarkType(b.Type)
	b.KeyPrefix = strings.TrimRight(b.KeyPrefix, "/")
	b.P99Seconds = get[float64](f.c.doc, "benchmark.slo.p99_latency_ms") / 1000
	return b
}

// checkGatewayFiles checks the files of the Pushgateway, so that errors show up before a
// benchmark and not after it.
func (d *document) checkGatewayFiles() {
	const at = "benchmark.pushgateway."
	for _, name := range []string{"password_file", "ca_file", "cert_file", "key_file"} {
		d.read(at + name)
	}
	d.requires(at, "password_file", "username")
	d.requires(at, "cert_file", "key_file")
	d.requires(at, "key_file", "cert_file")
}
