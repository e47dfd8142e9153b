package ops

import (
	"context"
	"errors"
	"slices"
	"time"
)

// errOutsideHours marks a refusal that is due to the time of day.
var errOutsideHours = errors.New("outside the allowed hours")

// ReasonToSkip returns why a scheduled defragmentation has no business now, or nil. Another run can make a healthy
// cluster look unsafe, so this takes precedence over the refusals of a plan for the same facts.
func (c *Cluster) ReasonToSkip(ctx context.Context, d Defragment, f *Facts) error {
	if err := f.checkHours(d.Hours); err != nil {
		return err
	}
	if running := f.Defragmentation(); running != "" {
		return errors.New(running)
	}
	if f.checkQuorate() != nil {
		return nil // The lock cannot be read, and the plan says why.
	}

	// A failure to read the lock is not lost: a run that has work to do reads it again, and reports that.
	holders, _ := c.Holders(ctx)
	if len(holders) == 0 || slices.ContainsFunc(holders, func(h Holder) bool { return h.IsStale(f.Now) }) {
		return nil
	}
	return Locked{Holder: holders[0], unlock: c.quotedCommand("unlock")}
}

// IsPostponed reports whether a run has ended only because the allowed hours did, or because another run was faster
// to take the lock. A stale lock is a failure, or one crash would silently end all later runs.
func IsPostponed(err error) bool {
	if _, kept := errors.AsType[releaseError](err); kept {
		return false
	}
	locked, isLocked := errors.AsType[Locked](err)
	return errors.Is(err, errOutsideHours) || isLocked && !locked.Holder.IsStale(time.Now())
}

// awaitAllowedAfterBackup is like awaitAllowed, but a scheduled run also waits for a backup to end, because nobody
// is there to repeat it. The limit is for the whole run, so that waiting does not make its lock stale.
func (r *runner) awaitAllowedAfterBackup(ctx context.Context, handler stepHandler, s *Step) (Facts, error) {
	d, _ := r.operation.(Defragment)
	limit := r.result.Started.Add(r.timeouts.Settle)

	for {
		f, err := r.awaitAllowed(ctx, handler, s)
		if !d.Scheduled || !errors.Is(err, errSendingSnapshot) || time.Now().After(limit) {
			return f, err
		}
	}
}
