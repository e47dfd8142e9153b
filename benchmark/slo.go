package benchmark

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// SLO has the targets of a run. A value of 0 means no target.
type SLO struct {
	ReadThroughput  float64 // successful reads per second, at least
	WriteThroughput float64 // successful writes per second, at least
	P99Seconds      float64 // at most
	// ErrorRate is the fraction of operations that may fail. It is a target only
	// when AskErrorRate is set, because 0 is a target too.
	ErrorRate    float64
	AskErrorRate bool
}

// SeedSLO returns the targets from the documentation. They are meant for a
// cluster on dedicated machines, not for a laptop.
func SeedSLO() SLO {
	return SLO{ReadThroughput: 40_000, WriteThroughput: 20_000, P99Seconds: 0.1}
}

// SLOResult is the result for one target.
type SLOResult struct {
	Name   string   `json:"name"`   // read_throughput, write_throughput, p99_latency, error_rate
	Target float64  `json:"target"` // operations per second, seconds, or a fraction
	Actual *float64 `json:"actual"` // null if it could not be measured
	Asked  bool     `json:"asked"`  // false: for information only
	Met    bool     `json:"met"`
}

// evaluate compares a report with the targets in s and, for information, with
// others. A target in s is not met if its value could not be measured.
func (s SLO) evaluate(r Report, others SLO) []SLOResult {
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
	add := func(name string, asked, fallback float64, actual *float64, relevant bool) {
		result := SLOResult{Name: name, Target: asked, Actual: actual, Asked: asked > 0}
		if !result.Asked {
			result.Target = fallback
		}
		if !result.Asked && (!relevant || fallback == 0) {
			return
		}
		result.Met = r.meets(result)
		out = append(out, result)
	}

	add("read_throughput", s.ReadThroughput, others.ReadThroughput, pointer(reads), reads.OK)
	add("write_throughput", s.WriteThroughput, others.WriteThroughput, pointer(writes), writes.OK)
	add("p99_latency", s.P99Seconds, others.P99Seconds, r.Latency.P99, true)
	if s.AskErrorRate {
		rate := r.Operations.ErrorRate()
		out = append(out, SLOResult{Name: "error_rate", Target: s.ErrorRate, Actual: &rate, Asked: true, Met: rate <= s.ErrorRate})
	}
	return out
}

// meets judges a target for the p99 or a throughput.
func (r Report) meets(s SLOResult) bool {
	const rounding = 1e-9

	switch {
	case s.Actual == nil:
		return false
	case s.Name == "p99_latency":
		return *s.Actual <= s.Target && !r.lacksTail()
	case *s.Actual >= s.Target:
		return true
	}

	// The measured throughput includes the wait for the last replies, so it stays just below the rate.
	return r.keptUp() && r.servedRate(s.Name == "read_throughput") >= s.Target*(1-rounding)
}

// keptUp reports whether a run outlasted its schedule only by the wait for the last replies. A backlog
// makes that wait grow, so it is held against the latency in the first half of the run.
func (r Report) keptUp() bool {
	const briefPause = 0.1 // seconds
	if r.Schedule == nil || r.Operations.NeverSent > 0 {
		return false
	}

	slowest := values(finestSlices(r, r), func(p Point) float64 { return p.Max })
	excused := medianOf(slowest[:(len(slowest)+1)/2]) + briefPause
	if r.Service != nil {
		// In a very short run, a backlog could pass for that pause.
		excused = min(excused, valueOf(r.Service.Max)+r.Duration/100)
	}

	scheduled := r.Duration * r.Schedule.Achieved / r.Schedule.Offered
	return r.Duration-scheduled <= excused
}

// servedRate returns the offered rate of reads or of writes, less the share of them that failed.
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

	// A mixed run draws each operation at random, which must not decide about a target.
	share := 1.0
	switch {
	case r.Type == Mixed && reads:
		share = r.Settings.ReadRatio
	case r.Type == Mixed:
		share = 1 - r.Settings.ReadRatio
	}
	return r.Schedule.Offered * share * (1 - o.ErrorRate())
}

// lacksTail reports whether more than 1 % of the operations or events have no latency. They count
// as slower than any target, so the p99 of all of them is too.
func (r Report) lacksTail() bool {
	const tail = 0.01
	if d := r.Deliveries; d != nil && float64(d.Missing+d.Overtaken) > tail*float64(d.Missing+d.Received) {
		return true
	}
	return r.Operations.ErrorRate() > tail
}

// tooFewFor reports whether a run had too few operations to judge a target. A few are enough to
// miss it, if some failed or even their median is too slow.
func (r Report) tooFewFor(s SLOResult) bool {
	if s.Name != "p99_latency" || s.Actual != nil {
		return false
	}
	slowMedian := r.Latency.P50 != nil && *r.Latency.P50 > s.Target
	return !slowMedian && !r.lacksTail() && r.Operations.ErrorRate() == 0
}

// Missed reports whether any requested target was missed.
func (r Report) Missed() bool {
	return slices.ContainsFunc(r.SLOs, func(s SLOResult) bool { return s.Asked && !s.Met })
}

// TooManyErrors reports whether more operations failed than allowed.
func (r Report) TooManyErrors() bool { return r.Operations.ErrorRate() > r.MaxErrors }
