package store

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// minRecovery is the shortest available time that separates two outages.
	minRecovery = time.Second
	// maxBlindSpell is the longest time without an observation across which an outage counts as going on. It is
	// enough for a host to reboot.
	maxBlindSpell = 5 * time.Minute
	// minGap is the shortest time without a period that can hide an outage. Probes are no more frequent either.
	minGap = time.Second
)

// Availability sums up a cluster's periods between two times.
type Availability struct {
	From, To                           time.Time // To is no later than the last round
	Available, Unavailable, Unobserved time.Duration
	// Gaps is the part of Unobserved in which no exporter was watching, and an outage cannot be ruled out.
	Gaps    time.Duration
	Outages []Outage  // oldest first
	Since   time.Time // the start of the first period; zero if there is none
}

// Outage is a time in which a cluster was unavailable. It may reach beyond the times that were asked for.
type Outage struct {
	From, To time.Time
	Causes   []cluster.Availability // in the order in which they appeared
	Ongoing  bool
}

// AvailabilityOf sums up the result of EarlierPeriods and the recent periods. Time without a period is unobserved.
func AvailabilityOf(earlier, recent []cluster.Period, from, to time.Time) Availability {
	periods := earlier
	if len(recent) > 0 {
		periods = fillGaps(recent, earlier)
		to = clamp(recent[len(recent)-1].To, from, to)
	}

	a := Availability{From: from, To: to}
	var recovered time.Duration // the available time since the last outage
	for i, p := range periods {
		if i == 0 {
			a.Since = p.From
		}
		switch {
		case p.Status == cluster.Available:
			a.Available += a.overlap(p.From, p.To)
			recovered += p.To.Sub(p.From)
		case p.Status.Unavailable():
			a.Unavailable += a.overlap(p.From, p.To)
			a.addOutage(&p, recovered, len(recent) > 0 && i == len(periods)-1)
			recovered = 0
		}
	}

	a.Unobserved, a.Gaps = max(to.Sub(from)-a.Available-a.Unavailable, 0), a.doubtfulGaps(periods)
	a.Outages = slices.DeleteFunc(a.Outages, func(o Outage) bool { return o.To.Before(from) || o.From.After(to) })
	return a
}

// overlap returns how much of the time between from and to was asked for.
func (a *Availability) overlap(from, to time.Time) time.Duration {
	return max(clamp(to, a.From, a.To).Sub(clamp(from, a.From, a.To)), 0)
}

// addOutage continues the last outage with a period, or begins another.
func (a *Availability) addOutage(p *cluster.Period, recovered time.Duration, ongoing bool) {
	n := len(a.Outages)
	continues := n > 0 && recovered < minRecovery && p.From.Sub(a.Outages[n-1].To) <= maxBlindSpell
	if !continues {
		a.Outages = append(a.Outages, Outage{From: p.From})
	}

	o := &a.Outages[len(a.Outages)-1]
	o.To, o.Ongoing = p.To, ongoing
	if !slices.Contains(o.Causes, p.Status) {
		o.Causes = append(o.Causes, p.Status)
	}
}

// doubtfulGaps returns the length of the gaps that may hide an outage. The sides of a gap are the nearest periods
// that could be judged, because an exporter may need a moment for that after its start.
func (a *Availability) doubtfulGaps(periods []cluster.Period) (total time.Duration) {
	var before *cluster.Period // the last period that could be judged
	var missing time.Duration  // the length of the gaps since then
	for i := range periods {
		p := &periods[i]
		if before != nil && p.From.Round(0).Sub(periods[i-1].To) >= minGap {
			missing += a.overlap(periods[i-1].To, p.From)
		}
		if p.Status == cluster.Unobserved && i < len(periods)-1 {
			continue
		}

		if missing > 0 && mayHideOutage(before, p) {
			total += missing
		}
		before, missing = p, 0
	}
	return total
}

// mayHideOutage judges the gap between two periods. A cluster that has lost its quorum, or was restarted, needs an
// election. Periods that were stored without their leadership cannot show that, so their gaps are left out.
func mayHideOutage(before, after *cluster.Period) bool {
	if before.Last.NotStored || after.First.NotStored {
		return false
	}

	bothAvailable := before.Status == cluster.Available && after.Status == cluster.Available
	last, first := before.Last, after.First
	hasOnlyTerm := last.Cluster == 0 || first.Cluster == 0 // That is all that Prometheus has.
	noElection := last.Term > 0 && last.Term == first.Term && (hasOnlyTerm || last == first)
	return !bothAvailable || !noElection
}

// Ratio returns the available share of the time, if the cluster was down in all gaps that may hide an outage. Other
// unobserved time is left out. The share is unknown if no time remains.
func (a *Availability) Ratio() cluster.Opt[float64] { return a.shareOf(a.Available) }

// BestRatio is like Ratio, but assumes that the cluster was available in those gaps.
func (a *Availability) BestRatio() cluster.Opt[float64] { return a.shareOf(a.Available + a.Gaps) }

func (a *Availability) shareOf(part time.Duration) cluster.Opt[float64] {
	if counted := a.Available + a.Unavailable + a.Gaps; counted > 0 {
		return cluster.Known(float64(part) / float64(counted))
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
