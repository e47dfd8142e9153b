package config

import (
	"fmt"
	"strings"
	"testing"
)

// Helm installs these configurations, so the exporter must start with them.
func TestDefaultThresholdYieldsToItsPartner(t *testing.T) {
	const low, high = ThresholdWALFsyncWarning, ThresholdWALFsyncCritical
	for _, c := range []struct {
		shared, own string
		low, high   float64
		said        string
		unusable    bool
	}{
		{low: 0.1, high: 0.5},
		{shared: low + ": 600ms", low: 0.6, high: 0.6, said: low + ": 600ms is above " + high + ": its default moves"},
		{shared: high + ": 50ms", low: 0.05, high: 0.05, said: high + ": 50ms is below " + low + ": its default moves"},
		{shared: low + ": 600ms", own: low + ": 700ms", low: 0.7, high: 0.7, said: "700ms is above"},
		{shared: low + ": 600ms", own: low + ": 200ms", low: 0.2, high: 0.5},
		{shared: high + ": 2s", own: low + ": 700ms", low: 0.7, high: 2},

		{shared: low + ": 600ms, " + high + ": 500ms", low: 0.6, high: 0.5, said: "monitoring.thresholds." + low + ": 600ms is above", unusable: true},
		{shared: low + ": 600ms", own: high + ": 550ms", low: 0.6, high: 0.55, said: "clusters[0].thresholds." + high + ": 550ms is below", unusable: true},
	} {
		text := "monitoring: {thresholds: {" + c.shared + "}}\nclusters: [{name: a, endpoints: [a:1], thresholds: {" + c.own + "}}"
		if c.own == "" {
			text += ", {name: b, endpoints: [b:1]}"
		}
		f, warnings, err := newDocument("monitor.yml").load([]byte(text+"]"), true, Overrides{})
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}

		if got := f.Clusters()[0].Thresholds; got[low] != c.low || got[high] != c.high {
			t.Errorf("%s: the thresholds are %v and %v, want %v and %v", text, got[low], got[high], c.low, c.high)
		}
		if len(warnings) != min(1, len(c.said)) || !strings.Contains(fmt.Sprint(warnings), c.said) || c.unusable != (len(f.Unusable()) > 0) {
			t.Errorf("%s: the warnings are %q, of which %d fail the check, want %q", text, warnings, len(f.Unusable()), c.said)
		}
	}
}
