package cluster

import "math"

// quantileSamples is how many a 99th percentile needs. A slow member produces fewer, and this file
// says what can be concluded from those.
const quantileSamples = 100

// FewSince returns the observations since an earlier reading of the histogram, if they are too few
// for QuantileBetween. Otherwise it returns none.
func (h DigestHistogram) FewSince(before DigestHistogram) (few DigestIncrease) {
	if h.Count > before.Count && h.Count < before.Count+quantileSamples {
		few.add(before, h)
	}
	return few
}

// MeanSince returns the mean of the observations since an earlier reading of the histogram; 0 without any.
func (h DigestHistogram) MeanSince(before DigestHistogram) float64 {
	if h.Count <= before.Count {
		return 0
	}
	return (h.Sum - before.Sum) / float64(h.Count-before.Count)
}

// Above counts the observations that certainly exceed limit: those in buckets that begin there or
// later.
func (i DigestIncrease) Above(limit float64) int {
	for _, b := range i.Buckets {
		if b.Upper >= limit {
			return int(i.Count - min(b.Count, i.Count))
		}
	}
	return 0
}

// Longest estimates the mean of the observations in the highest bucket that has any; 0 without
// observations. It is what remains of the sum if all others lie in the middle of their buckets.
// That is far more precise than the bucket, and the only measure beyond the last one.
func (i DigestIncrease) Longest() float64 {
	rest, lower, below := i.Sum, 0.0, uint64(0)
	for _, b := range i.Buckets {
		n := float64(b.Count - min(below, b.Count))
		if b.Count >= i.Count {
			return min(max(rest/max(n, 1), lower), b.Upper)
		}
		rest -= n * (lower + b.Upper) / 2
		lower, below = b.Upper, b.Count
	}
	return max(rest/max(float64(i.Count-below), 1), lower)
}

// firstSyncBucket is the lowest bound of etcd's histograms of syncs, in seconds. Each further one is twice as high.
const firstSyncBucket = 0.001

// SyncAtLeast returns the lower bound of the bucket that holds a quantile of syncs. The samples may lie
// anywhere in that bucket, so the buckets prove no more than this bound.
func SyncAtLeast(quantile float64) float64 {
	if quantile <= firstSyncBucket {
		return 0
	}
	return firstSyncBucket * math.Exp2(math.Ceil(math.Log2(quantile/firstSyncBucket))-1)
}
