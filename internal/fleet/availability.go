package fleet

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	// probeSlack is how late a probe's confirmation may be before a round looks for the reason.
	probeSlack = 500 * time.Millisecond
	// lookDuration is how long such a round runs before its responses are judged. It is just enough to prove a lost
	// quorum, so that a short outage is proved before it ends.
	lookDuration = cluster.MinReadWait + 500*time.Millisecond
	// minLookInterval limits the rounds that a flapping member causes.
	minLookInterval = time.Second
	// outagePause is the time between such rounds during an outage.
	outagePause = time.Second
	// lastRoundTimeout is how long a process that is stopping waits for its last round.
	lastRoundTimeout = 500 * time.Millisecond
)

// availabilityTracker keeps a cluster's timeline.
type availabilityTracker struct {
	id   string        // tells its stored periods from those of other processes
	wake chan struct{} // signalled when a round should look at the cluster now

	mu        sync.Mutex // guards the fields below
	timeline  cluster.Timeline
	lastProbe time.Time // when a probe last confirmed the quorum
}

// recordProbe takes note of a member's probe.
func (a *availabilityTracker) recordProbe(r observe.ProbeResult) {
	if r.Op == observe.OpReadLinearizable && r.Failure == "" {
		a.mu.Lock()
		a.timeline.Confirm(r.Ended.Add(-r.Took), r.Ended)
		a.lastProbe = r.Ended
		a.mu.Unlock()
	}
	if r.Turned {
		background.Wake(a.wake)
	}
}

// inherit continues the timeline of a monitor that a reload replaces. a must not be in use yet.
func (a *availabilityTracker) inherit(old *availabilityTracker) {
	old.mu.Lock()
	defer old.mu.Unlock()
	a.id, a.timeline = old.id, old.timeline.Clone()
}

func (a *availabilityTracker) totals() cluster.Totals {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.timeline.Totals()
}

func (a *availabilityTracker) state() (current cluster.Period, lastProbe time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.timeline.Current(), a.lastProbe
}

// expectRead takes note that a probe is on its way to a member.
func (a *availabilityTracker) expectRead(sent time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.timeline.Expect(sent)
}

// recordAvailability adds a round to the timeline, and stores the result. The caller must hold recordMu.
func (m *monitor) recordAvailability(v *cluster.Verdict) cluster.Progress {
	a := &m.availability
	before, _ := a.state()
	wasWatching := m.wasWatching(before.To, v.Moment())

	a.mu.Lock()
	progress := a.timeline.Record(v, wasWatching)
	a.mu.Unlock()

	for _, p := range progress.Changed {
		m.keepPeriod(p)
	}
	return progress
}

// keepPeriod stores a period, or its new end. The caller must hold recordMu.
func (m *monitor) keepPeriod(p cluster.Period) {
	if m.opts.Keeper == nil || !p.To.After(p.From) {
		return
	}
	if r, err := store.PeriodRecord(fmt.Sprint(m.availability.id, "-", p.From.UnixNano()), m.name, p); err == nil { // cannot fail
		m.opts.Keeper.Keep(r)
	}
}

// finishRecord stores what has happened since the last round. It is called when the process stops.
func (m *monitor) finishRecord(ctx context.Context) {
	r := m.observeRound(ctx)

	m.recordMu.Lock()
	defer m.recordMu.Unlock()

	// The members that have not responded yet had too little time, so this round can only confirm the quorum.
	if ctx.Err() != nil && cluster.IsTrue(r.Verdict.HasQuorum) {
		m.recordUnfinished(withoutSilentMembers(r))
	}
	m.flushJournal()

	a, now := &m.availability, time.Now()
	if current, _ := a.state(); m.wasWatching(current.To, now) {
		a.mu.Lock()
		last := a.timeline.Finish(now)
		a.mu.Unlock()
		m.keepPeriod(last)
	}
}

