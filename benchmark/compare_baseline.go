package benchmark

import (
	"cmp"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// minRunsForOutlier is the number of runs from which the others can outvote a single one.
const minRunsForOutlier = 3

// usableRuns returns the runs that can serve as the baseline of after, and a warning for each of the others.
// If none can, it returns one nevertheless, because even a failed run can reveal a regression.
func usableRuns(baseline []Result, after Result) (usable []Result, warnings []string) {
	lastResort := baseline[0]
	for _, run := range baseline {
		sameRun := func(other Result) bool { return reflect.DeepEqual(run.Report, other.Report) }

		reasons := reliabilityProblems(run.Report)
		if sameRun(after) {
			reasons = append(reasons, "it is the new result itself")
		} else {
			lastResort = run
		}
		if slices.ContainsFunc(usable, sameRun) {
			reasons = append(reasons, "it repeats another result") // Copies would narrow the spread.
		}

		if len(reasons) == 0 {
			usable = append(usable, run)
			continue
		}
		warnings = append(warnings, run.Name+" is no valid baseline: "+strings.Join(reasons, "; "))
	}

	if len(usable) == 0 {
		return []Result{lastResort}, warnings
	}
	return usable, warnings
}

// noiseBetween returns how far a further run may lie from the given ones by chance, on the scale of
// figureSpec.cost. It ignores one outlier, which would excuse any loss, and returns its name.
func (f figureSpec) noiseBetween(runs []Result) (noise float64, outlier string) {
	const (
		// A few runs often underestimate the spread, and three figures can each raise a false alarm.
		noiseDeviations = 3.5
		// An outlier is this far from the other runs, in their standard deviations and in assumed drifts.
		outlierDeviations, outlierDrifts = 6, 3
	)

	var names []string
	var levels []float64
	for _, run := range runs {
		if costs := f.costs(timeSlices(run.Report, runs[0].Report)); len(costs) > 0 {
			names = append(names, run.Name)
			levels = append(levels, mean(winsorize(costs, pauseSlices+len(costs)/10)))
		}
	}

	for i, level := range levels {
		others := slices.Concat(levels[:i], levels[i+1:])
		usualDistance := max(outlierDeviations*standardDeviation(others), outlierDrifts*f.drift)
		if len(levels) >= minRunsForOutlier && math.Abs(level-mean(others)) > usualDistance {
			return noiseDeviations * standardDeviation(others), names[i]
		}
	}
	return noiseDeviations * standardDeviation(levels), ""
}

// combineChanges merges the changes of one figure against each run of the baseline. The figure is worse if it is
// worse than all runs, except for one that can be outvoted. It is acceptable if it is so against most runs.
func combineChanges(changes []FigureChange) FigureChange {
	n, outvoted := len(changes), 0
	if n >= minRunsForOutlier {
		outvoted = 1
	}

	slices.SortFunc(changes, func(a, b FigureChange) int { return cmp.Compare(a.Before, b.Before) })
	lows := slices.Sorted(slices.Values(lists.Map(changes, func(f FigureChange) float64 { return f.Low })))
	highs := slices.Sorted(slices.Values(lists.Map(changes, func(f FigureChange) float64 { return f.High })))

	// The range follows the same rule, so that its ends explain the verdict.
	f := changes[n/2]
	f.Low, f.High = lows[outvoted], highs[n/2]
	if f.Name == throughputFigure.name {
		f.Low, f.High = lows[(n-1)/2], highs[n-1-outvoted]
	}

	worse := lists.Count(changes, func(f FigureChange) bool { return f.Worse })
	undecided := lists.Count(changes, func(f FigureChange) bool { return f.undecided })
	f.Worse = worse >= n-outvoted
	f.undecided = !f.Worse && 2*(worse+undecided) >= n
	return f
}
