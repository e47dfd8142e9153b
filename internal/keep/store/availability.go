package store

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// The metrics from which periods are read back if the history is in Prometheus.
const (
	SecondsMetric = "etcd_monitor_cluster_availability_seconds_total"
	LastMetric    = "etcd_monitor_cluster_availability_last_timestamp_seconds"
)

// minRecovery is the shortest break that separates two outages.
const minRecovery = time.Second

// PeriodRecord returns a period in the form in which it is stored. The record is replaced while the period grows.
// Its time is the period's end, so that it expires only when all of it is too old.
func PeriodRecord(id, name string, p cluster.Period) (Record, error) {
	p.From, p.To = p.From.UTC(), p.To.UTC()
	return NewRecord(PeriodKind, id, p.To, name, string(p.Status), p)
}

// EarlierPeriods reads the part of a span that is older than the recent periods, which are in memory. The result is
// sorted, and nothing in it overlaps. The archive may be nil.
func EarlierPeriods(ctx context.Context, a Archive, s Span, recent []cluster.Period) (periods []cluster.Period, partial bool, err error) {
	if len(recent) > 0 && recent[0].From.Before(s.To) {
		s.To = recent[0].From
	}
	if a == nil || !s.From.Before(s.To) {
		return nil, false, nil
	}

	periods, partial, err = a.Periods(ctx, s)
	return mergePeriods(periods), partial, err
}

// mergePeriods makes one timeline from those of several processes. At each time, the one that saw most counts.
func mergePeriods(periods []cluster.Period) []cluster.Period {
	type edge struct {
		at          time.Time
		rank, delta int
	}
	var edges []edge
	for _, p := range periods {
		if rank := slices.Index(cluster.Availabilities[:], p.Status); rank >= 0 && p.From.Before(p.To) {
			edges = append(edges, edge{at: p.From, rank: rank, delta: 1}, edge{at: p.To, rank: rank, delta: -1})
		}
	}
	slices.SortFunc(edges, func(a, b edge) int { return a.at.Compare(b.at) })

	var merged []cluster.Period
	var open [len(cluster.Availabilities)]int // how many periods of each rank include the current time
	for i := 1; i < len(edges); i++ {
		from, to := edges[i-1], edges[i]
		open[from.rank] += from.delta
		if best := slices.IndexFunc(open[:], func(n int) bool { return n > 0 }); best >= 0 && from.at.Before(to.at) {
			merged = append(merged, cluster.Period{From: from.at, To: to.at, Status: cluster.Availabilities[best]})
		}
	}
	return merged
}

// Availability sums up a cluster's periods between two times.
type Availability struct {
	From, To                           time.Time // To is no later than the last round
	Available, Unavailable, Unobserved time.Duration
	Outages                            []Outage  // oldest first
	Since                              time.Time // the start of the first period; zero if there is none
}

// Outage is a time in which a cluster was unavailable. It may reach beyond the times that were asked for.
type Outage struct {
	From, To time.Time
	Causes   []cluster.Availability // in the order in which they appeared
	Ongoing  bool
}

// AvailabilityOf sums up the result of EarlierPeriods and the recent periods. Time without a period is unobserved.
func AvailabilityOf(earlier, recent []cluster.Period, from, to time.Time) Availability {
	periods := slices.Clone(earlier)
	if len(recent) > 0 {
		start := recent[0].From
		periods = slices.DeleteFunc(periods, func(p cluster.Period) bool { return !p.From.Before(start) })
		if n := len(periods); n > 0 {
			periods[n-1].To = clamp(start, periods[n-1].From, periods[n-1].To)
		}
		periods = append(periods, recent...)
		to = clamp(recent[len(recent)-1].To, from, to)
	}

	a := Availability{From: from, To: to}
	for i, p := range periods {
		if i == 0 {
			a.Since = p.From
		}
		switch length := clamp(p.To, from, to).Sub(clamp(p.From, from, to)); {
		case p.Status == cluster.Available:
			a.Available += length
		case p.Status.Unavailable():
			a.Unavailable += length
			a.addOutage(p, len(recent) > 0 && i == len(periods)-1)
		}
	}

	a.Unobserved = max(to.Sub(from)-a.Available-a.Unavailable, 0)
	a.Outages = slices.DeleteFunc(a.Outages, func(o Outage) bool { return o.To.Before(from) || o.From.After(to) })
	return a
}

// addOutage continues the last outage with a period, or begins another.
func (a *Availability) addOutage(p cluster.Period, ongoing bool) {
	if n := len(a.Outages); n == 0 || p.From.Sub(a.Outages[n-1].To) >= minRecovery {
		a.Outages = append(a.Outages, Outage{From: p.From})
	}

	o := &a.Outages[len(a.Outages)-1]
	o.To, o.Ongoing = p.To, ongoing
	if !slices.Contains(o.Causes, p.Status) {
		o.Causes = append(o.Causes, p.Status)
	}
}

// Ratio returns the available share of the observed time. It is unknown if nothing was observed.
func (a *Availability) Ratio() cluster.Opt[float64] {
	if observed := a.Available + a.Unavailable; observed > 0 {
		return cluster.Known(float64(a.Available) / float64(observed))
	}
	return cluster.Opt[float64]{}
}

// clamp returns the time between from and to that is nearest to t. It has no monotonic reading, so that times from
// memory and from an archive add up.
func clamp(t, from, to time.Time) time.Time {
	switch t = t.Round(0); {
	case t.Before(from):
		return from.Round(0)
	case t.After(to):
		return to.Round(0)
	}
	return t
}
