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

// QuantileFloor returns the lowest value that the quantile q can have, given the buckets and the sum.
// It is unknown without observations.
//
// The quantile is lowest if every observation that does not constrain it lies at the top of its
// bucket. What is left of the sum then belongs to the observations that share the quantile's bucket
// and do not exceed it, so the quantile is at least their mean. For example, 70 syncs below 1 ms and
// 30 between 256 and 512 ms that add up to 14.77 s have a p99 of at least (14.77 - 0.07 - 0.512) / 29,
// or 489 ms.
func QuantileFloor(q float64, i DigestIncrease) Opt[float64] {
	if i.Count == 0 {
		return Opt[float64]{}
	}
	rank := uint64(math.Ceil(q * float64(i.Count)))

	var lower, upper, highestSum float64
	var below, counted uint64
	for _, b := range i.Buckets {
		highestSum += float64(b.Count-min(counted, b.Count)) * b.Upper
		counted = b.Count

		if b.Count < rank {
			lower, below = b.Upper, b.Count
		} else if upper == 0 {
			upper = b.Upper
		}
	}

	// An observation beyond the last bucket could account for any part of the sum.
	if counted < i.Count {
		return Known(lower)
	}

	slack := max(highestSum-i.Sum, 0)
	return Known(max(upper-slack/float64(rank-below), lower))
}

// IncreaseBetween returns the observations between two readings of a histogram, or none if it was reset.
func IncreaseBetween(before, after DigestHistogram) (increase DigestIncrease) {
	if after.Count > before.Count {
		increase.add(before, after)
	}
	return increase
}
