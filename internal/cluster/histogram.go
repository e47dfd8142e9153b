package cluster

import "math"

// minP99Samples is the number of samples needed for a 99th percentile. A slow member may produce
// fewer, so the functions in this file estimate latency from small samples.
const minP99Samples = 100

// FewSince returns the observations added to the histogram since the earlier snapshot, provided
// that there are fewer than minP99Samples. Otherwise it returns the zero value, and the caller can
// use QuantileBetween instead.
func (h DigestHistogram) FewSince(before DigestHistogram) (increase DigestIncrease) {
	if h.Count > before.Count && h.Count < before.Count+minP99Samples {
		increase.add(before, h)
	}
	return increase
}

// MeanSince returns the mean of the observations since an earlier reading, or 0 if there are none.
func (h DigestHistogram) MeanSince(before DigestHistogram) float64 {
	if h.Count <= before.Count {
		return 0
	}
	return (h.Sum - before.Sum) / float64(h.Count-before.Count)
}

// Above counts the observations that are certain to exceed limit, because their bucket's lower
// bound is at least limit.
func (i DigestIncrease) Above(limit float64) int {
	for _, b := range i.Buckets {
		if b.Upper >= limit {
			return int(i.Count - min(b.Count, i.Count))
		}
	}
	return 0
}

// Longest estimates the mean of the observations in the highest non-empty bucket, or returns 0 if
// there are none. The estimate is the middle of LongestRange.
func (i DigestIncrease) Longest() float64 {
	least, most := LongestRange(i)
	return (least + most) / 2
}

// LongestRange returns bounds for the mean of the observations in the highest non-empty bucket. It subtracts
// the most and the least that all other observations can have added to the sum. Unless there are very many of
// those, this is far more precise than the bucket bounds. It also works for the +Inf bucket.
func LongestRange(i DigestIncrease) (least, most float64) {
	least, _, most = i.meansOfHighestBucket()
	return least, most
}

// meansOfHighestBucket returns the mean in the highest non-empty bucket for three cases: all other observations
// lie at the upper bounds of their buckets, at the midpoints, or at the lower bounds.
func (i DigestIncrease) meansOfHighestBucket() (least, likely, most float64) {
	leastSum, mostSum := i.Sum, i.Sum
	lower, upper, countBelow := 0.0, math.Inf(1), uint64(0)
	for _, b := range i.Buckets {
		if b.Count >= i.Count {
			upper = b.Upper
			break
		}

		n := float64(b.Count - min(countBelow, b.Count))
		leastSum -= n * b.Upper
		mostSum -= n * lower
		lower, countBelow = b.Upper, b.Count
	}

	count := max(float64(i.Count-countBelow), 1)
	meanOf := func(sum float64) float64 { return min(max(sum/count, lower), upper) }
	return meanOf(leastSum), meanOf((leastSum + mostSum) / 2), meanOf(mostSum)
}

// firstSyncBucket is the first bucket bound of etcd's disk sync histograms, in seconds. The bounds
// double from there.
const firstSyncBucket = 0.001

// SyncLowerBound rounds an interpolated sync latency quantile down to the lower bound of its bucket.
// Samples can lie anywhere in a bucket, so only that bound is certain.
func SyncLowerBound(quantile float64) float64 {
	if quantile <= firstSyncBucket {
		return 0
	}
	return firstSyncBucket * math.Exp2(math.Ceil(math.Log2(quantile/firstSyncBucket))-1)
}

// QuantileFloor returns the lowest value that the quantile q can have, given the buckets and the sum.
// It is unknown without observations.
//
// To find this bound, take the observations in the quantile's bucket up to the quantile's rank. Assume that
// all the others are as large as their buckets allow, and subtract those from the sum. Dividing the remainder
// by the number taken gives a lower bound. For example, suppose that 70 syncs took under 1 ms and 30 took
// between 256 and 512 ms, with a sum of 14.77 s. Their p99 is at least (14.77 - 0.07 - 0.512) / 29 s, or 489
// ms.
func QuantileFloor(q float64, i DigestIncrease) Opt[float64] {
	if i.Count == 0 {
		return Opt[float64]{}
	}
	rank := uint64(math.Ceil(q * float64(i.Count)))

	var lower, upper, highestSum float64
	var countBelow, counted uint64
	for _, b := range i.Buckets {
		highestSum += float64(b.Count-min(counted, b.Count)) * b.Upper
		counted = b.Count

		if b.Count < rank {
			lower, countBelow = b.Upper, b.Count
		} else if upper == 0 {
			upper = b.Upper
		}
	}

	// Observations in the +Inf bucket can be arbitrarily large, so the sum cannot improve the bound.
	if counted < i.Count {
		return Known(lower)
	}

	slack := max(highestSum-i.Sum, 0)
	return Known(max(upper-slack/float64(rank-countBelow), lower))
}

// IncreaseBetween returns the observations between two readings of a histogram, or none if it was reset.
func IncreaseBetween(before, after DigestHistogram) (increase DigestIncrease) {
	if after.Count > before.Count {
		increase.add(before, after)
	}
	return increase
}

// LongSyncs counts the WAL fsyncs of over a second since a member started, and the commits of over two.
// A commit syncs twice.
func LongSyncs(d Digest) int {
	return d.HistogramIncrease(Digest{}, DigestWALFsync).Above(1) + d.HistogramIncrease(Digest{}, DigestBackendCommit).Above(2)
}
