package ops

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Remedy is an operation that runs unattended, or that was only approved. It is recorded in the
// cluster before its first step and after its last, so that every process knows of it.
type Remedy struct {
	Operation

	Policy string
	By     string // the policy itself, or the user who approved it
	// Wanted returns an error if the remedy is not necessary or not allowed, given the earlier
	// ones. It is called under the lock, before anything is changed.
	Wanted func(ctx context.Context, past []Attempt) error
	// Helped returns an error if the problem still exists afterwards.
	Helped func(context.Context) error
}

// carryOut does the steps if they are still wanted, and records the attempt. If it cannot be
// recorded, nothing is done.
func (r *Remedy) carryOut(ctx context.Context, c clusterClient, steps func() error) error {
	past, err := c.attempts(ctx)
	if err != nil {
		return fmt.Errorf("read the remedy history: %w", err)
	}
	if err := r.Wanted(ctx, past); err != nil {
		return err
	}

	host, _ := os.Hostname() // If it is unknown, the lock has none either.
	past = WithAttempt(past, Attempt{Policy: r.Policy, Begun: recordTime(), By: r.By, Host: host})
	if err := c.saveAttempts(ctx, past); err != nil {
		return fmt.Errorf("record the remedy: %w", err)
	}

	err = steps()
	if err == nil {
		err = r.Helped(ctx)
	}

	attempt := &past[len(past)-1]
	attempt.Ended, attempt.Helped, attempt.Failure = recordTime(), err == nil, FailureOf(err)
	if unrecorded := c.saveAttempts(context.WithoutCancel(ctx), past); unrecorded != nil {
		return errors.Join(err, fmt.Errorf("record the result of the remedy: %w", unrecorded))
	}
	return err
}

// retract records a failure of the remedy that has shown only after its lock was released. It leaves
// the record alone unless its last attempt is this one, which began after started.
func (r *Remedy) retract(ctx context.Context, c clusterClient, started time.Time, failure error) error {
	past, err := c.attempts(ctx)
	if n := len(past); err == nil && n > 0 {
		attempt := &past[n-1]
		if attempt.Policy != r.Policy || attempt.Begun.Before(started) || !attempt.Helped {
			return nil
		}
		attempt.Ended, attempt.Helped, attempt.Failure = recordTime(), false, FailureOf(failure)
		err = c.saveAttempts(ctx, past)
	}
	if err != nil {
		return fmt.Errorf("record the remedy's failure: %w", err)
	}
	return nil
}

// CanLead reports whether a member is a healthy voter, to which the leadership can be moved unless
// the state of the whole cluster forbids that.
func CanLead(m *cluster.Member) bool { return !m.Learner && unhealthyReason(m) == "" }

// recordTime returns the time as the record has it. It is rounded up, so that no pause is too short.
func recordTime() time.Time {
	return time.Now().UTC().Add(time.Millisecond).Truncate(time.Millisecond)
}

// maxFailure is the length to which the record cuts a failure. Under the alarm NOSPACE, the whole
// record is the name of a role.
const maxFailure = 600

// FailureOf returns why a remedy has failed, as the record has it; "" for nil.
func FailureOf(err error) string {
	switch {
	case err == nil:
		return ""
	case errors.Is(err, context.Canceled):
		return "it was stopped; completed steps were not undone"
	case len(err.Error()) > maxFailure:
		return strings.ToValidUTF8(err.Error()[:maxFailure], "") + "..."
	}
	return err.Error()
}
