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
	sparklineSpan   = time.Hour // maximum time span of the members' sparklines
	sparklineSteps  = 60
	sparklineWidth  = 90
	sparklineHeight = 18
	// maxChartPoints is the maximum number of points in a chart, about one for every pixel or two.
	maxChartPoints = 600
	// maxChartEvents is the maximum number of archived events in a chart.
	maxChartEvents = 200
)

// sparklinesOf draws a sparkline of each member's recent response times, as an SVG path. All sparklines use the
// same scale, so that a slow member stands out. Each step shows its slowest response. A step without a
// response leaves a gap in the line.
func sparklinesOf(points []store.Point) map[cluster.ID]string {
	trends := map[cluster.ID]string{}
	if len(points) == 0 {
		return trends
	}

	end := points[len(points)-1].At
	length := min(max(end.Sub(points[0].At), 5*time.Minute), sparklineSpan)
	slowest := map[cluster.ID]*[sparklineSteps]int64{} // microseconds
	top := int64(1000)
	for _, p := range points {
		step := sparklineSteps - 1 - int(end.Sub(p.At)*(sparklineSteps-1)/length)
		if step < 0 {
			continue
		}
		for _, m := range p.Members {
			if slowest[m.ID] == nil {
				slowest[m.ID] = new([sparklineSteps]int64)
			}
			if rtt, known := responseTime(&m).Get(); known {
				slowest[m.ID][step] = max(slowest[m.ID][step], rtt, 1)
				top = max(top, rtt)
			}
		}
	}

	for id, steps := range slowest {
		trends[id] = sparklinePath(steps[:], top)
	}
	return trends
}

// responseTime returns a member's response time in microseconds, which is unknown if it was down. The history then
// holds how long we waited in vain, and a line at that height would show the member as responding.
func responseTime(m *store.MemberPoint) cluster.Opt[int64] {
	if cluster.IsFalse(m.Is(store.Up)) {
		return cluster.Opt[int64]{}
	}
	return m.Values[store.RTT]
}

// sparklinePath returns an SVG path through the values in steps, scaled so that top is the full height. A value
// of 0 leaves a gap.
func sparklinePath(steps []int64, top int64) string {
	var b strings.Builder
	for i, s := range steps {
		if s == 0 {
			continue
		}
		x := float64(i) * sparklineWidth / float64(len(steps)-1)
		y := sparklineHeight - 1 - (sparklineHeight-2)*float64(s)/float64(top)
		if i > 0 && steps[i-1] != 0 {
			fmt.Fprintf(&b, "L%.0f %.1f", x, y)
		} else {
			fmt.Fprintf(&b, "M%.0f %.1fh.6", x, y) // makes a single point visible
		}
	}
	return b.String()
}

// chartData is the data for the charts, as columns of equal length. Unknown values are null.
type chartData struct {
	From    int64        `json:"from"` // Unix time
	To      int64        `json:"to"`
	Members []string     `json:"members"`
	Times   []int64      `json:"times"`
	Outages [][2]float64 `json:"outages"` // start and end
	Answer  []column     `json:"answer"`  // round-trip time by member, in milliseconds
	Fsync   []column     `json:"fsync"`   // fsync latency by member, in milliseconds
	Lag     []column     `json:"lag"`     // replication lag by member, in Raft entries
	Size    column       `json:"size"`    // size of the largest database, in bytes
	InUse   column       `json:"inUse"`   // bytes in use in that database
	Quota   *float64     `json:"quota"`   // in bytes
	Events  []chartEvent `json:"events"`
	Partial bool         `json:"partial"` // true if the archive returned incomplete data
}

type column []*float64

// chartEvent is an event marker on the charts' time axis.
type chartEvent struct {
	Time     float64        `json:"time"`
	Severity store.Severity `json:"severity"`
	Text     string         `json:"text"`
}

// withLatestRound adds the view's round to the points if it is newer. Points are recorded only at intervals, so the
// last one may show a member that has died since.
func withLatestRound(points []store.Point, view *fleet.View) []store.Point {
	if len(points) > 0 && !view.Verdict.Start.After(points[len(points)-1].At) {
		return points
	}
	return append(points, store.PointOf(&view.Verdict, view.Disks))
}

// minChartSpan is the minimum time span to which a chart is shortened.
const minChartSpan = time.Minute

