package fleet

// This file tracks the members' restarts, to find crash loops and to attribute an election to a restart.

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// restartHistory holds the recent restarts of one member.
type restartHistory struct {
	// These fields describe the last metrics, however old, so that a restart is also noticed after a long outage.
	readAt time.Time
	cpu    float64

	started     cluster.Opt[float64] // the start time of the current process
	startedSeen time.Time            // when we first saw that process

	stoppedAfter time.Time   // when the previous process was last seen
	noticed      []time.Time // the latest restarts, oldest first

	isDown  bool
	outages []time.Time // when the latest outages began, oldest first, except those that the process survived

	// These fields describe the last round in which the member was up and the cluster had a leader.
	term   uint64
	upAt   time.Time
	cutOff bool // there has since been a round in which no member responded
}

// maxRestartTimes is how many restarts and outages are kept of a member. It is far more than rolling restarts cause.
const maxRestartTimes = 16

// withLatest appends a time, and drops the oldest if there are too many.
func withLatest(times []time.Time, at time.Time) []time.Time {
	return append(times[max(len(times)+1-maxRestartTimes, 0):], at)
}

// countWithin counts the times in the period that ends now.
func countWithin(times []time.Time, period time.Duration, now time.Time) int {
	return lists.Count(times, func(at time.Time) bool { return now.Sub(at) <= period })
}

// record reports whether the digest comes from a new process. baseline is an earlier digest, and may be empty.
func (h *restartHistory) record(baseline, d cluster.Digest) bool {
	if !d.At.After(h.readAt) {
		return false
	}

	cpu := d.Value(cluster.DigestCPU).Or(h.cpu)
	restarted := cpu < h.cpu || cause.Restarted(baseline, d) || h.startedLater(d)
	if restarted {
		h.stoppedAfter = h.readAt
		h.noticed = withLatest(h.noticed, d.At)
	}

	started := d.Value(cluster.DigestStartTime)
	if started.OK && h.started.OK && !restarted {
		h.outages = slices.DeleteFunc(h.outages, func(at time.Time) bool { return !at.Before(h.startedSeen) && at.Before(d.At) })
	} else {
		h.startedSeen = d.At
	}
	h.started = started

	h.readAt, h.cpu = d.At, cpu
	return restarted
}

// startedLater reports whether the digest's process started after we last saw the previous one. In a crash loop, its
// counters need not be lower. A clock that is set moves the start time too, but rarely by that much.
func (h *restartHistory) startedLater(d cluster.Digest) bool {
	previous, known := h.started.Get()
	later := d.Value(cluster.DigestStartTime).Or(previous) - previous
	return known && later > max(h.readAt.Sub(h.startedSeen).Seconds(), cluster.StartTimeJitter)
}

// noticedSince reports whether a restart was noticed at or after the given time.
func (h *restartHistory) noticedSince(t time.Time) bool {
	return len(h.noticed) > 0 && !h.noticed[len(h.noticed)-1].Before(t)
}

// recordOutages notes the members that have gone down since the previous round, and when an outage has ended.
func (c *causeTracker) recordOutages(v *cluster.Verdict) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if cluster.IsFalse(v.HasQuorum) {
		c.quorumLostAt = v.Start
	}

	wasInOutage := c.inOutage
	c.inOutage = showsOutage(v)
	if wasInOutage && !c.inOutage {
		c.outageEndedAt = v.Start.Add(v.Took)
	}

	for m := range v.EachMember {
		up, known := m.Up.Get()
		if !known {
			continue
		}

		h := &c.activityOf(m.ID).restarts
		if !up && !h.isDown {
			h.outages = withLatest(h.outages, v.Start)
		}
		h.isDown, h.cutOff = !up, h.cutOff || !v.Up
		if up && v.Leader.Leader != 0 {
			h.recordTerm(m.ID, v)
		}
	}
}

// recordTerm drops the latest outages if the term has not changed, and the member either leads or was silent together
// with all the others. A leader cannot restart without an election, so only our own connection was lost.
func (h *restartHistory) recordTerm(id cluster.ID, v *cluster.Verdict) {
	if v.Leader.Term == h.term && (v.Leader.Leader == id || h.cutOff) {
		h.outages = slices.DeleteFunc(h.outages, h.upAt.Before)
	}
	h.term, h.upAt, h.cutOff = v.Leader.Term, v.Start, false
}

