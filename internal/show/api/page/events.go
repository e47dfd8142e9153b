package page

import (
	"slices"
	"strings"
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

// eventsToRead is how many stored events are read for the list. It leaves room for those that the page hides.
const eventsToRead = 4 * maxShownEvents

// eventsNote says why the list of events is incomplete, or returns "" if it is not.
func eventsNote(hasMore bool, stored *storedEvents) string {
	switch {
	case stored.failed:
		return "Events may be missing, because the storage did not respond."
	case hasMore, len(stored.list) >= eventsToRead:
		return "Earlier events are not listed. To see them, select their time in a chart."
	}
	return ""
}

// eventRows lists the newest events, newest first, and reports whether there are more than the page shows.
func eventRows(events []store.Event, now time.Time) (rows []eventRow, hasMore bool) {
	for _, e := range slices.Backward(events) {
		if duplicatesMemberEvent(e, events) {
			continue
		}
		if len(rows) == maxShownEvents {
			return rows, true
		}
		rows = append(rows, eventRow{e, formatTime(e.Time, now)})
	}
	return rows, false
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

// eventsByFinding maps a finding to the events that mark its beginning and its end.
var eventsByFinding = map[check.ID]struct{ start, end store.EventType }{
	check.Unreachable:        {start: store.ClusterUnreachable, end: store.ClusterReachable},
	check.QuorumLost:         {start: store.QuorumLost, end: store.QuorumRestored},
	check.SplitBrain:         {start: store.SplitBrainDetected, end: store.SplitBrainCleared},
	check.ClusterIDMismatch:  {start: store.SplitBrainDetected, end: store.SplitBrainCleared},
	check.MemberDown:         {start: store.MemberDown, end: store.MemberUp},
	check.PartitionSuspected: {start: store.PartitionDetected, end: store.PartitionHealed},
	check.AlarmActive:        {start: store.AlarmRaised, end: store.AlarmCleared},
	check.MemberUnstarted:    {start: store.MemberAdded, end: store.MemberStarted},
}

// startOf returns when a finding began. It prefers the time of the matching event, which may predate this process.
func startOf(r check.Finding, events []store.Event) time.Time {
	marks, ok := eventsByFinding[r.ID]
	if !ok {
		return r.Since
	}

	for _, e := range slices.Backward(events) {
		switch {
		case r.Member != "" && e.Member != r.Member:
		case e.Type == marks.start:
			return e.Time
		case e.Type == marks.end: // An unfinished round shows a fault before it has an event.
			return r.Since
		}
	}
	return r.Since
}

// describeDuration describes how long a finding has applied, or returns "" if that is unknown. If the finding covers
// members whose faults began at different times, it gives the time of each.
func describeDuration(r check.Finding, events []store.Event, now time.Time) string {
	var durations, byMember []string
	for _, f := range check.Unfold(r) {
		from := startOf(f, events).Truncate(time.Second)
		if from.IsZero() {
			continue
		}

		duration := "for " + display.Duration(now.Sub(from)) + ", since " + formatTime(from, now)
		durations, byMember = append(durations, duration), append(byMember, duration+" ("+f.Member+")")
	}

	if len(slices.Compact(durations)) == 1 {
		return durations[0]
	}
	return strings.Join(byMember, "; ")
}
