package page

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

type eventRow struct {
	store.Event

	Clock string
}

// maxShownEvents is the maximum number of events that the page lists.
const maxShownEvents = 50

// eventRows lists the events, newest first.
func eventRows(events []store.Event, now time.Time) []eventRow {
	events = events[max(len(events)-maxShownEvents, 0):]
	rows := make([]eventRow, 0, len(events))
	for _, e := range slices.Backward(events) {
		if !duplicatesMemberEvent(e, events) {
			rows = append(rows, eventRow{e, formatTime(e.Time, now)})
		}
	}
	return rows
}

// duplicatesMemberEvent reports whether e is an endpoint event that duplicates an up or down event for the same member
// within 10 seconds.
func duplicatesMemberEvent(e store.Event, events []store.Event) bool {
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

// startEventByFinding maps a finding to the event that marks its beginning.
var startEventByFinding = map[check.ID]store.EventType{
	check.Unreachable:        store.ClusterUnreachable,
	check.QuorumLost:         store.QuorumLost,
	check.SplitBrain:         store.SplitBrainDetected,
	check.ClusterIDMismatch:  store.SplitBrainDetected,
	check.MemberDown:         store.MemberDown,
	check.PartitionSuspected: store.PartitionDetected,
	check.AlarmActive:        store.AlarmRaised,
	check.MemberUnstarted:    store.MemberAdded,
}

// describeDuration describes how long a finding has applied, or returns "" if that is unknown. It prefers the time of
// the matching event, which may predate this process.
func describeDuration(r check.Finding, events []store.Event, now time.Time) string {
	from := r.Since
	if kind, ok := startEventByFinding[r.ID]; ok {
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
	return "for " + display.Duration(now.Sub(from)) + ", since " + formatTime(from, now)
}