// chartDataOf returns the chart data for a time range. If the history starts later than from, the range is
// shortened to match, so that the charts do not look empty shortly after the first start.
func chartDataOf(view *fleet.View, points []store.Point, events []store.Event, from, to time.Time) chartData {
	points = slices.DeleteFunc(points, func(p store.Point) bool { return p.At.Before(from) || p.At.After(to) })
	if len(points) > 0 && points[0].At.After(from) && to.Sub(from) > minChartSpan {
		from = points[0].At
		if latest := to.Add(-minChartSpan); from.After(latest) {
			from = latest
		}
	}

	h := chartData{From: from.Unix(), To: to.Unix(), Members: []string{}, Events: []chartEvent{}, Times: []int64{}, Outages: [][2]float64{}}
	points = markGaps(downsample(points, maxChartPoints))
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
		if isOutage(&p) {
			end := to
			if i+1 < len(points) {
				end = points[i+1].At
			}
			h.Outages = append(h.Outages, [2]float64{unixSeconds(p.At), unixSeconds(end)})
		}
		for _, m := range p.Members {
			col := columnOf[m.ID]
			h.Answer[col][i], h.Fsync[col][i] = rounded(responseTime(&m), 1000), rounded(m.Values[store.Fsync], 1000)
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
			h.Events = append(h.Events, chartEvent{unixSeconds(e.Time), e.Severity, e.Message})
		}
	}
	return h
}

// addOutages replaces the outages that the points suggest with the exact ones. Points remain the only record of
// history that has no periods, such as that of 1.8.0.
func (h *chartData) addOutages(a store.Availability) {
	h.Outages = slices.DeleteFunc(h.Outages, func(o [2]float64) bool { return !a.Since.IsZero() && o[1] > unixSeconds(a.Since) })
	for _, o := range a.Outages {
		h.Outages = append(h.Outages, [2]float64{unixSeconds(o.From), unixSeconds(o.To)})
	}
}

func unixSeconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }

// assignColumns adds the names of all members to h, and returns the column of each.
func assignColumns(view *fleet.View, points []store.Point, h *chartData) map[cluster.ID]int {
	names := map[cluster.ID]string{}
	for i := range view.Verdict.Members {
		names[view.Verdict.Members[i].ID] = view.Verdict.Members[i].Label
	}
	for _, p := range points {
		for _, m := range p.Members {
			names[m.ID] = cmp.Or(names[m.ID], m.ID.String()) // a removed member has no name, so show its ID
		}
	}
	columnOf := map[cluster.ID]int{}
	for i, id := range slices.SortedFunc(maps.Keys(names), func(a, b cluster.ID) int { return strings.Compare(names[a], names[b]) }) {
		columnOf[id] = i
		h.Members = append(h.Members, names[id])
	}
	return columnOf
}

// downsample reduces the points to at most n. Each has the worst values of those that it replaces, so that a
// short outage stays visible. The last point is kept as it is, because the legend shows it as the latest.
func downsample(points []store.Point, n int) []store.Point {
	if len(points) <= n {
		return points
	}

	last := len(points) - 1
	step := points[last].At.Sub(points[0].At)/time.Duration(n-1) + 1
	steps := store.Past{Step: step, Offset: time.Duration(points[0].At.UnixNano())}
	steps.Include(points[:last])
	return append(store.PointsOf(steps.Rows), points[last])
}

// A distance between points is a gap if it exceeds minGap, and is gapFactor times the distances on both sides.
// Those differ where stored summaries meet the points in memory.
const (
	minGap    = 2 * time.Minute
	gapFactor = 5
)

// markGaps adds an empty point where nothing was recorded. Otherwise the lines, and an outage, would continue
// through the time when etcd-monitor was not running.
func markGaps(points []store.Point) []store.Point {
	distanceAfter := func(i int) time.Duration {
		if i < 0 || i+1 >= len(points) {
			return 0
		}
		return points[i+1].At.Sub(points[i].At)
	}

	marked := make([]store.Point, 0, len(points))
	for i, p := range points {
		marked = append(marked, p)
		usual := max(distanceAfter(i-1), distanceAfter(i+1))
		if usual > 0 && distanceAfter(i) > max(gapFactor*usual, minGap) {
			marked = append(marked, store.Point{At: p.At.Add(usual)})
		}
	}
	return marked
}

// isOutage reports whether the quorum was lost or every member was down. Unknown values do not count as an outage.
func isOutage(p *store.Point) bool {
	// In a point that sums up a period, the members may have been down one after another.
	if cluster.IsTrue(p.Is(store.Up)) && cluster.IsTrue(p.Is(store.Confirmed)) {
		return false
	}

	no := cluster.Known[int64](0)
	works := func(m store.MemberPoint) bool { return m.Values[store.Up] != no }
	return p.Values[store.Confirmed] == no || len(p.Members) > 0 && !slices.ContainsFunc(p.Members, works)
}

// rounded returns v divided by unit and rounded to two decimal places, or nil if v is unknown.
func rounded(v cluster.Opt[int64], unit float64) *float64 {
	return cluster.Map(v, func(n int64) float64 { return math.Round(float64(n)/unit*100) / 100 }).Ptr()
}
