package api

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

type availabilityResponse struct {
	Cluster     string    `json:"cluster"`
	From        time.Time `json:"from"`
	To          time.Time `json:"to"`
	Ratio       *float64  `json:"availability"`
	Available   float64   `json:"available_seconds"`
	Unavailable float64   `json:"unavailable_seconds"`
	Unobserved  float64   `json:"unobserved_seconds"`
	Partial     bool      `json:"partial"`
	Outages     []outage  `json:"outages"`

	Unknown unknownFields `json:"unavailable"`
}

type outage struct {
	Start   time.Time              `json:"start"`
	Seconds float64                `json:"seconds"`
	Causes  []cluster.Availability `json:"causes"`
	Ongoing bool                   `json:"ongoing"`
}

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
	answer := availabilityResponse{
		Cluster: name, From: toUTCMillis(sum.From), To: toUTCMillis(sum.To), Partial: partial, Unknown: unknownFields{},
		Available: seconds(sum.Available), Unavailable: seconds(sum.Unavailable), Unobserved: seconds(sum.Unobserved), Outages: []outage{},
	}
	answer.Ratio = nullable(&answer.Unknown, "availability", sum.Ratio(), "none of this time was observed")
	for _, o := range sum.Outages {
		answer.Outages = append(answer.Outages, outage{Start: toUTCMillis(o.From), Seconds: seconds(o.To.Sub(o.From)), Causes: o.Causes, Ongoing: o.Ongoing})
	}
	return answer, nil
}
