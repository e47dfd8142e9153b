package remedy

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// remedyRun tracks a remedy that this process carries out, from the decision until it finishes.
type remedyRun struct {
	state       *clusterState
	proposal    Proposal
	requestedBy string
	approved    bool // requestedBy is a user, not the policy
	claimedAt   time.Time
	jobID       string // the job ID, once started; guarded by Controller.mu

	// The job's goroutine owns the fields below.
	confirmed     bool               // the decision was confirmed under the cluster's lock
	before, after map[string]float64 // the cluster's measurements before and after the remedy; see measure
}

// Errors returned by Approve.
var (
	ErrNotProposed = errors.New("the policy currently proposes no remedy for this cluster")
	ErrOnlyPlans   = errors.New("the policy is only allowed to plan remedies, not to run them: " +
		"run the proposed command yourself, or change the policy's mode in the remediation configuration")
	errBusy = errors.New("a remedy is already running on this cluster")
)

// declinedError means that a remedy is currently unnecessary or not allowed. Nothing was changed.
type declinedError struct{ error }

// retryPause is the delay after an attempt that could not start. Without it, a persistent error would make
// the Controller take the cluster's lock in every round.
const retryPause = time.Minute

// Approve starts the remedy that a policy proposes, on behalf of a user. It first repeats the decision with a
// fresh observation of the cluster, to avoid starting a job that cannot run.
func (ctrl *Controller) Approve(ctx context.Context, name, policy, by string) (ops.Job, error) {
	p, proposed := lists.Find(ctrl.Report(name).Proposals, func(p Proposal) bool { return p.Policy.Name == policy })
	if !proposed {
		return ops.Job{}, ErrNotProposed
	}
	if !p.Policy.Acts() {
		return ops.Job{}, ErrOnlyPlans
	}

	login, hasLogin := ctrl.logins()[name]
	ctrl.mu.Lock()
	c := ctrl.clusters[name]
	ctrl.mu.Unlock()
	if !hasLogin || c == nil {
		return ops.Job{}, ops.ErrNoOperations
	}

	r := &remedyRun{proposal: p, requestedBy: by, approved: true}
	if _, err := ctrl.confirm(ctx, &p, ctrl.readRecord(ctx, login, c)); err != nil {
		ctrl.publish(r.refusalEvent(err, time.Now()))
		return ops.Job{}, fmt.Errorf("the remedy cannot run now: %w", err)
	}

	ctrl.mu.Lock()
	if c.running != nil {
		ctrl.mu.Unlock()
		return ops.Job{}, errBusy
	}
	c.claim(r)
	ctrl.mu.Unlock()
	return ctrl.start(context.WithoutCancel(ctx), login, r)
}

// claim records r as the cluster's running remedy. The caller must hold Controller.mu.
func (c *clusterState) claim(r *remedyRun) {
	r.state, r.claimedAt = c, time.Now()
	c.running = r
}

// start plans the remedy, using the cluster's operations credentials, and starts its job.
func (ctrl *Controller) start(ctx context.Context, login config.Cluster, r *remedyRun) (ops.Job, error) {
	o := ops.Remedy{
		Operation: r.proposal.operation, Policy: r.proposal.Policy.Name, By: r.requestedBy,
		Wanted: func(ctx context.Context, past []ops.Attempt) error {
			view, err := ctrl.confirm(ctx, &r.proposal, Record{Attempts: past, Read: true})
			r.confirmed, r.before = err == nil, measure(&view)
			if r.confirmed { // Of several exporters that try the same remedy, only one gets this far.
				ctrl.publish(r.startEvent(time.Now()))
			}
			return err
		},
		Helped: func(ctx context.Context) (err error) {
			r.after, err = ctrl.verifyRemedy(ctx, &r.proposal)
			return err
		},
	}

	job, err := ctrl.Jobs.Plan(ctx, login, r.requestedBy, o)
	if err == nil {
		job, err = ctrl.Jobs.StartThen(login, job.ID, r.requestedBy, func(err error) { ctrl.finish(ctx, login, r, err) })
	}
	if err != nil {
		ctrl.finish(ctx, login, r, err)
		return job, err
	}

	ctrl.mu.Lock()
	r.jobID = job.ID
	ctrl.mu.Unlock()
	background.Wake(ctrl.changed) // Let Run cancel the job if a reload disallowed it while it was starting.
	return job, nil
}

// confirm re-evaluates a proposal with the current settings and a fresh View. It returns that View, and an
// error if the remedy must not run.
func (ctrl *Controller) confirm(ctx context.Context, p *Proposal, record Record) (fleet.View, error) {
	view, err := fleet.AwaitView(ctx, ctrl.View, p.Cluster)
	if err != nil {
		return view, err
	}

	ctrl.mu.Lock()
	s := ctrl.settings
	ctrl.mu.Unlock()
	policy, ok := s.actingPolicy(p.Cluster, view.Labels, p.Policy.Name)
	if !ok || policy.Action != p.Policy.Action {
		return view, declinedError{errors.New("the policy was disabled or changed")}
	}

	again, proposed := Decide(Case{View: view, Policy: policy, Since: p.Since, Now: time.Now(), Record: record, Settings: s})
	_, holds := evaluate(&view, policy)
	switch {
	case !holds.OK:
		return view, declinedError{errors.New("the policy's conditions cannot be evaluated at the moment")}
	case !proposed:
		return view, declinedError{errors.New("the problem has already been resolved")}
	case len(again.Held) > 0:
		return view, declinedError{errors.New(strings.Join(again.Held, "; "))}
	}
	return view, nil
}

