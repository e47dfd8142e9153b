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
	// Warning describes a problem that did not cause the step to fail.
	Warning string `json:"warning,omitempty"`
	// Gained is the number of bytes by which the member's database file shrank.
	Gained *int64 `json:"gained_bytes,omitempty"`
	// OwnClients and OtherClients are the longest times that a linearizable read took during the step,
	// through this member and through any other member respectively.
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
	Check  time.Duration // wait for a step's checks to pass; must allow for an election
	Settle time.Duration // wait for the cluster to recover after a step
	Start  time.Duration // wait for the operator to start a new member
}

// DefaultTimeouts suit clusters of any size.
var DefaultTimeouts = Timeouts{Check: 30 * time.Second, Settle: 10 * time.Minute, Start: 15 * time.Minute}

// pollInterval is the pause between two checks while waiting for the cluster.
const pollInterval = 200 * time.Millisecond

// Refused is the error returned if an operation is not safe to run. It means that nothing was changed.
type Refused struct{ Plan Plan }

// Error implements error.
func (r Refused) Error() string {
	return cmp.Or(strings.Join(r.Plan.Refusals, "; "), "there is nothing to do")
}

// runner carries out one plan.
type runner struct {
	client     clusterClient
	operation  Operation
	before     Facts // observed before taking the lock, which is the first write
	lock       heldLock
	timeouts   Timeouts
	onProgress func(Result) // called after every change; may be nil
	result     Result
}

// run executes a plan. It runs only the planned steps, and each only if it is safe at that moment. It returns
// an error unless all steps were completed.
func (r *runner) run(ctx context.Context, o Operation, p Plan) (Result, error) {
	r.operation = o
	r.result = newResult(p)
	r.notify()

	var err error
	r.before, err = r.client.observe(ctx)
	if err == nil {
		err = r.runAndVerify(ctx, p)
	}

	r.result.end(err)
	r.notify()
	return r.result, err
}

// newResult returns the result of a plan that starts now.
func newResult(p Plan) Result {
	return Result{Operation: p.Operation, Cluster: p.Cluster, State: Running, Started: time.Now().UTC(), Steps: []StepResult{}}
}

// end records that the operation has ended with err, which may be nil.
func (r *Result) end(err error) {
	r.Took = time.Since(r.Started).Seconds()
	switch {
	case err == nil:
		r.State = Done
	case errors.Is(err, context.Canceled):
		r.State, r.Error = Cancelled, describeCancellation(err)
	default:
		r.State, r.Error = Failed, err.Error()
	}
}

