package benchmark

import (
	"cmp"
	"math"
	"slices"
)

// judgedFigure is a figure that is judged against its noise.
type judgedFigure struct {
	name           string
	of             func(Point) float64
	higherIsBetter bool
	// drift is by how much equal runs are assumed to differ. Two runs cannot measure that.
	drift float64
	// resolution is how far the range may exceed the allowed loss before the figure is too noisy.
	resolution float64
}

// In a slice with too few operations for a percentile, the maximum takes its place.
var (
	throughputFigure = judgedFigure{
		name: "throughput", higherIsBetter: true, drift: 0.05, resolution: 0.15,
		of: func(p Point) float64 { return perSecond(p.Ops, p.Seconds) },
	}
	medianFigure = judgedFigure{
		name: "p50", drift: 0.05, resolution: 0.15,
		of: func(p Point) float64 { return *cmp.Or(p.P50, &p.Max) },
	}
	tailFigure = judgedFigure{
		name: "p99", drift: 0.15, resolution: 1,
		of: func(p Point) float64 { return *cmp.Or(p.P99, &p.Max) },
	}
)

// runPair is what is needed to judge the figures of two runs.
type runPair struct {
	before, after []Point
	allowed       float64
	stalled       bool // the second run stalled for longer than chance explains
	short         bool // a run lasted only a few seconds

	contentionBefore, contentionAfter float64
}

// judge compares the values of a figure for the whole runs.
func (p runPair) judge(figure judgedFigure, before, after *float64) FigureChange {
	f := newFigureChange(figure.name, before, after)
	f.Low, f.High = p.rangeOf(figure, f.Change)

	loss := f.Change
	best, worst := f.Low, f.High
	if figure.higherIsBetter {
		loss = -f.Change
		best, worst = -f.High, -f.Low
	}

	// All comparisons with NaN are false, so an unknown figure is undecided.
	fine := loss <= p.allowed && worst <= p.allowed+figure.resolution
	f.Worse = best > p.allowed
	f.undecided = !fine && !f.Worse
	return f
}

// rangeOf returns the range around a measured change, or NaN if it is unknown. It
// works with logarithms, because noise is proportional and no loss exceeds 100 %.
func (p runPair) rangeOf(figure judgedFigure, change float64) (low, high float64) {
	a, b := values(p.before, figure.of), values(p.after, figure.of)
	if len(a) < minSlices {
		return math.NaN(), math.NaN()
	}
	whole := math.Log1p(change)
	levelA, varianceA := meanAndVariance(batchLevels(a))

	// A fault must not count as the noise that excuses it, so only the first run's noise is used.
	if p.stalled || p.slowPeriod(figure) {
		below, above := p.margins(figure, welchMargin(varianceA, varianceA))
		return math.Expm1(whole - below), math.Expm1(whole + above)
	}
	if len(b) < minSlices {
		return math.NaN(), math.NaN()
	}

	// One brief pause can multiply the p99 of a run, so the range also covers the change of the typical slice.
	levelB, varianceB := meanAndVariance(batchLevels(b))
	typical := levelB - levelA
	below, above := p.margins(figure, welchMargin(varianceA, varianceB))
	return math.Expm1(min(whole, typical) - below), math.Expm1(max(whole, typical) + above)
}

// margins returns how far the range extends below and above a change. Only measurements can
// excuse a loss: the noise within the runs, and contention that the first run did not have.
// Assumed variation widens only the worse end, or it would override the user's own limit.
// Short runs are the exception, because a few seconds understate the noise.
func (p runPair) margins(figure judgedFigure, noise float64) (below, above float64) {
	excused := max(0, p.contentionAfter-p.contentionBefore)
	if p.short {
		excused = max(excused, figure.drift)
	}

	better := math.Hypot(noise, excused)
	worse := math.Hypot(noise, max(figure.drift, p.contentionBefore, p.contentionAfter))
	if figure.higherIsBetter {
		return worse, better
	}
	return better, worse
}

// slowPeriod reports whether, for several seconds, a latency was far above that of any slice of the first run.
func (p runPair) slowPeriod(figure judgedFigure) bool {
	const minSeconds = 2.5
	if figure.higherIsBetter {
		return false
	}

	limit := outlierFactor * slices.Max(values(p.before, figure.of))
	seconds := 0.0
	for _, point := range p.after {
		if figure.of(point) > limit {
			seconds += point.Seconds
		}
	}
	return seconds > minSeconds
}

// contention returns the fraction of the host's CPU that other programs used, if none
// was to spare. They can change the results by about as much. Otherwise it is 0.
func (r Report) contention() float64 {
	c := r.Server.Client
	if valueOf(c.HostBusy) <= busyHost || c.Cores == 0 {
		return 0
	}
	own := r.clientCores()
	if c.SameHost {
		own += r.memberCores()
	}
	return max(0, *c.HostBusy-own/float64(c.Cores))
}

// values returns a figure for each slice in which operations succeeded.
func values(points []Point, of func(Point) float64) []float64 {
	var out []float64
	for _, p := range points {
		if v := of(p); v > 0 {
			out = append(out, v)
		}
	}
	return out
}

// batchLevels divides x into minSlices batches, and returns the logarithms of their
// medians. Neighbouring slices are correlated, so they would understate the noise.
func batchLevels(x []float64) []float64 {
	levels := make([]float64, minSlices)
	for i := range levels {
		levels[i] = math.Log(medianOf(x[i*len(x)/minSlices : (i+1)*len(x)/minSlices]))
	}
	return levels
}

// medianOf returns the lower median, or 0 without values.
func medianOf(x []float64) float64 {
	if len(x) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(x))[(len(x)-1)/2]
}

// welchMargin returns half the 95 % interval of Welch's t-test, given the variances of the batches of two runs.
func welchMargin(a, b float64) float64 {
	if a+b == 0 {
		return 0
	}
	freedom := (minSlices - 1) * (a + b) * (a + b) / (a*a + b*b)
	return student95(freedom) * math.Sqrt((a+b)/minSlices)
}

func meanAndVariance(x []float64) (mean, variance float64) {
	for _, v := range x {
		mean += v / float64(len(x))
	}
	for _, v := range x {
		variance += (v - mean) * (v - mean) / float64(len(x)-1)
	}
	return mean, variance
}

// student95 is the 97.5 % quantile of Student's t-distribution, by the
// Cornish-Fisher expansion. From four degrees of freedom on, its error is at
// most 1 %.
func student95(freedom float64) float64 {
	const z = 1.959964
	z3, z5 := z*z*z, z*z*z*z*z
	n := max(freedom, 1)
	return z + (z3+z)/(4*n) + (5*z5+16*z3+3*z)/(96*n*n) + (3*z5*z*z+19*z5+17*z3-15*z)/(384*n*n*n)
}
