package benchmark

import "math"

// failureRate returns the error rate, or the fraction of watch events that were not measured if that is higher.
func (r Report) failureRate() float64 {
	rate := r.Operations.ErrorRate()
	expectedEvents := r.Operations.Succeeded * int64(r.Settings.Watchers)
	if r.Deliveries == nil || expectedEvents == 0 {
		return rate
	}
	return max(rate, float64(r.Deliveries.Missing+r.Deliveries.Overtaken)/float64(expectedEvents))
}

// slicesLackEvents reports whether r is an older watch report, whose time slices describe only its writes.
// Such a report is compared by the percentiles of the whole run. Against a newer report, a slower p99 counts only if
// the p95 or the stalls grew too.
func (r Report) slicesLackEvents() bool { return r.Deliveries != nil && !r.Deliveries.InSeries }

// wholeRuns compares the latency of two watch runs if the time slices of either lack the events.
type wholeRuns struct {
	p95Cost float64 // the change of the p95 on the scale of figureSpec.cost, or NaN
	// slicesMatch is true if the slices of both runs describe writes. Slower writes also delay their events.
	slicesMatch bool
}

// wholeRunsOf returns nil if the time slices are enough for a comparison.
func wholeRunsOf(before, after Report) *wholeRuns {
	if !before.slicesLackEvents() && !after.slicesLackEvents() {
		return nil
	}

	p95 := newFigureChange("p95", before.Latency.P95, after.Latency.P95)
	return &wholeRuns{p95Cost: math.Log1p(p95.Change), slicesMatch: before.slicesLackEvents() == after.slicesLackEvents()}
}

// costIncrease returns how much worse a latency has lastingly become, given its changes by slice and overall.
func (w wholeRuns) costIncrease(figure figureSpec, bySlice, overall float64) float64 {
	lasting := overall
	if figure.spiky && w.p95Cost < overall {
		lasting = w.p95Cost // One brief pause can decide the p99 of a run, but not its p95.
	}

	if w.slicesMatch {
		return max(lasting, bySlice)
	}
	return lasting
}
