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
	Naming *config.Naming // finds the cluster of an alert; may be nil
	// Console logs each alert when it starts firing and when it is resolved.
	Console bool
	// Keep is how many changes are remembered; 0 means 1000.
	Keep int
	// May authorizes a request. To reject it, it returns a status code and the reason; a code of
	// 0 accepts the request.
	May    func(r *http.Request) (code int, why string)
	Counts Counts
	// Events receives an event when an alert starts firing or is resolved; may be nil.
	Events *store.Events
	// Storage makes changes outlive the process; nil for none.
	Storage Storage
	Now     func() time.Time // nil means time.Now
}

// Counts counts notifications and alerts. It must be safe for concurrent use.
type Counts interface {
	// Notification counts a request by its result: accepted, refused, malformed, too_large or
	// busy.
	Notification(result string)
	// Alert counts an accepted alert, including repetitions.
	Alert(firing bool)
	// LeftOut counts alerts that were lost: Alertmanager truncated a long notification, or the
	// alerts were invalid.
	LeftOut(n uint64)
}

const (
	defaultKeep = 1000
	// maxTracked limits the number of tracked alerts. Above it, the ones without news for the
	// longest time are dropped.
	maxTracked = 2000
	// lateFor is how long after its end an alert may still be reported as firing by a delayed
	// message. In an Alertmanager cluster, each instance waits a multiple of 15 s for its peers.
	lateFor = time.Minute
	// commitLimit is how long Alertmanager waits until an alert is stored. Then it tries again.
	commitLimit = 5 * time.Second
)

// Receiver remembers alerts. It is safe for concurrent use.
type Receiver struct {
	opts  Options
	slots chan struct{} // limits the number of requests that are read at the same time
	// rejections limits log lines about rejected requests, because anybody can cause them.
	rejections *rate.Limiter

	mu sync.Mutex // guards what follows
	// unstored has the changes that the storage has not confirmed, by fingerprint.
	unstored map[string][]store.Record
	tracked  map[string]*Alert
	changes  []Alert // oldest first
	heard    bool    // a notification was accepted
}

