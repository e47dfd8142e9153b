package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// override is a flag that takes precedence over a benchmark setting in the configuration file.
type override struct {
	cli.TextFlag

	name  string
	apply func(*benchmark.Config) error
}

// addOverride registers a flag that overrides a benchmark setting. The parse function converts the flag's
// value, and the set function stores the result in the configuration.
func addOverride[T any](cmd *kingpin.CmdClause, name, help string, parse func(string) (T, error), set func(*benchmark.Config, T)) *override {
	o := &override{name: name}
	_, o.IsSwitch = any(new(T)).(*bool)
	o.apply = func(c *benchmark.Config) error {
		v, err := parse(o.Text)
		if err == nil {
			set(c, v)
		}
		return err
	}
	cmd.Flag(name, help).NoEnvar().IsSetByUser(&o.Given).SetValue(o)
	return o
}

// addOverrides registers the flags that override benchmark settings. They appear in the help in this order.
func addOverrides(cmd *kingpin.CmdClause) []*override {
	type config = benchmark.Config
	return []*override{
		addOverride(cmd, "ops", "Number of operations. Default: 10000.", parseCount, func(c *config, n int64) { c.Ops, c.Duration = n, 0 }),
		addOverride(cmd, "duration", "Run for this long instead of for a fixed number of operations.",
			cli.Duration(0), func(c *config, d time.Duration) { c.Duration, c.Ops = d, 0 }),
		addOverride(cmd, "rate", "Total operations per second. Operations are sent on schedule even if etcd falls behind, "+
			"so latencies include the time spent waiting. Default: 0, which sends as fast as possible.",
			cli.Number, func(c *config, v float64) { c.Rate = v }),
		addOverride(cmd, "warmup", "Duration of the warm-up before the measurement. Default: 0s.",
			cli.Duration(0), func(c *config, d time.Duration) { c.Warmup = d }),
		addOverride(cmd, "ramp", "How long to ramp up the load before the warm-up. Default: 0s.",
			cli.Duration(0), func(c *config, d time.Duration) { c.Ramp = d }),
		addOverride(cmd, "connections", "Number of TCP connections. Default: 10.",
			parseCount, func(c *config, n int64) { c.Connections = int(n) }),
		addOverride(cmd, "clients", "Concurrent calls per connection. Default: 10.", parseCount, func(c *config, n int64) { c.Clients = int(n) }),
		addOverride(cmd, "key-size", "Key size in bytes. Default: 32.", parseCount, func(c *config, n int64) { c.KeySize = int(n) }),
		addOverride(cmd, "value-size", "Value size in bytes. Default: 256.", parseCount, func(c *config, n int64) { c.ValueSize = int(n) }),
		addOverride(cmd, "key-space", "Number of distinct keys. Default: one per operation for sequential writes, otherwise 10000.",
			parseCount, func(c *config, n int64) { c.KeySpace = n }),
		addOverride(cmd, "keys", "Key distribution: sequential, uniform or zipf. Default: sequential for writes, otherwise uniform.",
			parseString, func(c *config, s string) { c.Distribution = s }),
		addOverride(cmd, "key-prefix", "Key prefix. Each run adds a unique part to it. Default: /benchmark-test.",
			parseString, func(c *config, s string) { c.KeyPrefix = s }),
		addOverride(cmd, "read-ratio", "Share of reads in a mixed benchmark, such as 0.7 or 70%. Default: 70%.",
			parseShare, func(c *config, v float64) { c.ReadRatio = v }),
		addOverride(cmd, "serializable", "Use serializable instead of linearizable reads. "+
			"A member answers serializable reads without consulting the others.",
			cli.Bool, func(c *config, on bool) { c.Serializable = on }),
		addOverride(cmd, "range-size", "Number of keys per range read. Default: 100.", parseCount, func(c *config, n int64) { c.RangeSize = n }),
		addOverride(cmd, "count-only", "Make range reads return only the number of keys.",
			cli.Bool, func(c *config, on bool) { c.CountOnly = on }),
		addOverride(cmd, "txn-ops", "Number of writes per transaction. Default: 4.", parseCount, func(c *config, n int64) { c.TxnOps = int(n) }),
		addOverride(cmd, "watchers", "Number of watchers that receive each write. Default: 10.",
			parseCount, func(c *config, n int64) { c.Watchers = int(n) }),
		addOverride(cmd, "target-leader", "Connect only to the leader and follow leader changes.", cli.Bool, func(c *config, on bool) {
			c.EndpointMode = benchmark.AllEndpoints
			if on {
				c.EndpointMode = benchmark.LeaderOnly
			}
		}),
		addOverride(cmd, "endpoint-mode", "Members to connect to: all, leader or followers. Default: all.",
			parseString, func(c *config, s string) { c.EndpointMode = s }),
		addOverride(cmd, "timeout", "Timeout for each call. Default: 5s.", cli.Duration(0), func(c *config, d time.Duration) { c.Timeout = d }),
		addOverride(cmd, "cleanup", "Delete the benchmark's keys afterwards. Default: on.", cli.Bool, func(c *config, on bool) { c.Keep = !on }),
		addOverride(cmd, "cleanup-timeout", "Timeout for the cleanup. After an interrupt, a tenth of this time is allowed. Default: 1m.",
			cli.Duration(0), func(c *config, d time.Duration) { c.CleanupTimeout = d }),
		addOverride(cmd, "fuse-quota-share", "Stop before a database exceeds this share of its space quota; 0 for no limit. "+
			"Default: 80%, but at most half of the free quota if the cluster may hold other keys.",
			parseShare, func(c *config, v float64) { c.Fuse.QuotaShare, c.Fuse.Guest = v, false }),
		addOverride(cmd, "fuse-alarm", "Stop if an etcd alarm becomes active. Default: on.", cli.Bool, func(c *config, on bool) { c.Fuse.Alarm = on }),
		addOverride(cmd, "fuse-leader-change", "Stop if the leader changes.", cli.Bool, func(c *config, on bool) { c.Fuse.LeaderChange = on }),
		addOverride(cmd, "max-error-rate", "Maximum share of failed operations. If exceeded, the exit code is 4. Default: 1%.",
			parseShare, func(c *config, v float64) { c.MaxErrorRate = v }),
		addOverride(cmd, "slo-profile", "Predefined SLOs: none or high-throughput (40000 reads/s, "+
			"20000 writes/s and a p99 latency of 100 ms). Default: none.",
			parseSLOProfile, func(c *config, slo benchmark.SLO) { c.SLO = slo }),
		addOverride(cmd, "slo-read-throughput", "Minimum reads per second.", cli.Number, func(c *config, v float64) { c.SLO.ReadThroughput = v }),
		addOverride(cmd, "slo-write-throughput", "Minimum writes per second.", cli.Number, func(c *config, v float64) { c.SLO.WriteThroughput = v }),
		addOverride(cmd, "slo-p99-ms", "Maximum 99th percentile latency in milliseconds.",
			cli.Number, func(c *config, v float64) { c.SLO.P99Seconds = v / 1000 }),
		addOverride(cmd, "slo-error-rate", "Maximum share of failed operations, such as 0.01 or 1%.",
			parseShare, func(c *config, v float64) { c.SLO.ErrorRate, c.SLO.AskErrorRate = v, true }),
	}
}

