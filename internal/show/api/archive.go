package api

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// defaultPointsPerSeries is the approximate number of points per series to read from the archive if the request
// specifies no step.
const defaultPointsPerSeries = 1000

// readArchive reads the archive, and adds the points that are only in memory.
func (a *api) readArchive(q *apiRequest, span store.Span, points []store.Point) (store.Past, error) {
	past, err := store.ReadWithoutGaps(q.Context(), a.Archive, span, points)
	if err != nil {
		return past, storageUnavailable(err)
	}
	past.Include(past.Newer(points))
	return past, nil
}

// readNewest is like readArchive, but returns at most maxPoints steps, ending at the newest data. truncated
// is true if older steps were skipped. Reading the whole range could use a lot of memory, and Prometheus
// rejects such queries.
func (a *api) readNewest(q *apiRequest, span store.Span, points []store.Point) (past store.Past, truncated bool, err error) {
	if span.Step <= 0 || span.To.Sub(span.From)/span.Step < maxPoints {
		past, err = a.readArchive(q, span, points)
		return past, false, err
	}

	from, whole, length := span.From, span, span.Step*(maxPoints-1)
	span.From = span.To.Add(-length)
	past, err = a.readArchive(q, span, points)
	if err != nil || len(past.Rows) > 0 {
		return past, true, err
	}

	// The end of the range has no data, so find the time of the newest data point. The first query locates it
	// roughly, and the second refines the result.
	partial := past.Partial
	for range 2 {
		rough, err := a.readArchive(q, store.Span{Cluster: span.Cluster, From: whole.From, To: whole.To, Most: defaultPointsPerSeries, Only: span.Only}, nil)
		if err != nil {
			return past, false, err
		}
		partial = partial || rough.Partial
		if len(rough.Rows) == 0 {
			break
		}
		last := slices.MaxFunc(rough.Rows, func(a, b store.PackedRow) int { return a.At.Compare(b.At) }).At
		whole.From, whole.To = last, last.Add(max(rough.Step, span.Step))
	}

	span.From, span.To = whole.To.Add(-length), whole.To
	if span.From.Before(from) {
		span.From = from
	}
	past, err = a.readArchive(q, span, points)
	past.Partial = past.Partial || partial
	return past, len(past.Rows) > 0, err
}

// storageUnavailable returns the API error for a failed archive query. The cause is only logged, because it contains
// host names.
func storageUnavailable(err error) error {
	if errors.Is(err, errNoTurn) {
		return err
	}
	return newProblem(http.StatusBadGateway, "storage_unavailable", "the history storage is not responding, "+
		"and the requested data is no longer in memory").withCause(err)
}

// series returns the history of a metric, one series for each member name with values. Removed members keep
// their last name, and a replacement with the same name continues the series, as it does in Prometheus.
func (c *historyMetric) series(past *store.Past, aggregate store.Aggregate, labels map[cluster.ID]string) []series {
	rows := map[string][]*store.PackedRow{} // by name

	// Within a step, a member precedes its replacement: removed members come first, in the order of their rows.
	for _, current := range []bool{false, true} {
		for i := range past.Rows {
			r := &past.Rows[i]
			_, isCurrent := labels[r.Member]
			if isCurrent != current || (r.Member != 0) != c.perMember || r.Sum(c.metric).N == 0 {
				continue
			}

			name := cmp.Or(labels[r.Member], past.Labels[r.Member])
			if name == "" {
				name = r.Member.String()
			}
			rows[name] = append(rows[name], r)
		}
	}

	var list []series
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		s := series{Metric: c.name, Labels: map[string]string{}, Points: c.points(rows[name], aggregate)}
		if c.perMember {
			s.Labels["member"] = name
		}
		list = append(list, s)
	}
	return list
}

