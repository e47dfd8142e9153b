package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// The states of a step, and of a whole operation.
const (
	Done      = "done"
	Needless  = "needless" // there was nothing left to do
	Failed    = "failed"
	Cancelled = "cancelled"
	Running   = "running"
)

// StepResult is the result of a step. Durations are in seconds.
type StepResult struct {
	Step

	State string  `json:"state"`
	Error string  `json:"error,omitempty"`
	Took  float64 `json:"took_seconds"`
	// Warning says what went wrong without making the step fail.
	Warning string `json:"warning,omitempty"`
	// Gained is how much the member's database file has shrunk.
	Gained *int64 `json:"gained_bytes,omitempty"`
	// OwnClients and OtherClients are the longest waits of a linearizable read
	// during the step, through this member and through the others.
	OwnClients   *float64 `json:"own_clients_waited_seconds,omitempty"`
	OtherClients *float64 `json:"other_clients_waited_seconds,omitempty"`
}

// Result is the result of an operation.
type Result struct {
	Operation string       `json:"operation"`
	Cluster   string       `json:"cluster"`
	State     string       `json:"state"` // running, done, failed or cancelled
	Error     string       `json:"error,omitempty"`
	Started   time.Time    `json:"started"`
	Took      float64      `json:"took_seconds"`
	Steps     []StepResult `json:"steps"` // only steps that were started
	Gained    int64        `json:"gained_bytes"`
}

// Timeouts set how long an operation waits for the cluster.
type Timeouts struct {
	Check  time.Duration // until a step is allowed; an election takes seconds
	Settle time.Duration // until the cluster has recovered after a step
	Start  time.Duration // until the operator has started a new member
}

// DefaultTimeouts suit clusters of any size.
var DefaultTimeouts = Timeouts{Check: 30 * time.Second, Settle: 10 * time.Minute, Start: 15 * time.Minute}

// pollInterval is the pause between two checks while waiting for the cluster.
const pollInterval = 200 * time.Millisecond

// Refused is the error if an operation is not safe. Nothing was changed.
type Refused struct{ Plan Plan }

// Error implements error.
func (r Refused) Error() string {
	return cmp.Or(strings.Join(r.Plan.Refusals, "; "), "there is nothing to do")
}

// runner carries out one plan.
type runner struct {
	client     clusterClient
	operation  Operation
	before     Facts // from before the lock, which is the first write
	lock       heldLock
	timeouts   Timeouts
	onProgress func(Result) // called after every change; may be nil
	result     Result
}

// run carries out a plan. It does only the steps in the plan, and each one only
// if it is safe at that moment. It returns an error unless all steps were done.
func (r *runner) run(ctx context.Context, o Operation, p Plan) (Result, error) {
	r.operation = o
	r.result = Result{Operation: p.Operation, Cluster: p.Cluster, State: Running, Started: time.Now().UTC(), Steps: []StepResult{}}
	r.notify()

	var err error
	r.before, err = r.client.observe(ctx)
	if err == nil {
		err = r.runAndVerify(ctx, o, p)
	}

	r.result.Took = time.Since(r.result.Started).Seconds()
	switch {
	case err == nil:
		r.result.State = Done
	case errors.Is(err, context.Canceled):
		r.result.State, r.result.Error = Cancelled, cancellation(err)
	default:
		r.result.State, r.result.Error = Failed, err.Error()
	}
	r.notify()
	return r.result, err
}

// cancellation describes where a cancelled operation has stopped.
func cancellation(err error) string {
	text := "cancelled; completed steps were not undone"
	if at, ok := errors.AsType[haltedError](err); ok {
		text += ". " + at.where
	}
	if kept, ok := errors.AsType[releaseError](err); ok {
		text += "; " + kept.Error()
	}
	return text
}

func (r *runner) notify() {
	if r.onProgress != nil {
		current := r.result
		current.Steps = slices.Clone(current.Steps)
		r.onProgress(current)
	}
}

// runAndVerify carries out the plan under the lock, and then verifies that the cluster is no worse.
func (r *runner) runAndVerify(ctx context.Context, o Operation, p Plan) error {
	err := r.runLocked(ctx, o, p)
	if err != nil {
		err = r.halted(ctx, p, err)
	}

	succeeded := err == nil
	err = r.verify(ctx, r.lock, err)
	if remedy, ok := o.(Remedy); ok && succeeded && err != nil {
		retractErr := remedy.retract(context.WithoutCancel(ctx), r.client, r.result.Started, err)
		return errors.Join(err, retractErr)
	}
	return err
}

