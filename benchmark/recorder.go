package benchmark

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Latencies are recorded in units of 100 ns, with three significant digits. A latency above one hour
// is recorded as one hour, but the exact maximum is tracked separately.
const (
	latencyUnit = 100 * time.Nanosecond
	maxLatency  = int64(time.Hour / latencyUnit)
	fineDigits  = 3
	// coarseDigits is a lower precision that saves memory. It is used for time slices and start delays.
	coarseDigits = 2
)

// Histogram records a latency distribution in a fixed amount of memory.
type Histogram struct {
	hist *hdrhistogram.Histogram
	sum  float64 // seconds
	// min and max are the exact extremes. They are meaningless while the histogram is empty.
	min, max time.Duration
	buckets  [len(latencyBuckets)]int64
}

// NewHistogram returns a histogram with three significant digits.
func NewHistogram() *Histogram { return newHistogram(fineDigits) }

func newHistogram(digits int) *Histogram {
	return &Histogram{hist: hdrhistogram.New(1, maxLatency, digits)}
}

// Add records a duration.
func (h *Histogram) Add(d time.Duration) {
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

func (h *Histogram) merge(o *Histogram) {
	if o.Count() == 0 {
		return
	}
	if h.Count() == 0 || o.min < h.min {
		h.min = o.min
	}
	h.max = max(h.max, o.max)
	h.sum += o.sum
	for i, n := range o.buckets {
		h.buckets[i] += n
	}
	h.hist.Merge(o.hist)
}

func (h *Histogram) reset() {
	h.hist.Reset()
	*h = Histogram{hist: h.hist}
}

// Count returns the number of recorded durations.
func (h *Histogram) Count() int64 { return h.hist.TotalCount() }

// failureKey identifies failures that are counted together.
type failureKey struct {
	kind int
	code string
}

// wrongAnswerCode is reported in place of a gRPC error code if an RPC succeeded but its response was
// incorrect.
const wrongAnswerCode = "WrongAnswer"

// failureCount counts the failures that share a failureKey, and keeps the first one's error message.
type failureCount struct {
	count int64
	text  string
}

// recorder collects the latencies and failures of operations sent to one endpoint. Each endpoint has
// several recorders to reduce lock contention.
type recorder struct {
	endpoint string
	// timesEvents is true if the time slices hold the latency of watch events instead of that of operations.
	timesEvents bool

	mu sync.Mutex // guards the fields below
	// latency has one histogram per operation kind, measured from each operation's scheduled start.
	latency []*Histogram
	// service is like latency, but measured from each operation's actual start. It is nil in a closed
	// loop, which has no schedule.
	service []*Histogram
	// startDelay records how long after its scheduled time each operation started. It is nil in a closed
	// loop.
	startDelay *Histogram
	failures   map[failureKey]*failureCount
	slice      *timeSlice
	spare      *timeSlice
}

// timeSlice accumulates the latencies and the numbers of operations for a short interval of a run.
type timeSlice struct {
	latency           *Histogram
	succeeded, failed int64
}

func newTimeSlice() *timeSlice { return &timeSlice{latency: newHistogram(coarseDigits)} }

// moveTo merges s into the other time slice, and then resets s.
func (s *timeSlice) moveTo(other *timeSlice) {
	other.latency.merge(s.latency)
	other.succeeded += s.succeeded
	other.failed += s.failed
	s.reset()
}

func (s *timeSlice) reset() {
	s.latency.reset()
	s.succeeded, s.failed = 0, 0
}

func newRecorder(endpoint string, kinds []kind, openLoop bool) *recorder {
	r := &recorder{
		endpoint: endpoint, timesEvents: slices.ContainsFunc(kinds, func(k kind) bool { return k.derived }),
		failures: map[failureKey]*failureCount{}, slice: newTimeSlice(), spare: newTimeSlice(),
	}
	for range kinds {
		r.latency = append(r.latency, NewHistogram())
		if openLoop {
			r.service = append(r.service, NewHistogram())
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
	r.latency[kind].Add(latency)
	r.slice.succeeded++
	if !r.timesEvents {
		r.slice.latency.Add(latency)
	}
	if r.service != nil {
		r.service[kind].Add(time.Duration(ended - started))
		r.startDelay.Add(time.Duration(started - due))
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

// takeSlice drains the recorder's current time slice into the given one. It swaps in r.spare first,
// so that connections can keep recording during the merge. It must not be called concurrently.
func (r *recorder) takeSlice(into *timeSlice) {
	r.mu.Lock()
	filledSlice := r.slice
	r.slice, r.spare = r.spare, filledSlice
	r.mu.Unlock()
	filledSlice.moveTo(into)
}

// Point holds the results of a time slice of a run. An operation belongs to the
// slice in which it ended. The latencies are of the same kind as Report.Latency; see Deliveries.InSeries.
type Point struct {
	At      float64  `json:"at_seconds"` // start of the slice, relative to the start of the measurement
	Seconds float64  `json:"seconds"`
	Ops     int64    `json:"ops"` // successful operations
	Errors  int64    `json:"errors"`
	P50     *float64 `json:"p50_seconds"`
	P99     *float64 `json:"p99_seconds"`
	Max     float64  `json:"max_seconds"`
}

// hasLatency reports whether anything was measured. A watch run can have slices with writes but no events.
func (p Point) hasLatency() bool { return p.Max > 0 || p.P50 != nil }

// Progress is a status update that is passed to the Config.Progress callback during a run.
type Progress struct {
	Phase   string // "populate", "warm up", "measure" or "clean up"
	Elapsed time.Duration
	Done    int64 // finished operations
	// Total is the number of operations planned. It is 0 if the run is limited by duration instead.
	Total int64
	// Left is the estimated time remaining, in seconds. It is negative if there is no estimate.
	Left float64
	// Rate is the number of successful operations per second since the previous update.
	Rate float64
	// P99 is the p99 latency since the previous update, in seconds. It is NaN if there were too few
	// operations.
	P99    float64
	Errors int64 // failed operations so far
}

const (
	sliceDuration = 100 * time.Millisecond
	// maxPoints is the maximum number of data points in a time series. When a series reaches this
	// length, adjacent points are merged in pairs.
	maxPoints = 3600
)

// series builds the report's time series, with one data point per second. For the first ten seconds,
// it also records a point every 100 ms, so that short runs have enough data to be compared.
type series struct {
	driver          *driver
	phase           *phase
	pendingResults  *timeSlice // results that will form the next data point
	startTime       time.Time
	points          []Point
	tenths          []Point
	secondsPerPoint int // doubles each time the series is downsampled
	errors          int64
}

func newSeries(d *driver, p *phase) *series {
	return &series{driver: d, phase: p, pendingResults: newTimeSlice(), startTime: p.start, secondsPerPoint: 1}
}

func (s *series) collect(stopped <-chan struct{}) {
	tick := time.Tick(sliceDuration)
	tenth := newTimeSlice()
	last := s.startTime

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
		tenth.moveTo(s.pendingResults)
		last = now

		if n%(10*s.secondsPerPoint) == 0 || end {
			s.appendPoint(now)
		}
	}
}

// appendPoint turns the accumulated results into a data point, appends it to s.points and reports
// the run's progress.
func (s *series) appendPoint(now time.Time) {
	pt := s.point(s.pendingResults, s.startTime, now)
	s.pendingResults.reset()
	s.startTime = now
	s.points = append(s.points, pt)
	if len(s.points) == maxPoints {
		s.downsample()
	}
	s.driver.c.progress(s.progress(pt, now))
}

func (s *series) point(from *timeSlice, startTime, ended time.Time) Point {
	return Point{
		At: startTime.Sub(s.phase.start).Seconds(), Seconds: ended.Sub(startTime).Seconds(),
		Ops: from.succeeded, Errors: from.failed,
		P50: from.latency.quantile(0.5), P99: from.latency.quantile(0.99), Max: from.latency.max.Seconds(),
	}
}

// downsample halves the length of the series by merging adjacent data points. Percentiles cannot be
// merged, so it keeps the higher value of each pair.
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

// quantile returns the q-quantile of the latencies, in seconds. It returns nil if there are too few
// samples. The minimum is 10 or 1/(1-q), whichever is greater, so a p99 needs 100 samples.
func (h *Histogram) quantile(q float64) *float64 {
	n := float64(h.Count())
	if n < 10 || n*(1-q) < 1-1e-9 {
		return nil
	}
	v := time.Duration(h.hist.ValueAtQuantile(100*q)) * latencyUnit
	v = min(max(v, h.min), h.max)
	return new(v.Seconds())
}
