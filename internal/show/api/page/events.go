package page

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

type eventRow struct {
	store.Event

	Clock string
}

// shownEvents is how many events are listed at most.
const shownEvents = 50

// eventRows lists the events, newest first.
func eventRows(events []store.Event, now time.Time) []eventRow {
	events = events[max(len(events)-shownEvents, 0):]
	rows := make([]eventRow, 0, len(events))
	for _, e := range slices.Backward(events) {
		if !repeats(e, events) {
			rows = append(rows, eventRow{e, formatTime(e.Time, now)})
		}
	}
	return rows
}

// repeats reports whether an event says about an endpoint what another event says
// about the member behind it.
func repeats(e store.Event, events []store.Event) bool {
	kind := store.MemberDown
	switch e.Type {
	case store.EndpointFailed:
	case store.EndpointAnswers:
		kind = store.MemberUp
	default:
		return false
	}
	return slices.ContainsFunc(events, func(other store.Event) bool {
		return other.Type == kind && other.Member == e.Member && other.Time.Sub(e.Time).Abs() < 10*time.Second
	})
}

// startEvents maps a health reason to the event that marks its beginning.
var startEvents = map[string]store.EventType{
	"unreachable":         store.ClusterUnreachable,
	"quorum_lost":         store.QuorumLost,
	"split_brain":         store.SplitBrainDetected,
	"cluster_id_mismatch": store.SplitBrainDetected,
	"member_down":         store.MemberDown,
	"partition_suspected": store.PartitionDetected,
	"alarm_active":        store.AlarmRaised,
	"member_unstarted":    store.MemberAdded,
}

// since says how long a reason has applied, "" if that is not known. An event may be
// from before etcd-monitor was started.
func since(r cluster.HealthReason, events []store.Event, now time.Time) string {
	from := r.Since
	if kind, ok := startEvents[r.Code]; ok {
		for _, e := range slices.Backward(events) {
			if e.Type == kind && (r.Member == "" || e.Member == r.Member) {
				from = e.Time
				break
			}
		}
	}
	if from.IsZero() {
		return ""
	}
	return "for " + formatDuration(now.Sub(from)) + ", since " + formatTime(from, now)
}

// sinceOf says how long the cluster has been in the state that its summary describes.
func sinceOf(h cluster.Health, events []store.Event, now time.Time) string {
	if len(h.Reasons) > 0 {
		text := since(h.Reasons[0], events, now)
		if text != "" {
			text = "F" + text[1:] + "."
		}
		return text
	}
	if len(events) == 0 {
		return ""
	}
	last := events[len(events)-1]
	return "Last event " + formatDuration(now.Sub(last.Time)) + " ago."
}
