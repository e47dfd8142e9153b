package cluster

import (
	"math"
	"reflect"
	"testing"
)

func TestLatencyOf(t *testing.T) {
	t.Parallel()
	type byQuantile = map[float64]float64
	for _, want := range []Latency{
		{Quantiles: byQuantile{}},
		{Count: 1, Sum: 1, Min: 1, Max: 1, Quantiles: byQuantile{}},
		{Count: 9, Sum: 45, Min: 1, Max: 9, Quantiles: byQuantile{}},
		{Count: 10, Sum: 55, Min: 1, Max: 10, Quantiles: byQuantile{0.5: 5}},
		{Count: 19, Sum: 190, Min: 1, Max: 19, Quantiles: byQuantile{0.5: 10}},
		{Count: 20, Sum: 210, Min: 1, Max: 20, Quantiles: byQuantile{0.5: 10, 0.95: 19}},
		{Count: 99, Sum: 4950, Min: 1, Max: 99, Quantiles: byQuantile{0.5: 50, 0.95: 95}},
		{Count: 100, Sum: 5050, Min: 1, Max: 100, Quantiles: byQuantile{0.5: 50, 0.95: 95, 0.99: 99}},
		{Count: 101, Sum: 5151, Min: 1, Max: 101, Quantiles: byQuantile{0.5: 51, 0.95: 96, 0.99: 100}},
		{Count: 1000, Sum: 500500, Min: 1, Max: 1000, Quantiles: byQuantile{0.5: 500, 0.95: 950, 0.99: 990}},
	} {
		// Each sample equals its rank, and they arrive in reverse order.
		var samples []float64
		for rank := want.Count; rank > 0; rank-- {
			samples = append(samples, float64(rank))
		}

		if got := LatencyOf(samples); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestQuantileBetween(t *testing.T) {
	t.Parallel()
	of := func(counts ...uint64) DigestHistogram { // the last is +Inf
		h := DigestHistogram{Count: counts[len(counts)-1]}
		for i, upper := range []float64{0.1, 0.2, 0.4} {
			h.Buckets = append(h.Buckets, DigestBucket{Upper: upper, Count: counts[i]})
		}
		return h
	}
	for _, tt := range []struct {
		name          string
		before, after DigestHistogram
		want          Opt[float64]
	}{
		{"only new observations count", of(0, 0, 5000, 5000), of(200, 200, 5200, 5200), Known(0.099)},
		{"in the middle of a bucket", of(0, 0, 0, 0), of(0, 98, 100, 100), Known(0.3)},
		{"above all buckets", of(0, 0, 0, 0), of(0, 0, 0, 100), Known(0.4)},
		{"too few", of(0, 0, 0, 0), of(99, 99, 99, 99), Opt[float64]{}},
		{"the member was restarted", of(900, 900, 900, 900), of(800, 1100, 1100, 1100), Opt[float64]{}},
		{"no earlier reading", DigestHistogram{}, of(200, 200, 200, 200), Opt[float64]{}},
	} {
		if got := QuantileBetween(0.99, tt.before, tt.after); got.OK != tt.want.OK || math.Abs(got.V-tt.want.V) > 1e-9 {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
}