// withoutSilentMembers returns a round that was cut short, with the members whose status is still due as unknown.
func withoutSilentMembers(r observe.Round) observe.Round {
	v := &r.Verdict
	v.Members = slices.Clone(v.Members)
	for m := range v.EachMember {
		if isBlocked(m) {
			m.Up, m.Failure = cluster.Opt[bool]{}, nil
		}
	}
	v.Failed = slices.DeleteFunc(slices.Clone(v.Failed), func(f cluster.EndpointFailure) bool { return f.Failure.Unanswered() })
	return r
}

// recordUnfinished adds a round that is still running to the timeline and the journal. The caller must hold recordMu.
func (m *monitor) recordUnfinished(r observe.Round) {
	if !m.recall.covers(&r.Verdict) {
		return
	}

	// A member that has failed since it returned its status looks cut off, until the round asks it once more.
	v := r.Verdict
	v.Members = slices.Clone(v.Members)
	for member := range v.EachMember {
		member.Partition = cluster.Opt[bool]{}
	}
	m.addToJournal(queuedRound{verdict: v, answers: r.Answers, progress: m.recordAvailability(&v), unfinished: true})
}

// wasWatching reports whether an outage between two rounds would have been noticed. That is not so if this process
// was paused, or if its rounds were stuck.
func (m *monitor) wasWatching(from, to time.Time) bool {
	_, schedule := m.settings()
	longestGap := min(schedule.HealthInterval, 2*schedule.MetricsInterval) + 2*roundTimeout
	gap := to.Round(0).Sub(from) // by the wall clock, because the other one stops while a machine is suspended
	return gap <= longestGap && m.pauses.Overlapping(from, to) < lookDuration
}

// watchAvailability adds rounds to the scheduled ones until ctx ends, so that outages and events are dated to the
// second. It adds none while all is well: only if the probes' results change or fail to come, and during an outage.
func (m *monitor) watchAvailability(ctx context.Context, probes observe.ProbeOptions) {
	var silentSince time.Time // the last confirmation before the silence that has already caused a round
	for {
		current, lastProbe := m.availability.state()
		wait := probes.SampleInterval() + probeSlack
		switch {
		case current.Status.Unavailable():
			wait = outagePause
		case !lastProbe.Equal(silentSince):
			wait -= time.Since(lastProbe)
		}

		select {
		case <-ctx.Done():
			return
		case <-m.availability.wake:
		case <-time.After(wait):
			_, newest := m.availability.state()
			if isSilent := newest.Equal(lastProbe) && !newest.Equal(silentSince); !isSilent && !current.Status.Unavailable() {
				continue
			}
			silentSince = newest
		}

		next := time.Now().Add(minLookInterval)
		m.look(ctx)
		background.Sleep(ctx, time.Until(next))
	}
}

// look starts a round. If it proves a new outage within lookDuration, the timeline gets the responses so far. The
// round goes on, so that slow members have their usual time for everything else.
func (m *monitor) look(ctx context.Context) {
	lookCtx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	if current, _ := m.availability.state(); !current.Status.LacksQuorum() {
		defer time.AfterFunc(lookDuration, cancel).Stop()
	}

	r := m.observeRound(lookCtx)
	if ctx.Err() != nil || lookCtx.Err() == nil || r.Verdict.Availability() != cluster.NoQuorum {
		return
	}

	m.recordMu.Lock()
	defer m.recordMu.Unlock()
	m.recordUnfinished(r)
}

// Periods returns what this process has seen of a cluster's availability, oldest first. They end with the last round,
// or with a gap if the next is overdue or there has been none. The only error is ErrUnknownCluster.
func (f *Fleet) Periods(name string) ([]cluster.Period, error) {
	return withMonitor(f, name, func(m *monitor) []cluster.Period {
		m.availability.mu.Lock()
		periods, end := m.availability.timeline.Periods(), m.availability.timeline.Current().To
		m.availability.mu.Unlock()

		if now := time.Now(); !m.wasWatching(end, now) {
			periods = append(periods, cluster.Period{From: now, To: now, Status: cluster.Unobserved})
		}
		return periods
	})
}
