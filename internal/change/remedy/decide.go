package remedy

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// Case is everything that a decision is based on.
type Case struct {
	View   fleet.View
	Policy config.Policy
	// Since is when the conditions of the policy began to hold without interruption.
	Since time.Time
	Now   time.Time
	// Record is the last remedies and the lock of the cluster.
	Record Record
	Settings

	retry blocker // after an attempt of this process that could not begin
}

// Settings apply to all clusters.
type Settings struct {
	config.Remediation

	Defragment config.Defragment // limits of every defragmentation
	Interval   time.Duration     // between two decisions about the clusters
	File       string            // the configuration file, for commands
}

// Proposal is what a policy would do to a cluster now.
type Proposal struct {
	Cluster string
	Policy  config.Policy
	Since   time.Time // when the problem began
	Figures []Figure  // the values that fulfil the conditions
	Plan    ops.Plan
	Command string // the command of ctl that does the same
	// New is true for the first proposal for this problem, and for the first one that nothing
	// blocks. A Tracker sets it.
	New bool
	// Held lists why it must not be done by itself now. If it is empty, nothing blocks it.
	Held []string
	// Until is when the last of those reasons ends. It is zero if there is none, and if time
	// alone does not end all of them.
	Until time.Time
	// Unchecked lists the guards that could not be checked, each with its reason.
	Unchecked []string
	// Failure is why the last remedy of the policy has failed, as long as that matters; "" if
	// it has not. A Tracker sets it.
	Failure string

	operation ops.Operation
}

// Decide returns what the policy would do. It returns false if the conditions do not hold,
// or not for long enough, and if there is nothing to do.
func Decide(c Case) (Proposal, bool) {
	if c.Since.IsZero() || c.Now.Sub(c.Since) < c.Policy.When.For {
		return Proposal{}, false
	}
	figures, holds := Conditions(&c.View, c.Policy)
	if !holds {
		return Proposal{}, false
	}

	f := factsOf(&c.View, c.Now)
	action := actions[c.Policy.Action]
	member := problems[c.Policy.Trigger](&c.View, &f)
	operation := action.operation(c.Defragment, member)
	plan := operation.Plan(f)
	if len(plan.Steps) == 0 && len(plan.Refusals) == 0 {
		return Proposal{}, false
	}
	if len(plan.Refusals) > 0 {
		plan.Steps = plan.Steps[:0] // planning ended there
	}

	p := Proposal{
		Cluster: c.View.Verdict.Cluster, Policy: c.Policy, Since: c.Since, Figures: figures, Plan: plan,
		Command: action.command(&c, member), Unchecked: unchecked(&c), operation: operation,
	}
	p.holdBack(slices.Concat(guards(&c, &f, action, plan), limits(&c)), c.Now)
	return p, true
}

// holdBack sets Held and Until.
func (p *Proposal) holdBack(blockers []blocker, now time.Time) {
	var longest time.Duration
	for _, o := range blockers {
		p.Held = append(p.Held, o.why)
		longest = max(longest, o.until.Sub(now))
	}
	if len(blockers) == 0 || slices.ContainsFunc(blockers, func(o blocker) bool { return o.until.IsZero() }) {
		return
	}

	// The hours of the policy may be over by then.
	p.Until = now.Add(longest)
	if hours := p.Policy.Hours; !hours.Contains(p.Until) {
		p.Until = hours.Next(p.Until)
	}
}

// factsOf returns the facts from which operations are planned.
func factsOf(view *fleet.View, now time.Time) ops.Facts {
	f := ops.Facts{Verdict: view.Verdict, Now: now, Digests: map[cluster.ID]cluster.Digest{}, Quotas: view.Quotas}
	f.Findings = view.Mark.At(now).Findings

	for _, d := range view.Digests {
		for i := range f.Members {
			if f.Members[i].Label == d.Member && !d.At.IsZero() {
				f.Digests[f.Members[i].ID] = d.Digest
			}
		}
	}
	return f
}
