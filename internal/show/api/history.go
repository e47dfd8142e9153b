package api

import (
	"bytes"
	"encoding/csv"
	"slices"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// historyMetric is a metric whose history is recorded. Its name is the same as in /metrics, without the
// etcd_monitor_ prefix.
type historyMetric struct {
	name      string
	metric    store.Metric
	perMember bool // true for a per-member metric, false for a per-cluster metric
}

var historyMetrics = []historyMetric{
	{name: "cluster_up", metric: store.Up},
	{name: "cluster_has_quorum", metric: store.Confirmed},
	{name: "member_up", metric: store.Up, perMember: true},
	{name: "member_db_size_bytes", metric: store.Size, perMember: true},
	{name: "member_db_in_use_bytes", metric: store.InUse, perMember: true},
	{name: "member_raft_lag_entries", metric: store.Lag, perMember: true},
	{name: "member_rtt_seconds", metric: store.RTT, perMember: true},
}

// series is the history of a metric for one member, or for the cluster. Its points are
// pairs of Unix time and value.
type series struct {
	Metric string            `json:"metric"`
	Labels map[string]string `json:"labels"`
	Points [][2]float64      `json:"points"`
}

type historyResponse struct {
	Source    string    `json:"source"`
	Cluster   string    `json:"cluster"`
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Step      float64   `json:"step_seconds"`
	Truncated bool      `json:"truncated"`
	Partial   bool      `json:"partial"`
	Series    []series  `json:"series"`
}

const maxPoints = 11_000 // points per series; the same limit as in Prometheus

// period returns the requested time range, which defaults to the last hour.
func (q *apiRequest) period() (from, to time.Time) {
	from, to, length := q.timeParam("from"), q.timeParam("to"), q.durationParam("duration", time.Hour)
	if to.IsZero() {
		to = time.Now()
	}
	if from.IsZero() {
		from = to.Add(-length)
	}
	if !from.Before(to) {
		q.rejectParam("from", "must be earlier than parameter \"to\"")
	}
	return from, to
}

// history returns history from memory, and older history from the archive if there is
// one. With a step, each point covers the time until the next point.
func (a *api) history(q *apiRequest) (any, error) {
	names := lists.Map(historyMetrics, func(c historyMetric) string { return c.name })

	wanted := q.listParam("metric", names...)
	from, to := q.period()
	step, limit := q.durationParam("step", 0), q.intParam("limit", maxPoints, maxPoints)
	aggregate := q.enumParam("aggregate", "avg", "min", "max", "last", "p95")
	format, source := q.enumParam("format", "json", "csv"), q.enumParam("source", "auto", "memory", "storage")
	name := q.cluster()
	if err := q.validateParams(); err != nil {
		return nil, err
	}

	span := store.Span{Cluster: name, From: from, To: to, Step: step, Most: min(limit, defaultPointsPerSeries), Aggregate: store.Aggregate(aggregate)}
	span = span.InWholeSteps(step)
	metrics := slices.DeleteFunc(slices.Clone(historyMetrics), func(c historyMetric) bool { return !matchesFilter(wanted, c.name) })
	for _, c := range metrics {
		span.Only |= store.Select(c.metric, c.perMember)
	}

	// Only a point from before the span shows that memory has all of the first step.
	points, err := a.Fleet.History(name, span.From.Add(-time.Minute))
	if err != nil {
		return nil, q.mapError(err)
	}
	inMemory := store.CoversSince(points, span.From.Add(-time.Minute))
	archived := a.Archive != nil && (source == "storage" || source != "memory" && !inMemory)

	end, err := a.turns.awaitMetrics(q.Context(), archived, span)
	if err != nil {
		return nil, err
	}
	defer end()

	past, truncated, err := a.readHistory(q, span, archived)
	if err != nil {
		return nil, err
	}
	labels, err := a.Fleet.Labels(name)
	if err != nil {
		return nil, q.mapError(err)
	}

	answer := historyResponse{
		Source: past.Source, Cluster: name, From: toUTCMillis(from), To: toUTCMillis(to), Step: past.Step.Seconds(),
		Truncated: truncated, Partial: past.Partial, Series: []series{},
	}
	if slices.Contains(wanted, "cluster_has_quorum") && past.Step > 0 && slices.ContainsFunc(past.Rows, omitsUnknownQuorum) {
		answer.Partial = true
	}
	for _, c := range metrics {
		for _, s := range c.series(&past, span.Aggregate, labels) {
			if len(s.Points) > limit { // keep the newest points
				s.Points, answer.Truncated = s.Points[len(s.Points)-limit:], true
			}
			answer.Series = append(answer.Series, s)
		}
	}
	return answer.encode(format)
}

// readHistory reads a span from memory, or also from the archive. It fetches the points itself, so that a request
// holds none while it waits for its turn.
func (a *api) readHistory(q *apiRequest, span store.Span, archived bool) (past store.Past, truncated bool, err error) {
	points, err := a.Fleet.History(span.Cluster, span.From.Add(-time.Minute))
	if err != nil {
		return past, false, q.mapError(err)
	}
	points = slices.DeleteFunc(points, func(p store.Point) bool {
		beginsNextStep := span.Step > 0 && p.At.Equal(span.To)
		return p.At.Before(span.From) || p.At.After(span.To) || beginsNextStep
	})
	if archived {
		return a.readNewest(q, span, points)
	}

	past = store.Past{Source: "memory", Step: span.Step, Only: span.Only | store.Select(store.Up, false)} // for omitsUnknownQuorum
	past.Include(points)
	return past, false, nil
}

// omitsUnknownQuorum reports whether a cluster's row has times without a value for the quorum, as when no member
// responded. An aggregate of the rest flatters.
func omitsUnknownQuorum(r store.PackedRow) bool {
	up, confirmed := r.Sum(store.Up), r.Sum(store.Confirmed)
	return r.Member == 0 && up.N > 0 && (confirmed.N < up.N || up.Mean() < 1)
}

const csvType = "text/csv; charset=utf-8"

// encodeCSV encodes rows as CSV. It escapes non-numeric cells so that a spreadsheet does not interpret them
// as formulas.
func encodeCSV(rows [][]string) (typedBody, error) {
	for _, row := range rows {
		for i, cell := range row {
			if _, err := strconv.ParseFloat(cell, 64); err != nil {
				row[i] = store.EscapeCell(cell)
			}
		}
	}
	var buf bytes.Buffer
	err := csv.NewWriter(&buf).WriteAll(rows)
	return typedBody{contentType: csvType, body: buf.Bytes()}, err
}
