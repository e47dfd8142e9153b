package remedy

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/store"
)

// place is a policy on a cluster.
type place struct{ cluster, policy string }

// attempt is the last remedy of a policy on a cluster that this process has tried.
type attempt struct {
	next    time.Time // not again before
	running bool
	job     string // its ID, as soon as there is a plan
	failure string // "" if it helped, or if it was not necessary
}

// Errors of Approve.
var (
	ErrNotProposed = errors.New("the policy proposes nothing for this cluster now")
	ErrOnlyPlans   = errors.New("the policy may only plan: use its command, or change its mode (remediation)")
	errBusy        = errors.New("a remedy for this cluster is running")
)

// needless is the error if a remedy is not necessary or not possible now. Nothing was changed.
type needless struct{ error }

// Approve carries out what a policy proposes, on behalf of a user.
func (w *Watcher) Approve(ctx context.Context, cluster, policy, by string) (ops.Job, error) {
	for _, p := range w.Proposals(cluster) {
		switch {
		case p.Policy.Name != policy:
			continue
		case !p.Policy.Acts():
			return ops.Job{}, ErrOnlyPlans
		case len(p.Held) > 0:
			return ops.Job{}, errors.New("not now: " + strings.Join(p.Held, "; "))
		}
		return w.begin(ctx, &p, by)
	}
	return ops.Job{}, ErrNotProposed
}