// runLocked takes the lock, plans again from new facts, and carries out the plan unless it is now refused.
func (r *runner) runLocked(ctx context.Context, o Operation, p Plan) (err error) {
	r.lock, err = r.client.lock(ctx, o.Name())
	if err != nil {
		return err
	}
	defer func() {
		if _, blocked := errors.AsType[blockedError](err); blocked {
			return // keep the lock as long as the member may not respond
		}
		released := r.lock.release(context.WithoutCancel(ctx))
		err = errors.Join(err, released)
	}()

	f, err := r.client.observe(ctx)
	if err != nil {
		return err
	}
	f.Prefixes = p.Prefixes
	if compares(o) {
		r.client.compare(ctx, &f)
	}
	if now := o.Plan(f); len(now.Refusals) > 0 {
		return Refused{now}
	}

	if remedy, ok := o.(Remedy); ok {
		// Others read the record at once, so it must not say for a while that the remedy has helped.
		return remedy.carryOut(ctx, r.client, func() error { return r.verify(ctx, nil, r.runPlan(ctx, p)) })
	}
	return r.runPlan(ctx, p)
}

// runPlan does the steps of a plan, and disarms an alarm NOSPACE that they have made needless.
func (r *runner) runPlan(ctx context.Context, p Plan) error {
	err := r.runSteps(ctx, p)
	if _, blocked := errors.AsType[blockedError](err); blocked || errors.Is(err, errLockLost) {
		return err
	}

	disarmErr := r.disarmNew(ctx)
	return errors.Join(err, disarmErr)
}

