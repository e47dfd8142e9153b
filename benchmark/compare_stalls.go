package benchmark

import (
	"math"
	"slices"

	"google.golang.org/grpc/codes"
)

const (
	// An operation counts as stalled if it exceeds both minStall seconds and outlierFactor times the
	// baseline's typical per-slice maximum.
	minStall      = 0.05
	outlierFactor = 3

	// Healthy servers pause too, so stalls are ignored until their total exceeds one of these limits.
	toleratedStallFraction = 0.075
	toleratedStallSeconds  = 0.75
)

// compareStalls compares how much of each run was spent stalled, and reports whether the increase
// is significant. Percentiles miss stalls in a closed loop, because a stall delays only one
// operation per client.
func compareStalls(before, after Report, allowed float64) (f FigureChange, significant bool) {
	slowest := medianOf(sliceValues(finestSlices(before, before), func(p Point) float64 { return p.Max }))
	if slowest == 0 {
		return newFigureChange("stalled", nil, nil), false
	}
	limit := max(minStall, outlierFactor*slowest)

	a, deviation := stalledFraction(before, before, limit)
	b, _ := stalledFraction(after, before, limit)
	f = newFigureChange("stalled", &a, &b)

	long := b > toleratedStallFraction || b*after.Duration > toleratedStallSeconds
	// The margin is two standard deviations of the difference between two runs like the first.
	significant = long && b-a > 2*math.Sqrt2*deviation
	exceeds := b-a > allowed
	f.Worse = exceeds && significant
	f.undecided = exceeds && !significant
	return f, significant
}

// stalledFraction returns the fraction of a run that was spent stalled. A stall is an operation, or
// a period without successes, that lasts longer than limit seconds. The standard deviation assumes
// that stalls occur at random.
func stalledFraction(r, baseline Report, limit float64) (fraction, deviation float64) {
	timedOut := slices.ContainsFunc(r.Errors, func(e ErrorReport) bool { return e.Code == codes.DeadlineExceeded.String() })

	countedFrom := r.Duration // stalls after this time have already been counted
	for _, p := range slices.Backward(finestSlices(r, baseline)) {
		wait := 0.0
		switch {
		case p.Max > limit:
			wait = p.Max
		case p.Ops == 0 && p.Seconds > limit && baseline.expectsOperations(p):
			wait = p.Seconds
		}
		if p.Errors > 0 && timedOut {
			// No latency is recorded for operations that time out, so use the timeout.
			wait = max(wait, r.Settings.Timeout)
		}

		end := p.At + p.Seconds
		start := max(0, end-wait)
		if start >= countedFrom {
			continue
		}
		part := (min(end, countedFrom) - start) / r.Duration
		fraction += part
		deviation = math.Hypot(deviation, part)
		countedFrom = start
	}
	return fraction, deviation
}
