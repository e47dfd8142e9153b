package cluster

import (
	"maps"
	"math"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// MinLatencySamples is the number of samples needed to compute all quantiles of a Latency.
const MinLatencySamples = minP99Samples

// quantiles lists the published quantiles and the number of samples that each requires. With fewer
// samples, a high quantile would just be the maximum.
var quantiles = []struct {
	q       float64
	samples int
}{{0.5, 10}, {0.95, 20}, {0.99, MinLatencySamples}}

// Latency summarises a window of latency samples, in seconds.
type Latency struct {
	Count    int
	Sum      float64
	Min, Max float64 // 0 if there are no samples
	// Quantiles holds the 0.5, 0.95 and 0.99 quantiles. A quantile is omitted if there are too few
	// samples.
	Quantiles map[float64]float64

	// recent is the summary before ExtendLatencyWindow added older samples. It is nil if the window
	// was not extended.
	recent *Latency
}

// LatencyOf summarises samples in seconds. It sorts them in place. Quantiles use the
// nearest rank, so each is an actual sample, never interpolated.
func LatencyOf(samples []float64) Latency {
	slices.Sort(samples)
	l := Latency{Count: len(samples), Quantiles: map[float64]float64{}}
	for _, s := range samples {
		l.Sum += s
	}
	if l.Count > 0 {
		l.Min, l.Max = samples[0], samples[l.Count-1]
	}
	for _, q := range quantiles {
		if l.Count >= q.samples {
			l.Quantiles[q.q] = nearestRank(samples, q.q)
		}
	}
	return l
}

// ExtendLatencyWindow fills in the quantiles for which the recent window has too few samples. It takes them
// from extended, a longer window that includes the recent one. The other quantiles come from the recent
// window, so they still react quickly.
func ExtendLatencyWindow(recent, extended Latency) Latency {
	extended.Quantiles = maps.Clone(extended.Quantiles)
	maps.Copy(extended.Quantiles, recent.Quantiles)
	extended.recent = &recent
	return extended
}

// RecentLatency returns the recent window that was passed to ExtendLatencyWindow, or l itself if l was
// not extended. Health checks use it because old samples would make a finding slow to appear and
// slow to clear.
func RecentLatency(l Latency) Latency {
	if l.recent == nil {
		return l
	}
	return *l.recent
}

func nearestRank(sorted []float64, q float64) float64 {
	return sorted[max(int(math.Ceil(q*float64(len(sorted))))-1, 0)]
}

// QuantileBetween estimates a quantile of the observations that a histogram counted
// between two readings. Like Prometheus, it interpolates linearly within a bucket. The
// result is unknown for fewer than 100 observations, or if the histogram was reset in
// between.
func QuantileBetween(q float64, before, after DigestHistogram) Opt[float64] {
	if after.Count < before.Count+minP99Samples || len(before.Buckets) != len(after.Buckets) {
		return Opt[float64]{}
	}
	for i, b := range after.Buckets {
		if b.Upper != before.Buckets[i].Upper || b.Count < before.Buckets[i].Count {
			return Opt[float64]{}
		}
	}
	return Known(interpolateQuantile(q, IncreaseBetween(before, after)))
}

// interpolateQuantile assumes that the observations are spread evenly within each bucket.
func interpolateQuantile(q float64, i DigestIncrease) float64 {
	rank := q * float64(i.Count)
	lower, below := 0.0, 0.0
	for _, b := range i.Buckets {
		count := float64(b.Count)
		if count >= rank {
			return lower + (b.Upper-lower)*(rank-below)/max(count-below, 1)
		}
		lower, below = b.Upper, count
	}

	// The quantile is in the +Inf bucket, so return the highest finite bound.
	return lower
}

// SinceStart estimates quantile q over all of the histogram's observations since the member
// started.
func (d Digest) SinceStart(q float64, histogram string) Opt[float64] {
	h := lists.First(d.Histograms, func(h DigestHistogram) bool { return h.Name == histogram })
	all := IncreaseBetween(DigestHistogram{}, h)
	return KnownIf(interpolateQuantile(q, all), all.Count >= minP99Samples)
}