// describeCancellation describes where a cancelled operation has stopped.
func describeCancellation(err error) string {
	text := "cancelled; completed steps were not undone"
	if at, ok := errors.AsType[haltedError](err); ok {
		text += ". " + at.progress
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
func (r *runner) runAndVerify(ctx context.Context, p Plan) error {
	err := r.runLocked(ctx, r.operation, p)
	if err != nil {
		err = r.wrapWithProgress(ctx, p, err)
	}

	succeeded := err == nil
	err = r.verify(ctx, r.lock, err)
	if remedy, ok := r.operation.(Remedy); ok && succeeded && err != nil {
		retractErr := remedy.retractSuccess(context.WithoutCancel(ctx), r.client, r.result.Started, err)
		return errors.Join(err, retractErr)
	}
	return err
}

// runLocked takes the lock and plans the operation again from fresh facts. Unless the new plan is refused, it
// executes the original plan p.
func (r *runner) runLocked(ctx context.Context, o Operation, p Plan) (err error) {
	r.lock, err = r.client.lock(ctx, o.Name())
	if err != nil {
		return err
	}
	defer func() {
		if _, blocked := errors.AsType[blockedError](err); blocked {
			return // keep the lock while the member may still be blocked
		}
		released := r.lock.release(context.WithoutCancel(ctx))
		err = errors.Join(err, released)
	}()

	f, err := r.client.observe(ctx)
	if err != nil {
		return err
	}
	f.KeyUsage = p.KeyUsage
	if needsComparison(o) {
		r.client.compare(ctx, &f)
	}
	if now := o.Plan(f); len(now.Refusals) > 0 {
		return Refused{now}
	}

	if remedy, ok := o.(Remedy); ok {
		// Verify before recording the result. Other processes read the history immediately, so it must not
		// report success even briefly for a remedy that failed.
		return remedy.runAndRecord(ctx, r.client, func() error { return r.verify(ctx, nil, r.runPlan(ctx, p)) })
	}
	return r.runPlan(ctx, p)
}

// runPlan runs the plan's steps. If a NOSPACE alarm was raised during the operation and the steps have freed
// enough space, it then disarms the alarm.
func (r *runner) runPlan(ctx context.Context, p Plan) error {
	err := r.runSteps(ctx, p)
	if _, blocked := errors.AsType[blockedError](err); blocked || errors.Is(err, errLockLost) {
		return err
	}

	disarmErr := r.disarmNewNoSpace(ctx)
	return errors.Join(err, disarmErr)
}

// runSteps runs the plan's steps in order and stops at the first error.
func (r *runner) runSteps(ctx context.Context, p Plan) error {
	var added Step // the completed AddLearner step, which gives later steps the new member's ID
	for i, s := range p.Steps {
		pauses := i > 0 && p.Steps[i-1].Action == Defrag && s.Action != Disarm
		if pauses && !background.Sleep(ctx, p.pause) {
			return ctx.Err()
		}

		if s.member == 0 && s.Member == added.Member {
			s.member, s.ID = added.member, added.ID
		}
		if err := r.runStep(ctx, s); err != nil {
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

// compareAgain repeats the comparison after a promotion if the members' data differs, because the new voter's
// hash counts towards the majority.
func (r *runner) compareAgain(ctx context.Context) error {
	f, err := r.waitFor(ctx, r.timeouts.Check, func(f *Facts) error {
		return errorIf(f.dataDiffers() && len(f.healthyVoters()) < f.voterCount(), "not all voting members can be compared")
	})
	if ctx.Err() != nil {
		return err
	}

	// A timeout is ignored here. If a voter still cannot be compared, the next step's check decides whether
	// that matters.
	if f.dataDiffers() {
		r.client.compare(ctx, &f)
	}
	return nil
}

// errNeedless ends a step that turns out to be unnecessary after it has started.
var errNeedless = errors.New("the step is no longer needed")

// runStep runs one step. Once started, the step is completed even if ctx is cancelled. A step that runs in
// rounds completes only its current round.
func (r *runner) runStep(ctx context.Context, s Step) error {
	handler := stepHandlers[s.Action]
	f, err := r.awaitAllowedAfterBackup(ctx, handler, &s)
	if _, final := errors.AsType[finalError](err); final {
		return err // The message is complete, so do not prefix it with the step.
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.Text, err)
	}

	r.result.Steps = append(r.result.Steps, StepResult{Step: s, State: Running})
	result := &r.result.Steps[len(r.result.Steps)-1]
	if handler.skippable != nil && handler.skippable(&f, &s) {
		result.State = Needless
		r.notify()
		return nil
	}
	r.notify()

	began := time.Now()
	clients := r.client.startClients(f)
	err = r.doRounds(ctx, handler, &f, &s)
	if err == nil {
		f, err = r.awaitSettled(ctx, handler, &s)
	}

	result.Step, result.Took, result.Warning = s, time.Since(began).Seconds(), s.warning
	own, others := clients.stop(s.member)
	if errors.Is(err, errNeedless) {
		result.State = Needless
		r.notify()
		return nil
	}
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
	if gained, known := f.freedBytes(&s).Get(); known {
		result.Gained = &gained
		r.result.Gained += gained
	}
	r.notify()
	return nil
}

// freedBytes returns the number of bytes that a defragmentation freed. The result is unknown for other kinds of
// step, or if the size before or after is unknown.
func (f *Facts) freedBytes(s *Step) cluster.Opt[int64] {
	m := f.Member(s.member)
	if s.Gain == nil || m == nil || s.sizeBefore == 0 {
		return cluster.Opt[int64]{}
	}
	return cluster.Map(m.DBSize(), func(after int64) int64 { return max(s.sizeBefore-after, 0) })
}

// waitFor polls the cluster until its state allows the operation and done returns nil. If the timeout expires
// first, it returns the last error.
func (r *runner) waitFor(ctx context.Context, timeout time.Duration, done func(*Facts) error) (f Facts, err error) {
	for limit := time.Now().Add(timeout); ; background.Sleep(ctx, pollInterval) {
		f, err = r.client.observe(ctx)
		if err == nil {
			err = f.checkStateAllows(r.operation)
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

// awaitAllowed waits until the step's checks pass, allowing enough time for an election. If they still fail
// after the timeout, it returns the reason.
func (r *runner) awaitAllowed(ctx context.Context, handler stepHandler, s *Step) (Facts, error) {
	return r.waitFor(ctx, r.timeouts.Check, func(f *Facts) error {
		if handler.skippable != nil && handler.skippable(f, s) {
			return nil
		}
		if err := handler.check(f, s); err != nil {
			return err
		}
		if err := r.lock.checkHeld(ctx); err != nil {
			return err
		}
		if err := r.checkRoomForCopy(ctx, f, s); err != nil {
			return err
		}
		if err := r.checkNoSnapshot(ctx, f, s); err != nil {
			return err
		}
		return ctx.Err() // last chance to cancel, as a started step runs to completion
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

// do performs the step's action. Before a defragmentation that may hold the leader for long, it transfers leadership
// even if the plan did not include a transfer. This happens if the member became the leader after planning, if the
// other members took longer than expected, or if its metrics can no longer be read.
func (r *runner) do(ctx context.Context, handler stepHandler, f *Facts, s *Step) error {
	if s.Action != Defrag {
		return handler.do(ctx, r.client, f, s)
	}

	if f.reasonToHandOver(s.member, r.expectedDowntime(s)) != "" {
		move := Step{Action: MoveLeader, Member: s.Member, member: s.member}
		if err := transferLeadership(ctx, r.client, f, &move); err != nil {
			return fmt.Errorf("transfer leadership: %w", err)
		}
		if _, err := r.awaitSettled(ctx, stepHandlers[MoveLeader], &move); err != nil {
			return err
		}

		// The transfer took time, in which a backup may have begun.
		after, err := r.awaitAllowed(ctx, handler, s)
		if err != nil {
			return err
		}
		if handler.skippable(&after, s) {
			return errNeedless
		}
		*f = after
	}

	if m := f.Member(s.member); m != nil {
		s.sizeBefore = m.DBSize().Or(0) // 0 if unknown, in which case no gain is reported
	}
	err := handler.do(ctx, r.client, f, s)
	if err == nil {
		return nil
	}
	return r.awaitUnblocked(ctx, s, err)
}

// expectedDowntime returns the expected duration of a defragmentation, in seconds. This is the planned estimate or
// the longest downtime measured so far in this operation, whichever is greater.
func (r *runner) expectedDowntime(s *Step) float64 {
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

// awaitUnblocked waits until a member is no longer blocked, after its defragmentation failed or the response was
// lost. The member counts as unblocked if it responds or refuses connections. awaitUnblocked then returns cause, or
// a blockedError if the wait times out.
func (r *runner) awaitUnblocked(ctx context.Context, s *Step, cause error) error {
	limit := time.Now().Add(r.timeouts.Settle)
	for unblockedPolls := 0; time.Now().Before(limit); background.Sleep(ctx, pollInterval) {
		f, err := r.client.observe(ctx)
		if err != nil {
			continue
		}

		m := f.Member(s.member)
		if m == nil || cluster.IsTrue(m.Up) || f.refusesConnections(s.member) {
			unblockedPolls++
		} else {
			unblockedPolls = 0
		}
		if unblockedPolls == 5 { // Poll several times, as the defragmentation may have been queued and start late.
			return cause
		}
	}
	return blockedError{fmt.Errorf("%w, and %s has not responded since: the defragmentation may still be running, so the lock is kept; "+
		"release it with %s once the member responds",
		cause, s.Member, r.before.quotedCommand("unlock"))}
}

// blockedError means that a member may still be blocked by a defragmentation.
type blockedError struct{ error }

func (e blockedError) Unwrap() error { return e.error }

// refusesConnections reports whether connections to the member are refused, which means that its process has exited.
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
