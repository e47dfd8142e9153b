package fleet

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

const (
	// causeWindow is how far back we look for the cause of slowness. Once there is enough data, the actual
	// window is between one and about two times this long. A window of several minutes would average out
	// short bursts.
	causeWindow = 20 * time.Second
	// causeRetention is how long the cause of slowness is still shown after the cluster recovers. Old
	// samples can stay in the latency percentiles for this long, and keep the cluster degraded.
	causeRetention = 2 * readingWindow
	// outageAftermath is how long an outage can still affect the measurements after its end. etcd lets a request
	// wait for seven seconds, and the members that return need a moment to catch up.
	outageAftermath = 10 * time.Second
	// maxCauseProbes limits the probe results kept per member and probe type. Every scrape adds a
	// result.
	maxCauseProbes = 128
	// maxRecentReads is the number of successful reads used to decide whether a member is still slow.
	maxRecentReads = 60
)

// causeTracker collects the evidence that package cause uses to explain a slow cluster. It sends no
// requests.
type causeTracker struct {
	mu       sync.Mutex // guards the fields below
	byMember map[cluster.ID]*memberActivity
	last     *cause.Verdict // nil if the cluster has not been slow

	lastEvidence cause.Evidence // what last rests on, while a restart can still change it
	leaders      succession
	quorumLostAt time.Time // the start of the last round without a quorum

	inOutage         bool      // the last round showed an outage
	outageEndedAt    time.Time // the end of the first round after the last outage
	lastCoversOutage bool      // the period that last examined includes an outage
}

// memberActivity holds one member's recent load and probe results.
type memberActivity struct {
	// The "base" snapshot marks the start of the measurement window. When the "next" snapshot is causeWindow
	// old, it becomes the new base.
	base, next counterSnapshot
	restarts   restartHistory

	serializable, linearizable []probeResult // results in the current window, oldest first
	probeReads                 float64       // total reads that we have sent since monitoring began
	readSeconds                []float64     // latencies of the last successful linearizable reads, regardless of age

	measured cause.Member // the result of the last call to measure
}

// counterSnapshot holds a member's counters at one point in time. The digest is empty if the
// member's metrics were not read.
type counterSnapshot struct {
	at         time.Time
	digest     cluster.Digest
	probeReads float64 // total reads that we have sent to the member
}

type probeResult struct {
	ended    time.Time
	took     time.Duration
	timedOut bool
}

// activityOf returns the activity of a member. The caller must hold mu.
func (c *causeTracker) activityOf(id cluster.ID) *memberActivity {
	if c.byMember == nil {
		c.byMember = map[cluster.ID]*memberActivity{}
	}
	if c.byMember[id] == nil {
		c.byMember[id] = &memberActivity{}
	}
	return c.byMember[id]
}

// reset forgets the members' measurements.
func (c *causeTracker) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byMember = nil
}

// recordProbe records a read that was answered or timed out.
func (c *causeTracker) recordProbe(id cluster.ID, op string, r probeResult) {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.activityOf(id)

	appendResult := func(results []probeResult) []probeResult {
		return append(slices.Delete(results, 0, max(len(results)+1-maxCauseProbes, 0)), r)
	}
	switch op {
	case observe.OpReadSerializable:
		a.serializable, a.probeReads = appendResult(a.serializable), a.probeReads+1
	case observe.OpReadLinearizable:
		a.linearizable, a.probeReads = appendResult(a.linearizable), a.probeReads+1
		if !r.timedOut {
			a.readSeconds = append(a.readSeconds[max(len(a.readSeconds)+1-maxRecentReads, 0):], r.took.Seconds())
		}
	}
}

// lastReads summarises each member's last successful linearizable reads. The summary is empty for a
// member whose reads are currently failing.
func (c *causeTracker) lastReads(v *View) map[cluster.ID]cluster.Latency {
	c.mu.Lock()
	defer c.mu.Unlock()
	reads := make(map[cluster.ID]cluster.Latency, len(c.byMember))
	for id, a := range c.byMember {
		var readSeconds []float64
		if !v.isFailing(id, observe.OpReadLinearizable) {
			readSeconds = slices.Clone(a.readSeconds)
		}
		reads[id] = cluster.LatencyOf(readSeconds)
	}
	return reads
}

