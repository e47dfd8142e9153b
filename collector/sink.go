package collector

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// sink accumulates and sanitises the series for a scrape. A single invalid series would make Prometheus
// reject the whole scrape, so the sink drops NaN values and duplicate series, and repairs labels that are
// too long or not valid UTF-8.
type sink struct {
	families map[*family]*dto.MetricFamily
	cluster  clusterLabels // labels for the cluster that is being collected
	// info is the etcd_monitor_cluster_info family. It is nil if no cluster has labels configured.
	info         *family
	proseEnabled bool    // whether to export labels with human-readable text
	probes       *Probes // latency probe results (optional)
	group        string  // see [Options.Group]

	// A scrape of a hundred members produces thousands of series, each made of many small objects. These slabs
	// allocate the objects in bulk, which lowers the peak memory: see encode.go.
	series     slab[series]
	pairs      slab[dto.LabelPair]
	labels     slab[*dto.LabelPair]
	values     slab[string]
	bucket     slab[dto.Bucket]
	bucketPtrs slab[*dto.Bucket]
}

// buckets returns n new buckets of a classic histogram.
func (s *sink) buckets(n int) []*dto.Bucket {
	bucketPtrs, buckets := s.bucketPtrs.take(n), s.bucket.take(n)
	for i := range buckets {
		bucketPtrs[i] = &buckets[i]
	}
	return bucketPtrs
}

// series holds the parts of a gauge or counter sample, so that they can be allocated together.
type series struct {
	metric dto.Metric
	gauge  dto.Gauge
	value  float64
}

func newSink() *sink { return &sink{families: map[*family]*dto.MetricFamily{}} }

// add adds a gauge or counter sample. Pass the label values in the order of declaration, omitting
// the cluster label.
func (s *sink) add(f *family, value float64, labels ...string) {
	if math.IsNaN(value) {
		return
	}
	n := &s.series.take(1)[0]
	n.value = value
	if f.kind == dto.MetricType_COUNTER {
		n.metric.Counter = &dto.Counter{Value: &n.value}
	} else {
		n.gauge.Value = &n.value
		n.metric.Gauge = &n.gauge
	}
	s.put(f, &n.metric, labels)
}

func (s *sink) summary(f *family, count uint64, sum float64, quantiles map[float64]float64, labels ...string) {
	d := &dto.Summary{SampleCount: &count, SampleSum: &sum}
	for q, v := range quantiles {
		d.Quantile = append(d.Quantile, &dto.Quantile{Quantile: &q, Value: &v})
	}
	slices.SortFunc(d.Quantile, func(a, b *dto.Quantile) int { return cmp.Compare(a.GetQuantile(), b.GetQuantile()) })
	s.put(f, &dto.Metric{Summary: d}, labels)
}

// addOptionalNumber adds a sample if v is known.
func addOptionalNumber[T int | int64 | uint64 | float64](s *sink, f *family, v cluster.Opt[T], labels ...string) {
	if value, known := v.Get(); known {
		s.add(f, float64(value), labels...)
	}
}

// addOptionalBool adds a sample with the value 0 or 1 if v is known.
func addOptionalBool(s *sink, f *family, v cluster.Opt[bool], labels ...string) {
	if value, known := v.Get(); known {
		s.add(f, boolToFloat(value), labels...)
	}
}

func (s *sink) put(f *family, m *dto.Metric, labels []string) {
	mf := s.families[f]
	if mf == nil {
		mf = &dto.MetricFamily{Name: &f.name, Help: &f.help, Type: &f.kind}
		s.families[f] = mf
	}
	n := len(f.labels)
	if len(labels) != n-1 {
		panic(fmt.Sprintf("%s: %d label values for %d labels: %q for %q", f.name, len(labels), n-1, labels, f.labels[1:]))
	}
	m.Label = s.labels.take(n + len(s.cluster.extraLabels))
	m.Label[0] = s.cluster.name
	copy(m.Label[n:], s.cluster.extraLabels)
	pairs, values := s.pairs.take(n-1), s.values.take(n-1)
	for i := range pairs {
		values[i] = toValidUTF8(labels[i])
		if f != s.info { // User-configured labels are used in joins, so they must not be truncated.
			values[i] = cluster.FitLabel(values[i])
		}
		pairs[i].Name, pairs[i].Value = &f.labels[i+1], &values[i]
		m.Label[i+1] = &pairs[i]
	}
	mf.Metric = append(mf.Metric, m)
}

// toValidUTF8 replaces invalid byte sequences with the Unicode replacement character.
func toValidUTF8(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// sortedFamilies returns the families with their series, ordered by name and labels.
func (s *sink) sortedFamilies() []*dto.MetricFamily {
	out := make([]*dto.MetricFamily, 0, len(s.families))
	for _, mf := range s.families {
		sortAndDeduplicate(mf)
		out = append(out, mf)
	}
	sortFamilies(out)
	return out
}

// sortAndDeduplicate sorts the series of a family by their labels. Of duplicates, it keeps the one that was added first.
func sortAndDeduplicate(mf *dto.MetricFamily) {
	slices.SortStableFunc(mf.Metric, compareLabels)
	mf.Metric = slices.CompactFunc(mf.Metric, func(a, b *dto.Metric) bool { return compareLabels(a, b) == 0 })
}

// reset removes all series and reuses their memory.
func (s *sink) reset() {
	for _, mf := range s.families {
		mf.Metric = mf.Metric[:0]
	}
	s.series.reset()
	s.pairs.reset()
	s.labels.reset()
	s.values.reset()
	s.bucket.reset()
	s.bucketPtrs.reset()
}

// compareLabels orders two series of one family by their label values. Series from different
// clusters may have different numbers of labels.
func compareLabels(a, b *dto.Metric) int {
	for i, l := range a.Label[:min(len(a.Label), len(b.Label))] {
		if l == b.Label[i] {
			continue // Series from the same cluster share this label pointer.
		}
		if c := strings.Compare(*l.Value, *b.Label[i].Value); c != 0 {
			return c
		}
	}
	return 0
}

func sortFamilies(fs []*dto.MetricFamily) {
	slices.SortFunc(fs, func(a, b *dto.MetricFamily) int { return cmp.Compare(a.GetName(), b.GetName()) })
}

// slab is an allocator that hands out zeroed slices from a larger block of memory.
type slab[T any] struct {
	block []T
	used  int
}

const maxSlabSize = 1024

func (s *slab[T]) take(n int) []T {
	if len(s.block)-s.used < n {
		s.block, s.used = make([]T, max(min(2*len(s.block), maxSlabSize), 64, n)), 0
	}
	taken := s.block[s.used : s.used+n : s.used+n]
	s.used += n
	return taken
}

// reset makes the current block available again.
func (s *slab[T]) reset() {
	clear(s.block[:s.used])
	s.used = 0
}

func boolToFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// unixSeconds converts t to Unix time in seconds. It avoids UnixNano, which overflows in 2262, because
// certificates that never expire use the year 9999.
func unixSeconds(t time.Time) float64 { return float64(t.Unix()) + float64(t.Nanosecond())/1e9 }
