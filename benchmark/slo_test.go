package benchmark

import (
	"context"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

func TestSLOEvaluateDetectsMissedTargets(t *testing.T) {
	p99 := 0.2
	r := Report{
		Kinds:      []KindReport{{Name: "read", Read: true, Throughput: 900}, {Name: "write", Throughput: 100}, {Name: "delivery", Aside: true, Read: true, Throughput: 1e6}},
		Latency:    Distribution{P99: &p99},
		Operations: Operations{Succeeded: 99, Failed: 1},
	}
	for _, c := range []struct {
		name   string
		slo    SLO
		missed bool
		asked  int
	}{
		{"no targets", SLO{}, false, 0},
		{"met", SLO{ReadThroughput: 900, WriteThroughput: 100, P99Seconds: 0.2, ErrorRate: 0.01, AskErrorRate: true}, false, 4},
		{"reads", SLO{ReadThroughput: 901}, true, 1},
		{"writes", SLO{WriteThroughput: 101}, true, 1},
		{"latency", SLO{P99Seconds: 0.19}, true, 1},
		{"errors", SLO{AskErrorRate: true}, true, 1},
	} {
		r := r
		r.SLOs = c.slo.evaluate(r, HighThroughputSLO())
		asked := 0
		for _, s := range r.SLOs {
			if s.Asked {
				asked++
			}
		}
		if r.Missed() != c.missed || asked != c.asked {
			t.Errorf("%s: missed %v, asked %d: %+v", c.name, r.Missed(), asked, r.SLOs)
		}
	}
	// A target is not met if its value could not be measured.
	none := Report{Kinds: []KindReport{{Name: "write"}}}
	none.SLOs = SLO{ReadThroughput: 1, P99Seconds: 1}.evaluate(none, SLO{})
	for _, s := range none.SLOs {
		if s.Met {
			t.Errorf("%s is met without a measurement", s.Name)
		}
	}
}

func TestThroughputSLOAtOfferedRate(t *testing.T) {
	for name, test := range map[string]struct {
		latency time.Duration
		clients int // on each of two connections
		target  float64
		want    string
	}{
		"nearby":            {25 * time.Millisecond, 5, 100, "PASS: etcd kept up"},
		"distant":           {600 * time.Millisecond, 50, 100, "PASS: etcd kept up"},
		"above the rate":    {25 * time.Millisecond, 5, 100.01, "FAIL: 99.5/s, the target is at least 100/s"},
		"a growing backlog": {110 * time.Millisecond, 5, 100, "FAIL"},
	} {
		t.Run(name, func(t *testing.T) {
			onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
				c.Server(0).SetScript(withLatency(test.latency))
				cfg.Clients, cfg.SLO.WriteThroughput = test.clients, test.target
				r := mustComplete(t, cfg, Operations{Succeeded: 300})

				assertPrints(t, r, "SLO write_throughput: "+test.want)
				equal(t, "throughput", r.Throughput, 300/r.Duration)
			})
		})
	}
}

// With enough clients, every operation starts on time, and the backlog is inside etcd.
func TestServerBacklogFailsThroughputSLO(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		cfg.Clients, cfg.SLO.WriteThroughput = 50, 100
		cfg.Ready = func() {
			began := time.Now()
			c.Server(0).SetScript(fake.Script{Before: func(context.Context, string) error {
				time.Sleep(time.Since(began) / 10)
				return nil
			}})
		}

		assertPrints(t, mustComplete(t, cfg, Operations{Succeeded: 300}), "SLO write_throughput: FAIL")
	})
}

func TestMixedRunMeetsReadAndWriteSLOs(t *testing.T) {
	onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
		c.Server(0).SetScript(fake.Script{Delay: 25 * time.Millisecond, Range: findsEveryKey})
		cfg.Type, cfg.SLO = Mixed, SLO{ReadThroughput: 70, WriteThroughput: 30}

		assertPrints(t, mustComplete(t, cfg, Operations{Succeeded: 300}), "outcome: passed")
	})
}

func TestSLOSummaryAddsDigitsForCloseValues(t *testing.T) {
	for want, s := range map[string]SLOResult{
		"149.97/s, the target is at least 150.00/s": {Name: "write_throughput", Target: 150, Actual: new(149.97)},
		"120/s, the target is at least 150/s":       {Name: "write_throughput", Target: 150, Actual: new(120.3)},
		"50.02 ms, the target is at most 50.00 ms":  {Name: "p99_latency", Target: 0.05, Actual: new(0.05002)},
		"1.001 %, the target is at most 1.000 %":    {Name: "error_rate", Target: 0.01, Actual: new(0.01001)},
	} {
		if got := s.summary(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	r := Report{Operations: Operations{Succeeded: 98_999, Failed: 1001}, MaxErrors: 0.01}
	assertPrints(t, r.Conclude(t.Context(), nil), "1.001% of the operations", "allowed 1.000%")
}

func TestApplicableSLOMatchesEveryWorkload(t *testing.T) {
	cfg := Default()
	cfg.SLO = HighThroughputSLO()
	for _, cfg.Type = range Types() {
		var reads, writes bool
		for _, k := range newWorkload(cfg, newKeyspace(cfg, runID()), 1).kinds() {
			reads, writes = reads || k.read, writes || !k.read
		}

		if slo := cfg.ApplicableSLO(); (slo.ReadThroughput > 0) != reads || (slo.WriteThroughput > 0) != writes {
			t.Errorf("%s: %+v", cfg.Type, slo)
		}
	}
}
