package benchmark

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// WriteText prints a report as text.
func (r Report) WriteText(w io.Writer) error {
	t := textWriter{bufio.NewWriter(w)}
	t.heading(r)

	if r.Stopped != "" {
		t.line("")
		t.line("  INCOMPLETE: %s", strings.ReplaceAll(r.Stopped, "\n", "\n  "))
	}

	t.counts(r)
	t.latencies(r)
	t.histogram(r.Latency)
	if len(r.Errors) > 0 {
		rows := lists.Map(r.Errors, func(e ErrorReport) []string { return []string{e.Code, e.Kind, fmt.Sprint(e.Count), e.Text} })
		t.table("error\toperation\tcount\tfirst message", rows)
	}

	t.server(r)
	t.line("  %s", describeHistory(r.Growth))
	t.search(r)
	t.slos(r)
	if r.Leftover != "" {
		t.line("")
		t.line("  NOT CLEANED UP: %s", r.Leftover)
	}
	t.outcome(r)
	return t.Flush()
}

// textWriter writes lines and tables. After a write error, it discards further output, and Flush
// returns the error.
type textWriter struct{ *bufio.Writer }

func (t *textWriter) line(format string, args ...any) {
	fmt.Fprintf(t, strings.TrimRight(format, " ")+"\n", args...)
}

// table prints the rows in aligned columns. The headings must be separated by tabs.
func (t *textWriter) table(headings string, rows [][]string) {
	t.line("")
	tw := &strings.Builder{}
	fmt.Fprintf(tw, "  %s\n", headings)
	for _, row := range rows {
		fmt.Fprintf(tw, "  %s\n", strings.Join(row, "\t"))
	}
	fmt.Fprint(t, display.Aligned(tw.String()))
}

func (t *textWriter) heading(r Report) {
	s := r.Settings
	t.line("%s on cluster %s, engine %s", r.Type, r.Cluster, r.Engine)
	fmt.Fprint(t, r.Lines())
	t.line("  etcd %s", cmp.Or(r.etcdVersions(), "of an unknown version"))
	if r.Note != "" {
		t.line("  %s", r.Note)
	}

	if r.Schedule == nil {
		t.line("  closed loop: %d clients, %d on each of %d connections. Each waits for a response before its next request,", s.Connections*s.Clients, s.Clients, s.Connections)
		t.line("  so the throughput is at most the number of clients divided by the latency.")
		t.line("  A server that stalls gets fewer requests in the meantime: for realistic latencies, set a rate.")
	} else {
		t.line("  open loop: %s operations/s on a fixed schedule, over %d connections with up to %d concurrent calls each.",
			formatNumber(s.Rate), s.Connections, s.Clients)
		t.line("  Latency is measured from the time an operation was due.")
	}

	details := fmt.Sprintf("keys %d B, values %d B, %d keys %s, %s in mode %s",
		s.KeySize, s.ValueSize, s.KeySpace, s.Distribution, display.Count(len(r.Endpoints), "endpoint"), s.EndpointMode)
	switch r.Type {
	case Mixed:
		details += fmt.Sprintf(", %s reads", formatPercent(100*s.ReadRatio))
	case Ranges:
		details += fmt.Sprintf(", %d keys per range", s.RangeSize)
	case Txns:
		details += fmt.Sprintf(", %d writes per transaction", s.TxnOps)
	case Watch:
		details += fmt.Sprintf(", %d watchers", s.Watchers)
	}
	if s.Serializable {
		details += ", serializable"
	}

	t.line("  %s", details)
	if p := r.Preparation; p.Keys > 0 {
		t.line("  written beforehand: %s, %s, in %s", display.Count(p.Keys, "key"), display.Size(p.Bytes), display.PreciseSeconds(p.Seconds))
	}
}

