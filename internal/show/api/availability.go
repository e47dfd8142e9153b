package api

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// availability returns how available a cluster was, and its outages.
func (a *api) availability(q *apiRequest) (any, error) {
	from, to := q.period()
	name := q.cluster()
	if err := q.validateParams(); err != nil {
		return nil, err
	}

	recent, err := a.Fleet.Periods(name)
	if err != nil {
		return nil, q.mapError(err)
	}
	earlier, partial, err := store.EarlierPeriods(q.Context(), a.turns.limit(a.Archive), store.Span{Cluster: name, From: from, To: to}, recent)
	if err != nil {
		return nil, storageUnavailable(err)
	}

	sum := store.AvailabilityOf(earlier, recent, from, to)
	seconds := func(d time.Duration) float64 { return float64(d.Milliseconds()) / 1000 }
	outageOf := func(o store.Outage) object {
		return object{known("start", toUTCMillis(o.From)), known("seconds", seconds(o.To.Sub(o.From))), known("causes", o.Causes), known("ongoing", o.Ongoing)}
	}
	return withReasons(
		known("cluster", name),
		known("from", toUTCMillis(sum.From)),
		known("to", toUTCMillis(sum.To)),
		nullable("availability", sum.Ratio(), "none of this time was observed"),
		nullable("availability_at_most", sum.BestRatio(), "none of this time was observed"),
		known("available_seconds", seconds(sum.Available)),
		known("unavailable_seconds", seconds(sum.Unavailable)),
		known("unobserved_seconds", seconds(sum.Unobserved)),
		known("gap_seconds", seconds(sum.Gaps)),
		known("partial", partial),
		known("outages", lists.MapNonNil(sum.Outages, outageOf)),
	), nil
}
