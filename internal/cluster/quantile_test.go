package cluster

import (
	"math"
	"testing"
)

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