// applyOverrides updates c with the flags that the user has set.
func applyOverrides(all []*override, c *benchmark.Config) error {
	for _, o := range all {
		if !o.Given {
			continue
		}
		if err := o.apply(c); err != nil {
			return fmt.Errorf("--%s: %w", o.name, err)
		}
	}
	return nil
}

// noEffect returns the flags that have no effect on a benchmark with configuration c.
func (f *benchmarkFlags) noEffect(c benchmark.Config, configured config.Benchmark) []cli.NoEffectRule {
	typeIs := func(types ...string) bool { return slices.Contains(types, c.Type) }
	wrongType := "the benchmark type is " + c.Type
	return []cli.NoEffectRule{
		{When: c.Type != configured.Type, Flags: "benchmark-type", Why: wrongType},
		{When: !typeIs(benchmark.Mixed), Flags: "read-ratio", Why: wrongType},
		{When: !typeIs(benchmark.Read, benchmark.Mixed, benchmark.Ranges, benchmark.CAS), Flags: "serializable", Why: wrongType},
		{When: !typeIs(benchmark.Ranges), Flags: "range-size count-only", Why: wrongType},
		{When: !typeIs(benchmark.Txns), Flags: "txn-ops", Why: wrongType},
		{When: !typeIs(benchmark.Watch), Flags: "watchers", Why: wrongType},
		{When: typeIs(benchmark.Lease), Flags: "keys key-space key-size value-size", Why: wrongType},
		{When: typeIs(benchmark.Delete), Flags: "keys", Why: "each key is deleted once, in order"},
		{When: typeIs(benchmark.Delete) && c.Ops > 0 && !f.find.on, Flags: "key-space", Why: "there is one key for each operation, unless --duration is given"},

		{When: !f.find.on, Flags: "find-from find-most find-step", Why: "it needs --find-rate"},
		{When: f.find.on, Flags: "ops benchmark-ops duration rate", Why: "--find-rate chooses the rates and tests each one for --find-step"},
		{When: f.find.on, Flags: "slo-read-throughput slo-write-throughput", Why: "--find-rate searches for the throughput"},

		{When: f.settings.Has("duration"), Flags: "ops benchmark-ops", Why: "--duration overrides it"},
		{When: f.settings.Has("ops"), Flags: "benchmark-ops", Why: "--ops overrides it"},
		{When: f.settings.Has("endpoint-mode"), Flags: "target-leader", Why: "--endpoint-mode overrides it"},
		{When: c.Keep, Flags: "cleanup-timeout", Why: "--no-cleanup keeps the keys"},
	}
}

