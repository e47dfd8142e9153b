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
	// spiky means that the figure jumps in healthy runs, for a slice or for many. The first run's
	// spikes then excuse a loss, although they are capped in its level.
	spiky bool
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
		name: "p99", drift: 0.15, resolution: 1, spiky: true,
		of: func(p Point) float64 { return *cmp.Or(p.P99, &p.Max) },
	}
)

// cost puts a value or a ratio on a scale on which higher is worse. It is logarithmic, because
// noise is proportional.
func (f judgedFigure) cost(value float64) float64 {
	if f.higherIsBetter {
		return -math.Log(value)
	}
	return math.Log(value)
}

// costs returns the cost of each slice that has the figure.
func (f judgedFigure) costs(points []Point) []float64 {
	costs := values(points, f.of)
	for i, v := range costs {
		costs[i] = f.cost(v)
	}
	return costs
}

// runPair is what is needed to judge the figures of two runs.
//
// Only the first run decides how much of a loss is excused, and the loss never falls if a slice of
// the second run gets slower. So a fault cannot become the noise that hides it.
type runPair struct {
	before, after []Point
	allowed       float64
	stalled       bool    // the second run stalled for longer than chance explains
	short         bool    // the first run lasted only a few seconds
	contention    float64 // the higher of both runs
}

// judge compares a figure, given its values for the whole runs.
func (p runPair) judge(figure judgedFigure, before, after *float64) FigureChange {
	f := newFigureChange(figure.name, before, after)
	a, b := figure.costs(p.before), figure.costs(p.after)
	if before == nil || len(a) < minSlices || len(b) == 0 {
		f.undecided = true
		return f
	}

	least, most := p.addedCost(figure, a, b, figure.cost(1+f.Change))
	f.Low, f.High = math.Expm1(least), math.Expm1(most)
	loss, best, worst := f.Change, f.Low, f.High
	if figure.higherIsBetter {
		f.Low, f.High = math.Expm1(-most), math.Expm1(-least)
		loss, best, worst = -f.Change, -f.High, -f.Low
	}

	// All comparisons with NaN are false, so an unknown figure is not fine.
	fine := loss <= p.allowed && worst <= p.allowed+figure.resolution
	f.Worse = best > p.allowed
	f.undecided = !fine && !f.Worse
	return f
}

// addedCost returns the range of the cost that the second run adds. It takes the costs of the slices
// of both runs, and what the figure of the whole run has added, which may be NaN.
func (p runPair) addedCost(figure judgedFigure, a, b []float64, whole float64) (least, most float64) {
	uncapped := a

	// One brief pause spans two slices, and a long run has several.
	count := min(len(a), len(b))
	paused := min(2+count/10, (count-1)/2)
	a, b = capWorst(a, paused), capWorst(b, paused)

	added := mean(b) - mean(a)
	if math.IsNaN(whole) {
		whole = added
	}

	// At full speed, the percentiles of a whole run can improve when its slow part gets slower, because
	// that part then has fewer operations. So unlike the throughput, they do not limit the loss.
	if figure.higherIsBetter {
		added = min(added, whole)
	} else {
		added = max(added, p.slowPeriod(figure))
	}
	if p.stalled {
		added = max(added, whole)
	}

	excused := noise(a)
	if figure.spiky {
		excused = max(noise(uncapped), spread(uncapped))
	}

	// Assumed variation must not override the user's limit, except that a few seconds understate the noise.
	if p.short {
		excused = math.Hypot(excused, figure.drift)
	}
	possible := math.Hypot(max(noise(a), noise(b)), max(figure.drift, p.contention))
	return added - excused, max(added, whole) + possible
}

// slowPeriod returns the cost that the slowest seconds of the second run add to the slowest slice of the
// first. It is -Inf unless they are far slower.
func (p runPair) slowPeriod(figure judgedFigure) float64 {
	const minSeconds = 2.5
	slowest := slices.Max(values(p.before, figure.of))
	slowerFirst := func(a, b Point) int { return cmp.Compare(figure.of(b), figure.of(a)) }

	seconds := 0.0
	for _, point := range slices.SortedFunc(slices.Values(p.after), slowerFirst) {
		seconds += point.Seconds
		if ratio := figure.of(point) / slowest; seconds > minSeconds && ratio > outlierFactor {
			return figure.cost(ratio)
		}
	}
	return math.Inf(-1)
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

// capWorst lowers that many of the highest costs to the next one, which statistics calls winsorizing.
func capWorst(costs []float64, count int) []float64 {
	limit := slices.Sorted(slices.Values(costs))[len(costs)-1-count]
	capped := make([]float64, len(costs))
	for i, cost := range costs {
		capped[i] = min(cost, limit)
	}
	return capped
}

// noise returns half the 98 % interval for the difference between two runs with costs like these. It
// divides them into batches, because neighbouring slices are correlated, and would understate it.
func noise(costs []float64) float64 {
	// This is the 99 % quantile of the t-distribution for five batches. Each of three figures can fail by chance.
	const student = 3.747
	if len(costs) < minSlices {
		return 0
	}

	variance := 0.0
	for i := range minSlices {
		batch := costs[i*len(costs)/minSlices : (i+1)*len(costs)/minSlices]
		deviation := mean(batch) - mean(costs)
		variance += deviation * deviation / (minSlices - 1)
	}
	return student * math.Sqrt(2*variance/minSlices)
}

// spread returns two standard deviations of the single slices.
func spread(costs []float64) float64 {
	centre, squares := mean(costs), 0.0
	for _, cost := range costs {
		squares += (cost - centre) * (cost - centre)
	}
	return 2 * math.Sqrt(squares/float64(len(costs)-1))
}

func mean(x []float64) float64 {
	sum := 0.0
	for _, v := range x {
		sum += v
	}
	return sum / float64(len(x))
}

// medianOf returns the lower median, or 0 without values.
func medianOf(x []float64) float64 {
	if len(x) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(x))[(len(x)-1)/2]
}
