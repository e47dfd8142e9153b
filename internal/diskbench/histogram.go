package diskbench

import (
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
)

// histogramMax is the histogram's upper bound. Longer durations are clamped to it in percentiles, but the
// reported maximum stays exact.
const histogramMax = time.Hour

// buckets lists the same latency buckets as the other benchmarks use, with their upper bounds. The last
// bucket is unbounded.
var buckets = [...]struct {
	name  string
	below time.Duration
}{
	{name: "<1ms", below: time.Millisecond},
	{name: "1-5ms", below: 5 * time.Millisecond},
	{name: "5-10ms", below: 10 * time.Millisecond},
	{name: "10-50ms", below: 50 * time.Millisecond},
	{name: "50-100ms", below: 100 * time.Millisecond},
	{name: "100-500ms", below: 500 * time.Millisecond},
	{name: ">500ms"},
}

// histogram holds durations with three significant digits, in constant memory.
type histogram struct {
	values        *hdrhistogram.Histogram
	min, max, sum time.Duration
	buckets       [len(buckets)]int64
}

func newHistogram() *histogram {
	return &histogram{values: hdrhistogram.New(1, int64(histogramMax), 3), min: histogramMax}
}

func (h *histogram) count() int64 { return h.values.TotalCount() }

func (h *histogram) add(d time.Duration) {
	_ = h.values.RecordValue(int64(min(d, histogramMax))) // fails only for out-of-range values
	h.min, h.max, h.sum = min(h.min, d), max(h.max, d), h.sum+d

	i := 0
	for i < len(buckets)-1 && d >= buckets[i].below {
		i++
	}
	h.buckets[i]++
}

func (h *histogram) distribution() benchmark.Distribution {
	d := benchmark.Distribution{
		Count: h.count(),
		P50:   h.percentile(50, 10), P95: h.percentile(95, 20), P99: h.percentile(99, 100), P999: h.percentile(99.9, 1000),
	}
	if d.Count > 0 {
		d.Min, d.Max, d.Mean = new(h.min.Seconds()), new(h.max.Seconds()), new(h.sum.Seconds()/float64(d.Count))
	}
	for i, b := range buckets {
		d.Buckets = append(d.Buckets, benchmark.Bucket{Name: b.name, Count: h.buckets[i]})
	}
	return d
}

// percentile returns the pth percentile in seconds, or nil if the histogram holds fewer than needed samples.
func (h *histogram) percentile(p float64, needed int64) *float64 {
	if h.count() < needed {
		return nil
	}
	return new(min(max(time.Duration(h.values.ValueAtQuantile(p)), h.min), h.max).Seconds())
}
