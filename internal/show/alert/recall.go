package alert

// Alertmanager repeats its notifications. An alert that is new to this process may therefore have been
// recorded before a restart, or by another replica.

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// recallTimeout limits how long a notification waits for the archive.
const recallTimeout = time.Second

// lastKnown returns the latest state of an alert that is in memory, or nil. The caller must hold r.mu.
func (r *Receiver) lastKnown(fingerprint string) *Alert {
	if a := r.tracked[fingerprint]; a != nil {
		return a
	}
	for i := range slices.Backward(r.changes) {
		if r.changes[i].Fingerprint == fingerprint {
			return new(r.changes[i])
		}
	}
	return nil
}

// recall returns the ChangeIDs of those alerts that another process has already recorded. If the archive
// fails, the alerts count as new, because a duplicate is better than a loss.
func (r *Receiver) recall(ctx context.Context, alerts []Alert) map[string]bool {
	if r.opts.Archive == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, recallTimeout)
	defer cancel()

	recorded := map[string]bool{}
	for _, a := range alerts {
		if r.knowsOccurrence(a) {
			continue
		}

		// A newer record comes from the same notification, sent to all replicas. Each of them reports that.
		earlier := store.RecordFilter{Kind: store.AlertKind, ID: a.ChangeID(), Before: a.ReceivedAt.Add(-store.CopyWindow)}
		records, err := r.opts.Archive.Records(ctx, earlier)
		if err != nil {
			r.opts.Logger.DebugContext(ctx, "cannot look up alerts in the history", "err", err)
			break
		}
		recorded[earlier.ID] = len(records) > 0
	}
	return recorded
}

// knowsOccurrence reports whether this occurrence of an alert, or a later one, is in memory.
func (r *Receiver) knowsOccurrence(a Alert) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.lastKnown(a.Fingerprint)
	return before != nil && !before.StartsAt.Before(a.StartsAt)
}
