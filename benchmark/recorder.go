package benchmark

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Latencies are recorded in units of 100 ns, up to an hour, with three
// significant digits. Longer ones count as an hour; the largest value is also
// kept exactly.
const (
	latencyUnit  = 100 * time.Nanosecond
	maxLatency   = int64(time.Hour / latencyUnit)
	fineDigits   = 3
	coarseDigits = 2 // saves memory in the many time slices
)

// histogram is a distribution of latencies, of bounded size.
type histogram struct {
	hist     *hdrhistogram.Histogram
	sum      float64       // seconds
	min, max time.Duration // exact; undefined if empty
	buckets  [len(latencyBuckets)]int64
}

func newHistogram(digits int) *histogram {
	return &histogram{hist: hdrhistogram.New(1, maxLatency, digits)}
}

func (h *histogram) add(d time.Duration) {
	d = max(d, 0)
	if n := h.hist.TotalCount(); n == 0 || d < h.min {
		h.min = d
	}
	h.max = max(h.max, d)
	h.sum += d.Seconds()
	bucket := 0
	for bucket < len(latencyBuckets)-1 && d >= latencyBuckets[bucket].upperBound {
		bucket++
	}
	h.buckets[bucket]++
	_ = h.hist.RecordValue(min(int64(d/latencyUnit), maxLatency)) // cannot fail, because the value is clamped
}

func (h *histogram) merge(o *histogram) {
	if o.count() == 0 {
		return
	}
	if h.count() == 0 || o.min < h.min {
		h.min = o.min
	}
	h.max = max(h.max, o.max)
	h.sum += o.sum
	for i, n := range o.buckets {
		h.buckets[i] += n
	}
	h.hist.Merge(o.hist)
}

func (h *histogram) reset() {
	h.hist.Reset()
	*h = histogram{hist: h.hist}
}

func (h *histogram) count() int64 { return h.hist.TotalCount() }

// failureKey identifies failures that are counted together.
type failureKey struct {
	kind int
	code string
}

// wrongAnswerCode is the code of operations that got a wrong response from etcd.
const wrongAnswerCode = "WrongAnswer"

// failureCount counts identical failures; text is the message of the first one.
type failureCount struct {
	count int64
	text  string
}

// recorder records the operations of connections to one endpoint. An endpoint
// has several recorders, so that connections do not wait for the same lock.
type recorder struct {
	endpoint string

	mu         sync.Mutex   // guards the fields below
	latency    []*histogram // by kind; from the time an operation was due
	service    []*histogram // by kind; from the time it started. Nil in a closed loop, where both are the same
	startDelay *histogram   // time between due and start; also nil in a closed loop
	failures   map[failureKey]*failureCount
	slice      *timeSlice
	spare      *timeSlice
}

// timeSlice holds the results of a tenth of a second.
type timeSlice struct {
	latency *histogram
	failed  int64
}

func newTimeSlice() *timeSlice { return &timeSlice{latency: newHistogram(coarseDigits)} }

// moveTo adds the results to another slice, and empties s.
func (s *timeSlice) moveTo(other *timeSlice) {
	other.latency.merge(s.latency)
	other.failed += s.failed
	s.latency.reset()
	s.failed = 0
}

func newRecorder(endpoint string, kinds int, openLoop bool) *recorder {
	r := &recorder{endpoint: endpoint, failures: map[failureKey]*failureCount{}, slice: newTimeSlice(), spare: newTimeSlice()}
	for range kinds {
		r.latency = append(r.latency, newHistogram(fineDigits))
		if openLoop {
			r.service = append(r.service, newHistogram(fineDigits))
		}
	}
	if openLoop {
		r.startDelay = newHistogram(coarseDigits)
	}
	return r
}

// recordSuccess records a successful operation. The caller holds the lock.
func (r *recorder) recordSuccess(kind int, due, started, ended int64) {
	latency := time.Duration(ended - due)
	r.latency[kind].add(latency)
	r.slice.latency.add(latency)
	if r.service != nil {
		r.service[kind].add(time.Duration(ended - started))
		r.startDelay.add(time.Duration(started - due))
	}
}

// recordFailure records a failed operation. The caller holds the lock.
func (r *recorder) recordFailure(kind int, code, text string) {
	r.slice.failed++
	f := r.failures[failureKey{kind, code}]
	if f == nil {
		f = &failureCount{text: text}
		r.failures[failureKey{kind, code}] = f
	}
	f.count++
}

// takeSlice moves the results recorded since the last call into the given slice. It swaps in the
// spare slice first, so that connections are not blocked during the merge. It must not be called
// concurrently.
func (r *recorder) takeSlice(into *timeSlice) {
	r.mu.Lock()
	taken := r.slice
	r.slice, r.spare = r.spare, taken
	r.mu.Unlock()
	taken.moveTo(into)
}

