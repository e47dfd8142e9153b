package api

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// defaultPointsPerSeries is the approximate number of points per series to read from the archive if the request
// specifies no step.
const defaultPointsPerSeries = 1000

// readArchive reads the archive, and adds the latest points, which are only in memory.
func (a *api) readArchive(q *apiRequest, span store.Span, points []store.Point) (store.Past, error) {
	past, err := a.Archive.Past(q.Context(), span)
	if err != nil {
		return past, storageUnavailable(err)
	}
	past.Rows = store.Merge(append(past.Rows, rowsOf(past.Newer(points))...), time.Time{}, past.Step)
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

// series returns the history of a metric, one series for each member with values. Removed
// members keep their last name.
func (c *historyMetric) series(past *store.Past, aggregate store.Aggregate, labels map[cluster.ID]string) []series {
	byMember := map[cluster.ID][][2]float64{}
	for i := range past.Rows {
		r := &past.Rows[i]
		if v, ok := aggregate.Of(c.metric, &r.Sums[c.metric]); ok && (r.Member != 0) == c.perMember {
			byMember[r.Member] = append(byMember[r.Member], [2]float64{float64(r.At.UnixMilli()) / 1000, v / store.Metrics[c.metric].Scale})
		}
	}
	var list []series
	for id, points := range byMember {
		s := series{Metric: c.name, Labels: map[string]string{}, Points: points}
		if c.perMember {
			s.Labels["member"] = cmp.Or(labels[id], past.Labels[id], id.String())
		}
		list = append(list, s)
	}
	slices.SortFunc(list, func(a, b series) int { return strings.Compare(a.Labels["member"], b.Labels["member"]) })
	return list
}

// scanArchive passes archived records to visit until visit returns true. The number of records read is
// limited, because the database does not apply all filters.
//
// If required is set, reaching that limit or failing to read the archive is an error. Otherwise the newest
// records are sufficient. A failed read is also an error if inMemory, the number of matching records in
// memory, is 0, because an empty result would wrongly suggest that there are no records.
func scanArchive[T any](q *apiRequest, f store.RecordFilter, required bool, inMemory int, visit func(T) (done bool)) error {
	a := q.api.Archive
	if a == nil {
		return nil
	}

	const pages = 100
	f.Limit = 1000
	for range pages {
		records, err := a.Records(q.Context(), f)
		switch {
		case err != nil && (required || inMemory == 0):
			return storageUnavailable(err)
		case err != nil:
			q.api.Logger.DebugContext(q.Context(), "storage", "err", err)
			return nil
		}

		for _, value := range store.DecodeRecords[T](records) {
			if done := visit(value); done {
				return nil
			}
		}
		if len(records) < f.Limit {
			return nil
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

	if !required {
		return nil
	}
	return newProblem(http.StatusBadRequest, "too_broad",
		"the search stopped after %d stored records; limit it to a shorter period or fewer clusters", pages*f.Limit)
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

// Records implements store.Archive.
func (s scopedArchive) Records(ctx context.Context, f store.RecordFilter) ([]store.Record, error) {
	f.Clusters = slices.DeleteFunc(slices.Sorted(maps.Keys(s.visible)), func(name string) bool { return !matchesFilter(f.Clusters, name) })
	if len(f.Clusters) == 0 { // an empty filter would select all clusters
		return nil, nil
	}
	return s.all.Records(ctx, f)
}
