package sql

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// line is one row of an export: a point, a rollup of points (a "sum"), or a record.
type line struct {
	Kind    store.Kind `json:"kind"` // "sum" for sums
	Time    time.Time  `json:"time"`
	Cluster string     `json:"cluster"`

	// For points and sums:
	Member  string              `json:"member,omitempty"` // member ID; empty for the cluster itself
	Name    string              `json:"name,omitempty"`
	Step    int64               `json:"step_seconds,omitempty"` // period that a rollup covers
	Values  map[string]*float64 `json:"values,omitempty"`       // by metric column; means for a rollup; nil if unknown
	Encoded []byte              `json:"sums,omitempty"`         // a rollup's full statistics, from store.Row.Encode

	// For records:
	ID      string          `json:"id,omitempty"`
	Subject string          `json:"subject,omitempty"`
	Body    json.RawMessage `json:"body,omitempty"`
	Source  string          `json:"source,omitempty"` // identifies the process that recorded it

	Format int `json:"format,omitempty"`
}

const sumKind store.Kind = "sum"

// formatVersion is the version of the export format. Every row carries it, because users split, filter and
// concatenate exports. Rows without it are version 1. Increase it if an earlier version of Import would
// misinterpret a row. From version 2, CSV cells are escaped with store.EscapeCell.
const formatVersion = 2

// Format is the format of an export.
type Format string

// The export formats. Import detects the format automatically.
const (
	JSONLines Format = "jsonl" // a JSON object per line
	CSV       Format = "csv"   // for spreadsheets
)

// Export writes the whole history. Import can read it into any of the supported
// databases.
func (h *History) Export(ctx context.Context, w io.Writer, f Format) error {
	if err := h.Open(ctx); err != nil {
		return err
	}
	out := bufio.NewWriterSize(w, 1<<16)

	var err error
	if f == CSV {
		err = h.exportCSV(ctx, out)
	} else {
		encoder := json.NewEncoder(out)
		err = h.export(ctx, func(l *line) error { return encoder.Encode(l) })
	}

	flushErr := out.Flush()
	if err := cmp.Or(flushErr, err); err != nil {
		return fmt.Errorf("the export of %s is incomplete: %w", h.Name(), err)
	}
	return nil
}

// series is a row of etcd_series.
type series struct {
	id, member     int64
	cluster, label string
}

// export calls write for each row of the history.
func (h *History) export(ctx context.Context, write func(*line) error) error {
	var all []series
	var s series
	err := forEachRow(ctx, h.db, `SELECT id, cluster, member, label FROM etcd_series ORDER BY id`, nil, []any{&s.id, &s.cluster, &s.member, &s.label}, func() error {
		all = append(all, s)
		return nil
	})
	if err != nil {
		return err
	}

	levels, err := h.storedLevels(ctx)
	if err != nil {
		return err
	}
	for i := len(levels) - 1; i >= 0; i-- { // Earlier versions of Import need the rollups before the points.
		l := &levels[i]
		for _, s := range all { // one by one, to save memory
			var failed error
			err := readRows(ctx, h.db, l, []int64{s.id}, 0, endOfTime, fullDetail, func(_ int64, r *store.Row) {
				if failed == nil {
					failed = write(lineOf(l, s, r))
				}
			})
			err = errors.Join(err, failed)
			if err != nil {
				return err
			}
		}
	}

	r := line{Format: formatVersion}
	var at int64
	var body []byte
	const query = `SELECT kind, id, at, cluster, subject, source, body FROM etcd_records WHERE kind NOT IN ($1, $2) ORDER BY kind, at, id`
	currentState := []any{string(store.MarkKind), string(store.MemoryKind)}
	return forEachRow(ctx, h.db, query, currentState, []any{&r.Kind, &r.ID, &at, &r.Cluster, &r.Subject, &r.Source, &body}, func() error {
		r.Time, r.Body = time.UnixMilli(at).UTC(), body
		return write(&r)
	})
}

func lineOf(l *rollupLevel, s series, r *store.Row) *line {
	out := &line{Kind: store.PointKind, Time: r.At, Cluster: s.cluster, Name: s.label, Step: l.step, Values: map[string]*float64{}, Format: formatVersion}
	if s.member != 0 {
		out.Member = cluster.ID(s.member).String()
	}
	if l.step > 0 {
		out.Kind, out.Encoded = sumKind, r.Encode()
	}
	for i, sum := range r.Sums {
		if sum.N > 0 {
			out.Values[metricColumns[i]] = new(sum.Mean())
		}
	}
	return out
}