// runSteps does the steps of a plan in their order.
func (r *runner) runSteps(ctx context.Context, p Plan) error {
	var added Step // that of the new member, whose ID the plan cannot know
	for i, s := range p.Steps {
		if i > 0 && p.Steps[i-1].Action == Defrag && s.Action != Disarm {
			if !background.Sleep(ctx, p.pause) {
				return ctx.Err()
			}
		}

		if s.member == 0 && s.Member == added.Member {
			s.member, s.ID = added.member, added.ID
		}
		if err := r.step(ctx, s); err != nil {
			return err
		}

		if s.Action == AddLearner {
			added = r.result.Steps[len(r.result.Steps)-1].Step
		}
		if s.Action == PromoteMember && i < len(p.Steps)-1 {
			if err := r.compareAgain(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// compareAgain repeats the comparison if the data of the members differ. With a new voting member,
// a majority needs its hash, too.
func (r *runner) compareAgain(ctx context.Context) error {
	f, err := r.waitFor(ctx, r.timeouts.Check, func(f *Facts) error {
		return errorIf(f.dataDiffer() && len(f.healthyVoters()) < f.voters(), "not all voting members can be compared")
	})
	if ctx.Err() != nil {
		return err
	}

	// If a member is still missing, the next step says whether that matters.
	if f.dataDiffer() {
		r.client.compare(ctx, &f)
	}
	return nil
}

// step does one step. Once begun, it is completed even if ctx ends; one with rounds completes its round.
func (r *runner) step(ctx context.Context, s Step) error {
	handler := stepHandlers[s.Action]
	f, err := r.awaitAllowed(ctx, handler, &s)
	if _, final := errors.AsType[finalError](err); final {
		return err // It explains itself.
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.Text, err)
	}

	r.result.Steps = append(r.result.Steps, StepResult{Step: s, State: Running})
	result := &r.result.Steps[len(r.result.Steps)-1]
	if handler.needless != nil && handler.needless(&f, &s) {
		result.State = Needless
		r.notify()
		return nil
	}
	r.notify()

	began := time.Now()
	clients := r.client.clients(f)
	err = r.doRounds(ctx, handler, &f, &s)
	if err == nil {
		f, err = r.awaitSettled(ctx, handler, &s)
	}

	result.Step, result.Took, result.Warning = s, time.Since(began).Seconds(), s.warning
	own, others := clients.stop(s.member)
	if s.Action == Defrag {
		result.OwnClients = &own
		if len(f.Members) > 1 {
			result.OtherClients = &others
		}
	}

	if err != nil {
		result.State, result.Error = Failed, err.Error()
		if handler.unfinished != nil && errors.Is(err, context.Canceled) {
			result.State, result.Error = Cancelled, ""
		}
		return fmt.Errorf("%s: %w", s.Text, err)
	}

	result.State = Done
	if gained, known := f.gained(&s).Get(); known {
		result.Gained = &gained
		r.result.Gained += gained
	}
	r.notify()
	return nil
}

// gained returns the bytes that a defragmentation has freed. It is unknown for other steps,
// and if the size before or after is.
func (f *Facts) gained(s *Step) cluster.Opt[int64] {
	m := f.Member(s.member)
	if s.Gain == nil || m == nil || s.before == 0 {
		return cluster.Opt[int64]{}
	}
	return cluster.Map(m.DBSize(), func(after int64) int64 { return max(s.before-after, 0) })
}

// waitFor polls the cluster until it is fit for the operation and done returns no error. After the
// timeout, it returns the last error.
func (r *runner) waitFor(ctx context.Context, timeout time.Duration, done func(*Facts) error) (f Facts, err error) {
	for limit := time.Now().Add(timeout); ; background.Sleep(ctx, pollInterval) {
		f, err = r.client.observe(ctx)
		if err == nil {
			err = f.checkFitFor(r.operation)
		}
		if err == nil {
			err = done(&f)
		}

		_, final := errors.AsType[finalError](err)
		switch {
		case err == nil || final || errors.Is(err, errLockLost):
			return f, err
		case ctx.Err() != nil:
			return f, ctx.Err()
		case time.Now().After(limit):
			return f, err
		}
	}
}

// awaitAllowed waits until the step is allowed, which may take as long as an election.
// If it is still not allowed then, it returns the reason.
func (r *runner) awaitAllowed(ctx context.Context, handler stepHandler, s *Step) (Facts, error) {
	return r.waitFor(ctx, r.timeouts.Check, func(f *Facts) error {
		if handler.needless != nil && handler.needless(f, s) {
			return nil
		}
		if err := handler.check(f, s); err != nil {
			return err
		}
		if err := r.lock.checkHeld(ctx); err != nil {
			return err
		}
		return ctx.Err() // the step would be completed
	})
}

// doRounds calls do until the running step is finished, and repeats its checks between two calls.
func (r *runner) doRounds(ctx context.Context, handler stepHandler, f *Facts, s *Step) error {
	for {
		err := r.do(context.WithoutCancel(ctx), handler, f, s)
		if err != nil || handler.unfinished == nil || !handler.unfinished(s) {
			return err
		}

		r.result.Steps[len(r.result.Steps)-1].Step = *s
		r.notify()
		if *f, err = r.awaitAllowed(ctx, handler, s); err != nil {
			return err
		}
	}
}

// do does the step. A leader first hands over the leadership before it is
// defragmented, if that was not planned: it may have become the leader since, or
// the other members took longer than expected.
func (r *runner) do(ctx context.Context, handler stepHandler, f *Facts, s *Step) error {
	if s.Action != Defrag {
		return handler.do(ctx, r.client, f, s)
	}

	if f.Leader.Leader == s.member && f.voters() > 1 && f.bestTransferee(s.member) != nil && r.standstill(s) >= transferThreshold {
		move := Step{Action: MoveLeader, Member: s.Member, member: s.member}
		if err := transferLeadership(ctx, r.client, f, &move); err != nil {
			return fmt.Errorf("transfer leadership: %w", err)
		}
		after, err := r.awaitSettled(ctx, stepHandlers[MoveLeader], &move)
		if err != nil {
			return err
		}
		*f = after
	}

	if m := f.Member(s.member); m != nil {
		s.before = m.DBSize().Or(0) // With 0, no gain is reported.
	}
	err := handler.do(ctx, r.client, f, s)
	if err == nil {
		return nil
	}
	return r.awaitEnd(ctx, s, err)
}

// standstill returns how long a defragmentation is expected to take, in seconds: as
// long as planned, or as the longest one of this operation.
func (r *runner) standstill(s *Step) float64 {
	var longest float64
	if s.Standstill != nil {
		longest = *s.Standstill
	}
	for _, earlier := range r.result.Steps {
		if earlier.OwnClients != nil {
			longest = max(longest, *earlier.OwnClients)
		}
	}
	return longest
}

// awaitEnd is called if a defragmentation failed or its response was lost. It
// waits until the member is no longer blocked: it either answers, or nothing is
// listening there.
func (r *runner) awaitEnd(ctx context.Context, s *Step, cause error) error {
	limit := time.Now().Add(r.timeouts.Settle)
	unlock := new(Facts).quoted("unlock")
	for unblockedPolls := 0; time.Now().Before(limit); background.Sleep(ctx, pollInterval) {
		f, err := r.client.observe(ctx)
		if err != nil {
			continue
		}

		unlock = f.quoted("unlock")
		m := f.Member(s.member)
		if m == nil || cluster.IsTrue(m.Up) || f.refusesConnections(s.member) {
			unblockedPolls++
		} else {
			unblockedPolls = 0
		}
		if unblockedPolls == 5 { // the request may have been waiting in a queue
			return cause
		}
	}
	return blockedError{fmt.Errorf("%w, and %s has not responded since: the defragmentation may still be running, so the lock is kept; "+
		"release it with %s once the member responds",
		cause, s.Member, unlock)}
}

// blockedError means that a member may still be blocked by a defragmentation.
type blockedError struct{ error }

func (e blockedError) Unwrap() error { return e.error }

// refusesConnections reports whether the member's process has ended, so that its connections
// are refused.
func (f *Facts) refusesConnections(id cluster.ID) bool {
	refused := false
	for _, e := range f.Failed {
		if e.Member == f.LabelOf(id) {
			refused = e.Failure.Reason == cluster.ReasonRefused
		}
	}
	return refused
}

// awaitSettled waits until the cluster has recovered after the step.
func (r *runner) awaitSettled(ctx context.Context, handler stepHandler, s *Step) (Facts, error) {
	timeout := r.timeouts.Settle
	if s.Action == AwaitMember {
		timeout = r.timeouts.Start
	} else {
		ctx = context.WithoutCancel(ctx)
	}
	f, err := r.waitFor(ctx, timeout, func(f *Facts) error { return handler.pending(f, s) })
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("timed out after %s: %w", display.Seconds(timeout.Seconds()), err)
	}
	return f, err
}