// New returns a Receiver.
func New(o Options) *Receiver {
	o.Keep = cmp.Or(o.Keep, defaultKeep)
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Receiver{
		opts: o, slots: make(chan struct{}, maxRequests), rejections: rate.NewLimiter(rate.Every(time.Minute), 1),
		tracked: map[string]*Alert{}, unstored: map[string][]store.Record{},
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

// Heard reports whether Alertmanager has sent anything yet.
func (r *Receiver) Heard() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.heard
}

// Firing returns the alerts whose end Alertmanager has not reported, newest first. Some may have
// ended: Alertmanager never reports the end of an alert that ended while it was silenced or
// inhibited, if the group was due in that time. It does not repeat such alerts while they fire,
// either, so they cannot expire. Only its API knows; see Alertmanager.Alerts. The maps of the alerts
// are shared and must not be modified.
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

// update stores an alert, and returns it with whether its state has changed.
func (r *Receiver) update(a Alert) (Alert, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.heard = true
	before := r.tracked[a.Fingerprint]
	if before != nil && before.Firing {
		// An alert ends in the cluster in which it began, even if a reload has changed the labels of that.
		a.Cluster = cmp.Or(a.Cluster, before.Cluster)
	}

	changed := changes(before, a)
	switch {
	case changed, before == nil:
		r.tracked[a.Fingerprint] = &a
	case a.Firing == before.Firing: // a repetition, perhaps with new annotations
		a.StartsAt = before.StartsAt
		if !a.Firing {
			a.EndsAt = before.EndsAt
		}
		r.tracked[a.Fingerprint] = &a
	}

	if len(r.tracked) > maxTracked {
		r.evictOldest()
	}
	if changed {
		r.changes = append(r.changes, a)
		r.changes = slices.Delete(r.changes, 0, max(len(r.changes)-r.opts.Keep, 0))
	}
	return a, changed
}

// changes reports whether the state has changed from before to now. before is nil for a new alert.
// Messages may be duplicated or delayed.
func changes(before *Alert, now Alert) bool {
	switch {
	case before == nil:
		return true
	case before.Firing == now.Firing:
		// It is firing again, if it started after the last message: Alertmanager did not send the
		// end in between; see Firing.
		return now.Firing && now.StartsAt.After(before.StartsAt) && now.StartsAt.After(before.ReceivedAt)
	case now.Firing:
		// It is firing again, unless this is a delayed message from before it was resolved.
		late := now.ReceivedAt.Sub(before.ReceivedAt) < lateFor
		return now.StartsAt.After(before.StartsAt) || now.StartsAt.Equal(before.StartsAt) && !late
	}
	return !now.StartsAt.Before(before.StartsAt) // otherwise an earlier instance was resolved
}

// evictOldest drops the alert without news for the longest time, preferably a resolved one.
func (r *Receiver) evictOldest() {
	var oldest *Alert
	for _, a := range r.tracked {
		if oldest == nil || oldest.Firing && !a.Firing ||
			oldest.Firing == a.Firing && a.ReceivedAt.Before(oldest.ReceivedAt) {
			oldest = a
		}
	}
	delete(r.tracked, oldest.Fingerprint)
	delete(r.unstored, oldest.Fingerprint)
}

func event(a Alert) store.Event {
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

// Refill adds changes from before a restart, oldest first, as far as there is room. It does not
// affect which alerts are firing, as only Alertmanager knows that.
func (r *Receiver) Refill(changes []Alert) {
	r.mu.Lock()
	defer r.mu.Unlock()
	free := max(r.opts.Keep-len(r.changes), 0)
	r.changes = slices.Concat(changes[max(len(changes)-free, 0):], r.changes)
}

// Storage stores changes of alerts permanently.
type Storage interface {
	// Commit returns when the records are stored, or why they are not.
	Commit(ctx context.Context, records ...store.Record) error
}

// queueForStorage remembers that a change must be stored.
func (r *Receiver) queueForStorage(a Alert) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.opts.Storage == nil {
		return
	}
	if record, err := recordOf(a); err == nil { // cannot fail: all fields can be encoded as JSON
		r.unstored[a.Fingerprint] = append(r.unstored[a.Fingerprint], record)
	}
}

// commit returns when all changes of these alerts are stored, including earlier ones for
// which that failed. Without a storage, it has nothing to do.
func (r *Receiver) commit(ctx context.Context, alerts []Alert) error {
	r.mu.Lock()
	storage, unstored := r.opts.Storage, map[string][]store.Record{}
	var records []store.Record
	for _, a := range alerts {
		if waiting := r.unstored[a.Fingerprint]; unstored[a.Fingerprint] == nil && len(waiting) > 0 {
			unstored[a.Fingerprint] = waiting
			records = append(records, waiting...)
		}
	}
	r.mu.Unlock()

	if len(records) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, commitLimit)
	defer cancel()
	if err := storage.Commit(ctx, records...); err != nil {
		return err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for fingerprint, stored := range unstored {
		waiting := r.unstored[fingerprint]
		r.unstored[fingerprint] = waiting[min(len(stored), len(waiting)):]
		if len(r.unstored[fingerprint]) == 0 {
			delete(r.unstored, fingerprint)
		}
	}
	return nil
}

// recordOf converts a change to its stored form. All instances that receive the same change from
// Alertmanager create the same record.
func recordOf(a Alert) (store.Record, error) {
	id := a.Fingerprint + " " + a.StartsAt.UTC().Format(time.RFC3339Nano)
	if !a.Firing {
		id += " resolved"
	}
	return store.NewRecord(store.AlertKind, id, a.ReceivedAt, a.Cluster, a.Labels["alertname"], a)
}

// publish sends a change to the events, the storage and the log.
func (r *Receiver) publish(a Alert) {
	e := event(a)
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
