package cluster

import (
	"math"
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// syncsOf puts durations into etcd's buckets.
func syncsOf(seconds []float64) DigestIncrease {
	syncs := DigestIncrease{Count: uint64(len(seconds))}
	for i := range 14 {
		syncs.Buckets = append(syncs.Buckets, DigestBucket{Upper: math.Ldexp(0.001, i)})
	}

	for _, s := range seconds {
		syncs.Sum += s
		for i := range syncs.Buckets {
			if s <= syncs.Buckets[i].Upper {
				syncs.Buckets[i].Count++
			}
		}
	}
	return syncs
}

func TestQuantileFloor(t *testing.T) {
	for name, c := range map[string]struct {
		counts map[float64]int
		want   float64
	}{
		"near the top of a bucket":    {counts: map[float64]int{0.001: 70, 0.49: 30}, want: 0.489},
		"near the bottom of a bucket": {counts: map[float64]int{0.001: 70, 0.26: 30}, want: 0.256},
		"all alike":                   {counts: map[float64]int{0.11: 100}, want: 0.11},
		"one very long sync":          {counts: map[float64]int{0.003: 199, 600: 1}, want: 0.002},
		"beyond the last bucket":      {counts: map[float64]int{0.003: 90, 20: 10}, want: 8.192},
	} {
		var seconds []float64
		for s, n := range c.counts {
			seconds = append(seconds, slices.Repeat([]float64{s}, n)...)
		}
		if got := QuantileFloor(0.99, syncsOf(seconds)).Or(-1); math.Abs(got-c.want) > 0.0005 {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}

	if got := QuantileFloor(0.99, syncsOf(nil)); got.OK {
		t.Errorf("without syncs: got %v", got)
	}
}

func TestQuantileFloorNeverExceedsTheQuantile(t *testing.T) {
	random := suite.Random(t)
	for range 2000 {
		usual, slow := math.Exp(-7*random.Float64()), 12*math.Exp(-7*random.Float64())
		slowFraction := math.Pow(random.Float64(), 3)

		seconds := make([]float64, 1+random.IntN(400))
		for i := range seconds {
			seconds[i] = usual
			if random.Float64() < slowFraction {
				seconds[i] = slow
			}
			seconds[i] *= 1 + random.Float64()/10
		}
		slices.Sort(seconds)

		p99 := seconds[(99*len(seconds)-1)/100]
		floor := QuantileFloor(0.99, syncsOf(seconds)).Or(-1)
		if floor > p99+1e-9 || floor < SyncLowerBound(p99) {
			t.Fatalf("the floor is %v, but the p99 is %v: %v", floor, p99, seconds)
		}
	}
}

// Thousands of fast syncs leave the sum too vague to place a slow one within its bucket.
func TestLongestIsNotPushedToABucketBound(t *testing.T) {
	for fast, slow := range map[float64]float64{0.0001: 2, 0.0009: 1.2} {
		syncs := syncsOf(append(slices.Repeat([]float64{fast}, 5000), slow))
		if got := syncs.Longest(); math.Abs(got-slow) > slow/3 {
			t.Errorf("a sync of %v s among those of %v s is estimated at %v s", slow, fast, got)
		}
	}
}
