package diskbench

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Schema identifies the JSON format of reports. Increment its number for any change that existing readers
// would misinterpret.
const Schema = "etcd-monitor.benchmark-disk/1"

// The verdicts of a run.
const (
	Pass         = "pass"
	PassInMemory = "pass_in_memory" // fast enough, but no disk was measured
	Fail         = "fail"
	Unknown      = "unknown" // too few syncs, or the run was cut short
)

// electionTimeout is etcd's default election timeout. A leader whose disk stalls for this long may lose its
// leadership.
const electionTimeout = time.Second

// Report is the result of a run. Times are in seconds. Values that could not be measured are null.
type Report struct {
	benchmark.Identity

	Schema      string    `json:"schema"`
	Directory   string    `json:"directory"`
	FileSystem  string    `json:"file_system,omitempty"`
	InMemory    bool      `json:"in_memory"`
	Started     time.Time `json:"started"`
	Duration    float64   `json:"duration_seconds"`
	RecordSize  int       `json:"record_size_bytes"`
	SegmentSize int       `json:"segment_size_bytes"`

	Interrupted bool     `json:"interrupted"`
	Stopped     string   `json:"stopped,omitempty"` // the error or signal that ended the run early
	Warnings    []string `json:"warnings"`

	Throughput   float64                `json:"throughput_ops_per_second"` // syncs per second
	Sync         benchmark.Distribution `json:"latency"`                   // latency of completed syncs
	LongestWrite *float64               `json:"longest_write_seconds"`
	Unfinished   *Unfinished            `json:"unfinished"`

	SLOs    []benchmark.SLOResult `json:"slos"`
	Verdict string                `json:"verdict"`
	Reason  string                `json:"reason"`

	// Outcome describes the run, whereas Verdict describes the disk. A disk can fail the test even if the run
	// is incomplete.
	Outcome benchmark.Outcome `json:"outcome"`
}

// Unfinished describes a system call that had not returned when the run ended.
type Unfinished struct {
	Call    string  `json:"call"`
	Seconds float64 `json:"waited_seconds"`
}

// setVerdict sets the verdict. To pass, the sync latency must be within p99 and the slowest call must not be too
// long, because a percentile hides rare stalls.
func (r *Report) setVerdict(p99 time.Duration) {
	limit, stall := p99.Seconds(), max(electionTimeout, p99).Seconds()
	longest := r.longestCall()
	hung := r.Unfinished != nil && (!r.Interrupted || r.Unfinished.Seconds > stall)
	fast := r.Sync.P99 != nil && *r.Sync.P99 <= limit
	complete := !hung && r.Stopped == ""
	r.SLOs = []benchmark.SLOResult{
		{Name: "p99_latency", Target: limit, Actual: r.Sync.P99, Asked: true, Met: complete && fast},
		{Name: "max_latency", Target: stall, Actual: &longest, Asked: true, Met: complete && longest <= stall},
	}

	r.Verdict = Fail
	switch {
	case hung:
		r.Reason = fmt.Sprintf("a call to %s had not returned after %s", r.Unfinished.Call, formatSeconds(&r.Unfinished.Seconds))
	case r.Sync.P99 != nil && !fast:
		actual, target := display.FormatDistinct(*r.Sync.P99, limit, display.PreciseSeconds, " s")
		r.Reason = fmt.Sprintf("the p99 sync latency is %s, the target is at most %s", actual, target)
	case r.Sync.P50 != nil && *r.Sync.P50 > limit:
		actual, target := display.FormatDistinct(*r.Sync.P50, limit, display.PreciseSeconds, " s")
		r.Reason = fmt.Sprintf("the median sync latency is %s, the target for the p99 is at most %s", actual, target)
	case longest > stall:
		r.Reason = fmt.Sprintf("the disk stalled for %s, long enough to cause an election", formatSeconds(&longest))
	case r.Stopped != "":
		r.Verdict, r.Reason = Unknown, "the run is incomplete: "+r.Stopped
	case !fast:
		r.Verdict, r.Reason = Unknown, fmt.Sprintf("a p99 needs 100 syncs, but there were %d: increase --duration", r.Sync.Count)
	case r.InMemory:
		r.Verdict, r.Reason = PassInMemory, "the targets were met, but the directory is in memory, so no disk was measured"
	default:
		r.Verdict, r.Reason = Pass, fmt.Sprintf("the p99 sync latency is %s, the target is at most %s", formatSeconds(r.Sync.P99), formatSeconds(&limit))
	}
}

