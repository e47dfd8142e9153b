package benchmark

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestHistogramQuantilesAreAccurate: accurate to three digits, exact at both ends, and missing if
// there are too few samples.
func TestHistogramQuantilesAreAccurate(t *testing.T) {
	s := NewHistogram()
	exact := make([]float64, 0, 5000)
	r := suite.Random(t)
	for range 5000 {
		d := time.Duration(math.Exp(r.NormFloat64()*2+14)) * time.Nanosecond
		s.Add(d)
		exact = append(exact, d.Seconds())
	}
	slices.Sort(exact)
	for _, q := range []float64{0.5, 0.95, 0.99, 0.999} {
		want := exact[int(math.Ceil(q*5000))-1]
		if got := s.quantile(q); got == nil || math.Abs(*got-want) > want*0.002 {
			t.Errorf("p%g: %v, want %v", 100*q, *got, want)
		}
	}
	d := s.Distribution(true)
	if *d.Min != exact[0] || *d.Max != exact[4999] || bucketSum(d) != 5000 {
		t.Errorf("min %v, max %v, want %v, %v", *d.Min, *d.Max, exact[0], exact[4999])
	}
	for n, want := range map[int][]bool{
		0: {false, false, false, false}, 9: {false, false, false, false}, 10: {true, false, false, false},
		20: {true, true, false, false}, 99: {true, true, false, false}, 100: {true, true, true, false}, 1000: {true, true, true, true},
	} {
		s := NewHistogram()
		for range n {
			s.Add(time.Millisecond)
		}
		d := s.Distribution(false)
		got := []bool{d.P50 != nil, d.P95 != nil, d.P99 != nil, d.P999 != nil}
		if !slices.Equal(got, want) {
			t.Errorf("%d values: percentiles present: %v, want %v", n, got, want)
		}
	}
	long := NewHistogram()
	for range 100 {
		long.Add(3 * time.Hour) // longer than the histogram can record
	}
	if got := long.Distribution(false); *got.Max != 10800 || *got.P50 > 10800 || *got.P50 < 3600 {
		t.Errorf("%v, %v", *got.Max, *got.P50)
	}
}
