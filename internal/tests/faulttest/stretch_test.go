package faulttest

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

// run is a number of scrapes in which a value changes evenly.
type run struct {
	Scrapes     int
	First, Step float64
}

// pauses are the numbers of scrapes to insert, by the round whose steady state they continue.
type pauses map[int]int

// scrapesUpTo returns how many scrapes follow the first, up to a round and its pause.
func (p pauses) scrapesUpTo(round int) int {
	n := round
	for paused, scrapes := range p {
		if paused <= round {
			n += scrapes
		}
	}
	return n
}

// positions are the metrics that say how far a member has come. Unlike counters, they survive a restart,
// and a member that was behind catches up with the others.
var positions = [][]string{
	{
		"etcd_monitor_member_revision", "etcd_monitor_member_compact_revision", "etcd_monitor_cluster_revision_mark",
		"etcd_debugging_mvcc_current_revision",
	},
	{
		"etcd_monitor_member_proposals_committed", "etcd_monitor_member_proposals_applied",
		"etcd_server_proposals_committed_total", "etcd_server_proposals_applied_total",
	},
}

// constant are named like counters, and keep their value: gauges of etcd, and elections, which are single events.
var constant = []string{
	"etcd_debugging_mvcc_keys_total", "etcd_debugging_mvcc_watcher_total", "etcd_debugging_mvcc_slow_watcher_total",
	"etcd_server_leader_changes_seen_total", "etcd_monitor_cluster_leader_changes_total",
}

// stretch inserts the pauses. In them, gauges keep their value, and all else goes on at its steady rate.
func (p pauses) stretch(series map[string][]float64) map[string][]run {
	out, together := map[string][]run{}, map[int][]string{}
	for name, values := range series {
		metric, _, _ := strings.Cut(name, "{")
		kind := slices.IndexFunc(positions, func(names []string) bool { return slices.Contains(names, metric) })
		switch {
		case kind >= 0:
			together[kind] = append(together[kind], name)
		case strings.HasSuffix(metric, "_bucket"):
			out[name] = p.bucket(values, series[lastBucket(name)])
		case strings.HasSuffix(metric, "_count"), strings.HasSuffix(metric, "_sum"),
			strings.HasSuffix(metric, "_total") && !slices.Contains(constant, metric):
			out[name] = p.counter(values, values, func(round int) float64 { return steadyRate(values, round) })
		default:
			out[name] = p.counter(values, values, func(int) float64 { return 0 })
		}
	}

	for _, names := range together {
		var all [][]float64
		for _, name := range names {
			all = append(all, series[name])
		}
		for _, name := range names {
			out[name] = p.position(series[name], all)
		}
	}
	return out
}

// steadyRate returns the increase per scrape that both halves of the steady state have reached. So what
// happened once is not repeated. A series that is younger than that has only the second half.
func steadyRate(values []float64, round int) float64 {
	const half = steady / 2
	increase := values[round] - values[round-half]
	if earlier := values[round-half] - values[round-steady]; earlier < increase {
		increase = earlier
	}
	if increase > 0 {
		return increase / half
	}
	return 0
}

// counter forgets what the pauses have added when total falls, which is a restart.
func (p pauses) counter(values, total []float64, rate func(round int) float64) []run {
	var runs []run
	var added, last float64
	for round, v := range values {
		if total[round] < last {
			added = 0
		}
		if !math.IsNaN(v) {
			last = total[round]
		}

		r := run{Scrapes: 1 + p[round], First: v + added}
		if p[round] > 0 {
			r.Step = rate(round)
			added += r.Step * float64(p[round])
		}
		runs = append(runs, r)
	}
	return runs
}

// bucket continues the observations above the bound, so that one slow request does not become many.
func (p pauses) bucket(values, total []float64) []run {
	above := minus(total, values)
	return p.counter(values, total, func(round int) float64 { return steadyRate(total, round) - steadyRate(above, round) })
}

func lastBucket(name string) string { return name[:strings.LastIndex(name, `le="`)] + `le="+Inf"}` }

func minus(a, b []float64) []float64 {
	difference := make([]float64, len(a))
	for i := range a {
		difference[i] = a[i] - b[i]
	}
	return difference
}

// position moves all members that advance at one rate. The others jump when they reach that point.
func (p pauses) position(values []float64, all [][]float64) []run {
	runs := p.counter(values, values, func(int) float64 { return 0 })
	for round, scrapes := range p {
		rate, point := 0.0, math.Inf(1)
		for _, other := range all {
			if r := steadyRate(other, round); r > 0 {
				rate, point = max(rate, r), min(point, other[round])
			}
		}

		if values[round] >= point {
			runs[round].Step = rate
		}
		for later := round + 1; later < len(values); later++ {
			if values[later] >= point {
				runs[later].First += rate * float64(scrapes)
			}
		}
	}
	return runs
}

func TestStretchedRecordingGetsExtraScrapes(t *testing.T) {
	gone := math.NaN()
	table := []struct {
		name   string
		values []float64
		want   string // from the fifth round on, after which two scrapes are inserted
	}{
		{`gauge{}`, []float64{1, 2, 3, 4, 5, 6, 7}, "[5 5 5 6 7]"},
		{`steady_total{}`, []float64{1, 2, 3, 4, 5, 6, 7}, "[5 6 7 8 9]"},
		{`once_total{}`, []float64{0, 0, 0, 9, 9, 9, 9}, "[9 9 9 9 9]"},
		{`restarted_total{}`, []float64{1, 2, 3, 4, 5, gone, 1}, "[5 6 7 NaN 1]"},
		{`down_total{}`, []float64{1, gone, gone, gone, gone, 1, 2}, "[NaN NaN NaN 1 2]"},
		{`one_slow_bucket{le="1"}`, []float64{0, 2, 4, 5, 7, 9, 11}, "[7 9 11 13 15]"},
		{`one_slow_bucket{le="+Inf"}`, []float64{0, 2, 4, 6, 8, 10, 12}, "[8 10 12 14 16]"},
		{`etcd_monitor_member_revision{member="leader"}`, []float64{1, 2, 3, 4, 5, 6, 7}, "[5 6 7 8 9]"},
		{`etcd_monitor_member_revision{member="behind"}`, []float64{1, 1, 1, 1, 1, 1, 7}, "[1 1 1 1 9]"},
	}
	series := map[string][]float64{}
	for _, c := range table {
		series[c.name] = c.values
	}

	stretched := pauses{steady: 2}.stretch(series)
	for _, c := range table {
		var got []float64
		for _, r := range stretched[c.name][steady:] {
			for i := range r.Scrapes {
				got = append(got, r.First+float64(i)*r.Step)
			}
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: %v, want %s", c.name, got, c.want)
		}
	}
}
