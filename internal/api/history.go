package api

import (
	"bytes"
	"encoding/csv"
	"slices"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/store"
)

// curve is a metric with a history. Its name is the one in /metrics, without
// etcd_monitor_.
type curve struct {
	name   string
	figure store.Figure
	member bool // it is a metric of members, and otherwise one of the cluster
}

var curves = []curve{
	{"cluster_up", store.Up, false},
	{"cluster_has_quorum", store.Confirmed, false},
	{"member_up", store.Up, true},
	{"member_db_size_bytes", store.Size, true},
	{"member_db_in_use_bytes", store.InUse, true},
	{"member_raft_lag_entries", store.Lag, true},
	{"member_rtt_seconds", store.RTT, true},
}

// series is the history of a metric for one member, or for the cluster. Its points are
// pairs of Unix time and value.
type series struct {
	Metric string            `json:"metric"`
	Labels map[string]string `json:"labels"`
	Points [][2]float64      `json:"points"`
}

type historyAnswer struct {
	Source    string    `json:"source"`
	Cluster   string    `json:"cluster"`
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Step      float64   `json:"step_seconds"`
	Truncated bool      `json:"truncated"`
	Partial   bool      `json:"partial"`
	Series    []series  `json:"series"`
}

const maxPoints = 11_000 // of a series, as in Prometheus

// period returns the time that is asked for: the last hour by default.
func (q *question) period() (from, to time.Time) {
	from, to, length := q.time("from"), q.time("to"), q.duration("duration", time.Hour)
	if to.IsZero() {
		to = time.Now()
	}
	if from.IsZero() {
		from = to.Add(-length)
	}
	if !from.Before(to) {
		q.wrong("from", "must be before to")
	}
	return from, to
}

// history returns history from memory, and older history from the archive if there is
// one. With a step, each point covers the time until the next point.
func (a *api) history(q *question) (any, error) {
	names := make([]string, len(curves))
	for i, c := range curves {
		names[i] = c.name
	}
	wanted := q.words("metric", names...)
	from, to := q.period()
	step, most := q.duration("step", 0), q.number("limit", maxPoints, maxPoints)
	aggregate := q.word("aggregate", "avg", "min", "max", "last", "p95")
	format, source := q.word("format", "json", "csv"), q.word("source", "auto", "memory", "storage")
	name := q.cluster()
	if err := q.check(); err != nil {
		return nil, err
	}
	points, err := a.Fleet.History(name, from.Add(-time.Nanosecond))
	if err != nil {
		return nil, q.known(err)
	}
	points = slices.DeleteFunc(points, func(p store.Point) bool { return p.At.After(to) })
	labels, err := a.Fleet.Labels(name)
	if err != nil {
		return nil, q.known(err)
	}
	span := store.Span{Cluster: name, From: from, To: to, Step: step, Most: min(most, fewPoints), Aggregate: store.Aggregate(aggregate)}
	past, cut := store.Past{Source: "memory", Step: step, Rows: store.Merge(rowsOf(points), from, step)}, false
	if a.Archive != nil && (source == "storage" || source != "memory" && !store.Reach(points, from)) {
		if past, cut, err = a.newest(q, span, points); err != nil {
			return nil, err
		}
	}
	answer := historyAnswer{
		Source: past.Source, Cluster: name, From: timeOf(from), To: timeOf(to), Step: past.Step.Seconds(),
		Truncated: cut, Partial: past.Partial, Series: []series{},
	}
	for i := range curves {
		c := &curves[i]
		if !selects(wanted, c.name) {
			continue
		}
		for _, s := range c.series(&past, span.Aggregate, labels) {
			if len(s.Points) > most { // the newest stay
				s.Points, answer.Truncated = s.Points[len(s.Points)-most:], true
			}
			answer.Series = append(answer.Series, s)
		}
	}
	if format == "csv" {
		return answer.csv()
	}
	return answer, nil
}

func (h *historyAnswer) csv() (text, error) {
	rows := [][]string{{"time", "cluster", "member", "metric", "value"}}
	for _, s := range h.Series {
		for _, p := range s.Points {
			at := time.UnixMilli(int64(p[0] * 1000)).UTC().Format(time.RFC3339)
			rows = append(rows, []string{at, h.Cluster, s.Labels["member"], s.Metric, strconv.FormatFloat(p[1], 'g', -1, 64)})
		}
	}
	t, err := table(rows)
	t.partial = h.Partial
	return t, err
}

// table encodes rows as CSV. Numbers stay numbers, and text stays text.
func table(rows [][]string) (text, error) {
	for _, row := range rows {
		for i, cell := range row {
			if _, err := strconv.ParseFloat(cell, 64); err != nil {
				row[i] = store.Cell(cell)
			}
		}
	}
	var buf bytes.Buffer
	err := csv.NewWriter(&buf).WriteAll(rows)
	return text{kind: "text/csv; charset=utf-8", body: buf.Bytes()}, err
}