func (t *textWriter) counts(r Report) {
	o := r.Operations
	t.line("")
	t.line("  %d operations in %s: %s/s succeeded, %d failed; error rate %s",
		o.Total(), display.PreciseSeconds(r.Duration), formatNumber(r.Throughput), o.Failed, formatPercent(100*o.ErrorRate()))
	if o.Unfinished > 0 {
		t.line("  %d more were still in flight when the run ended", o.Unfinished)
	}
	if o.NeverSent > 0 {
		t.line("  %d more were due but never sent: all clients were still waiting for responses", o.NeverSent)
	}
	if s := r.Schedule; s != nil {
		t.line("  offered %s/s, achieved %s/s; start delay p50 %s, p99 %s, max %s",
			formatNumber(s.Offered), formatNumber(s.Achieved), secondsOrDash(s.Slip.P50), secondsOrDash(s.Slip.P99), secondsOrDash(s.Slip.Max))
	}
	if d := r.Deliveries; d != nil {
		t.line("  %d events delivered, %d too late to measure, %d missing; latency is from when the write was due until the event arrived",
			d.Received, d.Overtaken, d.Missing)
	}
	if r.Conflicts != nil {
		t.line("  %d swaps were retried because the key had changed", *r.Conflicts)
	}
}

// orDash formats *v, or returns "-" if v is nil.
func orDash[T any](v *T, format func(T) string) string {
	if v == nil {
		return "-"
	}
	return format(*v)
}

func secondsOrDash(s *float64) string { return orDash(s, display.PreciseSeconds) }

func (t *textWriter) latencies(r Report) {
	var rows [][]string
	add := func(name string, d Distribution) {
		rows = append(rows, []string{name, fmt.Sprint(d.Count), secondsOrDash(d.Min), secondsOrDash(d.Mean), secondsOrDash(d.P50), secondsOrDash(d.P95), secondsOrDash(d.P99), secondsOrDash(d.P999), secondsOrDash(d.Max)})
	}
	add("all", r.Latency)
	if len(r.Kinds) > 1 {
		for _, k := range r.Kinds {
			add(k.Name, k.Latency)
		}
	}
	if r.Service != nil {
		add("service time", *r.Service)
	}
	if len(r.Endpoints) > 1 {
		for _, e := range r.Endpoints {
			add(withRole(e.Endpoint, e.Leader), e.Latency)
		}
	}
	t.table("latency (successful)\tcount\tmin\tmean\tp50\tp95\tp99\tp99.9\tmax", rows)
}

func withRole(name string, leader bool) string {
	if leader {
		return name + " (leader)"
	}
	return name
}

// barWidth is the width of the longest bar in a histogram.
const barWidth = 40

func (t *textWriter) histogram(d Distribution) {
	t.line("")
	for _, b := range d.Buckets {
		fraction := float64(b.Count) / float64(max(d.Count, 1))
		bar := strings.Repeat("#", int(fraction*barWidth+0.5))
		if bar == "" && b.Count > 0 {
			bar = "."
		}
		t.line("  %9s %10d %6.2f %% %s", b.Name, b.Count, 100*fraction, bar)
	}
}

func (t *textWriter) server(r Report) {
	if len(r.Server.Members) > 0 {
		var rows [][]string
		for _, m := range r.Server.Members {
			rows = append(rows, []string{
				withRole(m.Member, m.Leader), formatUpperBound(m.FsyncP99), percent(m.FsyncBusy), formatUpperBound(m.CommitP99), formatUpperBound(m.PeerP99),
				formatCores(m.CPUCores), mebibytes(m.DBSizeBytes),
			})
		}
		t.table("member\tfsync p99\tdisk busy\tcommit p99\tpeers p99\tcores\tdatabase", rows)
	}

	c := r.Server.Client
	if c.CPUSeconds != nil && c.CPUPerOp != nil && r.Duration > 0 {
		host := ""
		if c.HostBusy != nil {
			host = "; the host's CPU was " + percent(c.HostBusy) + " busy"
		}
		t.line("  this process used %.2f cores, %s per operation%s", *c.CPUSeconds/r.Duration, display.PreciseSeconds(*c.CPUPerOp), host)
	}

	if n := r.Server.LeaderChanges; n > 0 {
		t.line("  leader changes: %d", n)
	}
	if n := r.Server.Reconnects; n > 0 {
		t.line("  connections lost and reopened: %d", n)
	}
	t.line("  bottleneck: %s: %s", r.Bottleneck.What, strings.Join(r.Bottleneck.Evidence, "; "))
}

// formatUpperBound formats a histogram bucket's upper bound, given in seconds, with a "<=" prefix.
func formatUpperBound(s *float64) string {
	return orDash(s, func(s float64) string { return "<= " + display.PreciseSeconds(s) })
}

func percent(fraction *float64) string {
	return orDash(fraction, func(f float64) string { return fmt.Sprintf("%.0f %%", 100*f) })
}

