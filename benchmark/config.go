package benchmark

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Names of workloads.
const (
	Write  = "write"
	Read   = "read"
	Mixed  = "mixed"
	Ranges = "range"
	Delete = "delete"
	Txns   = "txn"
	CAS    = "cas"
	Lease  = "lease"
	Watch  = "watch"
)

// Types returns the names of all workloads.
func Types() []string {
	return []string{Write, Read, Mixed, Ranges, Delete, Txns, CAS, Lease, Watch}
}

// Key distributions determine which key each operation uses.
const (
	Sequential = "sequential"
	Uniform    = "uniform"
	Zipf       = "zipf"
)

// Endpoint modes select the members to connect to.
const (
	AllEndpoints = "all"       // connections are spread evenly over the endpoints
	LeaderOnly   = "leader"    // connections go to the leader, and move when it changes
	Followers    = "followers" // connections go to all voting members except the leader
)

// Config describes a run. Start with Default and set the cluster.
type Config struct {
	Cluster config.Cluster
	// Engine is one of the names that Engines returns. The default is EngineAuto.
	Engine string

	Type        string
	Connections int // TCP connections
	Clients     int // concurrent RPCs per connection
	KeySize     int // bytes
	ValueSize   int // bytes
	KeyPrefix   string
	// KeySpace is the number of distinct keys that the workload uses. If it is 0, the number depends on
	// the workload. Most use 10,000 keys, but sequential writes and deletes use one key per operation if
	// Ops is set.
	KeySpace int64
	// Distribution determines how keys are chosen. The default is Sequential for the write, watch and
	// delete workloads, and Uniform for the others.
	Distribution string

	// Ops is the exact number of operations to run. Set either Ops or Duration, but not both.
	Ops      int64
	Duration time.Duration
	// Rate is the number of operations to start per second across all clients, regardless of how fast
	// etcd responds. If Rate is 0, the run is a closed loop: each client sends its next request as soon
	// as the previous one has finished.
	Rate float64
	// Warmup is how long the workload runs before the measurement starts. Ramp is an additional period
	// before the warm-up, in which the rate or the number of clients rises from 0.
	Warmup, Ramp time.Duration

	ReadRatio    float64 // fraction of reads in the mixed workload, 0 to 1
	Serializable bool    // serializable instead of linearizable reads
	RangeSize    int64   // keys per range request
	CountOnly    bool    // range requests return only the number of keys
	TxnOps       int     // writes per transaction
	Watchers     int     // number of watchers in the watch workload, each with its own stream

	EndpointMode string
	Timeout      time.Duration // timeout for each RPC
	Keep         bool          // whether to leave the keys in etcd after the run
	// CleanupTimeout is the timeout for deleting the keys. After an interrupt or a failure, only a
	// tenth of this time is allowed.
	CleanupTimeout time.Duration
	Fuse           Fuse

	SLO SLO
	// Targets are shown in the report for information only. Unlike SLO, they do not affect the outcome.
	Targets SLO
	// MaxErrorRate is the fraction of operations that may fail, 0 to 1.
	MaxErrorRate float64

	Logger *slog.Logger
	// QuietPreflight keeps the warnings in Report.Warnings out of the log.
	QuietPreflight bool
	// Progress, if set, is called once a second from one goroutine.
	Progress func(Progress)
	// Ready, if set, is called when the measurement begins.
	Ready func()

	first firstStatuses // set by a rate search
}

// Fuse lists the conditions that stop a run to protect the cluster.
type Fuse struct {
	// QuotaShare is the fraction of its quota that a member's database may fill. Zero disables the
	// limit.
	QuotaShare float64
	// Guest also limits the run to half of the free quota, unless the cluster is known to hold no keys.
	Guest        bool
	Alarm        bool // stop if an alarm is raised
	LeaderChange bool
}

