package page

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	trendLength = time.Hour // of the small lines beside the members, at most
	trendSteps  = 60
	trendWidth  = 90
	trendHeight = 18
	// chartPoints is how many points a chart has at most: one for each pixel or two.
	chartPoints = 600
	// chartEvents is how many events from the archive it has at most.
	chartEvents = 200
)

// trendsOf draws the recent response times of each member, as SVG paths. All use
// the same scale, so that a slow member stands out. Each step shows the slowest
// response; a step without a response or a timeout leaves a gap in the line.
func trendsOf(points []store.Point) map[cluster.ID]string {
	trends := map[cluster.ID]string{}
	if len(points) == 0 {
		return trends
	}

	end := points[len(points)-1].At
	length := min(max(end.Sub(points[0].At), 5*time.Minute), trendLength)
	slowest := map[cluster.ID]*[trendSteps]int64{} // microseconds
	top := int64(1000)
	for _, p := range points {
		step := trendSteps - 1 - int(end.Sub(p.At)*(trendSteps-1)/length)
		if step < 0 {
			continue
		}
		for _, m := range p.Members {
			if slowest[m.ID] == nil {
				slowest[m.ID] = new([trendSteps]int64)
			}
			if rtt, known := m.Values[store.RTT].Get(); known {
				slowest[m.ID][step] = max(slowest[m.ID][step], rtt, 1)
				top = max(top, rtt)
			}
		}
	}

	for id, steps := range slowest {
		trends[id] = lineThrough(steps[:], top)
	}
	return trends
}

// lineThrough is the path of a line through the steps; those of 0 are gaps.
func lineThrough(steps []int64, top int64) string {
	var b strings.Builder
	for i, s := range steps {
		if s == 0 {
			continue
		}
		x := float64(i) * trendWidth / float64(len(steps)-1)
		y := trendHeight - 1 - (trendHeight-2)*float64(s)/float64(top)
		if i > 0 && steps[i-1] != 0 {
			fmt.Fprintf(&b, "L%.0f %.1f", x, y)
		} else {
			fmt.Fprintf(&b, "M%.0f %.1fh.6", x, y) // makes a single point visible
		}
	}
	return b.String()
}

// history is the data of the charts: columns of equal length. Unknown values are
// null.
type history struct {
	From    int64        `json:"from"` // Unix time
	To      int64        `json:"to"`
	Members []string     `json:"members"`
	Times   []int64      `json:"times"`
	Outage  []bool       `json:"outage"` // no quorum, or no member responds
	Answer  []column     `json:"answer"` // by member, in milliseconds
	Fsync   []column     `json:"fsync"`  // likewise
	Lag     []column     `json:"lag"`    // by member, in raft entries
	Size    column       `json:"size"`   // of the largest database, in bytes
	InUse   column       `json:"inUse"`  // of the same
	Quota   *float64     `json:"quota"`  // in bytes
	Events  []chartEvent `json:"events"`
	Partial bool         `json:"partial"` // something is missing, because the archive did not respond completely
}

type column []*float64

// chartEvent is an event on the axis of the charts.
type chartEvent struct {
	Time     float64        `json:"time"`
	Severity store.Severity `json:"severity"`
	Text     string         `json:"text"`
}

// shortestChart is how long the time of a chart is at least.
const shortestChart = time.Minute

// historyOf returns the data of the charts for a period. If the history begins later, so do
// the charts: soon after the first start, they would look empty otherwise.
func historyOf(view *fleet.View, points []store.Point, events []store.Event, from, to time.Time) history {
	points = slices.DeleteFunc(points, func(p store.Point) bool { return p.At.Before(from) || p.At.After(to) })
	if len(points) > 0 && points[0].At.After(from) && to.Sub(from) > shortestChart {
		from = points[0].At
		if latest := to.Add(-shortestChart); from.After(latest) {
			from = latest
		}
	}

	h := history{From: from.Unix(), To: to.Unix(), Members: []string{}, Events: []chartEvent{}, Times: []int64{}, Outage: []bool{}}
	points = downsample(points, chartPoints)
	columnOf := assignColumns(view, points, &h)
	byMember := func() []column {
		columns := make([]column, len(h.Members))
		for i := range columns {
			columns[i] = make(column, len(points))
		}
		return columns
	}
	h.Answer, h.Fsync, h.Lag = byMember(), byMember(), byMember()
	h.Size, h.InUse = make(column, len(points)), make(column, len(points))

	for i, p := range points {
		h.Times = append(h.Times, p.At.Unix())
		h.Outage = append(h.Outage, outage(&p))
		for _, m := range p.Members {
			col := columnOf[m.ID]
			h.Answer[col][i], h.Fsync[col][i] = rounded(m.Values[store.RTT], 1000), rounded(m.Values[store.Fsync], 1000)
			h.Lag[col][i] = rounded(m.Values[store.Lag], 1)
			if size, known := m.Values[store.Size].Get(); known && (h.Size[i] == nil || float64(size) > *h.Size[i]) {
				h.Size[i], h.InUse[i] = rounded(m.Values[store.Size], 1), rounded(m.Values[store.InUse], 1)
			}
		}
	}

	for _, q := range view.Quotas {
		if q.Bytes > 0 && !math.IsInf(q.Bytes, 0) && (h.Quota == nil || q.Bytes < *h.Quota) {
			h.Quota = &q.Bytes
		}
	}

	for _, e := range events {
		if !e.Time.Before(from) && !e.Time.After(to) {
			h.Events = append(h.Events, chartEvent{float64(e.Time.UnixMilli()) / 1000, e.Severity, e.Message})
		}
	}
	return h
}

// assignColumns adds the names of all members to h, and returns the column of each.
func assignColumns(view *fleet.View, points []store.Point, h *history) map[cluster.ID]int {
	names := map[cluster.ID]string{}
	for i := range view.Verdict.Members {
		names[view.Verdict.Members[i].ID] = view.Verdict.Members[i].Label
	}
	for _, p := range points {
		for _, m := range p.Members {
			names[m.ID] = cmp.Or(names[m.ID], m.ID.String()) // it may have been removed
		}
	}
	columnOf := map[cluster.ID]int{}
	for i, id := range slices.SortedFunc(maps.Keys(names), func(a, b cluster.ID) int { return strings.Compare(names[a], names[b]) }) {
		columnOf[id] = i
		h.Members = append(h.Members, names[id])
	}
	return columnOf
}

// downsample keeps at most n evenly spaced points, including the last one.
func downsample(points []store.Point, n int) []store.Point {
	if len(points) <= n {
		return points
	}
	kept := make([]store.Point, n)
	for i := range kept {
		kept[i] = points[i*(len(points)-1)/(n-1)]
	}
	return kept
}

// outage reports whether the quorum was lost, or every member down. Either is false
// if it is unknown.
func outage(p *store.Point) bool {
	no := cluster.Known[int64](0)
	works := func(m store.MemberPoint) bool { return m.Values[store.Up] != no }
	return p.Values[store.Confirmed] == no || len(p.Members) > 0 && !slices.ContainsFunc(p.Members, works)
}

// rounded returns a value for a chart, in that unit; nil if it is unknown.
func rounded(v cluster.Opt[int64], unit float64) *float64 {
	return cluster.Map(v, func(n int64) float64 { return math.Round(float64(n)/unit*100) / 100 }).Ptr()
}
