package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// override is a flag that overrides the configuration of a benchmark, if it is given.
type override struct {
	textFlag

	name  string
	apply func(*benchmark.Config) error
}

// addOverride adds a flag whose text is parsed later, and then stored with set.
func addOverride[T any](cmd *kingpin.CmdClause, name, help string, parse func(string) (T, error), set func(*benchmark.Config, T)) *override {
	o := &override{name: name}
	_, o.isSwitch = any(new(T)).(*bool)
	o.apply = func(c *benchmark.Config) error {
		v, err := parse(o.text)
		if err == nil {
			set(c, v)
		}
		return err
	}
	cmd.Flag(name, help).NoEnvar().IsSetByUser(&o.given).SetValue(o)
	return o
}

// addOverrides adds the flags in the order of the help text.
func addOverrides(cmd *kingpin.CmdClause) []*override {
	type config = benchmark.Config
	return []*override{
		addOverride(cmd, "ops", "Number of operations (10000).", whole, func(c *config, n int64) { c.Ops, c.Duration = n, 0 }),
		addOverride(cmd, "duration", "Run for this time instead of a fixed number of operations.", duration(0), func(c *config, d time.Duration) { c.Duration, c.Ops = d, 0 }),
		addOverride(cmd, "rate", "Total operations per second. They are sent on schedule even if etcd falls behind, so that latencies include the waiting time. 0 sends as fast as possible (0).", amount, func(c *config, v float64) { c.Rate = v }),
		addOverride(cmd, "warmup", "Duration of the warm-up before the measurement (0s).", duration(0), func(c *config, d time.Duration) { c.Warmup = d }),
		addOverride(cmd, "ramp", "Time over which the load is increased before the warm-up (0s).", duration(0), func(c *config, d time.Duration) { c.Ramp = d }),
		addOverride(cmd, "connections", "Number of TCP connections (10).", whole, func(c *config, n int64) { c.Connections = int(n) }),
		addOverride(cmd, "clients", "Concurrent calls per connection (10).", whole, func(c *config, n int64) { c.Clients = int(n) }),
		addOverride(cmd, "key-size", "Key size in bytes (32).", whole, func(c *config, n int64) { c.KeySize = int(n) }),
		addOverride(cmd, "value-size", "Value size in bytes (256).", whole, func(c *config, n int64) { c.ValueSize = int(n) }),
		addOverride(cmd, "key-space", "Number of distinct keys (one per operation for sequential writes, otherwise 10000).", whole, func(c *config, n int64) { c.KeySpace = n }),
		addOverride(cmd, "keys", "Key distribution: sequential, uniform or zipf (sequential for writes, otherwise uniform).", word, func(c *config, s string) { c.Distribution = s }),
		addOverride(cmd, "key-prefix", "Key prefix, to which each run adds a unique part (/benchmark-test).", word, func(c *config, s string) { c.KeyPrefix = s }),
		addOverride(cmd, "read-ratio", "Fraction of reads in a mixed benchmark (0.7).", amount, func(c *config, v float64) { c.ReadRatio = v }),
		addOverride(cmd, "serializable", "Use serializable reads, which a member answers without consulting the others. The default is linearizable.", truth, func(c *config, on bool) { c.Serializable = on }),
		addOverride(cmd, "range-size", "Number of keys per range read (100).", whole, func(c *config, n int64) { c.RangeSize = n }),
		addOverride(cmd, "count-only", "Range reads only count the keys.", truth, func(c *config, on bool) { c.CountOnly = on }),
		addOverride(cmd, "txn-ops", "Number of writes per transaction (4).", whole, func(c *config, n int64) { c.TxnOps = int(n) }),
		addOverride(cmd, "watchers", "Number of watchers that receive each write (10).", whole, func(c *config, n int64) { c.Watchers = int(n) }),
		addOverride(cmd, "target-leader", "Connect to the leader only, and follow it when it changes.", truth, func(c *config, on bool) {
			c.EndpointMode = benchmark.AllEndpoints
			if on {
				c.EndpointMode = benchmark.LeaderOnly
			}
		}),
		addOverride(cmd, "endpoint-mode", "Members to connect to: all, leader or followers (all).", word, func(c *config, s string) { c.EndpointMode = s }),
		addOverride(cmd, "timeout", "Timeout of each call (5s).", duration(0), func(c *config, d time.Duration) { c.Timeout = d }),
		addOverride(cmd, "cleanup", "Delete the benchmark's keys afterwards (yes).", truth, func(c *config, on bool) { c.Keep = !on }),
		addOverride(cmd, "cleanup-timeout", "Timeout of the cleanup; a tenth of it after an interrupt (1m).", duration(0), func(c *config, d time.Duration) { c.CleanupTimeout = d }),
		addOverride(cmd, "fuse-quota-share", "Stop before a database exceeds this fraction of its space quota; 0 for no limit (0.8).", amount, func(c *config, v float64) { c.Fuse.QuotaShare = v }),
		addOverride(cmd, "fuse-alarm", "Stop if an etcd alarm becomes active (yes).", truth, func(c *config, on bool) { c.Fuse.Alarm = on }),
		addOverride(cmd, "fuse-leader-change", "Stop if the leader changes.", truth, func(c *config, on bool) { c.Fuse.LeaderChange = on }),
		addOverride(cmd, "max-error-rate", "Maximum fraction of failed operations. If exceeded, the exit code is 4 (0.01).", amount, func(c *config, v float64) { c.MaxErrorRate = v }),
		addOverride(cmd, "slo-profile", "Predefined SLOs: none, or seed for 40000 reads/s, 20000 writes/s and a p99 latency of 100 ms (none).", profile, func(c *config, slo benchmark.SLO) { c.SLO = slo }),
		addOverride(cmd, "slo-read-throughput", "Minimum reads per second.", amount, func(c *config, v float64) { c.SLO.ReadThroughput = v }),
		addOverride(cmd, "slo-write-throughput", "Minimum writes per second.", amount, func(c *config, v float64) { c.SLO.WriteThroughput = v }),
		addOverride(cmd, "slo-p99-ms", "Maximum 99th percentile latency in milliseconds.", amount, func(c *config, v float64) { c.SLO.P99Seconds = v / 1000 }),
		addOverride(cmd, "slo-error-rate", "Maximum fraction of failed operations.", amount, func(c *config, v float64) { c.SLO.ErrorRate, c.SLO.AskErrorRate = v, true }),
	}
}

