package benchmark

import (
	"math"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestValidateRejectsInvalidConfig(t *testing.T) {
	for _, c := range []struct {
		says   string
		change func(c *Config)
	}{
		{"", func(*Config) {}},
		{"type", func(c *Config) { c.Type = "fly" }},
		{"key distribution", func(c *Config) { c.Distribution = "normal" }},
		{"endpoint mode", func(c *Config) { c.EndpointMode = "some" }},
		{"both must be positive", func(c *Config) { c.Connections = 0 }},
		{"concurrent calls", func(c *Config) { c.Connections, c.Clients = 10_000, 10_000 }},
		{"concurrent calls", func(c *Config) { c.Connections, c.Clients = 8, 1<<(strconv.IntSize-3) }}, // the product is 0
		{"connections: 100000 exceeds", func(c *Config) { c.Connections, c.Clients = 100_000, 1 }},
		{"watchers: 10000000 exceeds", func(c *Config) { c.Type, c.Watchers = Watch, 10_000_000 }},
		{"in flight", func(c *Config) { c.Clients, c.ValueSize = 1000, 1<<20 }},
		{"in flight", func(c *Config) { c.Type, c.TxnOps, c.ValueSize = Txns, 128, 1<<20 }},
		{"in flight", func(c *Config) { c.Type, c.RangeSize, c.ValueSize = Ranges, 10_000, 10_000 }},
		{"in flight", func(c *Config) { c.Type, c.Watchers, c.ValueSize = Watch, 10_000, 1<<20 }},
		{"", func(c *Config) { c.Type, c.RangeSize, c.ValueSize, c.CountOnly = Ranges, 10_000, 10_000, true }},
		{"", func(c *Config) { c.Type, c.ValueSize = Txns, 1<<20 }},
		{"in flight", func(c *Config) { c.Clients, c.ValueSize, c.Ops = 1000, 1<<20, 1 }},
		{"in flight", func(c *Config) { c.Type, c.ValueSize, c.Ops, c.Ramp = Ranges, 64<<10, 20, time.Second }},
		{"", func(c *Config) { c.Type, c.ValueSize, c.Ops = Ranges, 64<<10, 20 }},
		{"set exactly one of them", func(c *Config) { c.Duration = time.Second }},
		{"set exactly one of them", func(c *Config) { c.Ops = 0 }},
		{"rate", func(c *Config) { c.Rate = -1 }},
		{"read ratio", func(c *Config) { c.ReadRatio = math.NaN() }},
		{"timeout", func(c *Config) { c.Timeout = 0 }},
		{"overlaps with", func(c *Config) { c.KeyPrefix = "/registry/x" }},
		{"overlaps with", func(c *Config) { c.KeyPrefix = "/" }},
		{"belongs to OpenShift", func(c *Config) { c.KeyPrefix = "/kubernetes.io/pods" }},
		{"fuse quota share", func(c *Config) { c.Fuse.QuotaShare = 1.1 }},
		{"key size: 16 is not between 29", func(c *Config) { c.KeySize = 16 }},
		{"key size: 32 is not between 33", func(c *Config) { c.Ops, c.Type = 1_000_000_000, Write }},
		{"range size", func(c *Config) { c.Type, c.RangeSize = Ranges, 20_000 }},
		{"txn ops", func(c *Config) { c.TxnOps = 129 }},
		{"slo error rate", func(c *Config) { c.SLO.ErrorRate = 2 }},
	} {
		cfg := Default()
		c.change(&cfg)
		err := cfg.Validate()
		if (err == nil) != (c.says == "") || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%q: %v", c.says, err)
		}
	}
}