// actingPolicy returns the named policy and reports whether it is allowed to change the cluster.
func (s *Settings) actingPolicy(cluster string, labels map[string]string, name string) (config.Policy, bool) {
	p, exists := lists.Find(s.For(cluster, labels), func(p config.Policy) bool { return p.Name == name })
	return p, exists && p.Acts()
}

// verifyRemedy measures the cluster after a remedy. It returns the figures, and an error unless the problem is
// known to be gone.
func (ctrl *Controller) verifyRemedy(ctx context.Context, p *Proposal) (map[string]float64, error) {
	view, err := fleet.AwaitView(context.WithoutCancel(ctx), ctrl.View, p.Cluster)
	if err != nil {
		return nil, err
	}
	return measure(&view), checkResolved(&view, p.Policy)
}

// checkResolved returns an error unless the problem that the policy addresses is known to be gone.
func checkResolved(view *fleet.View, p config.Policy) error {
	after, holds := evaluate(view, p)

	// The summary of the health may be about backups, whose messages not every reader of this error may see.
	switch {
	case cluster.IsFalse(view.Verdict.HasQuorum):
		return errors.New("the problem remains after all steps have run: the cluster has no quorum")
	case cluster.IsTrue(holds):
		return fmt.Errorf("the problem remains after all steps have run: %v", after)
	case !view.Verdict.HasQuorum.OK:
		return fmt.Errorf("it is unknown whether the steps helped, because the quorum is unknown (%s)", view.Verdict.QuorumUnknown)
	case !holds.OK:
		return fmt.Errorf("it is unknown whether the steps helped: %v", after)
	}
	return nil
}

// finish records and publishes the outcome of a remedy, and allows the next remedy to start.
func (ctrl *Controller) finish(ctx context.Context, login config.Cluster, r *remedyRun, err error) {
	if r.confirmed && r.after == nil {
		if view, err := fleet.AwaitView(ctx, ctrl.View, login.Name); err == nil { // On error, r.after stays nil.
			r.after = measure(&view)
		}
	}
	ctrl.readRecord(ctx, login, r.state) // The next decision must take this remedy into account.

	now := time.Now()
	ctrl.mu.Lock()
	report := r.recordResult(err, now, ctrl.settings.Interval)
	ctrl.mu.Unlock()
	background.Wake(ctrl.changed)

	if !report {
		ctrl.Logger.Info("remedy not started", "cluster", login.Name, "policy", r.proposal.Policy.Name, "reason", err)
		if r.approved { // A policy tries again by itself, and would repeat the event each time.
			ctrl.publish(r.refusalEvent(err, now))
		}
		return
	}
	event, change := r.outcome(ops.FailureMessage(err), now)
	ctrl.Audit(change)
	ctrl.publish(event)
}

// recordResult updates the tracker and the counters when a remedy ends, and reports whether there is an outcome
// to publish. The caller must hold Controller.mu.
func (r *remedyRun) recordResult(err error, now time.Time, interval time.Duration) (report bool) {
	c, policy := r.state, r.proposal.Policy.Name
	c.running = nil
	if err == nil {
		c.counts[ResultKey{policy, Helped}]++
		return true
	}

	failure := ops.FailureMessage(err)
	_, locked := errors.AsType[ops.Locked](err)
	_, refused := errors.AsType[ops.Refused](err)
	_, unwanted := errors.AsType[declinedError](err)
	stopping := errors.Is(err, context.Canceled) || errors.Is(err, ops.ErrStopping)

	switch {
	case r.confirmed: // The remedy started, so the cooldown delays a retry if the attempt was recorded.
		if !c.record.hasAttemptSince(policy, r.claimedAt) {
			c.tracker.Postpone(policy, failure, now.Add(retryPause))
		}
	case locked || unwanted || stopping:
		// If two processes take the lock at the same moment, both back off. A random delay keeps them from
		// retrying at the same time.
		c.tracker.Postpone(policy, failure, now.Add(rand.N(max(interval, time.Second))))
		return false
	case refused:
		c.tracker.Postpone(policy, failure, now.Add(retryPause))
		return false
	default:
		c.tracker.Postpone(policy, failure, now.Add(retryPause))
	}

	c.tracker.Fail(ops.Attempt{Policy: policy, Begun: r.claimedAt, Ended: now, Failure: failure, By: r.requestedBy})
	if !r.confirmed && r.proposal.Failure == failure {
		return false // The same failure was already reported, and nothing was changed.
	}
	c.counts[ResultKey{policy, Failed}]++
	return true
}

// cancelDisallowed cancels the running remedies whose policies are not allowed to act any more. Each remedy
// finishes its current step first.
func (ctrl *Controller) cancelDisallowed(s Settings) {
	logins := ctrl.logins()
	ctrl.mu.Lock()
	defer ctrl.mu.Unlock()

	for name, c := range ctrl.clusters {
		if c.running == nil || c.running.jobID == "" {
			continue
		}
		login, hasLogin := logins[name]
		if _, acts := s.actingPolicy(name, login.Labels, c.running.proposal.Policy.Name); !hasLogin || !acts {
			ctrl.Jobs.Cancel(c.running.jobID)
		}
	}
}
