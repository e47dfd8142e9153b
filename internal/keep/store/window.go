package store

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// tick is the unit in which latencies are stored. A uint32 of ticks holds up to seven minutes, which is
// longer than any call may take.
const tick = 100 * time.Nanosecond

// maxWindowStretch is the maximum factor by which a window is extended to collect enough samples for a 99th
// percentile. The alternative, more frequent probes, would add load to etcd.
const maxWindowStretch = 3

// sample is one latency. Together with its entry in window.sorted it takes 12
// bytes.
type sample struct {
	at    int32  // seconds since Memory.epoch
	ticks uint32 // ticks
}

// window holds the latest latencies of one operation on one member. It also keeps a sorted copy, because
// every scrape needs quantiles and sorting a thousand values per member would dominate the cost of a scrape.
type window struct {
	samples      ring[sample]
	sorted       []uint32 // ticks
	overdueCount int      // number of oldest samples that are kept beyond the maximum age
	latency      cluster.Latency
	stale        bool // the cached latency must be recomputed
}

// add adds a sample. Samples arrive almost in order of time.
func (w *window) add(s sample, maxAge int32) {
	newest := s.at
	if n := w.samples.n; n > 0 {
		newest = max(newest, w.samples.at(n-1).at)
	}
	w.expire(newest, maxAge)
	if newest-s.at > maxAge {
		return
	}
	if w.samples.n == w.samples.max {
		w.drop()
	}
	w.samples.push(s)
	i, _ := slices.BinarySearch(w.sorted, s.ticks)
	w.sorted = slices.Insert(w.sorted, i, s.ticks)
	w.stale = true
}

// expire drops samples older than maxAge seconds, except those that are needed to have enough samples (see
// maxWindowStretch).
func (w *window) expire(now, maxAge int32) {
	for w.overdueCount < w.samples.n && now-w.samples.at(w.overdueCount).at > maxAge {
		w.overdueCount++
		w.stale = true
	}

	for w.overdueCount > 0 {
		needed := w.samples.n <= cluster.MinLatencySamples
		withinReach := now-w.samples.at(0).at <= maxWindowStretch*maxAge
		if needed && withinReach {
			return
		}
		w.drop()
	}
}

func (w *window) drop() {
	i, _ := slices.BinarySearch(w.sorted, w.samples.at(0).ticks)
	w.sorted = slices.Delete(w.sorted, i, i+1)
	w.samples.pop()
	w.overdueCount = max(w.overdueCount-1, 0)
	w.stale = true
}

// summary returns the latency summary of the window; scratch is an empty slice to
// reuse.
func (w *window) summary(scratch []float64) cluster.Latency {
	if !w.stale {
		return w.latency
	}

	for _, t := range w.sorted {
		scratch = append(scratch, inSeconds(t))
	}
	w.latency, w.stale = cluster.LatencyOf(scratch), false

	if w.overdueCount > 0 {
		recent := scratch[:0]
		for i := w.overdueCount; i < w.samples.n; i++ {
			recent = append(recent, inSeconds(w.samples.at(i).ticks))
		}
		w.latency = cluster.ExtendLatencyWindow(cluster.LatencyOf(recent), w.latency)
	}
	return w.latency
}

func inSeconds(ticks uint32) float64 { return float64(ticks) / float64(time.Second/tick) }

// Latency summarises the recent latencies of one operation on one member.
type Latency struct {
	Member cluster.ID
	Op     string
	cluster.Latency
}

// Sample records how long one operation on a member took, and when it ended.
func (m *Memory) Sample(member cluster.ID, op string, at time.Time, took time.Duration) {
	if took < 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.members.touch(member, at)
	if s == nil {
		return
	}
	w := s.windows[op]
	if w == nil {
		w = &window{samples: ring[sample]{max: m.opts.Samples}}
		if s.windows == nil {
			s.windows = map[string]*window{}
		}
		s.windows[op] = w
	}
	w.add(sample{
		at:    m.seconds(at),
		ticks: uint32(min((took+tick/2)/tick, math.MaxUint32)),
	}, m.maxAge())
}

// seconds converts t to seconds since the first sample.
func (m *Memory) seconds(t time.Time) int32 {
	if m.epoch.IsZero() {
		m.epoch = t
	}
	s := t.Sub(m.epoch) / time.Second
	return int32(min(max(s, math.MinInt32/2), math.MaxInt32/2))
}

func (m *Memory) maxAge() int32 {
	return int32(min(m.opts.MaxAge/time.Second, math.MaxInt32/maxWindowStretch))
}

// latencies returns the summaries of all windows that have recent samples as of now, sorted by member and operation.
func (m *Memory) latencies(now time.Time) []Latency {
	var list []Latency
	var scratch []float64
	for id, h := range m.members.entries {
		for op, w := range h.value.windows {
			w.expire(m.seconds(now), m.maxAge())
			if w.samples.n == w.overdueCount {
				continue // Old samples alone do not reflect the current latency.
			}
			if w.stale {
				scratch = slices.Grow(scratch, w.samples.n) // sized by the actual count, which is usually far below Options.Samples
			}
			list = append(list, Latency{Member: id, Op: op, Latency: w.summary(scratch)})
		}
	}
	slices.SortFunc(list, func(a, b Latency) int {
		return cmp.Or(cmp.Compare(a.Member, b.Member), cmp.Compare(a.Op, b.Op))
	})
	return list
}
