package collector

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// probeLimit lies inside a bucket of the histogram.
const probeLimit = 150 * time.Millisecond

func TestProbeMetricsAreRecordedAndDeleted(t *testing.T) {
	p := NewProbes()
	p.Record("prod", "m1", "read_linearizable", probeLimit, probeLimit, "")
	p.Record("prod", "m1", "read_linearizable", probeLimit+time.Millisecond, probeLimit, "")
	p.Record("prod", "m1", "read_linearizable", 0, probeLimit, cluster.ReasonRefused)
	p.Record("prod", "m1", "read_linearizable", 0, probeLimit, cluster.ReasonRefused)
	p.Record("prod", "m2", "write", time.Millisecond, probeLimit, "")
	p.Record("dev", "m1", "write", 0, probeLimit, cluster.ReasonNoSpace)

	want := map[string]float64{
		"duration prod m1 read_linearizable":       2,
		"answered prod m1 read_linearizable":       2,
		"slow prod m1 read_linearizable":           1,
		"slow prod m2 write":                       0,
		"errors prod m1 read_linearizable timeout": 0, // starts at 0, so that rate() sees the first error
		"errors prod m1 read_linearizable refused": 2,
		"duration prod m2 write":                   1,
		"answered prod m2 write":                   1,
		"errors prod m2 write timeout":             0,
		"errors dev m1 write no_space":             1,
	}
	compare := func(when string) {
		t.Helper()
		got := probesOf(t, p)
		for k, v := range want {
			if n, ok := got[k]; !ok || n != v {
				t.Errorf("%s: %s is %v (present: %t), want %v", when, k, n, ok, v)
			}
		}
		if len(got) != len(want) {
			t.Errorf("%s: %v, want %v", when, got, want)
		}
	}
	compare("observed")

	p.Forget("prod", "m1") // and not m1 of another cluster
	for k := range want {
		if strings.Contains(k, "prod m1") {
			delete(want, k)
		}
	}
	compare("forgotten")

	p.Record("prod", "m1", "read_linearizable", time.Millisecond, probeLimit, "")
	want["duration prod m1 read_linearizable"] = 1
	want["answered prod m1 read_linearizable"] = 1
	want["slow prod m1 read_linearizable"] = 0
	want["errors prod m1 read_linearizable timeout"] = 0
	compare("observed again")

	// A timeout has a latency, but no answer, and so is not slow either.
	p.Record("prod", "m2", "write", 5*time.Second, probeLimit, cluster.ReasonTimeout)
	want["errors prod m2 write timeout"] = 1
	want["duration prod m2 write"] = 2
	compare("timed out")
}

// probesOf returns the numbers of latencies and errors, by kind and labels.
func probesOf(t *testing.T, p *Probes) map[string]float64 {
	t.Helper()
	s := newSink()
	for name := range p.clusters {
		s.cluster = newClusterLabels(promql.Site{}, name, nil)
		p.collect(s, name, nil)
	}
	delete(s.families, probeLatency) // It repeats the count of the durations.

	got := map[string]float64{}
	for _, f := range s.sortedFamilies() {
		kind := map[string]string{
			probeDuration.name: "duration", probesAnswered.name: "answered", probesSlow.name: "slow", probeErrors.name: "errors",
		}[f.GetName()]
		for _, m := range f.GetMetric() {
			n := m.GetCounter().GetValue() + float64(m.GetHistogram().GetSampleCount())
			got[strings.Join(append([]string{kind}, labelValues(m)...), " ")] = n
		}
	}
	return got
}
