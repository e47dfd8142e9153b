package store

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"log/slog"
	mrand "math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Event is something that happened to a cluster, a member, an alert or this
// process.
type Event struct {
	// ID increases with each event, even across restarts, and encodes the time at which the event was
	// recorded. A client can therefore send the last ID it has seen to any etcd-monitor process that shares
	// the database, and get the events that follow.
	ID       uint64
	Time     time.Time
	Type     EventType
	Severity Severity
	Cluster  string // "" for events of this process
	Member   string // label of the member concerned, or ""
	Message  string // human-readable sentence; names in it are remote input
	// Data contains further details, keyed by name. Its values can be encoded as JSON. It must not be modified.
	Data map[string]any
}

// Number returns the named number from Data, or 0 if there is none. It also accepts float64, which is the
// type that numbers have once an event is read back from storage.
func (e *Event) Number(name string) uint64 {
	switch n := e.Data[name].(type) {
	case uint64:
		return n
	case float64:
		return uint64(n)
	}
	return 0
}

// Severity is how serious an event is.
type Severity string

// The severities of events.
const (
	Info     Severity = "info"
	Warning  Severity = "warning"
	Critical Severity = "critical"
)

// Level is the level at which to log an event of that severity.
func (s Severity) Level() slog.Level {
	return map[Severity]slog.Level{Info: slog.LevelInfo, Warning: slog.LevelWarn, Critical: slog.LevelError}[s]
}

// EventType is the kind of event.
type EventType string

// All types of events.
const (
	ClusterConnected    EventType = "cluster_connected"   // the first round received a response
	ClusterUnreachable  EventType = "cluster_unreachable" // no endpoint answers
	ClusterReachable    EventType = "cluster_reachable"   // an unreachable cluster answers again
	QuorumLost          EventType = "quorum_lost"
	QuorumRestored      EventType = "quorum_restored"
	ClusterReplaced     EventType = "cluster_replaced" // another cluster answers at its endpoints
	RevisionWentBack    EventType = "revision_went_back"
	MemberDataDiffers   EventType = "member_data_differs"
	LeaderChanged       EventType = "leader_changed"
	SplitBrainDetected  EventType = "split_brain_detected"
	SplitBrainCleared   EventType = "split_brain_cleared"
	PartitionDetected   EventType = "partition_detected"
	PartitionHealed     EventType = "partition_healed"
	MemberAdded         EventType = "member_added"
	MemberRemoved       EventType = "member_removed"
	MemberPromoted      EventType = "member_promoted"
	MemberStarted       EventType = "member_started"
	MemberDown          EventType = "member_down"
	MemberUp            EventType = "member_up"
	MemberStalled       EventType = "member_stalled" // it stalled for some seconds and has recovered
	MemberDefragmenting EventType = "member_defragmenting"
	MemberDefragmented  EventType = "member_defragmented"
	VersionChanged      EventType = "version_changed"
	AlarmRaised         EventType = "alarm_raised"
	AlarmCleared        EventType = "alarm_cleared"
	EndpointFailed      EventType = "endpoint_failed"
	EndpointAnswers     EventType = "endpoint_answers"
	EndpointsFound      EventType = "endpoints_found"
	EndpointsNotFound   EventType = "endpoints_not_found"
	KeysChanged         EventType = "keys_changed" // keys under monitoring.watch.prefixes were modified
	KeysFell            EventType = "keys_fell"    // the number of keys fell sharply
	AlertFiring         EventType = "alert_firing"
	AlertResolved       EventType = "alert_resolved"
	BenchmarkFinished   EventType = "benchmark_finished"
	ConfigReloaded      EventType = "config_reloaded"
	ConfigRejected      EventType = "config_rejected"
	RemedyProposed      EventType = "remedy_proposed" // a remediation policy proposed an action
	RemedySucceeded     EventType = "remedy_succeeded"
	RemedyFailed        EventType = "remedy_failed"
	LockLeftBehind      EventType = "lock_left_behind" // the operation that held the lock has probably crashed
	RemedyStarted       EventType = "remedy_started"
	OperationStarted    EventType = "operation_started" // a user started it on the page or through the API
	OperationSucceeded  EventType = "operation_succeeded"
	OperationFailed     EventType = "operation_failed" // it failed, or was refused or cancelled
)