// Default returns the documented default settings. The caller must set the cluster.
func Default() Config {
	return Config{
		Type: Mixed, Connections: 10, Clients: 10, KeySize: 32, ValueSize: 256, KeyPrefix: "/benchmark-test",
		Ops: 10_000, ReadRatio: 0.7, RangeSize: 100, TxnOps: 4, Watchers: 10,
		EndpointMode: AllEndpoints, Timeout: 5 * time.Second, CleanupTimeout: time.Minute,
		Fuse: Fuse{QuotaShare: 0.8, Guest: true, Alarm: true}, MaxErrorRate: 0.01, Targets: HighThroughputSLO(),
	}
}

// Limits of a run.
const (
	maxRate     = 1e7
	minDigits   = 6 // minimum width of the number in a key
	runIDLength = 6
)

// Validate checks the configuration and returns all problems joined into one error. Each problem
// names the invalid setting.
func (c Config) Validate() error { return errors.Join(c.ValidateSettings(), c.CheckSize()) }

// ValidateSettings is Validate without the limits on a run's size.
func (c Config) ValidateSettings() error {
	var errs []error
	require := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	requireOneOf := func(name, value string, allowed ...string) {
		require(slices.Contains(allowed, value), "%s: %q is not one of %s", name, value, strings.Join(allowed, ", "))
	}
	requireFraction := func(name string, v float64) {
		require(v >= 0 && v <= 1, "%s: %s is not between 0 and 1", name, formatSetting(v))
	}
	requireTarget := func(name string, v float64) {
		require(v >= 0 && v < math.Inf(1), "%s: %s is not a valid target; it must be finite and not negative", name, formatSetting(v))
	}

	requireOneOf("type", c.Type, Types()...)
	if c.Engine != "" {
		requireOneOf("engine", c.Engine, Engines()...)
	}
	if c.Distribution != "" {
		requireOneOf("key distribution", c.Distribution, Sequential, Uniform, Zipf)
	}
	requireOneOf("endpoint mode", c.EndpointMode, AllEndpoints, LeaderOnly, Followers)

	require(c.Connections > 0 && c.Clients > 0, "connections and clients: both must be positive, got %d and %d", c.Connections, c.Clients)
	require(c.ValueSize >= 0 && c.ValueSize <= 10<<20, "value size: %d is not between 0 and 10 MiB", c.ValueSize)

	require((c.Ops > 0) != (c.Duration > 0), "ops and duration: set exactly one of them")
	require(c.Ops >= 0 && c.Duration >= 0, "ops and duration: must not be negative")
	require(c.Rate >= 0 && c.Rate <= maxRate, "rate: %s is not between 0 and 10,000,000", formatSetting(c.Rate))
	require(c.Warmup >= 0 && c.Ramp >= 0, "warmup and ramp: must not be negative")

	requireFraction("read ratio", c.ReadRatio)
	requireFraction("max error rate", c.MaxErrorRate)
	require(c.Timeout >= time.Millisecond, "timeout: %v is less than 1ms", c.Timeout)
	requireFraction("fuse quota share", c.Fuse.QuotaShare)
	require(c.CleanupTimeout > 0, "cleanup timeout: must be positive")
	require(c.KeySpace >= 0, "key space: must not be negative")
	require(c.RangeSize > 0, "range size: must be positive")
	require(c.TxnOps > 0 && c.TxnOps <= 128, "txn ops: %d is not between 1 and 128 (etcd's limit)", c.TxnOps)
	require(c.Watchers > 0, "watchers: must be positive")

	require(c.Type != Watch || c.ValueSize >= opNumberSize, "value size: the watch benchmark needs at least %d bytes", opNumberSize)
	require(c.Type != Ranges || c.RangeSize <= c.keyCount(), "range size: %d exceeds the key space of %d keys", c.RangeSize, c.keyCount())
	require(c.Type != Txns || int64(c.TxnOps) <= c.keyCount(), "txn ops: %d exceeds the key space of %d keys", c.TxnOps, c.keyCount())

	require(!slices.ContainsFunc(c.Cluster.Endpoints, func(e string) bool { return config.Socket(e) != "" }),
		"endpoints: benchmarks need TCP; use host:port instead of a Unix socket")
	errs = append(errs, c.checkKeys())

	requireTarget("slo read throughput", c.SLO.ReadThroughput)
	requireTarget("slo write throughput", c.SLO.WriteThroughput)
	requireTarget("slo p99", c.SLO.P99Seconds)
	requireFraction("slo error rate", c.SLO.ErrorRate)

	return errors.Join(errs...)
}

