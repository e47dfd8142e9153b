package api

import (
	"cmp"
	"context"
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

func rowsOf(points []store.Point) []store.Row {
	var rows []store.Row
	for i := range points {
		rows = append(rows, points[i].Rows()...)
	}
	return rows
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
		rough, err := a.readArchive(q, store.Span{Cluster: span.Cluster, From: whole.From, To: whole.To, Most: defaultPointsPerSeries}, nil)
		if err != nil {
			return past, false, err
		}
		partial = partial || rough.Partial
		if len(rough.Rows) == 0 {
			break
		}
		last := slices.MaxFunc(rough.Rows, func(a, b store.Row) int { return a.At.Compare(b.At) }).At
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
	return newProblem(http.StatusBadGateway, "storage_unavailable", "the history storage is not responding, "+
		"and the requested data is no longer in memory").withCause(err)
}

// series returns the history of a metric, one series for each member name with values. Removed members keep
// their last name, and a replacement with the same name continues the series, as it does in Prometheus.
func (c *historyMetric) series(past *store.Past, aggregate store.Aggregate, labels map[cluster.ID]string) []series {
	sums := map[string]map[int64]store.Sum{} // by name, and by Unix time in milliseconds

	// Within a step, a member precedes its replacement: removed members come first, in the order of their rows.
	for _, current := range []bool{false, true} {
		for i := range past.Rows {
			r := &past.Rows[i]
			_, isCurrent := labels[r.Member]
			if isCurrent != current || r.Sums[c.metric].N == 0 || (r.Member != 0) != c.perMember {
				continue
			}

			name, at := cmp.Or(labels[r.Member], past.Labels[r.Member], r.Member.String()), r.At.UnixMilli()
			if sums[name] == nil {
				sums[name] = map[int64]store.Sum{}
			}
			sums[name][at] = sums[name][at].Then(r.Sums[c.metric])
		}
	}

	var list []series
	for _, name := range slices.Sorted(maps.Keys(sums)) {
		s := series{Metric: c.name, Labels: map[string]string{}}
		if c.perMember {
			s.Labels["member"] = name
		}
		for _, at := range slices.Sorted(maps.Keys(sums[name])) {
			value, _ := aggregate.Of(c.metric, new(sums[name][at]))
			s.Points = append(s.Points, [2]float64{float64(at) / 1000, value / store.Metrics[c.metric].Scale})
		}
		list = append(list, s)
	}
	return list
}

// scanArchive passes archived records to visit until visit returns true. The number of records read is
// limited, because the database does not apply all filters.
//
// If required is set, reaching that limit or failing to read the archive is an error. Otherwise the newest
// records are sufficient. A failed read is also an error if inMemory, the number of matching records in
// memory, is 0, because an empty result would wrongly suggest that there are no records.
func scanArchive[T any](q *apiRequest, f store.RecordFilter, required bool, inMemory int, visit func(T) (done bool)) error {
	complete, err := scanRecords(q.Context(), q.api.Archive, f, visit)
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
	if _, err := scanRecords(ctx, q.api.Archive, f, visit); err != nil {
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
