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

// Schema identifies the JSON format of reports. A change that existing readers would
// misunderstand gets the next number.
const Schema = "etcd-monitor.benchmark-disk/1"

// The verdicts of a run.
const (
	Pass         = "pass"
	PassInMemory = "pass_in_memory" // fast enough, but no disk was measured
	Fail         = "fail"
	Unknown      = "unknown" // too few syncs, or the run was cut short
)

// electionTimeout is the default of etcd. A leader that waits so long for its disk may be replaced.
const electionTimeout = time.Second

// Report is the result of a run. Times are in seconds. Values that could not be measured are null.
type Report struct {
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

	Throughput   float64                `json:"throughput_ops_per_second"` // syncs
	Sync         benchmark.Distribution `json:"latency"`                   // of the syncs that returned
	LongestWrite *float64               `json:"longest_write_seconds"`
	Unfinished   *Unfinished            `json:"unfinished"`

	SLOs    []benchmark.SLOResult `json:"slos"`
	Verdict string                `json:"verdict"`
	Reason  string                `json:"reason"`

	// Outcome is about the run, and Verdict about the disk, which can fail in an incomplete run.
	Outcome benchmark.Outcome `json:"outcome"`
}

// Unfinished is a call that had not returned when the run ended.
type Unfinished struct {
	Call    string  `json:"call"`
	Seconds float64 `json:"waited_seconds"`
}

// judge sets the verdict. A percentile hides rare stalls, so the longest call has a limit too.
func (r *Report) judge(p99 time.Duration) {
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
		r.Reason = fmt.Sprintf("a call to %s had not returned after %s", r.Unfinished.Call, seconds(&r.Unfinished.Seconds))
	case r.Sync.P99 != nil && !fast:
		actual, target := display.FormatDistinct(*r.Sync.P99, limit, display.PreciseSeconds, " s")
		r.Reason = fmt.Sprintf("the p99 sync latency is %s, the target is at most %s", actual, target)
	case r.Sync.P50 != nil && *r.Sync.P50 > limit:
		actual, target := display.FormatDistinct(*r.Sync.P50, limit, display.PreciseSeconds, " s")
		r.Reason = fmt.Sprintf("the median sync latency is %s, the target for the p99 is at most %s", actual, target)
	case longest > stall:
		r.Reason = fmt.Sprintf("the disk stalled for %s, long enough to cause an election", seconds(&longest))
	case r.Stopped != "":
		r.Verdict, r.Reason = Unknown, "the run is incomplete: "+r.Stopped
	case !fast:
		r.Verdict, r.Reason = Unknown, fmt.Sprintf("a p99 needs 100 syncs, but there were %d: increase --duration", r.Sync.Count)
	case r.InMemory:
		r.Verdict, r.Reason = PassInMemory, "the targets were met, but the directory is in memory, so no disk was measured"
	default:
		r.Verdict, r.Reason = Pass, fmt.Sprintf("the p99 sync latency is %s, the target is at most %s", seconds(r.Sync.P99), seconds(&limit))
	}
}

// conclude sets the outcome, given the context of the run and the error that ended it, if any.
func (r *Report) conclude(ctx context.Context, failure error) {
	r.Outcome = r.ForPush("", "").Conclude(ctx, failure).Outcome
}

// longestCall returns the longest time that a write or sync took, or that a call has taken so far.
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

// ForPush returns the results in the form that benchmark.Gateway pushes. Targets that were met in
// memory are left out, because the metrics could not qualify them.
func (r *Report) ForPush(cluster, kind string) benchmark.Report {
	pushed := benchmark.Report{
		Cluster: cluster, Type: kind, Throughput: r.Throughput, Latency: r.Sync, Operations: benchmark.Operations{Succeeded: r.Sync.Count},
		Outcome: r.Outcome, Reason: r.Reason,
		MaxErrors: 1, // A call that hangs is a missed objective.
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

// WriteText writes the report for people.
func (r *Report) WriteText(to io.Writer) error {
	var text strings.Builder
	fmt.Fprintf(&text, "disk of %q (%s)\n", r.Directory, cmp.Or(r.FileSystem, "unknown file system"))
	fmt.Fprintf(&text, "  appends of %d B to preallocated segments of %d MB, each followed by a sync\n\n", r.RecordSize, r.SegmentSize/1_000_000)
	fmt.Fprintf(&text, "  %d syncs in %s: %.0f/s\n\n", r.Sync.Count, seconds(&r.Duration), r.Throughput)

	d, table := r.Sync, &strings.Builder{}
	fmt.Fprint(table, "  latency\tmin\tmean\tp50\tp95\tp99\tp99.9\tmax\n  sync")
	for _, value := range []*float64{d.Min, d.Mean, d.P50, d.P95, d.P99, d.P999, d.Max} {
		fmt.Fprint(table, "\t", seconds(value))
	}
	text.WriteString(display.Aligned(table.String()))

	fmt.Fprintf(&text, "  longest write before a sync: %s\n\n", seconds(r.LongestWrite))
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

// seconds prints a time with three significant digits, or a dash if it was not measured.
func seconds(s *float64) string {
	if s == nil {
		return "-"
	}
	return display.PreciseSeconds(*s)
}
