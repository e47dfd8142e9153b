package store

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// maxCoverageSteps keeps the search for gaps below Prometheus's limit of 11,000 points.
	maxCoverageSteps = 10_000
	// maxScrapeInterval is the longest supported time between two samples in Prometheus.
	maxScrapeInterval = 2 * time.Minute
)

// ReadWithoutGaps reads an archive and fills its gaps from the points in memory, so that a failed scrape or a dropped
// write hides no outage. The points must be sorted. Those that are [Past.Newer] are left to the caller.
func ReadWithoutGaps(ctx context.Context, a Archive, s Span, points []Point) (Past, error) {
	if !s.Only.HasMembers() && len(points) > 0 {
		s.MembersFrom = points[0].At
	}
	s.Only = withGapEvidence(s.Only, points)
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
		past.Include(past.lacking(points, 0))
		return past, nil
	}

	// Except for the mean and the percentile, it does no harm if a point counts twice. However, no point can
	// lower a maximum that Prometheus repeats from before an outage.
	mayRepeatMax := past.Aggregated && s.Aggregate == Max
	if s.Aggregate != Avg && s.Aggregate != P95 && !mayRepeatMax {
		past.Include(points)
		return past, nil
	}

	first, end := points[0].At, points[len(points)-1].At.Add(time.Second)
	step := time.Minute + (end.Sub(first) / maxCoverageSteps).Truncate(time.Minute)
	coverage, err := a.Past(ctx, Span{Cluster: s.Cluster, From: first, To: end, Step: step, Only: withGapEvidence(Select(Up, false), points)})
	if err != nil {
		return Past{}, err
	}

	past.Partial = past.Partial || coverage.Partial
	if past.Aggregated {
		past.replaceIncompleteSteps(points, &coverage, s.Aggregate)
	} else {
		past.Include(coverage.lacking(points, 0))
	}
	return past, nil
}

// withGapEvidence adds the metrics that show whether an archive lacks one of the points: that which every point has,
// and those with an outage.
func withGapEvidence(only Selection, points []Point) Selection {
	if only == 0 {
		return only
	}

	only |= Select(Up, false)
	for i := range points {
		for _, o := range points[i].outages() {
			only |= Select(o.metric, o.member != 0)
		}
	}
	return only
}

// replaceIncompleteSteps takes each step in which coverage lacks a point from memory, because a point cannot be
// weighed against an aggregate.
func (p *Past) replaceIncompleteSteps(points []Point, coverage *Past, a Aggregate) {
	stepOf := func(t time.Time) time.Time { return stepStartFrom(p.origin(), t, p.Step).UTC() }
	kept := map[time.Time]bool{}
	for i := range p.Rows {
		kept[stepOf(p.Rows[i].At)] = true
	}

	// A step that begins before memory cannot be replaced. It is partial if it lacks more than a healthy
	// Prometheus misses between two scrapes.
	first := stepOf(points[0].At)
	irreplaceable := func(point Point) bool {
		return stepOf(point.At).Equal(first) && kept[first] && !CoversSince(points, first)
	}
	p.Partial = p.Partial || a != Max && slices.ContainsFunc(coverage.lacking(points, maxScrapeInterval), irreplaceable)

	lacking := coverage.lacking(points, 0)
	if a == Avg { // coverage may repeat an outage from the previous step, which this mean does not contain.
		lacking = append(lacking, p.lacking(points, 0)...)
	}
	for _, point := range slices.DeleteFunc(lacking, irreplaceable) {
		delete(kept, stepOf(point.At))
	}

	for i := range p.Rows {
		for f := range Metrics {
			if !kept[stepOf(p.Rows[i].At)] && Metrics[f].Worst != a { // The worst value counts, whoever saw it.
				p.Rows[i].Set(Metric(f), Sum{})
			}
		}
	}
	p.Include(slices.DeleteFunc(points, func(point Point) bool { return a != Max && kept[stepOf(point.At)] }))
}

// lacking returns the points for which there is no row, or whose outage no row shows: a row may repeat an earlier
// sample, or cover only a part of its step. Rows count up to slack away from the point.
func (p *Past) lacking(points []Point, slack time.Duration) []Point {
	var lacking []Point
	starts, outages := p.starts()
	for i, point := range points {
		// A database moves a point back to the start of its interval, which may be in an earlier step. The interval
		// of the first point is unknown.
		earliest := point.At
		if i > 0 && earliest.Sub(points[i-1].At) > p.Step {
			earliest = points[i-1].At
		}
		from, to := stepStartFrom(p.origin(), earliest.Add(-slack), p.Step), point.At.Add(slack)

		hasRow := anyBetween(starts, from, to)
		hidden := func(o outage) bool { return !anyBetween(outages[o], from, to) }
		if !hasRow && i > 0 || hasRow && slices.ContainsFunc(point.outages(), hidden) {
			lacking = append(lacking, point)
		}
	}
	return lacking
}

// outage identifies a 1-or-0 metric of the cluster or a member that was 0.
type outage struct {
	member cluster.ID
	metric Metric
}

func (p *Point) outages() []outage {
	var outages []outage
	collect := func(member cluster.ID, values *Values) {
		for f, v := range values {
			if Metrics[f].Worst == Min && v.Or(1) == 0 {
				outages = append(outages, outage{member, Metric(f)})
			}
		}
	}

	collect(0, &p.Values)
	for i := range p.Members {
		collect(p.Members[i].ID, &p.Members[i].Values)
	}
	return outages
}

// starts returns the times of all rows, and of those that show each outage, sorted.
func (p *Past) starts() (all []time.Time, outages map[outage][]time.Time) {
	all, outages = make([]time.Time, len(p.Rows)), map[outage][]time.Time{}
	for i, r := range p.Rows {
		all[i] = r.At
		for f := range NumMetrics {
			if Metrics[f].Worst != Min {
				continue
			}
			if o, sum := (outage{r.Member, f}), r.Sum(f); sum.Total < sum.N {
				outages[o] = append(outages[o], r.At)
			}
		}
	}
	slices.SortFunc(all, time.Time.Compare)
	return all, outages
}

// anyBetween reports whether one of the sorted times is between from and to, both included.
func anyBetween(times []time.Time, from, to time.Time) bool {
	i, _ := slices.BinarySearchFunc(times, from, time.Time.Compare)
	return i < len(times) && !times[i].After(to)
}