func parseSLOProfile(s string) (benchmark.SLO, error) {
	switch s {
	case "none":
		return benchmark.SLO{}, nil
	case "high-throughput":
		return benchmark.HighThroughputSLO(), nil
	}
	return benchmark.SLO{}, fmt.Errorf("%q is not one of none, high-throughput", s)
}

func parseScenario(s string) (string, error) {
	if s == "." || s == ".." { // The name becomes part of a URL's path.
		return "", fmt.Errorf("must not be %q", s)
	}
	return s, benchmark.CheckLabelValue(s)
}

// parseLabels stores the values of --label in f.identity. Which names are free depends on the configuration.
func (f *benchmarkFlags) parseLabels(g benchmark.Gateway, cluster string) error {
	f.identity.Labels = map[string]string{}
	for _, label := range f.labels {
		name, value, _ := strings.Cut(label, "=")
		if err := g.CheckLabelName(cluster, name); err != nil {
			return fmt.Errorf("--label: %w", err)
		}
		if err := benchmark.CheckLabelValue(value); err != nil {
			return fmt.Errorf("--label: the value in %s=VALUE %w", name, err)
		}
		if _, repeated := f.identity.Labels[name]; repeated {
			return fmt.Errorf("--label: %s is given twice", name)
		}
		f.identity.Labels[name] = value
	}
	return nil
}

func parseCount(s string) (int64, error) {
	n, err := strconv.ParseInt(strings.ReplaceAll(s, "_", ""), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is not an integer", s)
	}
	if n < 1 && s != "0" || n > 1e12 {
		return 0, fmt.Errorf("%d is not between 0 and 10^12", n)
	}
	return n, nil
}

// parseFraction parses "5%" or "0.05". It refuses a bare number above 1, because its author probably meant percent.
func parseFraction(s string) (float64, error) {
	number, isPercent := strings.CutSuffix(s, "%")
	if isPercent {
		// A division by 100 would round, and make 33.3% another setting than 0.333.
		number = strings.TrimSpace(number) + "e-2"
	}

	v, err := cli.Number(number)
	if err != nil {
		return 0, fmt.Errorf("%q is not a fraction such as 5%% or 0.05", s)
	}
	if v > 1 && !isPercent {
		return 0, fmt.Errorf("%s would mean %.15g%%: write %s%% or %.15g", s, 100*v, s, v/100)
	}
	return v, nil
}

// parseShare parses a fraction that cannot exceed the whole.
func parseShare(s string) (float64, error) {
	v, err := parseFraction(s)
	if err == nil && v > 1 {
		return 0, fmt.Errorf("%s is more than 100%%", s)
	}
	return v, err
}

// parseString accepts any string. benchmark.Config.Validate checks the value later.
func parseString(s string) (string, error) { return s, nil }

// rateSearchFlags configures --find-rate, which searches for the highest request rate that meets the SLOs.
type rateSearchFlags struct {
	benchmark.Search

	on bool
}

func (f *rateSearchFlags) add(cmd *kingpin.CmdClause) {
	cmd.Flag("find-rate", "Search for the highest rate that meets the SLOs. Requires --slo-p99-ms or --slo-error-rate.").NoEnvar().BoolVar(&f.on)
	cli.SetFlag(cmd, &f.From, "find-from", "500", "Rate to start the search at, in operations per second.", cli.Number).NoEnvar()
	cli.SetFlag(cmd, &f.Most, "find-most", "200000", "Maximum rate to try.", cli.Number).NoEnvar()
	cli.SetFlag(cmd, &f.Step, "find-step", "10s", "How long to test each rate.", cli.Duration(time.Second)).NoEnvar()
}
