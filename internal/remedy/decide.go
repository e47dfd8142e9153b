package remedy

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/ops"
)

// Case is everything that a decision is based on.
type Case struct {
	View   fleet.View
	Policy config.Policy
	// Since is when the conditions of the policy began to hold without interruption.
	Since time.Time
	Now   time.Time
	Settings
}

// Settings apply to all clusters.
type Settings struct {
	config.Remediation

	Defragment config.Defragment // limits of every defragmentation
	Interval   time.Duration     // between two looks at the clusters
	File       string            // the configuration file, for commands
}

// Proposal is what a policy would do to a cluster now.
type Proposal struct {
	Cluster string
	Policy  config.Policy
	Since   time.Time // when the problem began
	Figures []Figure  // that led to it
	Plan    ops.Plan
	Command string // that does the same
	// New: it is the first proposal for this problem, or the first against which nothing
	// speaks. A Tracker sets it.
	New bool
	// Held lists why it must not be done by itself now. If it is empty, nothing speaks
	// against it.
	Held []string
	// Failure is why the last attempt of this process has failed; "" if there was none.
	Failure string

	operation ops.Operation
}

// Decide returns what the policy would do. It returns false if the conditions do not hold,
// or not for long enough, and if there is nothing to do.
func Decide(c Case) (Proposal, bool) {
	figures, there := Conditions(&c.View, c.Policy)
	if !there || c.Since.IsZero() || c.Now.Sub(c.Since) < c.Policy.When.For {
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
	return Proposal{
		Cluster: c.View.Verdict.Cluster, Policy: c.Policy, Since: c.Since, Figures: figures, Plan: plan,
		Command: action.command(&c, member), Held: held(&c, &f, action, plan), operation: operation,
	}, true
}

// Conditions reports whether the conditions of a policy hold now, and returns the figures
// that it compares. A figure that is not known fulfils no condition.
func Conditions(view *fleet.View, p config.Policy) ([]Figure, bool) {
	list, there := evaluate(view, p)
	return list, cluster.IsTrue(there)
}

// evaluate is like Conditions, but its result is unknown if it depends on an unknown figure.
func evaluate(view *fleet.View, p config.Policy) ([]Figure, cluster.Opt[bool]) {
	f := factsOf(view, view.Verdict.Start)
	there, complete := problems[p.Trigger](view, &f) != nobody, true
	list := make([]Figure, 0, len(p.When.All))
	for _, c := range p.When.All {
		value, member := figures[c.Figure](view)
		list = append(list, Figure{Comparison: c, Value: value, Member: member})
		if v, known := value.Get(); known {
			there = there && (c.Below && v < c.Limit || !c.Below && v > c.Limit)
		} else {
			complete = false
		}
	}

	if there && !complete {
		return list, cluster.Opt[bool]{}
	}
	return list, cluster.Known(there)
}

// factsOf returns the facts from which operations are planned.
func factsOf(view *fleet.View, now time.Time) ops.Facts {
	f := ops.Facts{Verdict: view.Verdict, Now: now, Digests: map[cluster.ID]cluster.Digest{}, Quotas: view.Quotas}
	for _, d := range view.Digests {
		for i := range f.Members {
			if f.Members[i].Label == d.Member && !d.At.IsZero() {
				f.Digests[f.Members[i].ID] = d.Digest
			}
		}
	}
	return f
}
