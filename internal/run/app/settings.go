package app

import (
	"os"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/internal/change/remedy"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// Settings are the settings that can change while the App runs. Intervals must be positive.
type Settings struct {
	Clusters []config.Cluster // names must be unique
	Watch    fleet.Schedule
	History  config.History
	// Access defines the permissions. The zero value denies read access to all users.
	Access config.Access
	// Benchmark configures benchmarks. They run on a schedule if its Interval is set.
	Benchmark jobs.Plan
	// Remedies configures the remediation policies.
	Remedies remedy.Settings
	// CollectorTimeout is the maximum duration of a scrape, regardless of the scrape timeout header. 0 means
	// the default.
	CollectorTimeout time.Duration
}

// SettingsOf derives the Settings from a configuration file. collectors maps each collector name to whether
// it is enabled.
func SettingsOf(c *config.File, collectors map[string]bool) Settings {
	host, err := os.Hostname()
	if err != nil || host == "" {
		host = "unknown"
	}

	probe := c.Probe()
	s := Settings{
		Clusters: c.Clusters(), Access: c.Access(), CollectorTimeout: c.CollectorTimeout(),
		Remedies: remedy.Settings{Remediation: c.Remediation(), Defragment: c.Defragment(), Interval: c.MetricsInterval()},
		History:  c.History(),
		Watch: fleet.Schedule{
			HealthInterval: c.HealthInterval(), MetricsInterval: c.MetricsInterval(),
			Probe: fleet.Probe{
				Enabled: probe.Enabled, Samples: probe.Samples, Write: probe.Write, Key: probe.KeyPrefix + "/" + host,
				ConfiguredOnly: probe.ConfiguredOnly,
			},
			Digest: collectors["digest"], KeyPrefixes: c.WatchPrefixes(),
		},
	}

	b := c.Benchmark()
	s.Benchmark = jobs.Plan{Config: benchmark.FromConfig(b), Gateway: benchmark.GatewayOf(b.Pushgateway)}
	if b.Enabled {
		s.Benchmark.Interval = b.Interval
	}
	if collectors["hash"] {
		s.Watch.HashInterval = c.HashInterval()
	}
	return s
}
