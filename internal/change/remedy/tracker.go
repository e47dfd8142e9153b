package remedy

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

const (
	// maxGap is how long it may be unknown whether the conditions of a policy hold, without their
	// duration beginning anew. A round in which a member answers too late has no figures of it.
	maxGap = time.Minute
)

// Tracker follows the problems of one cluster over time. It makes no requests and has no clock.
// The zero value is ready to use.
type Tracker struct {
	policies map[string]*policyState // by name
}

// policyState is what a Tracker remembers of a policy.
type policyState struct {
	policy      config.Policy
	first, last time.Time // when its conditions were first and last seen to hold; zero if they do not
	proposed    bool      // there was a proposal since first
	unblocked   bool      // there was a proposal that nothing blocked

	retry    blocker // after an attempt that could not begin
	failures failures
}

// Report is the state of remediation on one cluster.
type Report struct {
	Cluster   string
	Policies  []config.Policy // those that apply
	Proposals []Proposal
	// Failures has the last remedy of each policy if that has failed, until it no longer matters.
	Failures []Outcome
	// Outcomes are the last remedies of all processes, oldest first.
	Outcomes []Outcome
	// LeftBehind has the locks whose operations have probably crashed.
	LeftBehind []ops.Holder
	Unlock     string // the command that releases them
	Record     Record
}

// Due returns the proposal to carry out now, if there is one.
func (r *Report) Due() (Proposal, bool) {
	for _, p := range r.Proposals {
		if p.Policy.Mode == config.Act && len(p.Held) == 0 {
			return p, true
		}
	}
	return Proposal{}, false
}

// Next returns what the policies would do to the cluster in its next View.
func (t *Tracker) Next(view *fleet.View, record Record, s Settings, now time.Time) Report {
	r := Report{Cluster: view.Verdict.Cluster, Policies: s.For(view.Verdict.Cluster, view.Labels), Outcomes: record.outcomes(), Record: record}
	for _, holder := range record.Holders {
		if !record.Busy && leftBehind(holder, now) {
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
		p.observe(policy, holds, now, max(maxGap, 2*s.Interval))
		failure, failed := p.failures.next(&r, policy.Name, holds, now)
		if failed {
			r.Failures = append(r.Failures, failure)
		}

		proposal, ok := Decide(Case{View: *view, Policy: policy, Since: p.first, Now: now, Record: record, Settings: s, retry: p.retry})
		if ok {
			proposal.New, proposal.Failure = p.propose(len(proposal.Held) == 0), failure.Failure
			r.Proposals = append(r.Proposals, proposal)
		}
	}
	t.policies = current
	return r
}

// observe updates for how long the conditions have held. One measurement against them ends that,
// and so do other conditions after a reload, and a clock that was set back.
func (p *policyState) observe(policy config.Policy, holds cluster.Opt[bool], now time.Time, gap time.Duration) {
	same := policy.Trigger == p.policy.Trigger && slices.Equal(policy.When.All, p.policy.When.All)
	interrupted := now.Before(p.last) || now.Sub(p.last) > gap
	if !same || interrupted || cluster.IsFalse(holds) {
		p.first, p.last, p.proposed, p.unblocked = time.Time{}, time.Time{}, false, false
	}
	p.policy = policy

	if cluster.IsTrue(holds) {
		if p.first.IsZero() {
			p.first = now
		}
		p.last = now
	}
}

// propose notes a proposal. It reports whether that is the first one for the problem, or the first
// that nothing blocks.
func (p *policyState) propose(unblocked bool) (isNew bool) {
	isNew = !p.proposed || unblocked && !p.unblocked
	p.proposed, p.unblocked = true, p.unblocked || unblocked
	return isNew
}

// Fail notes that an attempt of this process has failed, because it may have been unable to record
// that in the cluster.
func (t *Tracker) Fail(a ops.Attempt) {
	if p := t.policies[a.Policy]; p != nil {
		p.failures.unrecorded = Outcome{a, Failed}
	}
}

// Postpone holds a policy back after an attempt that could not begin, and so has no pause after it.
func (t *Tracker) Postpone(policy, why string, until time.Time) {
	if p := t.policies[policy]; p != nil {
		p.retry = blocker{why: "the last attempt could not start and will be retried at " + timestamp(until) + ": " + why, until: until}
	}
}

// active reports whether the conditions of a policy that may act hold.
func (t *Tracker) active() bool {
	for _, p := range t.policies {
		if p.policy.Acts() && !p.first.IsZero() {
			return true
		}
	}
	return false
}
