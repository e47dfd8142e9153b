package benchmark

import (
	"cmp"
	"math"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// figureSpec describes how to compare one figure, such as the throughput, between two runs.
type figureSpec struct {
	name           string
	valueAt        func(Point) float64
	higherIsBetter bool
	// drift is the assumed relative variation between identical runs. It cannot be measured from only
	// two runs.
	drift float64
	// resolution is how far the worst-case estimate may exceed the user's tolerance. Beyond that, a regression
	// cannot be ruled out.
	resolution float64
	// maxAllowance is the largest loss that noise can excuse, on the scale of figureSpec.cost. It lies between
	// the differences of most equal runs and the staged losses in testdata/runs/tuning.
	maxAllowance float64
	// maxShortAllowance replaces maxAllowance after a short baseline, of which only the median is steady.
	maxShortAllowance float64
	// spiky is true if the figure has spikes even in healthy runs. Its allowance then also covers the
	// spread of the baseline's slices.
	spiky bool
}

// pauseSlices is the number of time slices that one brief pause can affect.
const pauseSlices = 2

// These figures are tested for regressions. If a time slice has too few operations to calculate a
// percentile, its maximum latency is used instead.
var (
	throughputFigure = figureSpec{
		name: "throughput", higherIsBetter: true, drift: 0.05, resolution: 0.15, maxAllowance: 0.1, maxShortAllowance: math.MaxFloat64,
		valueAt: func(p Point) float64 { return perSecond(p.Ops, p.Seconds) },
	}
	medianFigure = figureSpec{
		name: "p50", drift: 0.05, resolution: 0.15, maxAllowance: 0.5, maxShortAllowance: 0.5,
		valueAt: func(p Point) float64 { return *cmp.Or(p.P50, &p.Max) },
	}
	p99Figure = figureSpec{
		name: "p99", drift: 0.15, resolution: 1, maxAllowance: 0.5, maxShortAllowance: math.MaxFloat64, spiky: true,
		valueAt: func(p Point) float64 { return *cmp.Or(p.P99, &p.Max) },
	}
)

// cost maps a value or a ratio to a scale on which higher is worse. The scale is logarithmic,
// because noise is proportional to the value.
func (f figureSpec) cost(value float64) float64 {
	if f.higherIsBetter {
		return -math.Log(value)
	}
	return math.Log(value)
}

// costs returns the figure's value in each time slice, converted with f.cost. It skips slices that
// have no value.
func (f figureSpec) costs(points []Point) []float64 {
	return lists.Map(sliceValues(points, f.valueAt), f.cost)
}

// runPair holds the inputs for comparing two runs.
//
// The allowance for noise is calculated from the first run only. Otherwise, a regression that made the second
// run erratic would widen the allowance and could go undetected. Likewise, a slower time slice in the second
// run never lowers the estimated regression.
type runPair struct {
	before, after []Point
	allowed       float64
	stalled       bool       // whether the second run stalled significantly more than the first
	shortBaseline bool       // whether the first run lasted only a few seconds
	contention    float64    // the higher of the two runs' CPU contention values
	keptUp        bool       // whether the second run kept up with a fixed rate
	wholeRuns     *wholeRuns // set only if a run is an older watch report

	runNoise map[string]float64 // each figure's noise between the runs of the baseline; 0 for a single run
}

// judge decides whether a figure has regressed. The before and after arguments are its overall
// values in the two runs.
func (p runPair) judge(figure figureSpec, before, after *float64) FigureChange {
	f := newFigureChange(figure.name, before, after)
	a, b := figure.costs(p.before), figure.costs(p.after)
	if len(b) == 0 && valueOrZero(after) > 0 {
		b = []float64{figure.cost(*after)} // Everything that was measured came after the last whole slice.
	}
	if before == nil || len(a) < minSlices || len(b) == 0 {
		f.undecided = true
		return f
	}

	low, high := p.addedCost(figure, a, b, figure.cost(1+f.Change))
	f.Low, f.High = math.Expm1(low), math.Expm1(high)
	if figure.higherIsBetter {
		f.Low, f.High = math.Expm1(-high), math.Expm1(-low)
	}
	return figure.decide(f, p.allowed)
}

// decide returns the change with the verdict that follows from its size and its range.
func (f figureSpec) decide(change FigureChange, allowed float64) FigureChange {
	loss, best, worst := change.Change, change.Low, change.High
	if f.higherIsBetter {
		loss, best, worst = -change.Change, -change.High, -change.Low
	}

	// All comparisons with NaN are false, so an unknown figure is never acceptable.
	acceptable := loss <= allowed && worst <= allowed+f.resolution
	change.judged, change.Worse = true, best > allowed
	change.undecided = !acceptable && !change.Worse
	return change
}

// addedCost returns a low and a high estimate of how much worse the second run is, on the
// logarithmic scale of figureSpec.cost. The arguments a and b hold the cost of each time slice in
// the first and second run. The overall argument is the change in cost between the runs as a whole,
// or NaN if that is unknown.
func (p runPair) addedCost(figure figureSpec, a, b []float64, overall float64) (low, high float64) {
	runNoise := p.runNoise[figure.name]
	allowance := max(p.noiseAllowance(figure, a), runNoise)

	// Cap the outliers. A long run contains several pauses.
	outliers := pauseSlices + min(len(a), len(b))/10
	a, b = winsorize(a, outliers), winsorize(b, outliers)

	// The means also show a partial slowdown. The medians hold if the first run has more spikes than are capped.
	costIncrease := mean(b) - mean(a)
	if figure.spiky {
		costIncrease = max(costIncrease, medianOf(b)-medianOf(a))
	}
	if math.IsNaN(overall) {
		overall = costIncrease
	}

	// For throughput, cap the per-slice estimate at the change measured over the whole run. Do not cap it for
	// latency, because whole-run percentiles can mislead in a closed loop: a slow period contributes few
	// operations, so the percentiles may even improve.
	if figure.higherIsBetter {
		costIncrease = min(costIncrease, overall)
	} else {
		costIncrease = max(costIncrease, p.slowPeriodCost(figure))
	}
	if p.wholeRuns != nil && !figure.higherIsBetter {
		costIncrease = p.wholeRuns.costIncrease(figure, costIncrease, overall)
	}
	if p.stalled {
		costIncrease = max(costIncrease, overall)
	}

	return costIncrease - allowance, max(costIncrease, overall) + max(p.uncertainty(figure, a, b), runNoise)
}

// uncertainty returns how much worse than measured the second run may be, given the costs of both runs' slices.
func (p runPair) uncertainty(figure figureSpec, a, b []float64) float64 {
	// The schedule decides the throughput of a run that kept up, however busy its host was.
	if figure.higherIsBetter && p.keptUp {
		return figure.drift
	}

	// Without the limit, an erratic baseline would leave even a manifold improvement undecided.
	variation := math.Hypot(max(noise(a), noise(b)), max(figure.drift, p.contention))
	return min(variation, math.Log(outlierFactor))
}

// noiseAllowance returns the loss that the variation of the baseline's costs can excuse. Its outliers are
// capped, so that no single time slice decides the result.
func (p runPair) noiseAllowance(figure figureSpec, costs []float64) float64 {
	allowance := noise(winsorize(costs, pauseSlices+len(costs)/10))
	if figure.spiky {
		allowance = max(allowance, 2*standardDeviation(winsorize(costs, pauseSlices)))
	}

	// A short run underestimates the noise, so add the assumed run-to-run variation (figure.drift).
	// Longer runs do not get this margin, because it would widen the tolerance that the user chose.
	if p.shortBaseline {
		return min(math.Hypot(allowance, figure.drift), figure.maxShortAllowance)
	}
	return min(allowance, figure.maxAllowance)
}

// slowPeriodCost checks whether the second run spent a few seconds running far slower than even the slowest
// time slice of the first run. If so, it returns the slowdown, converted with figure.cost. Otherwise it
// returns -Inf.
func (p runPair) slowPeriodCost(figure figureSpec) float64 {
	const minSeconds = 2.5

	// One pause in the first run must not excuse every slow period.
	baseline := sliceValues(p.before, figure.valueAt)
	slowest := min(slices.Max(baseline), 2*slices.Max(winsorize(baseline, pauseSlices)))

	slowerFirst := func(a, b Point) int { return cmp.Compare(figure.valueAt(b), figure.valueAt(a)) }

	seconds := 0.0
	for _, point := range slices.SortedFunc(slices.Values(p.after), slowerFirst) {
		seconds += point.Seconds
		if ratio := figure.valueAt(point) / slowest; seconds > minSeconds && ratio > outlierFactor {
			return figure.cost(ratio)
		}
	}
	return math.Inf(-1)
}

// sliceValues applies valueAt to each time slice and returns the positive results. This skips slices
// in which no operation succeeded.
func sliceValues(points []Point, valueAt func(Point) float64) []float64 {
	return lists.Filter(lists.Map(points, valueAt), func(v float64) bool { return v > 0 })
}

// winsorize returns a copy of values in which the count highest and the count lowest are replaced with the
// nearest of the others. At least the median stays.
func winsorize(values []float64, count int) []float64 {
	sorted := slices.Sorted(slices.Values(values))
	count = min(count, (len(values)-1)/2)
	lowest, highest := sorted[count], sorted[len(values)-1-count]

	return lists.Map(values, func(v float64) float64 { return min(max(v, lowest), highest) })
}

// noise estimates how much two runs can differ by chance, given the per-slice costs of one run. The
// result is the half-width of a 98 % confidence interval. The slices are averaged in batches,
// because treating neighbouring slices as independent would underestimate the noise.
func noise(costs []float64) float64 {
	// This is the 99 % quantile of the t-distribution for five batches. The level is strict because
	// three figures are tested, and each could give a false positive.
	const tQuantile = 3.747
	if len(costs) < minSlices {
		return 0
	}

	variance := 0.0
	for i := range minSlices {
		batch := costs[i*len(costs)/minSlices : (i+1)*len(costs)/minSlices]
		deviation := mean(batch) - mean(costs)
		variance += deviation * deviation / (minSlices - 1)
	}
	return tQuantile * math.Sqrt(2*variance/minSlices)
}

// standardDeviation returns 0 for fewer than two costs.
func standardDeviation(costs []float64) float64 {
	centre, squares := mean(costs), 0.0
	for _, cost := range costs {
		squares += (cost - centre) * (cost - centre)
	}
	return math.Sqrt(squares / float64(max(1, len(costs)-1)))
}

func mean(x []float64) float64 {
	sum := 0.0
	for _, v := range x {
		sum += v
	}
	return sum / float64(len(x))
}

// medianOf returns the lower median of x, or 0 if x is empty.
func medianOf(x []float64) float64 {
	if len(x) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(x))[(len(x)-1)/2]
}
