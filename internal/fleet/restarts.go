package fleet

// This file tracks the members' restarts, to find crash loops and to attribute an election to a restart.

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// restartHistory holds the recent restarts of one member.
type restartHistory struct {
	// These fields describe the last metrics, however old, so that a restart is also noticed after a long outage.
	readAt time.Time
	cpu    float64

	stoppedAfter time.Time   // when the previous process was last seen
	noticed      []time.Time // the latest restarts, oldest first
}

// record reports whether the digest comes from a new process. baseline is an earlier digest, and may be empty.
func (h *restartHistory) record(baseline, d cluster.Digest) bool {
	if !d.At.After(h.readAt) {
		return false
	}

	cpu := d.Value(cluster.DigestCPU).Or(h.cpu)
	restarted := cpu < h.cpu || cause.Restarted(baseline, d)
	if restarted {
		h.stoppedAfter = h.readAt
		h.noticed = append(h.noticed[max(len(h.noticed)+1-cause.CrashLoopRestarts, 0):], d.At)
	}

	h.noticed = slices.DeleteFunc(h.noticed, func(at time.Time) bool { return d.At.Sub(at) > time.Hour })
	h.readAt, h.cpu = d.At, cpu
	return restarted
}

// noticedSince reports whether a restart was noticed at or after the given time.
func (h *restartHistory) noticedSince(t time.Time) bool {
	return len(h.noticed) > 0 && !h.noticed[len(h.noticed)-1].Before(t)
}

// addCrashLoops returns the health with a finding for each member that keeps restarting.
func (c *causeTracker) addCrashLoops(h check.Health, v *cluster.Verdict, now time.Time) check.Health {
	c.mu.Lock()
	defer c.mu.Unlock()

	restarts := map[string][]time.Time{}
	for i := range v.Members {
		if a := c.byMember[v.Members[i].ID]; a != nil && len(a.restarts.noticed) > 0 {
			restarts[v.Members[i].Label] = a.restarts.noticed
		}
	}

	if found := check.RestartFindings(restarts, now); len(found) > 0 {
		return h.With(found...)
	}
	return h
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
			m.Down, m.Restarted, m.Restarts = false, true, len(a.restarts.noticed)
			c.last = new(cause.Explain(c.lastEvidence, c.last.Symptom, c.last.At))
		}
	}
}

// hasMeasuredCause reports whether the verdict names a cause other than a restart.
func hasMeasuredCause(v *cause.Verdict) bool { return v.Named() && v.Findings[0].Kind != cause.Restart }
