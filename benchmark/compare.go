package benchmark

import (
	"fmt"
	"math"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Result is a stored report, with the name by which messages refer to it.
type Result struct {
	Report

	Name string
}

// Comparison describes how a run differs from earlier ones.
type Comparison struct {
	Figures    []FigureChange
	Difference []string // lists the settings that differ, which may explain the changes

	allowed  float64  // the tolerated regression, as a fraction
	baseline []string // the names of the earlier runs that were used
	inTurn   bool     // whether each run of the baseline was paired with a new run
	// environment lists conditions, such as the etcd version, that differ between the runs or are
	// unknown.
	environment []string
	warnings    []string
	// aborted is true if the new run was aborted by a failure and the baseline was not.
	aborted bool
	// unreliable is true if a run that was used is incomplete or had many errors.
	unreliable bool
	// busierHost is set if other programs loaded the host much more than in the baseline. It says how much.
	busierHost string
}

// pair is a run of the baseline and the new run that is compared with it.
type pair struct{ before, after Result }

// FigureChange describes how one figure, such as the throughput, changed against the baseline. Values
// that are unknown or do not apply are NaN.
type FigureChange struct {
	Name          string
	Before, After float64 // overall values in the median run of the baseline and in the new run
	Change        float64 // +0.1 is an increase of 10 %
	Low, High     float64 // lower and upper estimate of the change, allowing for noise
	// Worse is true if the figure regressed by more than the tolerance, even after allowing for noise.
	Worse bool

	judged    bool // false if the figure is only displayed
	undecided bool // a regression can be neither confirmed nor ruled out
}

// improved reports whether the figure is better even at the worse end of its range.
func (f FigureChange) improved() bool {
	if f.Name == throughputFigure.name {
		return f.Low > 0
	}
	return f.High < 0
}

// minSlices is the minimum number of time slices that each run needs for a comparison.
const minSlices = 5

// maxComparableErrorRate is the highest error rate at which the successful operations are still
// representative of a run.
const maxComparableErrorRate = 0.01

// Compare compares a run with each of one or more earlier runs, and combines the answers. The allowed argument is
// the tolerated regression, as a fraction such as 0.05. A figure counts as worse only if it exceeds that tolerance
// even after allowing for noise, within the earlier runs and between them.
func Compare(baseline []Result, after Result, allowed float64) (Comparison, error) {
	c := Comparison{allowed: allowed}
	for _, before := range baseline {
		differences, err := differencesBetween(before, after)
		if err != nil {
			return c, err
		}
		c.Difference = append(c.Difference, differences...)
	}

	baseline, c.warnings = usableRuns(baseline, after)
	runNoise := map[string]float64{}
	for _, figure := range []figureSpec{throughputFigure, medianFigure, p99Figure} {
		var outlier string
		if runNoise[figure.name], outlier = figure.noiseBetween(baseline); outlier != "" {
			c.warnings = append(c.warnings, outlier+": its "+figure.name+" is an outlier, and does not count as noise")
		}
	}

	var changes [][]FigureChange
	for _, before := range baseline {
		if err := checkLengths(before.Report, after.Report); err != nil {
			return c, fmt.Errorf("%s and %s: %w", before.Name, after.Name, err)
		}
		changes = append(changes, comparePair(before.Report, after.Report, allowed, runNoise))

		c.baseline = append(c.baseline, before.Name)
		c.warnings = append(c.warnings, runWarnings(before)...)
		if before.Started.After(after.Started) {
			c.warnings = append(c.warnings, before.Name+" is newer than "+after.Name+", which as the last file is the one that is judged")
		}
		for _, change := range environmentChanges(before.Report, after.Report) {
			c.environment = lists.AppendNew(c.environment, change)
		}
	}
	for i := range changes[0] {
		c.Figures = append(c.Figures, combineChanges(lists.Map(changes, func(pair []FigureChange) FigureChange { return pair[i] })))
	}

	pairs := lists.Map(baseline, func(before Result) pair { return pair{before: before, after: after} })
	c.excuseByLoad(pairs, (len(pairs)+1)/2)

	// A run with problems is used only if it is the whole baseline.
	first := baseline[0].Report
	c.warnings = append(c.warnings, runWarnings(after)...)
	c.aborted = endedByFailure(after.Report) && !endedByFailure(first)
	c.unreliable = len(reliabilityProblems(first)) > 0 || len(reliabilityProblems(after.Report)) > 0
	return c, nil
}

// comparePair returns the change of every figure between two runs.
//
// Only the first run's noise can excuse a loss, because a regression's own variance must not. At full speed, slowing
// part of a run can even improve the overall p99, so the time slices are tested. The excusable loss is limited: on a
// shared machine, noise could excuse a fifth of the throughput or a doubled p99. In return, many comparisons of
// identical runs are inconclusive, and they fail if the machine slows down that much without visible load.
func comparePair(before, after Report, allowed float64, runNoise map[string]float64) []FigureChange {
	stalls, stalled := compareStalls(before, after, allowed)
	p := runPair{
		before: timeSlices(before, before), after: timeSlices(after, before), allowed: allowed, stalled: stalled,
		shortBaseline: before.isShort(), contention: max(before.contention(), after.contention()),
		keptUp: after.keptUp(), wholeRuns: wholeRunsOf(before, after), runNoise: runNoise,
	}

	x, y := before.Latency, after.Latency
	return []FigureChange{
		p.judge(throughputFigure, new(before.correctedThroughput()), new(after.correctedThroughput())),
		p.judge(medianFigure, x.P50, y.P50),
		newFigureChange("p95", x.P95, y.P95),
		p.judge(p99Figure, x.P99, y.P99),
		newFigureChange("p99.9", x.P999, y.P999),
		newFigureChange("max", x.Max, y.Max),
		compareErrors(before, after, allowed),
		stalls,
	}
}

// Regressed reports whether the new run is worse than the baseline: either a figure regressed, or
// only the new run was aborted by a failure.
func (c Comparison) Regressed() bool {
	return c.aborted || slices.ContainsFunc(c.Figures, func(f FigureChange) bool { return f.Worse })
}

// Inconclusive reports whether the runs neither show a regression nor rule one out.
func (c Comparison) Inconclusive() bool {
	disturbed := c.unreliable || c.busierHost != ""
	undecided := slices.ContainsFunc(c.Figures, func(f FigureChange) bool { return f.undecided })
	return (disturbed || undecided) && !c.Regressed()
}

// correctedThroughput allows for stored reports in which a paced run exceeds its own rate.
func (r Report) correctedThroughput() float64 {
	if s := r.Schedule; s != nil && s.Achieved > s.Offered {
		return r.Throughput * s.Offered / s.Achieved
	}
	return r.Throughput
}

func endedByFailure(r Report) bool { return r.Stopped != "" && !r.Interrupted }

// newFigureChange calculates the relative change from before to after. It does not decide whether
// the change is a regression.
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

// errorsFigure is the name of the error rate among the figures.
const errorsFigure = "errors"

func compareErrors(before, after Report, allowed float64) FigureChange {
	f := newFigureChange(errorsFigure, new(before.failureRate()), new(after.failureRate()))
	newlyFailing := f.After > after.MaxErrors && f.After > 2*f.Before
	f.Worse = newlyFailing || f.After > f.Before+allowed

	// Without any operation, there is no error rate.
	if before.Operations.Succeeded == 0 && f.Before == 0 {
		f.Before = math.NaN()
	}
	if after.Operations.Succeeded == 0 && f.After == 0 {
		f.After, f.Change = math.NaN(), math.NaN()
	}
	f.judged = !math.IsNaN(f.Before + f.After)
	return f
}

func checkLengths(before, after Report) error {
	a, b, width := withoutLast(before.Series), withoutLast(after.Series), "seconds"
	if before.isShort() || after.isShort() {
		a, b, width = withoutLast(before.Tenths), withoutLast(after.Tenths), "tenths of a second"
	}

	if len(a) < minSlices || len(b) < minSlices {
		return fmt.Errorf("the runs are too short to compare: their lengths are %d and %d (in whole %s), but the minimum is %d; use a longer --duration",
			len(a), len(b), width, minSlices)
	}
	return nil
}

// timeSlices returns a run's results per second, or per tenth of a second if the baseline run is
// short. The last slice is omitted because it is incomplete.
func timeSlices(r, baseline Report) []Point {
	points := slices.Clone(withoutLast(finestSlices(r, baseline)))
	if baseline.isShort() {
		points = splitIntoTenths(points)
	}

	// A slice in which nothing succeeded has no latency. Treat it as the slowest slice, so that a
	// complete stall is not overlooked.
	for i, p := range points {
		if !baseline.expectsOperations(p) {
			continue
		}
		points[i].Ops = max(p.Ops, 1)
		if !p.hasLatency() {
			points[i].Max = max(p.Seconds, valueOrZero(r.Latency.Max))
		}
	}
	return points
}

// finestSlices returns time slices that cover the whole of run r. If the baseline run is short, it uses 100
// ms slices where they are available. The resolution depends on the baseline rather than on r, so that both
// runs are examined in the same detail even if r took longer.
func finestSlices(r, baseline Report) []Point {
	if !baseline.isShort() || len(r.Tenths) == 0 {
		return r.Series
	}

	last := r.Tenths[len(r.Tenths)-1]
	covered := func(p Point) bool { return p.At <= last.At }
	return slices.Concat(r.Tenths, slices.DeleteFunc(slices.Clone(r.Series), covered))
}

// splitIntoTenths splits longer slices into tenths of a second, so that all slices have the same weight.
func splitIntoTenths(points []Point) []Point {
	// Limit the number of parts per slice. Only a very long run or a corrupt report reaches this limit.
	const maxParts = 100

	var tenths []Point
	for _, p := range points {
		parts := min(max(1, math.Round(p.Seconds/sliceDuration.Seconds())), maxParts)
		p.Seconds /= parts
		p.Ops = int64(math.Ceil(float64(p.Ops) / parts))
		tenths = append(tenths, slices.Repeat([]Point{p}, int(parts))...)
	}
	return tenths
}

// expectsOperations reports whether time slice p would be expected to contain successful operations, with r
// as the baseline run. It returns true if any operation failed during p, or if the baseline's throughput is
// too high for p to be empty by chance.
func (r Report) expectsOperations(p Point) bool {
	return p.Errors > 0 || r.Throughput*p.Seconds >= minOperations
}

func (r Report) isShort() bool { return r.Duration < 2*minSlices }

func withoutLast(points []Point) []Point { return points[:max(0, len(points)-1)] }
