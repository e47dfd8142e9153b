package collector

import "github.com/prometheus/client_golang/prometheus"

// probeBuckets are the classic bucket bounds, in seconds. They cover reads (about one round trip),
// writes (a round trip plus an fsync) and elections (one to three seconds). Each bound is at most
// twice the previous one, which limits the error in percentiles.
var probeBuckets = []float64{0.0005, 0.001, 0.002, 0.0025, 0.005, 0.01, 0.02, 0.025, 0.05, 0.1, 0.2, 0.25, 0.5, 1, 2, 2.5, 5}

// newLatencyHistogram returns a histogram for the probes' latencies in seconds, with native and classic buckets.
func newLatencyHistogram() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    probeDuration.name,
		Buckets: probeBuckets,
		// This gives four buckets per doubling, which keeps the quantile error below 10 %. No bucket limit
		// is needed, because a hundred buckets span a microsecond to half a minute.
		NativeHistogramBucketFactor: 1.2,
		NativeHistogramMaxExemplars: -1,
	})
}
