// Package alert receives alerts from Alertmanager. It logs each change of an alert's state and
// remembers the latest changes. It does not evaluate rules or send notifications.
package alert

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Options configures a Receiver.
type Options struct {
	Logger *slog.Logger
	Naming *config.Naming // maps an alert's labels to its cluster; may be nil
	// Console enables a log line when an alert starts firing and when it is resolved.
	Console bool
	// Keep is the number of state changes to keep in memory; 0 means 1000.
	Keep int
	// Authorize decides whether a request may send alerts. It returns a code of 0 to accept the request, or an HTTP
	// status code and a reason to reject it.
	Authorize func(r *http.Request) (code int, why string)
	Counts    Counts
	// Events receives an event when an alert starts firing or is resolved; may be nil.
	Events *store.Events
	// Storage persists state changes across restarts; nil keeps them only in memory.
	Storage Storage
	// Archive has the state changes that other processes have stored; may be nil.
	Archive store.Archive
	Now     func() time.Time // nil means time.Now
}

// Counts counts notifications and alerts. It must be safe for concurrent use.
type Counts interface {
	// Notification counts a request by its result: accepted, refused, malformed, too_large or
	// busy.
	Notification(result string)
	// Alert counts an accepted alert, including repetitions.
	Alert(firing bool)
	// LeftOut counts alerts that were lost, either because Alertmanager truncated a long notification or
	// because they were invalid.
	LeftOut(n uint64)
}

const (
	defaultMaxChanges = 1000
	// maxTrackedAlerts limits the number of tracked alerts. Above the limit, the least recently updated alerts are evicted.
	maxTrackedAlerts = 2000
	// maxNotificationDelay is the longest expected delay of a notification. A "firing" notification within
	// this time after the resolution is treated as stale. Delays arise in an Alertmanager cluster, where each
	// instance waits a multiple of 15 s for its peers.
	maxNotificationDelay = time.Minute
	// commitTimeout limits how long a request waits for its alerts to be stored. After a timeout, the request
	// fails and Alertmanager retries.
	commitTimeout = 5 * time.Second
)

// Receiver handles webhook notifications from Alertmanager and tracks the state of each alert. It is safe for
// concurrent use.
type Receiver struct {
	opts         Options
	requestSlots chan struct{} // limits the number of requests that are read at the same time
	// rejectionLogLimit rate-limits the logging of rejected requests, because any client can cause them.
	rejectionLogLimit *rate.Limiter

	mu sync.Mutex // guards what follows
	// pendingRecords holds the state changes that the storage has not confirmed yet, keyed by fingerprint.
	pendingRecords map[string][]store.Record
	tracked        map[string]*Alert
	changes        []Alert // oldest first
	hasReceived    bool    // whether any valid alert has been received
}

// New returns a Receiver with no alerts, using defaults for the options that are not set.
func New(o Options) *Receiver {
	o.Keep = cmp.Or(o.Keep, defaultMaxChanges)
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Receiver{
		opts: o, requestSlots: make(chan struct{}, maxConcurrentRequests), rejectionLogLimit: rate.NewLimiter(rate.Every(time.Minute), 1),
		tracked: map[string]*Alert{}, pendingRecords: map[string][]store.Record{},
	}
}

// Changes returns the latest state changes, newest first: one when an alert starts firing and one
// when it is resolved. The maps of the alerts are shared and must not be modified.
func (r *Receiver) Changes() []Alert {
	r.mu.Lock()
	defer r.mu.Unlock()
	list := slices.Clone(r.changes)
	slices.Reverse(list)
	return list
}

// HasReceived reports whether Alertmanager has sent at least one valid alert since the process started.
func (r *Receiver) HasReceived() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.hasReceived
}

