package prometheus

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	// periodSteps keeps the responses for a few exporters below maxResponseSize.
	periodSteps   = 2000
	minPeriodStep = 5 * time.Second
	// maxRestartsRead limits the queries of one call to Periods.
	maxRestartsRead = 100
	// maxGapSearch is how far before a span Periods looks for the start of a gap in which the span begins.
	maxGapSearch = 7 * 24 * time.Hour
)

// Periods implements store.Archive. Between two steps, an exporter's counter gives the length of an outage, and its
// gauge gives the end, however long the step is. Two outages in one step become one, of their total length.
func (r *Reader) Periods(ctx context.Context, s store.Span) (periods []cluster.Period, partial bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	server := &compatClient{reader: r}
	periods, restarts, err := r.readPeriods(ctx, server, s)

	reachesBack := slices.ContainsFunc(periods, func(p cluster.Period) bool { return !p.From.After(s.From) })
	if err == nil && !reachesBack {
		var before []cluster.Period
		before, _, err = r.readPeriods(ctx, server, store.Span{Cluster: s.Cluster, From: s.From.Add(-maxGapSearch), To: s.From})
		periods = append(periods, slices.DeleteFunc(before, func(p cluster.Period) bool { return p.To.After(s.From) })...)
	}

	// A step in which an exporter restarted shows only the new process, so read it again, more closely.
	omitted := max(len(restarts)-maxRestartsRead, 0)
	for _, step := range restarts[omitted:] {
		if err == nil {
			var closer []cluster.Period
			closer, _, err = r.readPeriods(ctx, server, step)
			periods = append(periods, closer...)
		}
	}
	return periods, omitted > 0 || server.partialReason != "", err
}

// readPeriods also returns the steps in which an exporter restarted, oldest first, unless they are as short as can be.
func (r *Reader) readPeriods(ctx context.Context, server *compatClient, s store.Span) (periods []cluster.Period, restarts []store.Span, _ error) {
	// The first scrape is only a baseline, and the last one must come after the span.
	step := max((s.To.Sub(s.From) / periodSteps).Round(time.Second), minPeriodStep)
	s.From, s.To = s.From.Add(-step-oneScrapeWindow), s.To.Add(oneScrapeWindow)
	s = s.InWholeSteps(step)

	scrapes := scrapesByExporter{}
	for _, name := range []string{store.SecondsMetric, store.LastMetric, store.TermMetric} {
		query := fmt.Sprintf("last_over_time(%s%s[%s]) > 0", name, r.naming.Selector(s.Cluster), model.Duration(step))
		matrix, err := server.query(ctx, query, s, step)
		if err != nil {
			return nil, nil, err
		}
		scrapes.add(name, matrix)
	}

	restartedAt := map[model.Time]bool{}
	for _, byTime := range scrapes {
		var before cluster.Totals
		for _, at := range slices.Sorted(maps.Keys(byTime)) {
			after := byTime[at]
			start, _ := extent(after.totals)
			readAgain := step > minPeriodStep && start.After(at.Time().Add(-step))
			if readAgain {
				restartedAt[at] = true
			}

			// The term is that at the end of the step. The closer reading has the one just after a restart.
			for _, p := range periodsBetween(before, after.totals, s.From) {
				p.Last.Term = after.term
				if !readAgain {
					p.First.Term = after.term
				}
				periods = append(periods, p)
			}
			if !start.IsZero() {
				before = after.totals
			}
		}
	}

	for _, at := range slices.Sorted(maps.Keys(restartedAt)) {
		restarts = append(restarts, store.Span{Cluster: s.Cluster, From: at.Time().Add(-step), To: at.Time()})
	}
	return periods, restarts, nil
}

// scrape is what an exporter reported at one step.
type scrape struct {
	totals cluster.Totals
	term   uint64 // 0 if it confirmed no leader
}

// scrapesByExporter holds each exporter's scrapes by their step.
type scrapesByExporter map[model.Fingerprint]map[model.Time]*scrape

func (all scrapesByExporter) add(name string, matrix model.Matrix) {
	for _, series := range matrix {
		i := slices.Index(cluster.Availabilities[:], cluster.Availability(series.Metric["status"]))
		if i < 0 && name != store.TermMetric {
			continue
		}

		delete(series.Metric, "status")
		delete(series.Metric, model.MetricNameLabel)
		exporter := series.Metric.Fingerprint()
		if all[exporter] == nil {
			all[exporter] = map[model.Time]*scrape{}
		}

		for _, v := range series.Values {
			if all[exporter][v.Timestamp] == nil {
				all[exporter][v.Timestamp] = &scrape{}
			}

			s, seconds := all[exporter][v.Timestamp], time.Duration(float64(v.Value)*float64(time.Second))
			switch name {
			case store.SecondsMetric:
				s.totals[i].Length = seconds
			case store.LastMetric:
				s.totals[i].Last = time.Unix(0, 0).Add(seconds)
			case store.TermMetric:
				s.term = uint64(v.Value)
			}
		}
	}
}

// extent returns when an exporter's totals begin and end. Each second between these times is in one of them.
func extent(totals cluster.Totals) (start, end time.Time) {
	var length time.Duration
	for _, t := range totals {
		length += t.Length
		if t.Last.After(end) {
			end = t.Last
		}
	}
	return end.Add(-length), end
}

// periodsBetween returns what an exporter saw between two scrapes. If it has restarted, that is all that the second
// one shows, unless it reaches back before the oldest time that was read.
func periodsBetween(before, after cluster.Totals, oldest time.Time) []cluster.Period {
	_, from := extent(before)
	start, to := extent(after)
	if to.IsZero() { // A filter has dropped the gauge.
		return nil
	}
	if restarted := start.After(from.Add(-time.Millisecond)); restarted {
		if start.Before(oldest) {
			return nil
		}
		before, from = cluster.Totals{}, start
	}

	// Lay out what has grown from the newest to the oldest. The time that is left was available.
	var grown []cluster.Period
	for i, status := range cluster.Availabilities {
		if length := after[i].Length - before[i].Length; length > 0 && status != cluster.Available {
			grown = append(grown, cluster.Period{From: after[i].Last.Add(-length), To: after[i].Last, Status: status})
		}
	}
	slices.SortFunc(grown, func(a, b cluster.Period) int { return b.To.Compare(a.To) })

	var periods []cluster.Period
	for _, p := range grown {
		if p.To.After(to) {
			p.From, p.To = to.Add(p.From.Sub(p.To)), to
		}
		periods = append(periods, p, cluster.Period{From: p.To, To: to, Status: cluster.Available})
		to = p.From
	}
	return append(periods, cluster.Period{From: from, To: to, Status: cluster.Available})
}