// EventTypes lists all types of events.
var EventTypes = []EventType{
	RevisionWentBack, MemberDataDiffers, KeysFell, MemberDefragmenting, MemberDefragmented,
	ClusterConnected, ClusterUnreachable, ClusterReachable, QuorumLost, QuorumRestored, ClusterReplaced, LeaderChanged, SplitBrainDetected, SplitBrainCleared,
	PartitionDetected, PartitionHealed, MemberAdded, MemberRemoved, MemberPromoted, MemberStarted, MemberDown, MemberUp, MemberStalled, VersionChanged,
	AlarmRaised, AlarmCleared, EndpointFailed, EndpointAnswers, EndpointsFound, EndpointsNotFound, KeysChanged, AlertFiring, AlertResolved,
	BenchmarkFinished, ConfigReloaded, ConfigRejected, RemedyProposed, RemedySucceeded, RemedyFailed, LockLeftBehind,
	RemedyStarted, OperationStarted, OperationSucceeded, OperationFailed,
}

// defaultMaxEvents is how many events are kept by default.
const defaultMaxEvents = 2000

// Events stores the most recent events of all clusters and notifies callers that are waiting for the next
// one. It is safe for concurrent use. A nil *Events discards all events.
type Events struct {
	processID string // distinguishes our events from those of other processes in a shared store
	salt      uint64 // added to IDs to avoid collisions with other processes in the same millisecond
	keeper    Keeper // persists events; may be nil

	mu      sync.Mutex // guards the fields below
	lastID  uint64     // last ID used
	recent  ring[Event]
	changed chan struct{} // closed and replaced at each event
}

// NewEvents returns an Events that keeps the last limit events, or 2000 if limit is 0. IDs are derived from
// the start time, so they are larger than those of the previous process. If k is not nil, events are also
// persisted through it.
func NewEvents(limit int, start time.Time, k Keeper) *Events {
	return &Events{
		processID: rand.Text()[:8], salt: mrand.Uint64N(1000), keeper: k, lastID: firstID(start),
		recent: ring[Event]{max: cmp.Or(limit, defaultMaxEvents)}, changed: make(chan struct{}),
	}
}

// firstID returns a lower bound for the IDs of a process that starts at the given time.
func firstID(start time.Time) uint64 { return uint64(max(start.UnixMilli(), 0)) << 10 }

// Refill inserts events from earlier processes before those of this process, as far as capacity allows. An
// event keeps its ID if that is smaller than the IDs of this process.
func (l *Events) Refill(events []Event) {
	events = slices.SortedFunc(slices.Values(events), CompareEvents)
	l.mu.Lock()
	defer l.mu.Unlock()
	newer := l.recent.all()
	l.recent = ring[Event]{max: l.recent.max}
	first := l.lastID + 1
	if len(newer) > 0 {
		first = newer[0].ID
	}
	for _, e := range append(renumberBelow(events, first, func(e *Event) *uint64 { return &e.ID }), newer...) {
		l.recent.push(e)
	}
}

// renumberBelow returns a copy of list with IDs lowered where necessary, so that they are increasing and less
// than first. The stored entries may come from a process that used overlapping IDs.
func renumberBelow[T any](list []T, first uint64, id func(*T) *uint64) []T {
	list = slices.Clone(list)
	before := first
	for i := range slices.Backward(list) {
		n := id(&list[i])
		*n = min(*n, before-1)
		before = *n
	}
	return list
}

// RecordID returns the prefix of the record IDs for event ID n. It is zero-padded so that the strings sort in
// numeric order.
func RecordID(n uint64) string { return fmt.Sprintf("%016d", min(n, 1e16-1)) }

// identifyingData lists the keys in Event.Data that distinguish events of the same type about the same
// member, such as two alerts. All processes that observe an event record the same values for these keys.
var identifyingData = map[EventType][]string{
	AlertFiring: {"fingerprint", "starts_at"}, AlertResolved: {"fingerprint", "starts_at"},
	AlarmRaised: {"alarm"}, AlarmCleared: {"alarm"}, EndpointFailed: {"endpoint"}, EndpointAnswers: {"endpoint"},
	LeaderChanged: {"term"}, ClusterReplaced: {"to"}, VersionChanged: {"to"}, KeysChanged: {"prefix"}, BenchmarkFinished: {"id"},
	RemedyProposed: {"policy"}, RemedySucceeded: {"policy"}, RemedyFailed: {"policy"}, LockLeftBehind: {"lock"}, KeysFell: {"continued"},
	RemedyStarted: {"policy"}, OperationStarted: {"id"}, OperationSucceeded: {"id"}, OperationFailed: {"id", "policy", "by"},
}

