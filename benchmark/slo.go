package benchmark

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// SLO holds the performance targets for a run. A throughput or latency target of 0 is not checked.
type SLO struct {
	ReadThroughput  float64 // minimum successful reads per second
	WriteThroughput float64 // minimum successful writes per second
	P99Seconds      float64 // maximum p99 latency
	// ErrorRate is the fraction of operations that may fail. Zero is a valid target, so ErrorRate is
	// checked only if AskErrorRate is true.
	ErrorRate    float64
	AskErrorRate bool
}

// HighThroughputSLO returns the documented default targets. They are meant for a cluster on dedicated
// machines, not for a laptop.
func HighThroughputSLO() SLO {
	return SLO{ReadThroughput: 40_000, WriteThroughput: 20_000, P99Seconds: 0.1}
}

// ApplicableSLO returns c.SLO without the throughput target for reads or writes if the workload has none.
// Use it for targets that were chosen for all workloads, because a target that is not measured is missed.
func (c Config) ApplicableSLO() SLO {
	readRatio := 0.0
	switch c.Type {
	case Read, Ranges:
		readRatio = 1
	case Mixed:
		readRatio = c.ReadRatio
	}

	slo := c.SLO
	switch readRatio {
	case 0:
		slo.ReadThroughput = 0
	case 1:
		slo.WriteThroughput = 0
	}
	return slo
}

// SLOResult is the result for one target.
type SLOResult struct {
	Name   string   `json:"name"`   // read_throughput, write_throughput, p99_latency, error_rate
	Target float64  `json:"target"` // operations per second, seconds, or a fraction
	Actual *float64 `json:"actual"` // null if it could not be measured
	Asked  bool     `json:"asked"`  // true if the target is enforced, false if it is informational
	Met    bool     `json:"met"`
}

// evaluate compares a report with the targets in s. If a target is not set in s, the corresponding
// informational target is used. A target is not met if its value could not be measured.
func (s SLO) evaluate(r Report, informational SLO) []SLOResult {
	var reads, writes cluster.Opt[float64]
	for _, k := range r.Kinds {
		switch {
		case k.Aside:
		case k.Read:
			reads = cluster.Known(reads.Or(0) + k.Throughput)
		default:
			writes = cluster.Known(writes.Or(0) + k.Throughput)
		}
	}

	var out []SLOResult
	add := func(name string, target, fallback float64, actual *float64, relevant bool) {
		result := SLOResult{Name: name, Target: target, Actual: actual, Asked: target > 0}
		if !result.Asked {
			result.Target = fallback
		}
		if !result.Asked && (!relevant || fallback == 0) {
			return
		}
		result.Met = r.meets(result)
		out = append(out, result)
	}

	add("read_throughput", s.ReadThroughput, informational.ReadThroughput, reads.Ptr(), reads.OK)
	add("write_throughput", s.WriteThroughput, informational.WriteThroughput, writes.Ptr(), writes.OK)
	add("p99_latency", s.P99Seconds, informational.P99Seconds, r.Latency.P99, true)
	if s.AskErrorRate {
		rate := r.Operations.ErrorRate()
		out = append(out, SLOResult{Name: "error_rate", Target: s.ErrorRate, Actual: &rate, Asked: true, Met: rate <= s.ErrorRate})
	}
	return out
}

// meets reports whether the run met a latency or throughput target.
func (r Report) meets(s SLOResult) bool {
	const epsilon = 1e-9

	switch {
	case s.Actual == nil:
		return false
	case s.Name == "p99_latency":
		return *s.Actual <= s.Target && !r.tailLatencyMissing()
	case *s.Actual >= s.Target:
		return true
	}

	// Measured throughput falls just short of the offered rate, because the duration includes the wait for the
	// last responses. If etcd kept up, use the offered rate minus failures instead of the measured throughput.
	return r.keptUp() && r.servedRate(s.Name == "read_throughput") >= s.Target*(1-epsilon)
}

// keptUp reports whether etcd kept up with the offered rate. Every run ends slightly late, because it waits
// for the last responses. If this wait is clearly longer than the typical peak latency in the first half of
// the run, a backlog must have built up.
func (r Report) keptUp() bool {
	const briefPause = 0.1 // seconds
	if r.Schedule == nil || r.Operations.NeverSent > 0 {
		return false
	}

	maxLatencies := sliceValues(finestSlices(r, r), func(p Point) float64 { return p.Max })
	allowedOverrun := medianOf(maxLatencies[:(len(maxLatencies)+1)/2]) + briefPause
	if r.Service != nil {
		// Cap allowedOverrun, so that a backlog in a very short run is not mistaken for a brief pause.
		allowedOverrun = min(allowedOverrun, valueOrZero(r.Service.Max)+r.Duration/100)
	}

	scheduledSeconds := r.Duration * r.Schedule.Achieved / r.Schedule.Offered
	return r.Duration-scheduledSeconds <= allowedOverrun
}

// servedRate returns the offered read or write rate, reduced by the fraction that failed.
func (r Report) servedRate(reads bool) float64 {
	var o Operations
	for _, k := range r.Kinds {
		if k.Read == reads && !k.Aside {
			o.Succeeded += k.Succeeded
			o.Failed += k.Failed
		}
	}
	if o.Succeeded == 0 {
		return 0
	}

	// Use the configured read ratio, so that random variation in the actual mix cannot cause a missed target.
	fraction := 1.0
	switch {
	case r.Type == Mixed && reads:
		fraction = r.Settings.ReadRatio
	case r.Type == Mixed:
		fraction = 1 - r.Settings.ReadRatio
	}
	return r.Schedule.Offered * fraction * (1 - o.ErrorRate())
}

// tailLatencyMissing reports whether more than 1 % of the operations or events have no recorded
// latency. These count as infinitely slow, so the run cannot meet any p99 target.
func (r Report) tailLatencyMissing() bool {
	const tail = 0.01
	if d := r.Deliveries; d != nil && float64(d.Missing+d.Overtaken) > tail*float64(d.Missing+d.Received) {
		return true
	}
	return r.Operations.ErrorRate() > tail
}

// tooFewSamples reports whether a run had too few operations to evaluate a p99 target. It returns
// false if the target was clearly missed anyway, because operations failed or even the median is
// too slow.
func (r Report) tooFewSamples(s SLOResult) bool {
	if s.Name != "p99_latency" || s.Actual != nil {
		return false
	}
	slowMedian := r.Latency.P50 != nil && *r.Latency.P50 > s.Target
	return !slowMedian && !r.tailLatencyMissing() && r.Operations.ErrorRate() == 0
}

// Missed reports whether any requested target was missed.
func (r Report) Missed() bool {
	return slices.ContainsFunc(r.SLOs, func(s SLOResult) bool { return s.Asked && !s.Met })
}

// missedP99 reports whether the p99 is known to have missed a target, even one that is only shown for information.
func (r Report) missedP99() bool {
	return slices.ContainsFunc(r.SLOs, func(s SLOResult) bool {
		return s.Name == "p99_latency" && !s.Met && !r.tooFewSamples(s)
	})
}

// HasTarget reports whether any target was requested. Without one, OutcomePassed only means that the run completed.
func (r Report) HasTarget() bool {
	return slices.ContainsFunc(r.SLOs, func(s SLOResult) bool { return s.Asked })
}

// TooManyErrors reports whether more operations failed than allowed.
func (r Report) TooManyErrors() bool { return r.Operations.ErrorRate() > r.MaxErrors }
