package store

import (
	"context"
	"iter"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Row summarises the metrics of a cluster, or of one of its members, over a period.
type Row struct {
	At     time.Time  // start of the period
	Member cluster.ID // 0 for the cluster itself
	Sums   [NumMetrics]Sum
}

// Rows converts a point to rows, starting with the row for the cluster.
func (p *Point) Rows() iter.Seq[Row] {
	return func(yield func(Row) bool) {
		for _, m := range p.All() {
			r := Row{At: p.At, Member: m.ID}
			for f, v := range m.Values {
				if n, known := v.Get(); known {
					r.Sums[f] = SumOf(uint64(n))
				}
			}
			if !yield(r) {
				return
			}
		}
	}
}

// PointsOf converts rows to points for charts. Each point shows the worst value
// of its period, so that an outage of a minute is visible in the chart of a year.
func PointsOf(rows []PackedRow) []Point {
	var points []Point
	for _, r := range slices.SortedFunc(slices.Values(rows), CompareRows) {
		if len(points) == 0 || !points[len(points)-1].At.Equal(r.At) {
			points = append(points, Point{At: r.At})
		}
		p := &points[len(points)-1]
		var values Values
		for f := range values {
			worst, known := Worst.Of(Metric(f), new(r.Sum(Metric(f))))
			values[f] = metricValue{V: int64(worst), OK: known}
		}
		if r.Member == 0 {
			p.Values = values
		} else {
			p.Members = append(p.Members, MemberPoint{r.Member, values})
		}
	}
	return points
}

// Span selects a period in the history of a cluster.
type Span struct {
	Cluster  string
	From, To time.Time // To is excluded
	// Step is the requested resolution. If it is 0, a step is chosen so that the number of points per metric
	// stays roughly within the limit in the Most field.
	Step time.Duration
	Most int
	// Aggregate is the function that the caller will apply to each Sum in the result. An archive that cannot
	// build a full Sum applies the function itself and returns the result of [SumOfAggregate].
	Aggregate Aggregate
	Only      Selection // the metrics that the caller needs
	// MembersFrom allows an archive to leave out the members' rows of earlier steps.
	MembersFrom time.Time
}

// StepStart returns the start of the step that contains t. Steps count from 1970, because Thanos and VictoriaMetrics
// move a query to such steps, whereas time.Truncate counts from the year 1. A step of 0 changes nothing.
func StepStart(t time.Time, step time.Duration) time.Time {
	return stepStartFrom(time.Unix(0, 0), t, step)
}

// stepStartFrom is like StepStart, for steps of which one begins at origin.
func stepStartFrom(origin, t time.Time, step time.Duration) time.Time {
	offset := origin.Sub(origin.Truncate(step))
	return t.Add(-offset).Truncate(step).Add(offset)
}

// InWholeSteps returns the span from the start of its first step to the end of its last one. Every store reads
// this span, because a rollup cannot be split. A step of 0 changes nothing.
func (s Span) InWholeSteps(step time.Duration) Span {
	s.From, s.To = StepStart(s.From, step), StepStart(s.To.Add(max(step-1, 0)), step)
	return s
}

// Aggregate is a function that reduces several values to one.
type Aggregate string

// All aggregates.
const (
	Avg   Aggregate = "avg"
	Min   Aggregate = "min"
	Max   Aggregate = "max"
	Last  Aggregate = "last"
	P95   Aggregate = "p95"
	Worst Aggregate = "" // Min for 1-or-0 metrics such as Up, Max for the others
)

// Of returns the aggregate of the values of a metric, or false if there are none.
func (a Aggregate) Of(f Metric, s *Sum) (float64, bool) {
	if s.N == 0 {
		return 0, false
	}
	if a == Worst {
		a = Metrics[f].Worst
	}
	switch a {
	case Avg:
		return s.Mean(), true
	case Min:
		return float64(s.Min), true
	case Last:
		return float64(s.Last), true
	case P95:
		return s.Percentile(95), true
	}
	return float64(s.Max), true
}

// Past is the history that an archive returns.
type Past struct {
	Source string        // sqlite, postgresql, timescaledb or prometheus
	Step   time.Duration // period of each row; 0 for the original points
	Rows   []PackedRow   // as read, the rows of a member are sorted by time
	Only   Selection     // the metrics that added rows keep
	Labels map[cluster.ID]string
	// Offset moves the steps away from those of [StepStart], for stored rollups that do not fit into these.
	Offset time.Duration
	// Aggregated is set if the Sums come from [SumOfAggregate], so that their weight is unknown.
	Aggregated bool
	// Until is the end of the last stored row. Later points exist only in memory.
	Until time.Time
	// Partial is set if rows may be missing, because a part of the storage did not respond or has a gap.
	Partial bool

	newest map[cluster.ID]int // the index of the row that Add last appended for each member
}

// Newer returns the points that are too recent to be in the archive's result.
func (p *Past) Newer(points []Point) []Point {
	return slices.DeleteFunc(slices.Clone(points), func(point Point) bool { return point.At.Before(p.Until) })
}

// CoversSince reports whether the in-memory points start no later than a minute after from, in which case querying
// an archive is not worthwhile.
func CoversSince(points []Point, from time.Time) bool {
	return len(points) > 0 && points[0].At.Sub(from) <= time.Minute
}

// Archive reads persistent history. It may be slow or unavailable.
type Archive interface {
	Past(ctx context.Context, s Span) (Past, error)
	// Records returns the newest records that the filter selects, newest first.
	Records(ctx context.Context, f RecordFilter) ([]Record, error)
	// Periods returns what each process saw of a cluster's availability, in any order, and at least for the span.
	// If the span begins in a gap, it includes the time before that gap.
	Periods(ctx context.Context, s Span) (periods []cluster.Period, partial bool, err error)
}

// Keeper accepts data to be persisted. It never blocks: if its queue is full, data are dropped and counted.
type Keeper interface {
	// Point stores a point of a cluster. interval is the time between points.
	Point(cluster string, labels map[cluster.ID]string, interval time.Duration, p Point)
	Keep(records ...Record)
}

// Encode returns the row's Sums, one for each metric, in a compact binary form.
func (r *Row) Encode() []byte {
	var b []byte
	for _, s := range r.Sums {
		b = s.AppendTo(b)
	}
	return b
}

// Decode reads the output of Encode. Metrics that are missing from rows written by an older version stay
// empty. Decoding is faster if percentiles is false.
func (r *Row) Decode(b []byte, percentiles bool) error {
	for i := range r.Sums {
		if len(b) == 0 {
			return nil
		}
		var err error
		r.Sums[i], b, err = readSum(b, percentiles)
		if err != nil {
			return err
		}
	}
	return nil
}

// Append adds the values of a later row.
func (r *Row) Append(later *Row) {
	for f := range r.Sums {
		r.Sums[f] = r.Sums[f].Then(later.Sums[f])
	}
}

// origin returns a time at which a step begins.
func (p *Past) origin() time.Time { return time.Unix(0, 0).Add(p.Offset) }

// Add appends a row, or merges it into the member's last one if both belong to the same step. Merging
// as rows are read keeps a long history from using more memory than the result.
func (p *Past) Add(r *Row) {
	if p.newest == nil {
		p.newest = map[cluster.ID]int{}
	}

	at := stepStartFrom(p.origin(), r.At, p.Step)
	i, found := p.newest[r.Member]
	if !found || p.Step <= 0 || !p.Rows[i].At.Equal(at) {
		i = len(p.Rows)
		p.newest[r.Member] = i
		p.Rows = append(p.Rows, PackedRow{At: at, Member: r.Member})
	}
	p.Rows[i].add(r, p.Only)
}

// Include adds points, and leaves one row for each member and step. Within a step, the points count as the latest.
func (p *Past) Include(points []Point) {
	if len(points) == 0 {
		return
	}

	type memberStep struct {
		member cluster.ID
		at     int64
	}
	index := map[memberStep]int{} // of the rows into which a point can fall
	oldest := slices.MinFunc(points, func(a, b Point) int { return a.At.Compare(b.At) }).At
	for i, r := range p.Rows {
		if r.At.Add(p.Step).After(oldest) {
			index[memberStep{member: r.Member, at: r.At.UnixNano()}] = i
		}
	}

	for _, point := range points {
		at := stepStartFrom(p.origin(), point.At, p.Step)
		for r := range point.Rows() {
			key := memberStep{member: r.Member, at: at.UnixNano()}
			if _, found := index[key]; !found || p.Step <= 0 {
				index[key] = len(p.Rows)
				p.Rows = append(p.Rows, PackedRow{At: at, Member: r.Member})
			}
			p.Rows[index[key]].add(&r, p.Only)
		}
	}
}