// measure updates every member's load and probe latency. A member's measurement window ends when
// its metrics were last fetched. If they were not fetched after cutoff, the window ends now.
func (c *causeTracker) measure(members map[cluster.ID]string, digests map[cluster.ID]cluster.Digest, cutoff, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.byMember, func(id cluster.ID, _ *memberActivity) bool { return members[id] == "" })

	for id := range members {
		a, end := c.activityOf(id), counterSnapshot{at: now}
		if d := digests[id]; d.At.After(cutoff) {
			end = counterSnapshot{at: d.At, digest: cause.KeepLoadMetrics(d), probeReads: a.probeReads}
		}
		a.measure(end)
	}
	for _, a := range c.byMember { // This compares the members, so all of them must have been measured.
		a.measured.Rolling = c.isRolling(&a.restarts, now)
	}
}

// measure computes the member's load and probe latency between a.base and the end snapshot. Probes that
// finished after that snapshot are left for the next call. If we counted them now, we would see slow probes
// without the slow disk syncs behind them, and would wrongly blame CPU starvation.
func (a *memberActivity) measure(end counterSnapshot) {
	hasDigest, hadDigest := !end.digest.At.IsZero(), !a.base.digest.At.IsZero()
	restarted := a.restarts.record(a.next.digest, end.digest)
	switch {
	case restarted, a.base.at.IsZero(), hasDigest && (!hadDigest || a.next.digest.At.IsZero()):
		a.base, a.next = end, end
	case hadDigest && !hasDigest && end.at.Sub(a.next.at) < 3*causeWindow:
		// Keep the window open, so that the next digest covers the time in which the member was
		// unresponsive.
	case end.at.Sub(a.next.at) >= causeWindow:
		a.base, a.next = a.next, end
	}

	a.measured = cause.Member{
		Restarted:    a.restarts.noticedSince(a.base.at),
		Restarts:     countWithin(a.restarts.noticed, time.Hour, end.at),
		Serializable: summarizeProbes(&a.serializable, a.base.at, end.at),
		Linearizable: summarizeProbes(&a.linearizable, a.base.at, end.at),
	}
	if hasDigest && end.at.After(a.base.at) {
		a.measured.Load = cluster.Known(cause.LoadBetween(a.base.digest, end.digest, end.probeReads-a.base.probeReads))
	}
}

// summarizeProbes describes the probes that ended in a period, and drops earlier ones.
func summarizeProbes(results *[]probeResult, from, to time.Time) cause.Probes {
	*results = slices.DeleteFunc(*results, func(r probeResult) bool { return r.ended.Before(from) })

	var latencies []time.Duration
	timedOut := 0
	for _, r := range *results {
		switch {
		case r.ended.After(to):
		case r.timedOut:
			timedOut++
		default:
			latencies = append(latencies, r.took)
		}
	}
	return cause.ProbesOf(latencies, timedOut)
}

// explain returns the cause of current or recent slowness, or nil if the cluster has not been slow.
// All other fields of the view must already be set. The election argument is true if there was an
// election within the window.
func (c *causeTracker) explain(v *View, election bool, now time.Time) *cause.Verdict {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last != nil && now.Sub(c.last.At) > causeRetention {
		c.last = nil
	}

	c.leaders.record(&v.Verdict)
	c.reconsiderAfterRestarts(&v.Verdict)

	e := c.evidence(v, election)
	if verdict, isSlow := cause.Judge(e, now); isSlow && !c.lastCauseLingers(verdict, election) {
		c.last, c.lastEvidence = &verdict, e
		c.lastCoversOutage = c.coversOutage(&v.Availability, now)
	}

	// An outage accounts for the elections and the waiting reads around it, and its events already report it. A cause
	// that was measured is kept, because it may have caused the outage.
	dueToPastOutage := c.last != nil && !c.last.Named() && c.lastCoversOutage && !showsOutage(&v.Verdict)
	if c.last != nil && !dueToPastOutage {
		return c.last
	}

	// The health checks look back several minutes, so they can report slowness even if no single
	// causeWindow was slow.
	reason, found := v.Health.CallsForCause()
	if !found && dueToPastOutage {
		return nil
	}
	if !found {
		return explainLastStall(v)
	}
	for j := range e.Members {
		if load, known := e.Members[j].Load.Get(); known {
			disk := v.Disks[v.Verdict.Members[j].ID]
			load.FsyncP99, load.FsyncFloor = disk.WALFsync, disk.WALFsyncFloor
			e.Members[j].Load = cluster.Known(load)
		}
	}
	return new(cause.Explain(e, reason.Text, now))
}