// begin plans the remedy with the login for operations, and starts it.
func (w *Watcher) begin(ctx context.Context, p *Proposal, by string) (ops.Job, error) {
	at := place{p.Cluster, p.Policy.Name}
	w.mu.Lock()
	for other, a := range w.attempts {
		if other.cluster == p.Cluster && a.running {
			w.mu.Unlock()
			return ops.Job{}, errBusy
		}
	}
	w.attempts[at] = attempt{running: true, failure: w.attempts[at].failure}
	pause := w.settings.Cooldown
	w.mu.Unlock()
	var after []Figure
	o := ops.Remedy{
		Operation: p.operation, Policy: p.Policy.Name, Pause: pause, PerDay: p.Policy.PerDay,
		Wanted: func(ctx context.Context) error { return w.wanted(ctx, p) },
		Helped: func(ctx context.Context) (err error) {
			after, err = w.helped(ctx, p)
			return err
		},
	}
	job, err := w.start(ctx, p, by, o, func(err error) { w.ended(p, by, after, err) })
	if err != nil {
		w.ended(p, by, nil, err)
		return job, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if a := w.attempts[at]; a.running {
		a.job = job.ID
		w.attempts[at] = a
	}
	return job, nil
}

func (w *Watcher) start(ctx context.Context, p *Proposal, by string, o ops.Operation, then func(error)) (ops.Job, error) {
	for _, c := range w.Clusters() {
		if c.Name != p.Cluster {
			continue
		}
		job, err := w.Jobs.Plan(ctx, c, by, o)
		if err != nil {
			return job, err
		}
		return w.Jobs.StartThen(c, job.ID, by, then)
	}
	return ops.Job{}, fleet.ErrUnknownCluster
}

// wanted decides again, under the lock: the cluster, the settings and the time may have changed.
func (w *Watcher) wanted(ctx context.Context, p *Proposal) error {
	view, err := fleet.AwaitView(ctx, w.View, p.Cluster)
	if err != nil {
		return err
	}
	w.mu.Lock()
	s := w.settings
	w.mu.Unlock()
	if !s.mayAct(place{p.Cluster, p.Policy.Name}, view.Labels) {
		return needless{errors.New("the policy was switched off")}
	}
	now, there := Decide(Case{View: view, Policy: p.Policy, Since: p.Since, Now: time.Now(), Settings: s})
	switch {
	case !there:
		return needless{errors.New("the problem is over")}
	case len(now.Held) > 0:
		return needless{errors.New(strings.Join(now.Held, "; "))}
	}
	return nil
}

// mayAct reports whether the policy may still change the cluster.
func (s *Settings) mayAct(at place, labels map[string]string) bool {
	for _, now := range s.For(at.cluster, labels) {
		if now.Name == at.policy {
			return now.Acts()
		}
	}
	return false
}

// helped returns the figures afterwards, and an error if the problem is still there.
func (w *Watcher) helped(ctx context.Context, p *Proposal) ([]Figure, error) {
	view, err := fleet.AwaitView(context.WithoutCancel(ctx), w.View, p.Cluster)
	if err != nil {
		return nil, err
	}
	return resolved(&view, p.Policy)
}

// resolved returns the figures of a policy, and an error unless its problem is known to be gone.
func resolved(view *fleet.View, p config.Policy) ([]Figure, error) {
	after, there := evaluate(view, p)
	switch {
	case cluster.IsTrue(there) || cluster.IsFalse(view.Verdict.HasQuorum):
		return after, fmt.Errorf("the problem remains after all steps: %s", view.Health.Summary())
	case !view.Verdict.HasQuorum.OK:
		return after, fmt.Errorf("it is unknown whether the steps helped: %s", view.Health.Summary())
	case !there.OK:
		return after, fmt.Errorf("it is unknown whether the steps helped: %v", after)
	}
	return after, nil
}

// abandoned is the age from which a lock is reported as possibly left behind.
const abandoned = 15 * time.Minute

// idle reports whether nothing was changed for a good reason: another process takes care of
// the cluster, or it is not the time.
func idle(err error) bool {
	if locked, ok := errors.AsType[ops.Locked](err); ok {
		return time.Since(locked.Holder.Since) < abandoned
	}
	if exhausted, ok := errors.AsType[ops.Exhausted](err); ok {
		return !exhausted.Stopped
	}
	_, refused := errors.AsType[ops.Refused](err)
	_, over := errors.AsType[needless](err)
	return refused || over
}

// ended records how the remedy ended, and reports it if anything was tried.
func (w *Watcher) ended(p *Proposal, by string, after []Figure, err error) {
	_, locked := errors.AsType[ops.Locked](err)
	_, exhausted := errors.AsType[ops.Exhausted](err)
	at, now := place{p.Cluster, p.Policy.Name}, time.Now()
	w.mu.Lock()
	before := w.attempts[at].failure
	a := attempt{next: now.Add(w.settings.Cooldown)}
	switch {
	case err == nil:
	case idle(err):
		a.failure = before
		if locked { // two processes that take the lock at the same moment both withdraw
			a.next = now.Add(time.Duration((1 + 10*rand.Float64()) * float64(w.settings.Interval)))
		}
	case errors.Is(err, context.Canceled):
		a.failure = "it was stopped; completed steps were not undone"
	default:
		a.failure = err.Error()
	}
	w.attempts[at] = a
	w.mu.Unlock()
	if err != nil && (idle(err) || (locked || exhausted) && a.failure == before) {
		w.Logger.Info("remedy not begun", "cluster", p.Cluster, "policy", p.Policy.Name, "reason", err)
		return
	}
	e := store.Event{
		Time: now.UTC(), Type: store.RemedySucceeded, Severity: store.Info, Cluster: p.Cluster,
		Message: "Policy " + p.Policy.Name + " has helped: " + strings.ReplaceAll(p.Policy.Action, "_", " "),
		Data:    map[string]any{"policy": p.Policy.Name, "action": p.Policy.Action, "by": by, "before": values(p.Figures), "after": values(after)},
	}
	c := store.Change{Time: e.Time, User: by, Way: "remediation", Action: p.Policy.Action, Cluster: p.Cluster, Outcome: store.Done}
	if err != nil {
		e.Type, e.Severity, e.Message = store.RemedyFailed, store.Warning, "Policy "+p.Policy.Name+" has failed: "+a.failure
		e.Data["command"] = p.Command // completes the rest
		c.Outcome, c.Reason = store.Failed, a.failure
	}
	w.Events.Add(e)
	w.Audit(c)
}

func values(list []Figure) map[string]float64 {
	m := map[string]float64{}
	for _, f := range list {
		if value, known := f.Value.Get(); known {
			m[f.Figure] = value
		}
	}
	return m
}

// stop ends the running remedies whose policies may no longer act, after their current steps.
func (w *Watcher) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for at, a := range w.attempts {
		if !a.running || a.job == "" {
			continue
		}
		for _, c := range w.Clusters() {
			if c.Name == at.cluster && !w.settings.mayAct(at, c.Labels) {
				w.Jobs.Cancel(a.job)
			}
		}
	}
}
