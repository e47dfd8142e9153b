package store

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestLatencyWindowLimitsCountAndAge(t *testing.T) {
	const ms = time.Millisecond
	type sample struct {
		at   int // seconds
		took time.Duration
	}
	for _, c := range []struct {
		name    string
		opts    Options
		samples []sample
		now     int
		count   int
		sum     float64 // seconds
	}{
		{name: "none", now: 0},
		{name: "one", samples: []sample{{0, ms}}, now: 0, count: 1, sum: .001},
		{name: "too many", opts: Options{Samples: 2}, samples: []sample{{0, ms}, {1, 2 * ms}, {2, 3 * ms}}, now: 2, count: 2, sum: .005},
		{name: "just not too old", samples: []sample{{0, ms}, {1, ms}}, now: 600, count: 2, sum: .002},
		{name: "stretched to the limit", samples: []sample{{0, ms}, {1200, 2 * ms}}, now: 1800, count: 2, sum: .003},
		{name: "one too old", samples: []sample{{0, ms}, {1201, 2 * ms}}, now: 1801, count: 1, sum: .002},
		{name: "none recent", samples: []sample{{0, ms}, {1, ms}}, now: 602, count: 0},
		{name: "out of order", samples: []sample{{5, ms}, {4, 2 * ms}, {6, 3 * ms}}, now: 6, count: 3, sum: .006},
		{name: "long before the newest", samples: []sample{{700, ms}, {0, 2 * ms}}, now: 700, count: 1, sum: .001},
		{name: "equal values", opts: Options{Samples: 2}, samples: []sample{{0, ms}, {1, ms}, {2, ms}}, now: 2, count: 2, sum: .002},
		{name: "negative", samples: []sample{{0, -ms}}, now: 0, count: 0},
		{name: "zero", samples: []sample{{0, 0}}, now: 0, count: 1},
		{name: "longer than the maximum", samples: []sample{{0, time.Hour}}, now: 0, count: 1, sum: 429.4967295},
		{name: "years apart", samples: []sample{{0, ms}, {100 * 365 * 24 * 3600, 2 * ms}}, now: 100 * 365 * 24 * 3600, count: 1, sum: .002},
		{name: "other age", opts: Options{MaxAge: time.Second}, samples: []sample{{0, ms}, {4, 2 * ms}}, now: 4, count: 1, sum: .002},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := New(c.opts)
			for _, s := range c.samples {
				m.Sample(1, "read", t0.Add(time.Duration(s.at)*time.Second), s.took)
			}
			got := m.Summary(t0.Add(time.Duration(c.now) * time.Second)).Latency
			if c.count == 0 {
				if len(got) != 0 {
					t.Errorf("got %+v, want no window", got)
				}
				return
			}
			if len(got) != 1 || got[0].Count != c.count || got[0].Sum < c.sum-1e-9 || got[0].Sum > c.sum+1e-9 {
				t.Errorf("got %+v, want count %d, sum %v", got, c.count, c.sum)
			}
		})
	}
}

func TestLatencyIsTrackedPerMemberAndOperation(t *testing.T) {
	m := New(Options{})
	m.Sample(2, "b", t0, time.Second)
	m.Sample(2, "a", t0, 2*time.Second)
	m.Sample(1, "b", t0, 3*time.Second)
	got := m.Summary(t0).Latency
	if len(got) != 3 || got[0].Member != 1 || got[1].Op != "a" || got[1].Sum != 2 || got[2].Sum != 1 {
		t.Errorf("got %+v", got)
	}
}

// Each sample takes as many milliseconds as it is seconds old, so a percentile shows how far back it looks.
func TestWindowStretchesForSparseSamples(t *testing.T) {
	type quantiles = map[float64]float64
	for _, c := range []struct {
		name          string
		every         int // seconds
		count, recent int
		want          quantiles
	}{
		{name: "dense", every: 1, count: 600, recent: 600, want: quantiles{.5: .3, .95: .57, .99: .594}},
		{name: "just enough", every: 6, count: 100, recent: 100, want: quantiles{.5: .3, .95: .57, .99: .594}},
		{name: "for the p99", every: 10, count: 100, recent: 60, want: quantiles{.5: .3, .95: .57, .99: .99}},
		{name: "to the limit", every: 18, count: 100, recent: 33, want: quantiles{.5: .306, .95: .576, .99: 1.782}},
		{name: "too sparse for a p99", every: 20, count: 90, recent: 30, want: quantiles{.5: .3, .95: .58}},
		{name: "for the median", every: 100, count: 18, recent: 6, want: quantiles{.5: .9}},
	} {
		m := New(Options{})
		for age := 3600; age > 0; age -= c.every {
			m.Sample(1, "read", at(3600-age), time.Duration(age)*time.Millisecond)
		}

		got := m.Summary(at(3600)).Latency[0].Latency
		if recent := cluster.RecentLatency(got).Count; got.Count != c.count || recent != c.recent || !maps.Equal(got.Quantiles, c.want) {
			t.Errorf("got %+v with %d recent samples, want %+v", got, recent, c)
		}
	}
}

// The window keeps itself sorted. Its summary must equal that of a plain list of the same samples,
// while they change between dense and sparse.
func TestWindowMatchesNaiveImplementation(t *testing.T) {
	const capacity = 200
	r := suite.Random(t)
	m := New(Options{Samples: capacity})

	var times []int
	var latencies []float64
	now := 0
	newest := func(limit, maxAge int) []float64 {
		first, _ := slices.BinarySearch(times, now-maxAge)
		return latencies[max(first, len(times)-limit):]
	}

	for i := range 3000 {
		took := time.Duration(r.IntN(5000)) * 100 * time.Microsecond
		m.Sample(1, "read", at(now), took)
		times, latencies = append(times, now), append(latencies, took.Seconds())

		now += r.IntN([]int{3, 20, 200, 8, 40}[i/300%5])
		if i%3 != 0 {
			continue
		}

		recent, stretched := newest(capacity, 600), newest(100, 1800)
		count, want := max(len(recent), len(stretched)), plainQuantiles(stretched)
		maps.Copy(want, plainQuantiles(recent))

		got := m.Summary(at(now)).Latency
		if len(got) != 1 || got[0].Count != count || !maps.Equal(got[0].Quantiles, want) {
			t.Fatalf("after %d at %d: got %+v, want %v from %d samples", i, now, got, want, count)
		}
	}
}

// plainQuantiles follows the definition, and shares no code with the window: a percentile is the
// smallest sample that is not exceeded by that percentage of all samples.
func plainQuantiles(samples []float64) map[float64]float64 {
	quantiles, sorted := map[float64]float64{}, slices.Sorted(slices.Values(samples))
	for percent, needed := range map[int]int{50: 10, 95: 20, 99: 100} {
		for i, sample := range sorted {
			if len(sorted) >= needed && 100*(i+1) >= percent*len(sorted) {
				quantiles[float64(percent)/100] = sample
				break
			}
		}
	}
	return quantiles
}