// applyOverrides applies the flags that were given to c.
func applyOverrides(all []*override, c *benchmark.Config) error {
	for _, o := range all {
		if !o.given {
			continue
		}
		if err := o.apply(c); err != nil {
			return fmt.Errorf("--%s: %w", o.name, err)
		}
	}
	return nil
}

// idle returns the flags that have no effect on the run c.
func (f *benchmarkFlags) idle(c benchmark.Config, configured config.Benchmark) []idle {
	among := func(types ...string) bool { return slices.Contains(types, c.Type) }
	other := "the type of the benchmark is " + c.Type
	return []idle{
		{c.Type != configured.Type, "benchmark-type", other},
		{!among(benchmark.Mixed), "read-ratio", other},
		{!among(benchmark.Read, benchmark.Mixed, benchmark.Ranges, benchmark.CAS), "serializable", other},
		{!among(benchmark.Ranges), "range-size count-only", other},
		{!among(benchmark.Txns), "txn-ops", other},
		{!among(benchmark.Watch), "watchers", other},
		{among(benchmark.Lease), "keys key-space key-size value-size", other},
		{among(benchmark.Delete), "keys", "each key is deleted once, in order"},
		{among(benchmark.Delete) && c.Ops > 0 && !f.find.on, "key-space", "there is one key for each operation, unless --duration is given"},

		{!f.find.on, "find-from find-most find-step", "it needs --find-rate"},
		{f.find.on, "ops benchmark-ops duration rate", "--find-rate chooses the rates, and runs each for --find-step"},
		{f.find.on, "slo-read-throughput slo-write-throughput", "--find-rate searches for the throughput"},

		{f.settings.has("duration"), "ops benchmark-ops", "--duration replaces it"},
		{f.settings.has("ops"), "benchmark-ops", "--ops replaces it"},
		{f.settings.has("endpoint-mode"), "target-leader", "--endpoint-mode replaces it"},
		{c.Keep, "cleanup-timeout", "--no-cleanup keeps the keys"},
	}
}

func profile(s string) (benchmark.SLO, error) {
	switch s {
	case "none":
		return benchmark.SLO{}, nil
	case "seed":
		return benchmark.SeedSLO(), nil
	}
	return benchmark.SLO{}, fmt.Errorf("%q is not one of none, seed", s)
}

func whole(s string) (int64, error) {
	n, err := strconv.ParseInt(strings.ReplaceAll(s, "_", ""), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is not an integer", s)
	}
	if n < 1 && s != "0" || n > 1e12 {
		return 0, fmt.Errorf("%d is not between 0 and 10^12", n)
	}
	return n, nil
}

// word accepts any text: benchmark.Config.Validate checks it.
func word(s string) (string, error) { return s, nil }

// findFlags configure the search for the highest rate.
type findFlags struct {
	benchmark.Search

	on bool
}

func (f *findFlags) add(cmd *kingpin.CmdClause) {
	cmd.Flag("find-rate", "Search for the highest rate that meets the SLOs. Requires --slo-p99-ms or --slo-error-rate.").NoEnvar().BoolVar(&f.on)
	setFlag(cmd, &f.From, "find-from", "500", "Rate to start the search at, in operations per second.", amount).NoEnvar()
	setFlag(cmd, &f.Most, "find-most", "200000", "Maximum rate to try.", amount).NoEnvar()
	setFlag(cmd, &f.Step, "find-step", "10s", "How long to test each rate.", duration(time.Second)).NoEnvar()
}
