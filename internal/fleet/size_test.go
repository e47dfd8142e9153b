package fleet

import (
	"slices"
	"testing"
	"time"
)

// TestStartOffsetsAreSpreadOverInterval: the periodic work of a large fleet is spread evenly over the interval.
// A single cluster does not wait.
func TestStartOffsetsAreSpreadOverInterval(t *testing.T) {
	var fleet fleetSize
	const clusters, interval = 500, 10 * time.Second
	var busy [10]int // clusters that begin in each second
	for i := range clusters {
		turn := fleet.nextStartOffset() % interval
		if i == 0 && turn != 0 {
			t.Errorf("the first cluster begins after %v", turn)
		}
		busy[turn/time.Second]++
	}
	if least, most := slices.Min(busy[:]), slices.Max(busy[:]); least < 30 || most > 70 {
		t.Errorf("clusters that begin in each second: %v", busy)
	}
}

// TestProbeRateDecreasesWithFleetSize: the more members there are, the fewer samples are taken of
// each, unless the number is configured.
func TestProbeRateDecreasesWithFleetSize(t *testing.T) {
	for members, want := range map[int]time.Duration{
		0: time.Second, 3: time.Second, 200: time.Second, 500: 2500 * time.Millisecond, 1000: 5 * time.Second, 100_000: 10 * time.Second,
	} {
		var fleet fleetSize
		fleet.add(members)
		w := Schedule{MetricsInterval: 10 * time.Second}
		o := probeOptions(w, &fleet)
		if got := time.Duration(float64(o.Interval) / float64(o.Samples) * o.IntervalFactor()); got != want {
			t.Errorf("%d members: a sample every %v, want %v", members, got, want)
		}
		w.Probe.Samples = 5
		if o := probeOptions(w, &fleet); o.Samples != 5 || o.IntervalFactor != nil {
			t.Errorf("%d members: want the configured 5 samples, got %+v", members, o)
		}
	}
}