// Firing returns the alerts that Alertmanager has not reported as resolved, newest first. The maps of the
// alerts are shared and must not be modified.
//
// Some of the alerts may in fact be resolved. If an alert resolves while it is silenced or inhibited, and its
// group is flushed during that time, Alertmanager never reports the resolution. It does not resend muted
// alerts while they fire either, so they cannot be expired by a timeout. Only Alertmanager's API shows their
// true state; see Alertmanager.Alerts.
func (r *Receiver) Firing() []Alert {
	r.mu.Lock()
	defer r.mu.Unlock()
	var list []Alert
	for _, a := range r.tracked {
		if a.Firing {
			list = append(list, *a)
		}
	}
	slices.SortFunc(list, func(a, b Alert) int {
		return cmp.Or(b.StartsAt.Compare(a.StartsAt), strings.Compare(a.Fingerprint, b.Fingerprint))
	})
	return list
}

// update records a received alert. It returns the alert as recorded and reports whether its state has changed.
// recorded says that another process has already recorded this state, so that it is no change.
func (r *Receiver) update(a Alert, recorded bool) (Alert, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.hasReceived = true
	before := r.lastKnown(a.Fingerprint)
	if before != nil && before.Firing {
		// An alert stays with the cluster in which it started firing, even if a reload has since changed that
		// cluster's labels.
		a.Cluster = cmp.Or(a.Cluster, before.Cluster)
	}

	changed := !recorded && stateChanged(before, a)
	switch {
	case changed, recorded, before == nil:
		r.tracked[a.Fingerprint] = &a
	case a.Firing == before.Firing: // a repetition, perhaps with new annotations
		a.StartsAt = before.StartsAt
		if !a.Firing {
			a.EndsAt = before.EndsAt
		}
		r.tracked[a.Fingerprint] = &a
	}

	if len(r.tracked) > maxTrackedAlerts {
		r.evictOldest()
	}
	if changed {
		r.changes = append(r.changes, a)
		r.changes = slices.Delete(r.changes, 0, max(len(r.changes)-r.opts.Keep, 0))
	}
	return a, changed
}

// stateChanged reports whether an alert has changed state. now is the alert just received, and before is its
// previous record, or nil for a new alert. Duplicated and delayed notifications are not changes.
func stateChanged(before *Alert, now Alert) bool {
	switch {
	case before == nil:
		return true
	case before.Firing == now.Firing:
		// An alert that started after the last notification is a new occurrence. The notification in between
		// went to another replica, or was never sent; see Firing.
		return now.StartsAt.After(before.StartsAt) && now.StartsAt.After(before.ReceivedAt)
	case now.Firing:
		// The alert is firing again, unless this is a delayed notification from before it was resolved.
		late := now.ReceivedAt.Sub(before.ReceivedAt) < maxNotificationDelay
		return now.StartsAt.After(before.StartsAt) || now.StartsAt.Equal(before.StartsAt) && !late
	}
	return !now.StartsAt.Before(before.StartsAt) // ignore the resolution of an earlier occurrence
}

// evictOldest drops the least recently updated alert. Resolved alerts are dropped before firing ones.
func (r *Receiver) evictOldest() {
	var oldest *Alert
	for _, a := range r.tracked {
		if oldest == nil || oldest.Firing && !a.Firing ||
			oldest.Firing == a.Firing && a.ReceivedAt.Before(oldest.ReceivedAt) {
			oldest = a
		}
	}
	delete(r.tracked, oldest.Fingerprint)
	delete(r.pendingRecords, oldest.Fingerprint)
}

func eventOf(a Alert) store.Event {
	e := store.Event{
		Time: a.ReceivedAt, Type: store.AlertFiring, Severity: store.Warning, Cluster: a.Cluster, Member: a.Labels["member"],
		Message: cmp.Or(a.Annotations["summary"], a.Labels["alertname"]),
		Data:    map[string]any{"alertname": a.Labels["alertname"], "severity": a.Labels["severity"], "fingerprint": a.Fingerprint, "starts_at": a.StartsAt},
	}
	switch severity := a.Labels["severity"]; {
	case !a.Firing:
		e.Type, e.Severity, e.Message = store.AlertResolved, store.Info, "Resolved: "+e.Message
	case severity == "critical":
		e.Severity = store.Critical
	case severity == "info", severity == "none":
		e.Severity = store.Info
	}
	return e
}