// subject returns a string that identifies what the event is about within its cluster. It starts with the event type.
func (e *Event) subject() string {
	parts := []string{string(e.Type), e.Member}
	for _, name := range identifyingData[e.Type] {
		parts = append(parts, fmt.Sprint(e.Data[name]))
	}
	return strings.Join(parts, " ")
}

// EventTime returns the time encoded in an event's record ID, or zero if the ID is invalid. Older versions
// stored no other time for events about etcd keys.
func EventTime(recordID string) time.Time {
	number, _, _ := strings.Cut(recordID, "-")
	id, err := strconv.ParseUint(number, 10, 64)
	if err != nil || id>>10 == 0 {
		return time.Time{}
	}
	return time.UnixMilli(int64(id >> 10)).UTC()
}

// recordOf returns the event in the form in which it is stored.
func (l *Events) recordOf(e *Event) (Record, error) {
	return NewRecord(EventKind, RecordID(e.ID)+"-"+l.processID, e.Time, e.Cluster, e.subject(), e)
}

// Add stores events and assigns their IDs. A cluster's events have one order, by ID and by time. An event that is
// dated before the previous one of its cluster therefore gets the time of that one.
func (l *Events) Add(events ...Event) {
	if l == nil || len(events) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	l.lastID = max(l.lastID, firstID(now)+l.salt)
	for _, e := range events {
		l.lastID++
		e.ID = l.lastID
		// A time in the future means that the clock was set back. It must not be passed on.
		if previous := l.lastTime(e.Cluster); previous.After(e.Time) && !previous.After(now) {
			e.Time = previous
		}
		l.recent.push(e)
		if l.keeper == nil {
			continue
		}
		if r, err := l.recordOf(&e); err == nil { // cannot fail: the data can be encoded as JSON
			l.keeper.Keep(r)
		}
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

// lastTime returns the time of a cluster's newest event, or zero. The caller must hold mu.
func (l *Events) lastTime(name string) time.Time {
	for i := l.recent.n - 1; i >= 0; i-- {
		if e := l.recent.at(i); e.Cluster == name {
			return e.Time
		}
	}
	return time.Time{}
}

// EventFilter selects events. The zero filter selects all.
type EventFilter struct {
	After        uint64      // only events with a larger ID
	Before       uint64      // only events with a smaller ID; 0 means no limit
	Since, Until time.Time   // zero means no limit
	Types        []EventType // empty means all
	Clusters     []string    // empty means all
	Limit        int         // maximum number of events, keeping the newest; 0 means all
}

// Wants reports whether an event matches the filter, ignoring Limit.
func (f EventFilter) Wants(e *Event) bool {
	return e.ID > f.After && (f.Before == 0 || e.ID < f.Before) &&
		(f.Since.IsZero() || !e.Time.Before(f.Since)) && (f.Until.IsZero() || e.Time.Before(f.Until)) &&
		(len(f.Types) == 0 || slices.Contains(f.Types, e.Type)) &&
		(len(f.Clusters) == 0 || slices.Contains(f.Clusters, e.Cluster))
}

// List returns the selected events, oldest first, and a channel that is closed
// when there are new events.
func (l *Events) List(f EventFilter) ([]Event, <-chan struct{}) {
	if l == nil {
		return nil, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var list []Event
	for i := l.recent.n - 1; i >= 0; i-- {
		e := l.recent.at(i)
		if e.ID <= f.After || f.Limit > 0 && len(list) == f.Limit {
			break
		}
		if f.Wants(e) {
			list = append(list, *e)
		}
	}
	slices.Reverse(list)
	return list, l.changed
}

// Last returns the ID of the newest event. Before the first event, it is smaller
// than any ID that follows.
func (l *Events) Last() uint64 {
	if l == nil {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lastID
}
