package config

import (
	"strings"
	"testing"
)

// Helm installs these configurations, so the exporter must start with them.
func TestDefaultThresholdYieldsToItsPartner(t *testing.T) {
	const low, high = ThresholdWALFsyncWarning, ThresholdWALFsyncCritical
	for _, c := range []struct {
		shared, own string
		low, high   float64
		unusable    string
	}{
		{low: 0.1, high: 0.5},
		{shared: low + ": 600ms", low: 0.6, high: 0.6},
		{shared: high + ": 50ms", low: 0.05, high: 0.05},
		{own: low + ": 600ms", low: 0.6, high: 0.6},
		{shared: low + ": 600ms", own: low + ": 700ms", low: 0.7, high: 0.7},
		{shared: high + ": 2s", own: low + ": 700ms", low: 0.7, high: 2},

		{shared: low + ": 600ms, " + high + ": 500ms", low: 0.6, high: 0.5, unusable: "monitoring.thresholds." + low + ": 600ms is above " + high + ": 500ms"},
		{shared: low + ": 600ms", own: high + ": 550ms", low: 0.6, high: 0.55, unusable: "etcd.thresholds." + high + ": 550ms is below " + low + ": 600ms"},
	} {
		text := "monitoring: {thresholds: {" + c.shared + "}}\netcd: {thresholds: {" + c.own + "}}\n"
		f, _, err := newDocument("monitor.yml").load([]byte(text), true, Overrides{})
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}

		if got := f.Clusters()[0].Thresholds; got[low] != c.low || got[high] != c.high {
			t.Errorf("%s: the thresholds are %v and %v, want %v and %v", text, got[low], got[high], c.low, c.high)
		}
		if said := f.Unusable().Error(); (said == "") != (c.unusable == "") || !strings.HasSuffix(said, c.unusable) || len(f.Unusable()) > 1 {
			t.Errorf("%s: check config says %q, want %q", text, said, c.unusable)
		}
	}
}