// restarts counts the restarts of the last hour, for the members that have had any.
func (c *causeTracker) restarts(now time.Time) map[cluster.ID]check.Restarts {
	c.mu.Lock()
	defer c.mu.Unlock()

	all := map[cluster.ID]check.Restarts{}
	for id, a := range c.byMember {
		r := check.Restarts{
			InMetrics: countWithin(a.restarts.noticed, time.Hour, now),
			Outages:   countWithin(a.restarts.outages, time.Hour, now),
			Rolling:   c.isRolling(&a.restarts, now),
		}
		if r != (check.Restarts{}) {
			all[id] = r
		}
	}
	return all
}

// isRolling reports whether a member has restarted as often as in a crash loop, but in rolling restarts: all members
// have taken turns, and the cluster has kept its quorum. Members can also crash in turn, and etcd does not tell a stop
// from a crash, so this excuses no further restart. The alerts about restarts have the same conditions. The caller
// must hold mu.
func (c *causeTracker) isRolling(h *restartHistory, now time.Time) bool {
	const (
		minMembers = 3 // With fewer, each restart is an outage.
		// turnsPeriod is longer than the hour, which may begin in the middle of a rolling restart.
		turnsPeriod = 2 * time.Hour
	)

	hasLostQuorum := now.Sub(c.quorumLostAt) <= time.Hour
	if h.count(time.Hour, now) != cause.CrashLoopRestarts || len(c.byMember) < minMembers || hasLostQuorum {
		return false
	}

	for _, other := range c.byMember {
		if h.count(turnsPeriod, now) > other.restarts.count(turnsPeriod, now)+1 {
			return false
		}
	}
	return true
}

// count returns how often the member has restarted in the period that ends now. Either sign can miss a restart.
func (h *restartHistory) count(period time.Duration, now time.Time) int {
	return max(countWithin(h.noticed, period, now), countWithin(h.outages, period, now))
}

// succession remembers which member was the leader before the last election.
type succession struct {
	current cluster.Claim
	former  cluster.ID
	since   time.Time // the start of the first round that saw the current leader
}

func (s *succession) record(v *cluster.Verdict) {
	changed := v.Leader.Leader != s.current.Leader || v.Leader.Term != s.current.Term
	if changed && v.Leader.Leader != 0 && v.Start.After(s.since) {
		*s = succession{current: v.Leader, former: s.current.Leader, since: v.Start}
	}
}

// recentlyLed reports whether the member led until an election that can still show in the measurements.
func (s *succession) recentlyLed(id cluster.ID, now time.Time) bool {
	return id == s.former && now.Sub(s.since) < 3*causeWindow
}

// reconsiderAfterRestarts revises the last verdict if a member turns out to have been restarting at the time,
// or if its restart was the beginning of a crash loop. Either can take minutes to show. The caller must hold mu.
func (c *causeTracker) reconsiderAfterRestarts(v *cluster.Verdict) {
	if c.last == nil || hasMeasuredCause(c.last) {
		c.lastEvidence = cause.Evidence{}
		return
	}

	for id, a := range c.byMember {
		i := slices.IndexFunc(c.lastEvidence.Members, func(m cause.Member) bool { return m.Label == v.LabelOf(id) })
		if i < 0 || !a.restarts.noticedSince(c.last.At) {
			continue
		}

		m := &c.lastEvidence.Members[i]
		if m.Restarted || a.restarts.stoppedAfter.Before(c.last.At) {
			m.Down, m.Restarted = false, true
			m.Restarts, m.Rolling = a.measured.Restarts, a.measured.Rolling
			c.last = new(cause.Explain(c.lastEvidence, c.last.Symptom, c.last.At))
		}
	}
}

// hasMeasuredCause reports whether the verdict names a cause other than a restart.
func hasMeasuredCause(v *cause.Verdict) bool { return v.Named() && v.Findings[0].Kind != cause.Restart }
