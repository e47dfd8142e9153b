package store

import (
	"context"
	"slices"
	"time"
)

// maxCoverageSteps keeps the search for gaps below Prometheus's limit of 11,000 points.
const maxCoverageSteps = 10_000

// ReadWithoutGaps reads an archive and fills its gaps from the points in memory, so that a failed scrape or a dropped
// write hides no outage. The points must be sorted. Those that are [Past.Newer] are left to the caller.
func ReadWithoutGaps(ctx context.Context, a Archive, s Span, points []Point) (Past, error) {
	past, err := a.Past(ctx, s)
	if err != nil {
		return Past{}, err
	}

	from := StepStart(s.From, past.Step)
	points = slices.DeleteFunc(slices.Clone(points), func(p Point) bool { return p.At.Before(from) || !p.At.Before(past.Until) })
	if len(points) == 0 {
		return past, nil
	}

	// In short steps, the rows themselves show the gaps.
	if past.Step < time.Minute {
		past.Include(past.lacking(points))
		return past, nil
	}

	// Except for the mean and the percentile, it does no harm if a point counts twice.
	if s.Aggregate != Avg && s.Aggregate != P95 {
		past.Include(points)
		return past, nil
	}

	first, end := points[0].At, points[len(points)-1].At.Add(time.Second)
	step := time.Minute + (end.Sub(first) / maxCoverageSteps).Truncate(time.Minute)
	coverage, err := a.Past(ctx, Span{Cluster: s.Cluster, From: first, To: end, Step: step})
	if err != nil {
		return Past{}, err
	}

	lacking, starts := coverage.lacking(points), past.starts()
	cannotBeWeighed := func(p Point) bool {
		_, hasRow := slices.BinarySearchFunc(starts, stepStartFrom(past.origin(), p.At, past.Step), time.Time.Compare)
		return past.Aggregated && hasRow
	}
	past.Partial = past.Partial || coverage.Partial || slices.ContainsFunc(lacking, cannotBeWeighed)
	past.Include(lacking)
	return past, nil
}

// lacking returns the points for which there is no row. It needs the time since the previous point, and so skips
// the first.
func (p *Past) lacking(points []Point) []Point {
	var lacking []Point
	starts := p.starts()
	for i := 1; i < len(points); i++ {
		// A database moves a point back to the start of its interval, which may be in an earlier step.
		earliest := points[i].At
		if earliest.Sub(points[i-1].At) > p.Step {
			earliest = points[i-1].At
		}

		next, _ := slices.BinarySearchFunc(starts, stepStartFrom(p.origin(), earliest, p.Step), time.Time.Compare)
		if next == len(starts) || starts[next].After(points[i].At) {
			lacking = append(lacking, points[i])
		}
	}
	return lacking
}

// starts returns the times of the rows, sorted.
func (p *Past) starts() []time.Time {
	starts := make([]time.Time, len(p.Rows))
	for i := range p.Rows {
		starts[i] = p.Rows[i].At
	}
	slices.SortFunc(starts, time.Time.Compare)
	return starts
}
