package benchmark

import (
	"fmt"
	"math"
	"slices"
)

// Comparison describes how a run differs from an earlier one.
type Comparison struct {
	// Figures lists the throughput, p50 and p99 if they could be judged, followed by
	// the errors and the stalls if they are worse.
	Figures    []FigureChange
	Difference []string // lists the settings that differ, which may explain the changes

	rows        []FigureChange // all figures, including those that are unknown or not judged
	environment []string       // what else differs or is unknown, such as the version of etcd
	warnings    []string
	aborted     bool // a failure ended the second run, but not the first
	flawed      bool // a run is incomplete or had many errors
}

// FigureChange is the relative change of a figure. Values that are unknown or
// do not apply are NaN.
type FigureChange struct {
	Name          string
	Before, After float64 // of the whole runs
	Change        float64 // +0.1 is an increase of 10 %
	Low, High     float64 // range of the change, given the noise
	Worse         bool    // worse than allowed, and noise does not explain it

	undecided bool // it may be worse
}

// minSlices is how many time slices a comparison needs on each side.
const minSlices = 5

// manyErrors is the error rate above which the successful operations do not represent a run.
const manyErrors = 0.01

// Compare returns how after differs from before. A figure counts as worse if its
// whole range is beyond allowed, a fraction such as 0.05.
func Compare(before, after Report, allowed float64) (Comparison, error) {
	if err := checkLengths(before, after); err != nil {
		return Comparison{}, err
	}
	if before.Type != after.Type {
		return Comparison{}, fmt.Errorf("a run of %s cannot be compared with one of %s", before.Type, after.Type)
	}

	stalls, stalled := compareStalls(before, after, allowed)
	p := runPair{
		before: slicesOf(before, before), after: slicesOf(after, before), allowed: allowed, stalled: stalled,
		short: before.short(), contention: max(before.contention(), after.contention()),
	}

	x, y := before.Latency, after.Latency
	rows := []FigureChange{
		p.judge(throughputFigure, &before.Throughput, &after.Throughput),
		p.judge(medianFigure, x.P50, y.P50),
		newFigureChange("p95", x.P95, y.P95),
		p.judge(tailFigure, x.P99, y.P99),
		newFigureChange("p99.9", x.P999, y.P999),
		newFigureChange("max", x.Max, y.Max),
		compareErrors(before, after, allowed),
		stalls,
	}
	onlyForText := func(f FigureChange) bool { return math.IsNaN(f.Low) && !f.Worse }

	return Comparison{
		Figures:     slices.DeleteFunc(slices.Clone(rows), onlyForText),
		rows:        rows,
		Difference:  differences(before, after),
		environment: environmentChanges(before, after),
		warnings:    slices.Concat(runWarnings("first", before), runWarnings("second", after)),
		aborted:     endedByFailure(after) && !endedByFailure(before),
		flawed:      len(runFlaws(before)) > 0 || len(runFlaws(after)) > 0,
	}, nil
}

// Regressed reports whether a figure is worse, or a failure ended only the second run.
func (c Comparison) Regressed() bool {
	return c.aborted || slices.ContainsFunc(c.Figures, func(f FigureChange) bool { return f.Worse })
}

// Inconclusive reports whether the runs neither show a regression nor rule one out.
func (c Comparison) Inconclusive() bool {
	undecided := c.flawed || slices.ContainsFunc(c.rows, func(f FigureChange) bool { return f.undecided })
	return undecided && !c.Regressed()
}

func endedByFailure(r Report) bool { return r.Stopped != "" && !r.Interrupted }

// newFigureChange returns the change of a figure, without judging it.
func newFigureChange(name string, before, after *float64) FigureChange {
	unknown := math.NaN()
	f := FigureChange{Name: name, Before: unknown, After: unknown, Change: unknown, Low: unknown, High: unknown}
	if before != nil {
		f.Before = *before
	}
	if after != nil {
		f.After = *after
	}
	if f.Before > 0 {
		f.Change = f.After/f.Before - 1
	}
	return f
}

func compareErrors(before, after Report, allowed float64) FigureChange {
	f := newFigureChange("errors", new(before.Operations.ErrorRate()), new(after.Operations.ErrorRate()))
	newlyFailing := after.TooManyErrors() && f.After > 2*f.Before
	f.Worse = newlyFailing || f.After > f.Before+allowed
	return f
}

func checkLengths(before, after Report) error {
	a, b, width := withoutLast(before.Series), withoutLast(after.Series), "a second"
	if before.short() || after.short() {
		a, b, width = withoutLast(before.Tenths), withoutLast(after.Tenths), "a tenth of a second"
	}

	if len(a) < minSlices || len(b) < minSlices {
		return fmt.Errorf("the runs are too short to compare: %d and %d slices of %s, %d are needed", len(a), len(b), width, minSlices)
	}
	return nil
}

// slicesOf returns the time slices of a run: seconds, or tenths of a second if the first run is
// short. The last one is left out because it is shorter than the others.
func slicesOf(r, first Report) []Point {
	points := slices.Clone(withoutLast(finestSlices(r, first)))
	if first.short() {
		points = inTenths(points)
	}

	// A slice without a success has no figures. It must count as the slowest, or a stall would hide it.
	for i, p := range points {
		if p.Ops == 0 && first.expectsOperations(p) {
			points[i].Ops = 1
			points[i].Max = max(p.Seconds, valueOf(r.Latency.Max))
		}
	}
	return points
}

// finestSlices returns the shortest slices that cover the whole of a run. The first run decides, or a
// second run that takes longer would be examined less closely.
func finestSlices(r, first Report) []Point {
	if !first.short() || len(r.Tenths) == 0 {
		return r.Series
	}

	last := r.Tenths[len(r.Tenths)-1]
	covered := func(p Point) bool { return p.At <= last.At }
	return slices.Concat(r.Tenths, slices.DeleteFunc(slices.Clone(r.Series), covered))
}

// inTenths divides longer slices, so that all have the same weight.
func inTenths(points []Point) []Point {
	// Only a run of many hours, or a damaged report, has slices that are longer than this.
	const maxParts = 100

	var tenths []Point
	for _, p := range points {
		parts := min(max(1, math.Round(p.Seconds/sliceTime.Seconds())), maxParts)
		p.Seconds /= parts
		p.Ops = int64(math.Ceil(float64(p.Ops) / parts))
		tenths = append(tenths, slices.Repeat([]Point{p}, int(parts))...)
	}
	return tenths
}

// expectsOperations reports whether, after this first run, a slice cannot be empty by chance.
func (r Report) expectsOperations(p Point) bool {
	return p.Errors > 0 || r.Throughput*p.Seconds >= fewOperations
}

func (r Report) short() bool { return r.Duration < 2*minSlices }

func withoutLast(points []Point) []Point { return points[:max(0, len(points)-1)] }
