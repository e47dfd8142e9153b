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
	// causePeriod is the least period that is searched for a cause, once there is enough data. The
	// longest is about twice that. Over minutes, a burst would vanish in the averages.
	causePeriod = 20 * time.Second
	// causeKept is how long a cause is shown after the cluster has recovered. Percentiles keep it
	// degraded for as long.
	causeKept = 2 * readingWindow
	// maxCauseProbes bounds the probes of one kind that are kept of a member. Every scrape adds one.
	maxCauseProbes = 128
	// keptAnswers is how many answered reads show whether a member is still slow.
	keptAnswers = 60
)

// causes gathers the evidence from which package cause explains a slow cluster. It makes no requests.
type causes struct {
	mu       sync.Mutex // guards the fields below
	byMember map[cluster.ID]*activity
	last     *cause.Verdict // nil if the cluster has not been slow
}

// activity is what one member did recently.
type activity struct {
	// The period begins at base. next replaces it when that is causePeriod old.
	base, next counters
	restarted  time.Time // when a restart was last noticed

	serializable, linearizable []probeResult // since base, oldest first
	ownRanges                  float64       // all of them, since monitoring began
	answers                    []float64     // how many seconds the last answered linearizable reads took, however old

	measured cause.Member // only its load and probes
}

// counters are those of a member at one time. The digest is empty if they were not read.
type counters struct {
	at        time.Time
	digest    cluster.Digest
	ownRanges float64 // the reads that we have sent to it
}

type probeResult struct {
	ended    time.Time
	took     time.Duration
	timedOut bool
}

// of returns the activity of a member. The caller holds mu.
func (c *causes) of(id cluster.ID) *activity {
	if c.byMember == nil {
		c.byMember = map[cluster.ID]*activity{}
	}
	if c.byMember[id] == nil {
		c.byMember[id] = &activity{}
	}
	return c.byMember[id]
}

// probed records a read that was answered or timed out.
func (c *causes) probed(id cluster.ID, op string, r probeResult) {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.of(id)

	keep := func(results []probeResult) []probeResult {
		return append(slices.Delete(results, 0, max(len(results)+1-maxCauseProbes, 0)), r)
	}
	switch op {
	case observe.OpReadSerializable:
		a.serializable, a.ownRanges = keep(a.serializable), a.ownRanges+1
	case observe.OpReadLinearizable:
		a.linearizable, a.ownRanges = keep(a.linearizable), a.ownRanges+1
		if !r.timedOut {
			a.answers = append(a.answers[max(len(a.answers)+1-keptAnswers, 0):], r.took.Seconds())
		}
	}
}

// lastReads summarizes the last linearizable reads that each member answered, unless they are failing now.
func (c *causes) lastReads(v *View) map[cluster.ID]cluster.Latency {
	c.mu.Lock()
	defer c.mu.Unlock()
	reads := make(map[cluster.ID]cluster.Latency, len(c.byMember))
	for id, a := range c.byMember {
		var answers []float64
		if !v.failsNow(id, observe.OpReadLinearizable) {
			answers = slices.Clone(a.answers)
		}
		reads[id] = cluster.LatencyOf(answers)
	}
	return reads
}

// measure ends the period of each member at its newest digest, or now if it has none since recent.
func (c *causes) measure(members map[cluster.ID]string, digests map[cluster.ID]cluster.Digest, recent, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.byMember, func(id cluster.ID, _ *activity) bool { return members[id] == "" })

	for id := range members {
		a, end := c.of(id), counters{at: now}
		if d := digests[id]; d.At.After(recent) {
			end = counters{at: d.At, digest: cause.Counters(d), ownRanges: a.ownRanges}
		}
		a.measure(end)
	}
}

// measure compares the counters with those at the beginning of the period. Later probes are left for
// the next time: without the syncs that they waited for, they would look like a lack of CPU time.
func (a *activity) measure(end counters) {
	read, readBefore := !end.digest.At.IsZero(), !a.base.digest.At.IsZero()
	switch {
	case read && readBefore && cause.Restarted(a.next.digest, end.digest):
		a.base, a.next, a.restarted = end, end, end.at
	case a.base.at.IsZero(), read && (!readBefore || a.next.digest.At.IsZero()):
		a.base, a.next = end, end
	case readBefore && !read && end.at.Sub(a.next.at) < 3*causePeriod:
		// The period goes on, so that the next digest shows what the member did while it was silent.
	case end.at.Sub(a.next.at) >= causePeriod:
		a.base, a.next = a.next, end
	}

	a.measured = cause.Member{
		Restarted:    !a.restarted.IsZero() && !a.restarted.Before(a.base.at),
		Serializable: summarizeProbes(&a.serializable, a.base.at, end.at),
		Linearizable: summarizeProbes(&a.linearizable, a.base.at, end.at),
	}
	if read && end.at.After(a.base.at) {
		a.measured.Load = cluster.Known(cause.LoadBetween(a.base.digest, end.digest, end.ownRanges-a.base.ownRanges))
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

// explain returns why the cluster is slow, or was in the last minutes; nil if it was not. The view
// must be complete otherwise. election says whether there was one in the period.
func (c *causes) explain(v *View, election bool, now time.Time) *cause.Verdict {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last != nil && now.Sub(c.last.At) > causeKept {
		c.last = nil
	}

	e := c.evidence(v, election)
	if verdict, slow := cause.Judge(e, now); slow {
		// When a cause has ended, its consequences remain for a while, and explain nothing by themselves.
		aftermath := c.last != nil && c.last.Named() && !verdict.Named() && now.Sub(c.last.At) < 2*causePeriod
		if !aftermath {
			c.last = &verdict
		}
	}
	if c.last != nil {
		return c.last
	}

	// Health is judged over minutes, so it may be poor although no period was.
	reason, found := v.Health.CallsForCause()
	if !found {
		return oldStall(v)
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

// oldStall explains the last stall of a member that is still degraded by its stalls; nil if none is.
func oldStall(v *View) *cause.Verdict {
	for _, r := range v.Health.Findings {
		for i := range v.Verdict.Members {
			m := &v.Verdict.Members[i]
			if m.Label == r.Member && (r.ID == check.MemberStalled || r.ID == check.MemberStallsRepeatedly) {
				return new(cause.OfStall(m.Label, v.Stalls[m.ID].Last, r.Text))
			}
		}
	}
	return nil
}

// evidence combines the last measurements with the verdict, in the order of its members. The caller holds mu.
func (c *causes) evidence(v *View, election bool) cause.Evidence {
	e := cause.Evidence{Election: election, Limits: cause.Limits{
		Read: check.Limit(v.Thresholds, config.ThresholdMaxLatency), FsyncP99: check.Limit(v.Thresholds, config.ThresholdWALFsyncWarning),
	}}

	for i := range v.Verdict.Members {
		m := &v.Verdict.Members[i]
		var member cause.Member
		if a := c.byMember[m.ID]; a != nil {
			member = a.measured
		}

		member.Label, member.Leader, member.Learner = m.Label, m.ID == v.Verdict.Leader.Leader, m.Learner
		member.Down, member.Unstarted = cluster.IsFalse(m.Up) || !m.Started, !m.Started
		member.Isolated = cluster.IsTrue(m.Partition) && cluster.IsFalse(m.HasLeader)
		e.Members = append(e.Members, member)
	}
	return e
}
