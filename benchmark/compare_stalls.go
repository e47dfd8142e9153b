package benchmark

import (
	"math"
	"slices"

	"google.golang.org/grpc/codes"
)

const (
	// An operation has stalled if it took minStall seconds, and outlierFactor times
	// as long as the slowest one in a typical slice of the first run.
	minStall      = 0.05
	outlierFactor = 3

	// Healthy servers pause too. Stalls count once they add up to this fraction of the run, or to these seconds.
	chanceFraction = 0.075
	chanceSeconds  = 0.75
)

// compareStalls compares the fractions of the runs that stalls took, and reports whether
// the increase is beyond chance. At full speed, a stall delays only one operation
// per client, so no percentile shows it.
func compareStalls(before, after Report, allowed float64) (f FigureChange, beyondChance bool) {
	slowest := medianOf(values(finestSlices(before, before), func(p Point) float64 { return p.Max }))
	if slowest == 0 {
		return newFigureChange("stalled", nil, nil), false
	}
	limit := max(minStall, outlierFactor*slowest)

	a, deviation := stalledFraction(before, before, limit)
	b, _ := stalledFraction(after, before, limit)
	f = newFigureChange("stalled", &a, &b)

	long := b > chanceFraction || b*after.Duration > chanceSeconds
	// The margin is two standard deviations of the difference between two runs like the first.
	beyondChance = long && b-a > 2*math.Sqrt2*deviation
	exceeds := b-a > allowed
	f.Worse = exceeds && beyondChance
	f.undecided = exceeds && !beyondChance
	return f, beyondChance
}

// stalledFraction returns the fraction of a run in which an operation was waiting that took more than
// limit seconds, or none succeeded. Its standard deviation assumes that stalls occur at random.
func stalledFraction(r, first Report, limit float64) (fraction, deviation float64) {
	timedOut := slices.ContainsFunc(r.Errors, func(e ErrorReport) bool { return e.Code == codes.DeadlineExceeded.String() })

	counted := r.Duration // the time from here on is accounted for
	for _, p := range slices.Backward(finestSlices(r, first)) {
		wait := 0.0
		switch {
		case p.Max > limit:
			wait = p.Max
		case p.Ops == 0 && p.Seconds > limit && first.expectsOperations(p):
			wait = p.Seconds
		}
		if p.Errors > 0 && timedOut {
			// Operations that time out leave no latency.
			wait = max(wait, r.Settings.Timeout)
		}

		end := p.At + p.Seconds
		start := max(0, end-wait)
		if start >= counted {
			continue
		}
		part := (min(end, counted) - start) / r.Duration
		fraction += part
		deviation = math.Hypot(deviation, part)
		counted = start
	}
	return fraction, deviation
}
