package collector

import "github.com/prometheus/client_golang/prometheus"

// probeBuckets are the bounds of the classic buckets, in seconds. A read takes
// about one round trip, a write also a disk sync, an election one to three
// seconds. No bound is more than twice the one before, which limits the error of a percentile.
var probeBuckets = []float64{0.0005, 0.001, 0.002, 0.0025, 0.005, 0.01, 0.02, 0.025, 0.05, 0.1, 0.2, 0.25, 0.5, 1, 2, 2.5, 5}

// newLatencyHistogram returns a histogram of seconds with native buckets and the given classic ones.
func newLatencyHistogram(f *family, classic []float64) prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    f.name,
		Buckets: classic,
		// This gives four buckets per doubling, which keeps the error of a quantile below 10 %.
		// Their number needs no limit: there are a hundred between a microsecond and half a minute.
		NativeHistogramBucketFactor: 1.2,
		NativeHistogramMaxExemplars: -1,
	})
}