// showsOutage reports whether a round found no quorum, or a voting member that is down.
func showsOutage(v *cluster.Verdict) bool {
	isMissingVoter := func(m cluster.Member) bool { return !m.Learner && cluster.IsFalse(m.Up) }
	return v.Availability().LacksQuorum() || slices.ContainsFunc(v.Members, isMissingVoter)
}

// coversOutage reports whether an outage can have affected the current measurements. The caller must hold mu.
func (c *causeTracker) coversOutage(totals *cluster.Totals, now time.Time) bool {
	ended := c.outageEndedAt
	for i, status := range cluster.Availabilities {
		if status.LacksQuorum() { // Only the timeline knows of an outage that began and ended within one round.
			ended = laterOf(ended, totals[i].Last)
		}
	}

	settled := ended.Add(outageAftermath)
	if c.inOutage || now.Sub(settled) < causeWindow {
		return true
	}

	for _, a := range c.byMember {
		if !a.base.at.IsZero() && a.base.at.Before(settled) {
			return true
		}
	}
	return false
}

// lastCauseLingers reports whether a recently identified cause should be kept instead of the next verdict,
// because the cluster can still look slow just after the cause has gone. The caller must hold mu.
func (c *causeTracker) lastCauseLingers(next cause.Verdict, election bool) bool {
	if c.last == nil || !c.last.Named() || next.At.Sub(c.last.At) >= 2*causeWindow {
		return false
	}

	// A restart must hide neither a later election nor the fault that led to it.
	if c.last.Findings[0].Kind == cause.Restart {
		return !next.Named() && !election
	}
	return !hasMeasuredCause(&next)
}

// explainLastStall finds a member that still has a stall finding and explains its last stall. It
// returns nil if there is no such member.
func explainLastStall(v *View) *cause.Verdict {
	for _, f := range v.Health.Findings {
		for m := range v.Verdict.EachMember {
			if m.Label == f.Member && (f.ID == check.MemberStalled || f.ID == check.MemberStallsRepeatedly) {
				return new(cause.ExplainStall(m.Label, v.Stalls[m.ID].Last, f.Text))
			}
		}
	}
	return nil
}

// evidence combines the latest measurements with the verdict. Members are in the same order as in
// the verdict. The caller must hold mu.
func (c *causeTracker) evidence(v *View, election bool) cause.Evidence {
	e := cause.Evidence{Election: election, OneVoter: v.Verdict.Voters == cluster.Known(1), Limits: cause.Limits{
		Read: check.Limit(v.Thresholds, config.ThresholdMaxLatency), FsyncP99: check.Limit(v.Thresholds, config.ThresholdWALFsyncWarning),
	}}

	for m := range v.Verdict.EachMember {
		var member cause.Member
		if a := c.byMember[m.ID]; a != nil {
			member = a.measured
		}

		member.Label, member.Leader, member.Learner = m.Label, m.ID == v.Verdict.Leader.Leader, m.Learner
		member.Down, member.Unstarted = cluster.IsFalse(m.Up) || !m.Started, !m.Started
		member.Isolated = cluster.IsTrue(m.Partition) && cluster.IsFalse(m.HasLeader)
		member.FormerLeader = c.leaders.recentlyLed(m.ID, v.Verdict.Start)
		e.Members = append(e.Members, member)
	}
	return e
}