func formatCores(n *float64) string {
	return orDash(n, func(n float64) string { return fmt.Sprintf("%.2f", n) })
}

func mebibytes(n *int64) string {
	return orDash(n, func(n int64) string { return formatMiB(float64(n)) })
}

func (t *textWriter) search(r Report) {
	if len(r.Search) == 0 {
		return
	}
	var rows [][]string
	for _, s := range r.Search {
		met := "no"
		if s.Met {
			met = "yes"
		}
		rows = append(rows, []string{formatValue("throughput", s.Rate), formatValue("throughput", s.Throughput), secondsOrDash(s.P99), formatValue("errors", s.ErrorRate), met})
	}
	t.table("rate tried\tachieved\tp99\terrors\tmeets the targets", rows)
}

func (t *textWriter) slos(r Report) {
	if len(r.SLOs) == 0 {
		return
	}
	t.line("")
	for _, s := range r.SLOs {
		// In a fixed-rate run, throughput reflects the chosen rate rather than etcd's capacity, so omit
		// throughput targets that are only informational.
		limitedByRate := r.Schedule != nil && strings.HasSuffix(s.Name, "_throughput")
		if s.Asked || !limitedByRate {
			t.line("  SLO %s: %s", s.Name, r.sloVerdict(s))
		}
	}
}

// sloVerdict returns the text that explains whether a target was met.
func (r Report) sloVerdict(s SLOResult) string {
	switch {
	case r.tooFewSamples(s):
		return fmt.Sprintf("UNKNOWN: %d operations are too few; a p99 needs %d", r.Latency.Count, minOpsForP99)
	case !s.Asked:
		return "info: " + s.summary()
	case s.Met && strings.HasSuffix(s.Name, "_throughput") && valueOrZero(s.Actual) < s.Target:
		return "PASS: etcd kept up with the offered rate, the target is at least " + formatValue(s.Name, s.Target)
	case s.Met:
		return "PASS: " + s.summary()
	case r.Outcome.incomplete():
		return "UNKNOWN: the run is incomplete; " + s.summary()
	case r.Outcome == OutcomeTooManyErrors:
		return "FAIL: too many operations failed; " + s.summary()
	case s.Name == "p99_latency" && r.tailLatencyMissing():
		return "FAIL: more than 1 % failed or came too late to measure; p99 of the rest: " + s.summary()
	}
	return "FAIL: " + s.summary()
}

func (t *textWriter) outcome(r Report) {
	if r.Outcome == "" {
		return
	}

	text := string(r.Outcome)
	switch {
	case r.Outcome == OutcomePassed && !r.HasTarget():
		text = "completed: no target was set"
	case r.Reason != "" && r.Stopped == "":
		text += ": " + r.Reason
	}

	t.line("")
	t.line("  outcome: %s", text)
}

// summary returns the measured value and the target.
func (s SLOResult) summary() string {
	actual, target := "not measured", formatValue(s.Name, s.Target)
	if s.Actual != nil {
		actual = formatValue(s.Name, *s.Actual)
	}
	if s.Actual != nil && !s.Met {
		actual, target = formatDistinct(s.Name, *s.Actual, s.Target)
	}

	bound := "at least"
	if s.Name == "p99_latency" || s.Name == "error_rate" {
		bound = "at most"
	}
	return fmt.Sprintf("%s, the target is %s %s", actual, bound, target)
}

// formatDistinct is like formatValue, but adds decimals if two different values would otherwise
// look the same.
func formatDistinct(name string, a, b float64) (textA, textB string) {
	scale, unit := 1000.0, " ms"
	switch name {
	case "throughput", "read_throughput", "write_throughput":
		scale, unit = 1, "/s"
	case "errors", "error_rate", "stalled":
		scale, unit = 100, " %"
	}

	format := func(v float64) string { return formatValue(name, v/scale) }
	return display.FormatDistinct(scale*a, scale*b, format, unit)
}

// formatValue formats the value of an SLO or of a compared figure, with its unit.
func formatValue(name string, v float64) string {
	switch name {
	case "throughput", "read_throughput", "write_throughput":
		return formatNumber(v) + "/s"
	case "stalled":
		return fmt.Sprintf("%.1f %%", 100*v)
	case "errors", "error_rate":
		return formatPercent(100 * v)
	}
	return display.PreciseSeconds(v)
}
