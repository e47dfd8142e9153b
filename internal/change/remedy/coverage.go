package remedy

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// Coverage describes how much of the history a Replay was able to test a policy against.
type Coverage struct {
	Policy    config.Policy
	Proposals int
	Tested    time.Duration // 0 if the policy could not be tested at all
	Untested  []Untested
	// Idle is how long the policy's conditions held although its action would have changed nothing.
	Idle time.Duration
}

// Untested is the amount of history against which a policy could not be tested for one reason.
type Untested struct {
	Why    string
	Length time.Duration
}

// coverageTracker accumulates the Coverage of one policy.
type coverageTracker struct {
	Coverage

	// These fields describe the current stretch: a run of points at which the policy's conditions could be evaluated.
	stretchStart, stretchEnd time.Time
	stretchLength            time.Duration
}

// Coverage returns the coverage of each applicable policy over the history replayed so far.
func (r *Replay) Coverage() []Coverage {
	var list []Coverage
	for _, policy := range r.For(r.Now.Verdict.Cluster, r.Now.Labels) {
		c := *r.coverageFor(policy)
		c.Untested = slices.Clone(c.Untested)
		c.endStretch()
		list = append(list, c.Coverage)
	}
	return list
}

func (r *Replay) coverageFor(policy config.Policy) *coverageTracker {
	if r.coverageByTrigger == nil {
		r.coverageByTrigger = map[string]*coverageTracker{}
	}
	if r.coverageByTrigger[policy.Trigger] == nil { // Only one policy applies for each trigger.
		r.coverageByTrigger[policy.Trigger] = &coverageTracker{Policy: policy}
	}
	return r.coverageByTrigger[policy.Trigger]
}

// updateCoverage adds one history point to the coverage of each policy. length is the time that the point represents.
func (r *Replay) updateCoverage(view *fleet.View, report *Report, length time.Duration) {
	at := view.Verdict.Start
	for _, policy := range report.Policies {
		c := r.coverageFor(policy)
		proposal := slices.IndexFunc(report.Proposals, func(p Proposal) bool { return p.Policy.Trigger == policy.Trigger })
		if proposal >= 0 && report.Proposals[proposal].New {
			c.Proposals++
		}

		_, holds := evaluate(view, policy)
		if why := r.whyUntestable(view, policy, holds); why != "" {
			c.skip(why, length)
			continue
		}

		if at.Sub(c.stretchEnd) > r.maxPointGap() {
			c.endStretch()
			c.stretchStart = at
		}
		c.stretchEnd, c.stretchLength = at, c.stretchLength+length

		since := r.tracker.policies[policy.Name].firstHeldAt
		if proposal < 0 && cluster.IsTrue(holds) && at.Sub(since) >= policy.When.For {
			c.Idle += length
		}
	}
}

// endStretch ends the current stretch. The stretch counts as tested only if it was long enough for the policy
// to make a proposal.
func (c *coverageTracker) endStretch() {
	switch {
	case c.stretchLength == 0:
	case c.stretchEnd.Sub(c.stretchStart) >= c.Policy.When.For:
		c.Tested += c.stretchLength
	default:
		c.skip("the history is too short, or has too many gaps, for conditions that must hold for "+config.FormatDuration(c.Policy.When.For), c.stretchLength)
	}
	c.stretchLength = 0
}

func (c *coverageTracker) skip(why string, length time.Duration) {
	if i := slices.IndexFunc(c.Untested, func(u Untested) bool { return u.Why == why }); i >= 0 {
		c.Untested[i].Length += length
		return
	}
	c.Untested = append(c.Untested, Untested{why, length})
}

// whyUntestable returns why a policy's conditions cannot be evaluated at a history point, or "" if they can.
func (r *Replay) whyUntestable(view *fleet.View, p config.Policy, holds cluster.Opt[bool]) string {
	switch {
	case r.Step > p.When.For:
		return fmt.Sprintf("the history has one point every %s, which is too coarse for conditions that must hold for %s",
			config.FormatDuration(r.Step), config.FormatDuration(p.When.For))
	case cluster.IsTrue(holds):
		return ""
	case !view.Verdict.Up:
		return "the cluster was not responding at the time"
	}

	// A View cannot mark alarms, learners or disks as unknown, so missing history would look like the absence
	// of a problem.
	if why := r.whyTriggerUnknown(view, p.Trigger); why != "" {
		return why
	}
	if holds.OK {
		return ""
	}

	figures, _ := evaluate(view, p)
	for _, f := range figures {
		if why := r.whyFigureUnknown(view, f.Comparison); why != "" {
			return why
		}
	}
	return "a member was not responding at the time, or its metrics are missing from the history"
}

// whyTriggerUnknown explains which data the history lacks to detect a trigger's problem, or returns "" if nothing is
// missing.
func (r *Replay) whyTriggerUnknown(view *fleet.View, trigger string) string {
	const noEvents = "the history has no events for that period, so "

	switch {
	case trigger == "nospace" && r.nextEvent == 0:
		return noEvents + "alarms are unknown"
	case trigger == "learner" && r.nextEvent == 0:
		return noEvents + "it is unknown which members were learners"
	case trigger == "learner" && len(r.Now.Verdict.Members) == 0:
		return "the cluster is not responding now, so it is unknown which members are learners"
	case trigger != "slow_leader":
		return ""
	}

	if why := r.whyFsyncUnknown(view); why != "" {
		return why
	}
	if len(view.Disks) == 1 && len(view.Verdict.Members) > 1 {
		return "the history has no WAL fsync durations for the followers"
	}
	return ""
}

// whyFsyncUnknown returns why the leader's WAL fsync duration is unknown, or "" if it is known.
func (r *Replay) whyFsyncUnknown(view *fleet.View) string {
	leader := view.Verdict.Leader.Leader
	switch {
	case len(view.Disks) == 0:
		return "the history has no WAL fsync durations"
	case leader == noMember:
		return "the history has no event that identifies the leader at the time"
	case !view.Disks[leader].WALFsync.OK:
		return "the history has no WAL fsync durations for the leader"
	}
	return ""
}

// whyFigureUnknown returns why the figure in a comparison is unknown even though the members responded, or "" if it
// finds no reason.
func (r *Replay) whyFigureUnknown(view *fleet.View, c config.Comparison) string {
	if !c.IsQuotaFraction() {
		return r.whyFsyncUnknown(view)
	}

	for i := range view.Verdict.Members {
		m := &view.Verdict.Members[i]
		switch quota, known := view.Quotas[m.ID]; {
		case !known && len(r.Now.Verdict.Members) == 0:
			return "the quotas are unknown, because the cluster is not responding now; set db_quota_bytes"
		case !known:
			return "the quota of " + m.Label + " is unknown, because that member does not report it now; set db_quota_bytes"
		case math.IsInf(quota.Bytes, 1):
			return m.Label + " has no quota"
		}
	}
	return ""
}