// Point holds the results of a time slice of a run. An operation belongs to the
// slice in which it ended.
type Point struct {
	At      float64  `json:"at_seconds"` // start of the slice, relative to the start of the measurement
	Seconds float64  `json:"seconds"`
	Ops     int64    `json:"ops"` // successful operations
	Errors  int64    `json:"errors"`
	P50     *float64 `json:"p50_seconds"`
	P99     *float64 `json:"p99_seconds"`
	Max     float64  `json:"max_seconds"`
}

// Progress is the progress of a run.
type Progress struct {
	Phase   string // populate, warm up, measure, clean up
	Elapsed time.Duration
	Done    int64   // finished operations
	Total   int64   // total operations; 0 if the run ends after a certain time
	Left    float64 // estimated seconds; negative if unknown
	Rate    float64 // successful operations per second, in the last second
	P99     float64 // seconds, in the last second; NaN with too few operations
	Errors  int64   // failed operations so far
}

const (
	sliceDuration = 100 * time.Millisecond
	// maxPoints limits the length of a series. When it is full, pairs of points
	// are merged.
	maxPoints = 3600
)

// series collects one point per second. For the first ten seconds it also
// collects one per tenth of a second, to compare short runs.
type series struct {
	driver          *driver
	phase           *phase
	second          *timeSlice // results for the point that is being collected
	began           time.Time
	points          []Point
	tenths          []Point
	secondsPerPoint int // seconds per point
	errors          int64
}

func newSeries(d *driver, p *phase) *series {
	return &series{driver: d, phase: p, second: newTimeSlice(), began: p.start, secondsPerPoint: 1}
}

func (s *series) collect(stopped <-chan struct{}) {
	tick := time.Tick(sliceDuration)
	tenth := newTimeSlice()
	last := s.began

	for n, end := 1, false; !end; n++ {
		select {
		case <-tick:
		case <-stopped:
			end = true
		}

		now := time.Now()
		for _, r := range s.driver.allRecorders() {
			r.takeSlice(tenth)
		}
		if len(s.tenths) < 100 {
			s.tenths = append(s.tenths, s.point(tenth, last, now))
		}
		s.errors += tenth.failed
		tenth.moveTo(s.second)
		last = now

		if n%(10*s.secondsPerPoint) == 0 || end {
			s.appendPoint(now)
		}
	}
}

// appendPoint completes a point and reports the progress.
func (s *series) appendPoint(now time.Time) {
	pt := s.point(s.second, s.began, now)
	s.second.latency.reset()
	s.second.failed = 0
	s.began = now
	s.points = append(s.points, pt)
	if len(s.points) == maxPoints {
		s.downsample()
	}
	s.driver.c.progress(s.progress(pt, now))
}

func (s *series) point(from *timeSlice, began, ended time.Time) Point {
	return Point{
		At: began.Sub(s.phase.start).Seconds(), Seconds: ended.Sub(began).Seconds(),
		Ops: from.latency.count(), Errors: from.failed,
		P50: from.latency.quantile(0.5), P99: from.latency.quantile(0.99), Max: from.latency.max.Seconds(),
	}
}

// downsample merges pairs of points. Percentiles cannot be merged, so the worse one
// is kept.
func (s *series) downsample() {
	for i := range len(s.points) / 2 {
		a, b := s.points[2*i], s.points[2*i+1]
		s.points[i] = Point{
			At: a.At, Seconds: a.Seconds + b.Seconds, Ops: a.Ops + b.Ops, Errors: a.Errors + b.Errors,
			P50: maxLatencyOf(a.P50, b.P50), P99: maxLatencyOf(a.P99, b.P99), Max: max(a.Max, b.Max),
		}
	}
	s.points = slices.Clip(s.points[:len(s.points)/2])
	s.secondsPerPoint *= 2
}

func maxLatencyOf(a, b *float64) *float64 {
	if a == nil || b != nil && *b > *a {
		return b
	}
	return a
}

func (s *series) progress(last Point, now time.Time) Progress {
	p := Progress{
		Phase: "measure", Elapsed: now.Sub(s.phase.start), Done: s.phase.ended.Load(), Errors: s.errors,
		Rate: float64(last.Ops) / max(last.Seconds, 1e-9), P99: math.NaN(), Left: -1,
	}
	if last.P99 != nil {
		p.P99 = *last.P99
	}
	switch limit := s.phase.limit.Load(); {
	case s.driver.c.Duration > 0:
		p.Left = max(0, (s.driver.c.Duration - p.Elapsed).Seconds())
	case limit < unlimited:
		p.Total = limit
		if rate := float64(p.Done) / p.Elapsed.Seconds(); rate > 0 {
			p.Left = float64(limit-p.Done) / rate
		}
	}
	return p
}

// quantile returns the q-quantile of the latencies in seconds. It is nil with too
// few latencies: at least one must be above the quantile, and a median needs ten.
func (h *histogram) quantile(q float64) *float64 {
	n := float64(h.count())
	if n < 10 || n*(1-q) < 1-1e-9 {
		return nil
	}
	v := time.Duration(h.hist.ValueAtQuantile(100*q)) * latencyUnit
	v = min(max(v, h.min), h.max)
	return new(v.Seconds())
}