// Refill restores state changes from before a restart, given oldest first, up to the limit Options.Keep. It
// does not mark any alert as firing, because only Alertmanager has the current state.
func (r *Receiver) Refill(changes []Alert) {
	r.mu.Lock()
	defer r.mu.Unlock()

	// If the storage was slow to respond, Alertmanager may have repeated a stored change in the meantime.
	received := map[string]bool{}
	for i := range r.changes {
		received[r.changes[i].ChangeID()] = true
	}
	changes = slices.DeleteFunc(slices.Clone(changes), func(a Alert) bool { return received[a.ChangeID()] })

	free := max(r.opts.Keep-len(r.changes), 0)
	r.changes = slices.Concat(changes[max(len(changes)-free, 0):], r.changes)
}

// Storage persists the state changes of alerts.
type Storage interface {
	// Commit blocks until the records are stored, and returns an error if they could not be.
	Commit(ctx context.Context, records ...store.Record) error
}

// queueForStorage queues a state change for the next commit.
func (r *Receiver) queueForStorage(a Alert) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.opts.Storage == nil {
		return
	}
	if record, err := recordOf(a); err == nil { // cannot fail: all fields can be encoded as JSON
		r.pendingRecords[a.Fingerprint] = append(r.pendingRecords[a.Fingerprint], record)
	}
}

// commit stores all queued changes of the given alerts, including changes whose earlier commit failed. It
// does nothing if no storage is configured.
func (r *Receiver) commit(ctx context.Context, alerts []Alert) error {
	r.mu.Lock()
	storage, unstored := r.opts.Storage, map[string][]store.Record{}
	var records []store.Record
	for _, a := range alerts {
		if waiting := r.pendingRecords[a.Fingerprint]; unstored[a.Fingerprint] == nil && len(waiting) > 0 {
			unstored[a.Fingerprint] = waiting
			records = append(records, waiting...)
		}
	}
	r.mu.Unlock()

	if len(records) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	if err := storage.Commit(ctx, records...); err != nil {
		return err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for fingerprint, stored := range unstored {
		waiting := r.pendingRecords[fingerprint]
		r.pendingRecords[fingerprint] = waiting[min(len(stored), len(waiting)):]
		if len(r.pendingRecords[fingerprint]) == 0 {
			delete(r.pendingRecords, fingerprint)
		}
	}
	return nil
}

// ChangeID identifies a change of state. It is the same in all instances that receive the change.
func (a *Alert) ChangeID() string {
	id := a.Fingerprint + " " + a.StartsAt.UTC().Format(time.RFC3339Nano)
	if !a.Firing {
		id += " resolved"
	}
	return id
}

// recordOf converts a change to its stored form.
func recordOf(a Alert) (store.Record, error) {
	return store.NewRecord(store.AlertKind, a.ChangeID(), a.ReceivedAt, a.Cluster, a.Labels["alertname"], a)
}

// publish adds an event for a state change, queues the change for storage and, if enabled, logs it.
func (r *Receiver) publish(a Alert) {
	e := eventOf(a)
	r.opts.Events.Add(e)
	r.queueForStorage(a)
	if !r.opts.Console {
		return
	}

	attrs := []any{
		"alertname", a.Labels["alertname"], "cluster", a.Cluster, "severity", a.Labels["severity"],
	}
	if m := a.Labels["member"]; m != "" {
		attrs = append(attrs, "member", m)
	}
	attrs = append(attrs, "summary", a.Annotations["summary"], "starts_at", a.StartsAt, "fingerprint", a.Fingerprint)

	if a.Firing {
		r.opts.Logger.Log(context.Background(), e.Severity.Level(), "alert firing", attrs...)
	} else {
		r.opts.Logger.Info("alert resolved", append(attrs, "ends_at", a.EndsAt)...)
	}
}
