package remedy

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

const (
	// maxUnknownPeriod is how long a policy's conditions may be unknown and still count as holding continuously. Short
	// gaps are normal, because a member that responds too late has no measurements in that round.
	maxUnknownPeriod = time.Minute
)

// Tracker tracks the problems of one cluster over time. It makes no requests and never reads the clock. The
// zero value is ready to use.
type Tracker struct {
	policies map[string]*policyState // by name
}

// policyState is a Tracker's state for one policy.
type policyState struct {
	policy                  config.Policy
	firstHeldAt, lastHeldAt time.Time // when its conditions were first and last seen to hold; zero if they do not
	proposed                bool      // a proposal has been made for the current problem
	proposedUnblocked       bool      // an unblocked proposal has been made for the current problem

	retry    blocker // delays the retry after an attempt that could not start
	failures failureTracker
}

// Report is the state of remediation on one cluster.
type Report struct {
	Cluster   string
	Policies  []config.Policy // the policies that apply to the cluster
	Proposals []Proposal
	// Failures lists each policy's last remedy if it failed and the failure is still relevant.
	Failures []Outcome
	// Outcomes lists the recent remedies run by any process, oldest first.
	Outcomes []Outcome
	// LeftBehind lists the locks whose operations have probably crashed.
	LeftBehind []ops.Holder
	Unlock     string // the command that releases the stale locks
	Record     Record
}

// Due returns the proposal to carry out now, if there is one.
func (r *Report) Due() (Proposal, bool) {
	return lists.Find(r.Proposals, func(p Proposal) bool { return p.Policy.Mode == config.Act && len(p.Held) == 0 })
}

// Next updates the Tracker with the cluster's latest View and returns what the policies would do.
func (t *Tracker) Next(view *fleet.View, record Record, s Settings, now time.Time) Report {
	r := Report{Cluster: view.Verdict.Cluster, Policies: s.For(view.Verdict.Cluster, view.Labels), Outcomes: record.outcomes(), Record: record}
	for _, holder := range record.Holders {
		if !record.Busy && holder.IsStale(now) {
			r.LeftBehind, r.Unlock = append(r.LeftBehind, holder), s.unlockCommand(r.Cluster)
		}
	}

	current := map[string]*policyState{}
	for _, policy := range r.Policies {
		p := t.policies[policy.Name]
		if p == nil {
			p = &policyState{}
		}
		current[policy.Name] = p

		_, holds := evaluate(view, policy)
		p.observe(policy, holds, now, max(maxUnknownPeriod, 2*s.Interval))
		failure, failed := p.failures.failureToReport(&r, policy.Name, holds, now)
		if failed {
			r.Failures = append(r.Failures, failure)
		}

		proposal, ok := Decide(Case{View: *view, Policy: policy, Since: p.firstHeldAt, Now: now, Record: record, Settings: s, retry: p.retry})
		if ok {
			proposal.New, proposal.Failure = p.propose(len(proposal.Held) == 0), failure.Failure
			r.Proposals = append(r.Proposals, proposal)
		}
	}
	t.policies = current
	return r
}

// observe tracks how long the policy's conditions have held. That period is reset if the conditions are false
// even once, if they have not been seen to hold for longer than gap, if a reload changes them, or if the
// clock is set back.
func (p *policyState) observe(policy config.Policy, holds cluster.Opt[bool], now time.Time, gap time.Duration) {
	same := policy.Trigger == p.policy.Trigger && slices.Equal(policy.When.All, p.policy.When.All)
	interrupted := now.Before(p.lastHeldAt) || now.Sub(p.lastHeldAt) > gap
	if !same || interrupted || cluster.IsFalse(holds) {
		p.firstHeldAt, p.lastHeldAt, p.proposed, p.proposedUnblocked = time.Time{}, time.Time{}, false, false
	}
	p.policy = policy

	if cluster.IsTrue(holds) {
		if p.firstHeldAt.IsZero() {
			p.firstHeldAt = now
		}
		p.lastHeldAt = now
	}
}

// propose records a proposal. It reports whether this is the first proposal for the problem, or the first one
// that is not blocked.
func (p *policyState) propose(unblocked bool) (isNew bool) {
	isNew = !p.proposed || unblocked && !p.proposedUnblocked
	p.proposed, p.proposedUnblocked = true, p.proposedUnblocked || unblocked
	return isNew
}

// Fail remembers a failed attempt by this process, in case the failure could not be recorded in the cluster.
func (t *Tracker) Fail(a ops.Attempt) {
	if p := t.policies[a.Policy]; p != nil {
		p.failures.unrecorded = Outcome{a, Failed}
	}
}

// Postpone blocks a policy until the given time. It is used after an attempt that could not start, because no
// cooldown follows such an attempt.
func (t *Tracker) Postpone(policy, why string, until time.Time) {
	if p := t.policies[policy]; p != nil {
		p.retry = blocker{why: "the last attempt could not start and will be retried at " + timestamp(until) + ": " + why, until: until}
	}
}

// hasActiveProblem reports whether the conditions currently hold for any policy that is allowed to act.
func (t *Tracker) hasActiveProblem() bool {
	for _, p := range t.policies {
		if p.policy.Acts() && !p.firstHeldAt.IsZero() {
			return true
		}
	}
	return false
}