// setOutcome sets the outcome, given the context of the run and the error that ended it, if any.
func (r *Report) setOutcome(ctx context.Context, failure error) {
	r.Outcome = r.ForPush("", "").Conclude(ctx, failure).Outcome
}

// longestCall returns the duration in seconds of the slowest write, sync or unfinished call.
func (r *Report) longestCall() float64 {
	var longest float64
	if r.Unfinished != nil {
		longest = r.Unfinished.Seconds
	}
	for _, took := range []*float64{r.Sync.Max, r.LongestWrite} {
		if took != nil {
			longest = max(longest, *took)
		}
	}
	return longest
}

// ForPush converts the report to the form that benchmark.Gateway pushes. It omits the SLO results if they
// were met on an in-memory file system, because the pushed metrics could not show that no disk was measured.
func (r *Report) ForPush(cluster, kind string) benchmark.Report {
	pushed := benchmark.Report{
		Cluster: cluster, Type: kind, Throughput: r.Throughput, Latency: r.Sync, Operations: benchmark.Operations{Succeeded: r.Sync.Count},
		Identity: r.Identity, Outcome: r.Outcome, Reason: r.Reason, Settings: benchmark.Settings{ValueSize: r.RecordSize},
		MaxErrors: 1, // A hung call counts as a missed SLO.
	}
	if r.Unfinished != nil {
		pushed.Operations.Failed = 1
	}
	if r.Verdict != PassInMemory {
		pushed.SLOs = r.SLOs
	}
	return pushed
}

// WriteJSON writes the report as JSON.
func (r *Report) WriteJSON(to io.Writer) error {
	e := json.NewEncoder(to)
	e.SetIndent("", "  ")
	return e.Encode(r)
}

// WriteText writes the report as human-readable text.
func (r *Report) WriteText(to io.Writer) error {
	var text strings.Builder
	fmt.Fprintf(&text, "disk of %q (%s)\n", r.Directory, cmp.Or(r.FileSystem, "unknown file system"))
	text.WriteString(r.Lines())
	fmt.Fprintf(&text, "  appends of %d B to preallocated segments of %d MB, each followed by a sync\n\n", r.RecordSize, r.SegmentSize/1_000_000)
	fmt.Fprintf(&text, "  %d syncs in %s: %.0f/s\n\n", r.Sync.Count, formatSeconds(&r.Duration), r.Throughput)

	d, table := r.Sync, &strings.Builder{}
	fmt.Fprint(table, "  latency\tmin\tmean\tp50\tp95\tp99\tp99.9\tmax\n  sync")
	for _, value := range []*float64{d.Min, d.Mean, d.P50, d.P95, d.P99, d.P999, d.Max} {
		fmt.Fprint(table, "\t", formatSeconds(value))
	}
	text.WriteString(display.Aligned(table.String()))

	fmt.Fprintf(&text, "  longest write before a sync: %s\n\n", formatSeconds(r.LongestWrite))
	if r.Stopped != "" && r.Verdict != Unknown {
		fmt.Fprintf(&text, "  the run is incomplete: %s\n", r.Stopped)
	}
	for _, warning := range r.Warnings {
		fmt.Fprintf(&text, "  warning: %s\n", warning)
	}
	fmt.Fprintf(&text, "  verdict: %s: %s\n", strings.ToUpper(strings.ReplaceAll(r.Verdict, "_", " ")), r.Reason)
	fmt.Fprintf(&text, "  outcome: %s\n", r.Outcome)

	_, err := io.WriteString(to, text.String())
	return err
}

// formatSeconds formats a duration in seconds with three significant digits. It returns a dash if s is nil (not measured).
func formatSeconds(s *float64) string {
	if s == nil {
		return "-"
	}
	return display.PreciseSeconds(*s)
}
