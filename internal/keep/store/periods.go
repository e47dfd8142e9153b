package store

// This file stores periods of availability, and makes one timeline from those of several processes.

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// The metrics from which periods are read back if the history is in Prometheus.
const (
	SecondsMetric = "etcd_monitor_cluster_availability_seconds_total"
	LastMetric    = "etcd_monitor_cluster_availability_last_timestamp_seconds"
	TermMetric    = "etcd_monitor_cluster_raft_term"
)

// periodFormat is the version of a stored period. One without a format has no leadership.
const periodFormat = 2

type storedPeriod struct {
	cluster.Period

	Format int `json:"format"`
}

// PeriodRecord returns a period in the form in which it is stored. The record is replaced while the period grows.
// Its time is the period's end, so that it expires only when all of it is too old.
func PeriodRecord(id, name string, p cluster.Period) (Record, error) {
	p.From, p.To = p.From.UTC(), p.To.UTC()
	return NewRecord(PeriodKind, id, p.To, name, string(p.Status), storedPeriod{Period: p, Format: periodFormat})
}

// DecodePeriods is the reverse of PeriodRecord, for every format.
func DecodePeriods(records []Record) []cluster.Period {
	return lists.Map(DecodeRecords[storedPeriod](records), func(p storedPeriod) cluster.Period {
		if p.Format == 0 {
			p.First.NotStored, p.Last.NotStored = true, true
		}
		return p.Period
	})
}

// EarlierPeriods reads the part of a span that ends with the last gap in the recent periods, which are in memory, or
// with their start. The result is sorted, and nothing in it overlaps. The archive may be nil.
func EarlierPeriods(ctx context.Context, a Archive, s Span, recent []cluster.Period) (periods []cluster.Period, partial bool, err error) {
	if len(recent) > 0 {
		s.To = clamp(endOfLastGap(recent), s.From, s.To)
	}
	if a == nil || !s.From.Before(s.To) {
		return nil, false, nil
	}

	periods, partial, err = a.Periods(ctx, s)
	return mergePeriods(periods), partial, err
}

// endOfLastGap returns since when the periods follow each other without a gap.
func endOfLastGap(periods []cluster.Period) time.Time {
	i := len(periods) - 1
	for i > 0 && periods[i].From.Equal(periods[i-1].To) {
		i--
	}
	return periods[i].From
}

// fillGaps returns the own periods, with the others' in the time before and between them. Both must be sorted.
func fillGaps(own, others []cluster.Period) []cluster.Period {
	filled := make([]cluster.Period, 0, len(own)+len(others))
	var end time.Time
	for _, next := range own {
		if end.Before(next.From) {
			for _, p := range others {
				p.From, p.To = clamp(p.From, end, next.From), clamp(p.To, end, next.From)
				if p.From.Before(p.To) {
					filled = append(filled, p)
				}
			}
		}
		filled, end = append(filled, next), next.To
	}
	return filled
}

// An edge is the start or the end of a period.
type edge struct {
	at         time.Time
	rank       int // the index of the period's status in cluster.Availabilities
	delta      int // 1 for a start, and -1 for an end
	leadership *cluster.Leadership
}

// edgesOf returns the edges in order. Of those at one time, the ends come first.
func edgesOf(periods []cluster.Period) []edge {
	var edges []edge
	for i := range periods {
		p := &periods[i]
		if rank := slices.Index(cluster.Availabilities[:], p.Status); rank >= 0 && p.From.Before(p.To) {
			edges = append(edges,
				edge{at: p.From, rank: rank, delta: 1, leadership: &p.First},
				edge{at: p.To, rank: rank, delta: -1, leadership: &p.Last})
		}
	}
	slices.SortFunc(edges, func(a, b edge) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.delta, b.delta)) })
	return edges
}

// mergePeriods makes one timeline from those of several processes. At each time, the one that saw most counts.
func mergePeriods(periods []cluster.Period) []cluster.Period {
	edges := edgesOf(periods)

	var merged []cluster.Period
	var open [len(cluster.Availabilities)]int // how many periods of each rank include the current time
	for i := 1; i < len(edges); i++ {
		from, to := edges[i-1], edges[i]
		open[from.rank] += from.delta
		best := slices.IndexFunc(open[:], func(n int) bool { return n > 0 })
		if best < 0 || !from.at.Before(to.at) {
			continue
		}

		status, n := cluster.Availabilities[best], len(merged)
		if continues := n > 0 && merged[n-1].Status == status && merged[n-1].To.Equal(from.at); !continues {
			merged = append(merged, cluster.Period{From: from.at, Status: status})
		}

		p := &merged[len(merged)-1]
		p.To = to.at
		if from.delta > 0 && from.rank == best {
			p.First = cmp.Or(p.First, *from.leadership)
		}
		if to.delta < 0 && to.rank == best {
			p.Last = cmp.Or(*to.leadership, p.Last)
		}
	}
	return merged
}
