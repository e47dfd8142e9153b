package collector

import (
	"math"
	"slices"
	"time"

	dto "github.com/prometheus/client_model/go"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// probeBuckets are the bounds of the classic buckets, in seconds. A read takes
// about one round trip, a write also a disk sync, an election one to three
// seconds.
var probeBuckets = []float64{0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5}

// The native buckets: bucket i ends at 2^(i/4) seconds. That keeps the error of
// a quantile below 10 %, with half the memory of the next finer resolution.
const (
	nativeSchema  = 2
	perDoubling   = 1 << nativeSchema
	lowestNative  = -20 * perDoubling // a microsecond; anything shorter counts as that
	highestNative = 5 * perDoubling   // 32 s; probes time out earlier
	// maxGap is the longest run of empty buckets that is cheaper than a new
	// span.
	maxGap = 2
)

// zeroThreshold is the upper bound of the zero bucket, as in Prometheus' own
// libraries.
var zeroThreshold = math.Ldexp(1, -128)

// latencyHistogram counts seconds in classic and in native buckets. There are
// two per member. It takes 400 bytes, where a histogram of client_golang takes
// 14 KB because it has to work without a lock.
type latencyHistogram struct {
	created *timestamppb.Timestamp
	count   uint64
	sum     float64
	classic []uint64 // by index in probeBuckets, not cumulative; longer samples are only in count
	native  []uint64 // starting with the bucket `first`
	first   int
}

func newLatencyHistogram(now time.Time) *latencyHistogram {
	return &latencyHistogram{created: timestamppb.New(now), classic: make([]uint64, len(probeBuckets))}
}

func (h *latencyHistogram) observe(seconds float64) {
	h.count++
	h.sum += seconds
	if i, _ := slices.BinarySearch(probeBuckets, seconds); i < len(h.classic) {
		h.classic[i]++
	}
	i := int(min(max(math.Ceil(perDoubling*math.Log2(seconds)), lowestNative), highestNative))
	switch {
	case h.native == nil:
		h.first = i
	case i < h.first:
		h.native = slices.Concat(make([]uint64, h.first-i), h.native)
		h.first = i
	}
	for len(h.native) <= i-h.first {
		h.native = append(h.native, 0)
	}
	h.native[i-h.first]++
}

// write returns the histogram in its exposed form. It shares no mutable state.
func (h *latencyHistogram) write(s *sink) *dto.Histogram {
	d := &dto.Histogram{
		SampleCount: new(h.count), SampleSum: new(h.sum), CreatedTimestamp: h.created,
		Schema: new(int32(nativeSchema)), ZeroThreshold: &zeroThreshold, ZeroCount: new(uint64(0)),
		Bucket: s.buckets(len(h.classic)),
	}
	below := s.counts.take(len(h.classic))
	total := uint64(0)
	for i, n := range h.classic {
		total += n
		below[i] = total
		d.Bucket[i].CumulativeCount, d.Bucket[i].UpperBound = &below[i], &probeBuckets[i]
	}
	d.PositiveSpan, d.PositiveDelta = spans(h.first, h.native)
	return d
}

// spans encodes native buckets. Each span says how far it starts after the end
// of the previous one; counts are stored as differences from the previous
// count.
func spans(first int, counts []uint64) ([]*dto.BucketSpan, []int64) {
	var runs []*dto.BucketSpan
	deltas := make([]int64, 0, len(counts))
	gap, before := first, int64(0)
	for _, n := range counts {
		if n == 0 {
			gap++
			continue
		}
		if len(runs) == 0 || gap > maxGap {
			runs = append(runs, &dto.BucketSpan{Offset: new(int32(gap)), Length: new(uint32(0))})
			gap = 0
		}
		run := runs[len(runs)-1]
		for ; gap > 0; gap-- {
			deltas = append(deltas, -before)
			before = 0
			*run.Length++
		}
		deltas = append(deltas, int64(n)-before)
		before = int64(n)
		*run.Length++
	}
	return runs, deltas
}