// checkKeys validates c.KeyPrefix, and checks that c.KeySize leaves room for the prefix, the run ID
// and the key number.
func (c Config) checkKeys() error {
	if err := config.CheckPrefix(c.KeyPrefix); err != nil {
		return fmt.Errorf("key prefix: %q %w", c.KeyPrefix, err)
	}
	minSize := len(c.prefix(strings.Repeat("0", runIDLength))) + max(minDigits, digits(c.maxKeyNumber()))
	if c.KeySize < minSize || c.KeySize > 4096 {
		return fmt.Errorf("key size: %d is not between %d and 4096; each key must hold the prefix %q, the run ID and a number up to %d",
			c.KeySize, minSize, c.KeyPrefix, c.maxKeyNumber())
	}
	return nil
}

// prefix returns the prefix of all keys of a run.
func (c Config) prefix(runID string) string {
	return strings.TrimRight(c.KeyPrefix, "/") + "/" + runID + "/"
}

// distribution returns the configured key distribution, or the workload's default.
func (c Config) distribution() string {
	switch {
	case c.Distribution != "":
		return c.Distribution
	case c.Type == Write || c.Type == Watch || c.Type == Delete:
		return Sequential
	}
	return Uniform
}

// defaultKeySpace is the number of keys that most workloads use if Config.KeySpace is not set.
const defaultKeySpace = 10_000

// keyCount returns the number of distinct keys available to the workload.
func (c Config) keyCount() int64 {
	switch {
	case c.Type == Delete && c.Ops > 0:
		return c.Ops // each operation deletes a different key
	case c.KeySpace > 0:
		return c.KeySpace
	case c.Type == Delete:
		return 100_000
	case c.Type == Write && c.distribution() == Sequential && c.Ops > 0:
		return c.Ops
	case c.Type == Write && c.distribution() == Sequential:
		return 1_000_000
	}
	return defaultKeySpace
}

// maxKeyNumber is an upper bound for key numbers, including the ends of ranges.
func (c Config) maxKeyNumber() int64 { return c.keyCount() + c.RangeSize }

// needsKeys reports whether the keys must exist before the measurement.
func (c Config) needsKeys() bool {
	return slices.Contains([]string{Read, Mixed, Ranges, Delete, CAS}, c.Type)
}

func digits(n int64) int { return len(fmt.Sprint(n)) }

// FromConfig converts the benchmark section of the configuration file. The caller must set the cluster.
func FromConfig(b config.Benchmark) Config {
	c := Default()
	c.Type, c.Connections, c.Clients = b.Type, b.Connections, b.Clients
	c.KeySize, c.ValueSize, c.KeyPrefix = b.KeySize, b.ValueSize, b.KeyPrefix
	c.Ops = b.Operations
	if b.Duration > 0 {
		c.Ops, c.Duration = 0, b.Duration
	}
	if b.TargetLeader {
		c.EndpointMode = LeaderOnly
	}
	c.Rate, c.ReadRatio, c.RangeSize, c.TxnOps = b.Rate, b.ReadRatio, b.RangeSize, b.TxnOps
	targets := SLO{
		ReadThroughput: b.ReadThroughput, WriteThroughput: b.WriteThroughput, P99Seconds: b.P99Seconds,
		ErrorRate: b.MaxErrorRate, AskErrorRate: true,
	}
	c.Targets = targets
	if b.EnforceSLO {
		c.SLO = targets
		c.MaxErrorRate = max(c.MaxErrorRate, b.MaxErrorRate) // Errors that the SLO allows must not fail the run.
	}
	return c
}
