package ops

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Remedy is an operation that a policy starts, either unattended or after a user's approval. It is recorded
// in the cluster before its first step and after its last, so that every process can see it.
type Remedy struct {
	Operation

	Policy string
	By     string // who started the remedy: the policy, or the user who approved it
	// Wanted returns an error if the remedy is unnecessary or not allowed, given the past attempts. It is
	// called with the lock held, before anything is changed.
	Wanted func(ctx context.Context, past []Attempt) error
	// Helped returns an error if the problem still exists afterwards.
	Helped func(context.Context) error
}

// runAndRecord runs the steps if the remedy is still wanted, and records the attempt and its result. If the start
// of the attempt cannot be recorded, no step is run.
func (r *Remedy) runAndRecord(ctx context.Context, c clusterClient, steps func() error) error {
	past, err := c.attempts(ctx)
	if err != nil {
		return fmt.Errorf("read the remedy history: %w", err)
	}
	if err := r.Wanted(ctx, past); err != nil {
		return err
	}

	host, _ := os.Hostname() // On error, the host is empty, as it is in the lock.
	past = WithAttempt(past, Attempt{Policy: r.Policy, Begun: recordTime(), By: r.By, Host: host})
	if err := c.saveAttempts(ctx, past); err != nil {
		return fmt.Errorf("record the remedy: %w", err)
	}

	err = steps()
	if err == nil {
		err = r.awaitEffect(ctx, c, past)
	}

	attempt := &past[len(past)-1]
	attempt.Ended, attempt.Helped, attempt.Failure = recordTime(), err == nil, FailureMessage(err)
	if unrecorded := c.saveAttempts(context.WithoutCancel(ctx), past); unrecorded != nil {
		return errors.Join(err, fmt.Errorf("record the result of the remedy: %w", unrecorded))
	}
	return err
}

// maxSizeUpdates limits the writes that we make so that the members report the effect of a compaction. etcd updates
// the size in use only when it commits, and the pages that a compaction has freed show up a few commits later (begin
// in its storage/backend/backend.go). Two are usually enough, but a follower on a slow disk finishes later.
const maxSizeUpdates = 15

// awaitEffect returns an error if the problem still exists after the steps. No client may be writing after a
// compaction, so the remedy stores its unchanged history again, once a second.
func (r *Remedy) awaitEffect(ctx context.Context, c clusterClient, past []Attempt) error {
	_, compacted := r.Operation.(CompactHistory)
	for updates := 0; ; updates++ {
		problem := r.Helped(ctx)
		if problem == nil || !compacted || updates == maxSizeUpdates {
			return problem
		}

		if err := c.saveAttempts(ctx, past); err != nil {
			return errors.Join(problem, err)
		}
		if !background.Sleep(ctx, time.Second) {
			return ctx.Err()
		}
	}
}

// retractSuccess changes a recorded success to a failure that was detected only after the lock was released. It
// changes the history only if the last attempt belongs to this run, which means that it has the same policy
// and did not begin before started.
func (r *Remedy) retractSuccess(ctx context.Context, c clusterClient, started time.Time, failure error) error {
	past, err := c.attempts(ctx)
	if n := len(past); err == nil && n > 0 {
		attempt := &past[n-1]
		if attempt.Policy != r.Policy || attempt.Begun.Before(started) || !attempt.Helped {
			return nil
		}
		attempt.Ended, attempt.Helped, attempt.Failure = recordTime(), false, FailureMessage(failure)
		err = c.saveAttempts(ctx, past)
	}
	if err != nil {
		return fmt.Errorf("record the remedy's failure: %w", err)
	}
	return nil
}

// CanLead reports whether a member is a healthy voter and so can become the leader. The state of the cluster
// as a whole may still rule out a transfer.
func CanLead(m *cluster.Member) bool { return !m.Learner && unhealthyReason(m) == "" }

// recordTime returns the current time as stored in the remedy history. It is rounded up to a millisecond, so
// that a pause measured from it is never too short.
func recordTime() time.Time {
	return time.Now().UTC().Add(time.Millisecond).Truncate(time.Millisecond)
}

// maxFailureLength is the length, in bytes, to which a failure message is truncated in the remedy history.
// The history must stay small, because it is stored in a role name while the NOSPACE alarm is active.
const maxFailureLength = 600

// FailureMessage returns the failure message that the remedy history stores for err, or "" if err is nil.
func FailureMessage(err error) string {
	switch {
	case err == nil:
		return ""
	case errors.Is(err, context.Canceled):
		return "it was stopped; completed steps were not undone"
	}
	return display.Truncate(err.Error(), maxFailureLength, "...")
}
