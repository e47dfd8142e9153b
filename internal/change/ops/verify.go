package ops

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

// regressionError is returned if an operation has left the cluster in a worse state than before. It does not wrap
// the operation's earlier error, so that the operation counts as failed even if it was cancelled or refused.
// The exception is a blockedError, which is wrapped because it causes the lock to be kept.
type regressionError struct {
	blocked      error  // the earlier blockedError, if there was one
	earlierError string // why the operation had already failed; "" if it had not
	regressions  string
}

func (e regressionError) Error() string {
	text := "the cluster is in a worse state than before the operation: " + e.regressions
	if e.earlierError == "" {
		return text
	}
	return text + ". Earlier error: " + e.earlierError
}

func (e regressionError) Unwrap() error { return e.blocked }

// disarmNewNoSpace disarms a NOSPACE alarm that was raised during the operation, provided that the steps have
// freed enough space. Writing the lock or the remedy history can itself raise the alarm, because a database
// may grow after the last observation or the configured quota may be wrong. If the alarm stays active, verify
// reports it.
func (r *runner) disarmNewNoSpace(ctx context.Context) error {
	defragmented := func(s StepResult) bool { return s.Action == Defrag && s.State == Done }
	if r.before.NoSpace() || !slices.ContainsFunc(r.result.Steps, defragmented) {
		return nil
	}

	ctx = context.WithoutCancel(ctx)
	f, err := r.client.observe(ctx)
	if err != nil {
		return err
	}
	if f.NoSpace() && f.checkChangeable() == nil && f.checkSpaceFreed(&r.before) == nil {
		return r.runStep(ctx, Step{Action: Disarm, Text: "disarm the NOSPACE alarm, which was raised during the operation", initialFacts: &r.before})
	}
	return nil
}

// verify returns a regressionError if the cluster is worse than before the operation. Otherwise, it returns err,
// the operation's error so far. It allows enough time for an election, even if ctx has been cancelled.
// released is our lock if we have already tried to release it, and nil otherwise.
func (r *runner) verify(ctx context.Context, released heldLock, err error) error {
	var worse regressionError
	timeout := r.timeouts.Check
	if err != nil && !errors.Is(err, context.Canceled) {
		timeout /= 3 // Shorten the wait, because the failed step has already waited for the cluster.
	}
	if blocked, ok := errors.AsType[blockedError](err); ok {
		worse.blocked, released, timeout = blocked, nil, 0 // Do not wait for the blocked member again.
	}

	previous, verified := errors.AsType[regressionError](err)
	if verified {
		timeout = 0
	}

	worse.regressions = r.regressions(context.WithoutCancel(ctx), released, timeout)
	switch {
	case worse.regressions == "" || worse.regressions == previous.regressions:
		return err
	case errors.Is(err, context.Canceled):
		worse.earlierError = describeCancellation(err)
	case err != nil:
		worse.earlierError = err.Error()
	}
	return worse
}

// regressions describes the ways in which the cluster is worse than before, or returns "" if there are none.
// It waits up to timeout for transient problems to resolve.
func (r *runner) regressions(ctx context.Context, released heldLock, timeout time.Duration) string {
	for limit := time.Now().Add(timeout); ; background.Sleep(ctx, pollInterval) {
		a := beforeAndAfter{before: r.before, steps: r.result.Steps}
		if released != nil {
			once, cancel := context.WithTimeout(ctx, callTimeout)
			a.notes, a.notesErr = released.leftovers(once)
			cancel()
		}

		var err error
		if a.after, err = r.client.observe(ctx); err != nil {
			return "its state is unknown (" + err.Error() + "): see " + r.before.quotedCommand("endpoint status")
		}

		var texts []string
		transient := false
		for _, regression := range a.regressions() {
			texts, transient = append(texts, regression.text), transient || !regression.permanent
		}
		if !transient || time.Now().After(limit) {
			return strings.Join(texts, "; ")
		}
	}
}
