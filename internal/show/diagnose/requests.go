package diagnose

import (
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// RequestLatency is the latency of one kind of client request, as one member has measured it.
type RequestLatency struct {
	Member string  `json:"member"`
	Op     string  `json:"op"`     // read, write or transaction
	Source string  `json:"source"` // which of etcd's histograms was used
	Period float64 `json:"period_seconds"`
	Count  uint64  `json:"requests"`
	Slow   int     `json:"slow_requests"` // number of requests that took over a second

	// The percentiles are null if there was no request.
	P50 *float64 `json:"p50_seconds"`
	P95 *float64 `json:"p95_seconds"`
	P99 *float64 `json:"p99_seconds"`
}

// RequestLatenciesOf returns the latencies that the members measure, ordered by member.
func RequestLatenciesOf(v *fleet.View) []RequestLatency {
	all := []RequestLatency{}
	for i := range v.Verdict.Members {
		m := &v.Verdict.Members[i]
		if v.Verdict.IsShared(m.ID) {
			continue
		}

		for _, l := range v.Usage[m.ID].RequestLatencies {
			all = append(all, RequestLatency{
				Member: m.Label, Op: l.Op, Source: l.Source, Period: round(l.Period.Seconds()), Count: l.Durations.Count, Slow: l.Slow(),
				P50: l.Quantile(0.5).Ptr(), P95: l.Quantile(0.95).Ptr(), P99: l.Quantile(0.99).Ptr(),
			})
		}
	}

	slices.SortStableFunc(all, func(a, b RequestLatency) int { return strings.Compare(a.Member, b.Member) })
	return all
}

// RequestTable is the latency of client requests, formatted for display.
type RequestTable struct {
	Rows [][]string // without a header row; the columns are those of requestSection
	Note string
}

// RequestTableOf formats the latencies as a table, omitting request types that did not occur.
func RequestTableOf(latencies []RequestLatency) RequestTable {
	t := RequestTable{Note: "Measured by etcd, including etcd-monitor's probes. Percentiles are estimated from histogram buckets."}
	if slices.ContainsFunc(latencies, func(l RequestLatency) bool { return l.Source == cluster.FromRangeHistogram }) {
		t.Note += " Without --metrics=extensive, etcd 3.6 measures only reads, and omits their wait for the quorum."
	}

	for _, l := range latencies {
		if l.Count > 0 {
			t.Rows = append(t.Rows, []string{
				l.Member, l.Op, strconv.FormatUint(l.Count, 10), formatDuration(l.P50), formatDuration(l.P95), formatDuration(l.P99), strconv.Itoa(l.Slow),
			})
		}
	}
	return t
}

func requestSection(r Report) display.Section {
	s := display.Section{Title: "Request latency"}
	if t := RequestTableOf(r.RequestLatency); len(t.Rows) > 0 {
		s.Table = append([][]string{{"member", "kind", "requests", "p50", "p95", "p99", "over 1 s"}}, t.Rows...)
		s.Add(t.Note)
	}
	return s
}
