package api

// Replicas that share a database list each other's events. Each gives its own ID to what it saw itself, so this
// file also keeps a client that polls with "after" from getting one event under two IDs.

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// recentEvents returns the events in memory that match f, oldest first. It adds up to limit wanted events
// that only other replicas have recorded in the same period.
func (a *api) recentEvents(q *apiRequest, f store.EventFilter, wants func(*store.Event) bool, limit int) []store.Event {
	began := time.Now().Truncate(time.Millisecond)
	inMemory, _ := a.Events.List(store.EventFilter{})
	if len(inMemory) == 0 {
		return nil
	}

	own := slices.DeleteFunc(slices.Clone(inMemory), func(e store.Event) bool { return !f.Wants(&e) })
	oldest, polling := inMemory[0].ID, f.After > 0
	if polling {
		own = withoutDeliveredAlerts(q, own, f.After)
		f.After = max(f.After, oldest-1)
	} else {
		oldest = max(oldest, endOfFullPage(own, wants, limit))
	}

	monitored := a.Fleet.Names()
	isDue := func(e *store.Event) bool {
		age := began.Sub(store.EventTime(store.RecordID(e.ID)))
		if isSeenByEveryReplica(e.Type) && slices.Contains(monitored, e.Cluster) {
			return !polling && age > store.CopyWindow // Our own observation may still follow.
		}
		return age > 0 // A client that continued after a later ID would skip our next events.
	}

	var others []store.Event
	scanForReplicas(q, recordFilterOf(f), func(e store.Event) (done bool) {
		if e.ID < oldest {
			return true
		}
		if f.Wants(&e) && wants(&e) && isDue(&e) && !store.HasCopy(inMemory, &e) {
			others = append(others, e)
		}
		return len(others) == limit
	})

	events := slices.Concat(own, others)
	slices.SortStableFunc(events, store.CompareEvents)
	return events
}

// endOfFullPage returns the lowest ID among the newest limit wanted events, or 0 if there are fewer.
func endOfFullPage(events []store.Event, wants func(*store.Event) bool, limit int) uint64 {
	for i := range slices.Backward(events) {
		if wants(&events[i]) {
			limit--
		}
		if limit == 0 {
			return events[i].ID
		}
	}
	return 0
}

// actionEvents are the types of events about what one process has done.
var actionEvents = []store.EventType{
	store.BenchmarkFinished,
	store.RemedyStarted, store.RemedySucceeded, store.RemedyFailed,
	store.OperationStarted, store.OperationSucceeded, store.OperationFailed,
}

// isSeenByEveryReplica tells observations of a cluster from what one process has received or done.
func isSeenByEveryReplica(t store.EventType) bool {
	return !isAboutAlert(t) && !slices.Contains(actionEvents, t)
}

func isAboutAlert(t store.EventType) bool { return t == store.AlertFiring || t == store.AlertResolved }

// withoutDeliveredAlerts removes our copies of the notification that a client got last, as the event lastID.
// There are such copies if Alertmanager notifies all replicas, and the client polled before it was our turn.
func withoutDeliveredAlerts(q *apiRequest, own []store.Event, lastID uint64) []store.Event {
	lastTime := store.EventTime(store.RecordID(lastID))
	mayBeCopy := func(e store.Event) bool { return isAboutAlert(e.Type) && e.Time.Sub(lastTime) < store.CopyWindow }
	ours, _ := q.api.Events.List(store.EventFilter{After: lastID - 1, Before: lastID + 1})
	if len(ours) > 0 || !slices.ContainsFunc(own, mayBeCopy) {
		return own
	}

	// The events of one notification have the same time.
	var delivered []store.Event
	scanForReplicas(q, recordFilterOf(store.EventFilter{Before: lastID + 1}), func(e store.Event) (done bool) {
		belongs := e.ID == lastID || len(delivered) > 0 && e.Time.Equal(delivered[0].Time)
		if belongs {
			delivered = append(delivered, e)
		}
		return !belongs
	})

	slices.Reverse(delivered)
	return slices.DeleteFunc(own, func(e store.Event) bool { return mayBeCopy(e) && store.HasCopy(delivered, &e) })
}