// points returns a point for each time of the rows. Rows of the same time count in their order.
func (c *historyMetric) points(rows []*store.PackedRow, aggregate store.Aggregate) [][2]float64 {
	slices.SortStableFunc(rows, func(a, b *store.PackedRow) int { return cmp.Compare(a.At.UnixMilli(), b.At.UnixMilli()) })

	points := make([][2]float64, 0, len(rows))
	for len(rows) > 0 {
		at, sum := rows[0].At.UnixMilli(), store.Sum{}
		for ; len(rows) > 0 && rows[0].At.UnixMilli() == at; rows = rows[1:] {
			sum = sum.Then(rows[0].Sum(c.metric))
		}
		value, _ := aggregate.Of(c.metric, &sum)
		points = append(points, [2]float64{float64(at) / 1000, value / store.Metrics[c.metric].Scale})
	}
	return points
}

// scanArchive passes archived records to visit until visit returns true. The number of records read is
// limited, because the database does not apply all filters.
//
// If required is set, reaching that limit or failing to read the archive is an error. Otherwise the newest
// records are sufficient. A failed read is also an error if inMemory, the number of matching records in
// memory, is 0, because an empty result would wrongly suggest that there are no records.
func scanArchive[T any](q *apiRequest, f store.RecordFilter, required bool, inMemory int, visit func(T) (done bool)) error {
	complete, err := scanRecords(q.Context(), q.api.turns.limit(q.api.Archive), f, visit)
	switch {
	case err != nil && (required || inMemory == 0):
		return storageUnavailable(err)
	case err != nil:
		q.api.Logger.DebugContext(q.Context(), "storage", "err", err)
	case required && !complete:
		return newProblem(http.StatusBadRequest, "too_broad",
			"the search stopped after %d stored records; limit it to a shorter period or fewer clusters", maxScanPages*scanPageSize)
	}
	return nil
}

// scanForReplicas is like scanArchive, for a period that is also in memory. Only the records of other replicas
// depend on it, so a failing storage must not fail the request or delay it for long.
func scanForReplicas[T any](q *apiRequest, f store.RecordFilter, visit func(T) (done bool)) {
	ctx, cancel := context.WithTimeout(q.Context(), maxReplicaWait)
	defer cancel()
	if _, err := scanRecords(ctx, q.api.turns.limit(q.api.Archive), f, visit); err != nil {
		q.api.Logger.DebugContext(ctx, "cannot read the records of other replicas", "err", err)
	}
}

const (
	scanPageSize   = 1000 // in records
	maxScanPages   = 100
	maxReplicaWait = time.Second
)

// scanRecords reads records page by page until visit returns true. The archive may be nil. complete is false
// if the scan gave up after maxScanPages.
func scanRecords[T any](ctx context.Context, a store.Archive, f store.RecordFilter, visit func(T) (done bool)) (complete bool, _ error) {
	if a == nil {
		return true, nil
	}

	f.Limit = scanPageSize
	for range maxScanPages {
		records, err := a.Records(ctx, f)
		if err != nil {
			return false, err
		}

		for _, value := range store.DecodeRecords[T](records) {
			if done := visit(value); done {
				return true, nil
			}
		}
		if len(records) < f.Limit {
			return true, nil
		}

		switch last := &records[len(records)-1]; {
		case f.AfterID != "":
			f.AfterID = last.ID
		case f.BelowID != "":
			f.BelowID = last.ID
		default:
			f.Before, f.BeforeID = last.Time, last.ID
		}
	}
	return false, nil
}

// scopedArchive is an Archive limited to the visible clusters.
type scopedArchive scoped[store.Archive]

// Past implements store.Archive.
func (s scopedArchive) Past(ctx context.Context, span store.Span) (store.Past, error) {
	if !s.visible[span.Cluster] {
		return store.Past{}, nil
	}
	return s.all.Past(ctx, span)
}

// Periods implements store.Archive.
func (s scopedArchive) Periods(ctx context.Context, span store.Span) ([]cluster.Period, bool, error) {
	if !s.visible[span.Cluster] {
		return nil, false, nil
	}
	return s.all.Periods(ctx, span)
}

// Records implements store.Archive.
func (s scopedArchive) Records(ctx context.Context, f store.RecordFilter) ([]store.Record, error) {
	f.Clusters = slices.DeleteFunc(slices.Sorted(maps.Keys(s.visible)), func(name string) bool { return !matchesFilter(f.Clusters, name) })
	if len(f.Clusters) == 0 { // an empty filter would select all clusters
		return nil, nil
	}
	return s.all.Records(ctx, f)
}
