package benchmark

import (
	"cmp"
	"math"
	"slices"

	"google.golang.org/grpc/codes"
)

const (
	// An operation counts as stalled if its latency exceeds both minStall seconds and outlierFactor times the
	// baseline's typical peak latency. The typical peak is the median of the maximum latencies of the time
	// slices.
	minStall      = 0.05
	outlierFactor = 3

	// Healthy servers pause too, so stalls are ignored until their total exceeds one of these limits.
	toleratedStallFraction = 0.075
	toleratedStallSeconds  = 0.75
)

// compareStalls compares how much of each run was spent stalled, and reports whether the increase is
// significant. In a closed loop, stalls barely affect the latency percentiles, because each stall delays only
// one operation per client.
func compareStalls(before, after Report, allowed float64) (f FigureChange, significant bool) {
	typicalMaxLatency := medianOf(sliceValues(finestSlices(before, before), func(p Point) float64 { return p.Max }))
	if typicalMaxLatency == 0 {
		return newFigureChange("stalled", nil, nil), false
	}
	if before.slicesLackEvents() && !after.slicesLackEvents() {
		// Ordinary events must not count as stalled because they are slower than the baseline's writes.
		typicalMaxLatency = max(typicalMaxLatency, valueOrZero(cmp.Or(before.Latency.P99, before.Latency.Max)))
	}
	limit := max(minStall, outlierFactor*typicalMaxLatency)

	a, deviation := stalledFraction(before, before, limit)
	b, _ := stalledFraction(after, before, limit)
	f = newFigureChange("stalled", &a, &b)

	stalledTooLong := b > toleratedStallFraction || b*after.Duration > toleratedStallSeconds
	// The increase must exceed two standard deviations. The factor of sqrt(2) converts the deviation of
	// one run into that of the difference between two runs. The limit keeps one long stall in the baseline
	// from excusing several.
	maxAllowance := max(toleratedStallFraction, toleratedStallSeconds/before.Duration)
	allowance := min(2*math.Sqrt2*deviation, maxAllowance)
	significant = stalledTooLong && b-a > allowance
	exceedsTolerance := b-a > allowed
	f.judged, f.Worse = true, exceedsTolerance && significant
	f.undecided = exceedsTolerance && !significant
	return f, significant
}

// stalledFraction returns the fraction of run r that was spent stalled, and the standard deviation
// of that fraction if stalls occur at random. A run is stalled if one operation takes longer than
// limit seconds, or if no operation succeeds for that long.
func stalledFraction(r, baseline Report, limit float64) (fraction, deviation float64) {
	timedOut := slices.ContainsFunc(r.Errors, func(e ErrorReport) bool { return e.Code == codes.DeadlineExceeded.String() })

	countedFrom := r.Duration // stalls after this time have already been counted
	for _, p := range slices.Backward(finestSlices(r, baseline)) {
		wait := 0.0
		switch {
		case p.Max > limit:
			wait = p.Max
		case !p.hasLatency() && p.Seconds > limit && baseline.expectsOperations(p):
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
