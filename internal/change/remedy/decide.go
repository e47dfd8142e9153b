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
	// Record contains the cluster's recent remedies and the holders of its lock.
	Record Record
	Settings

	retry blocker // delays the retry after this process failed to start a remedy
}

// Settings holds the remediation settings, which apply to all clusters.
type Settings struct {
	config.Remediation

	Defragment config.Defragment // limits that apply to every defragmentation
	Interval   time.Duration     // time between two rounds of decisions
	File       string            // path of the configuration file, used in suggested commands
}

// Proposal is what a policy would do to a cluster now.
type Proposal struct {
	Cluster string
	Policy  config.Policy
	Since   time.Time // when the problem began
	Figures []Figure  // the values that satisfy the conditions
	Plan    ops.Plan
	Command string // the equivalent ctl command line
	// New is true for the first proposal for this problem, and again for the first proposal that is not
	// blocked. It is set by a Tracker.
	New bool
	// Held lists the reasons why the remedy must not run automatically now. It is empty if nothing blocks the remedy.
	Held []string
	// Until is when the last reason in Held expires. It is zero if Held is empty, or if one of the reasons
	// does not expire on its own.
	Until time.Time
	// Unchecked lists the guards that could not be checked, each with its reason.
	Unchecked []string
	// Failure is why the policy's last remedy failed. It is "" if that remedy did not fail or the failure is
	// not relevant any more. It is set by a Tracker.
	Failure string

	operation ops.Operation
}

// Decide returns what the policy would do. It returns false if the conditions do not hold, if they have not
// held for long enough, or if there is nothing to do.
func Decide(c Case) (Proposal, bool) {
	if c.Since.IsZero() || c.Now.Sub(c.Since) < c.Policy.When.For {
		return Proposal{}, false
	}
	figures, holds := evaluate(&c.View, c.Policy)
	if !cluster.IsTrue(holds) {
		return Proposal{}, false
	}

	f := factsOf(&c.View, c.Now)
	action := actions[c.Policy.Action]
	member := detectors[c.Policy.Trigger](&c.View, &f)
	operation := action.operation(c.Defragment, member)
	plan := operation.Plan(f)
	if len(plan.Steps) == 0 && len(plan.Refusals) == 0 {
		return Proposal{}, false
	}
	if len(plan.Refusals) > 0 {
		plan.Steps = plan.Steps[:0] // Planning stopped at the refusal, so the steps are incomplete.
	}

	p := Proposal{
		Cluster: c.View.Verdict.Cluster, Policy: c.Policy, Since: c.Since, Figures: figures, Plan: plan,
		Command: action.command(&c, member), Unchecked: uncheckedGuards(&c), operation: operation,
	}
	p.setBlockers(slices.Concat(safetyBlockers(&c, &f, action, plan), scheduleBlockers(&c)), c.Now)
	return p, true
}

// setBlockers sets p.Held and p.Until from the blockers.
func (p *Proposal) setBlockers(blockers []blocker, now time.Time) {
	var longest time.Duration
	for _, o := range blockers {
		p.Held = append(p.Held, o.why)
		longest = max(longest, o.until.Sub(now))
	}
	if len(blockers) == 0 || slices.ContainsFunc(blockers, func(o blocker) bool { return o.until.IsZero() }) {
		return
	}

	// If the blockers expire outside the policy's hours, wait until those hours begin again.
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
