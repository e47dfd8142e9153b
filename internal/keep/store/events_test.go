package store

import (
	"testing"
	"time"
)

func TestEventLogFiltersEventsAndNotifiesWaiters(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	l := NewEvents(3, start, nil)
	first := l.Last()
	_, more := l.List(EventFilter{})
	at := func(s int) time.Time { return start.Add(time.Duration(s) * time.Second) }
	l.Add(Event{Time: at(1), Type: QuorumLost, Cluster: "east"}, Event{Time: at(2), Type: LeaderChanged, Cluster: "west"})
	select {
	case <-more:
	default:
		t.Error("callers waiting for more events were not woken")
	}
	l.Add(Event{Time: at(3), Type: QuorumRestored, Cluster: "east"})
	third := l.Last()
	l.Add(Event{Time: at(4), Type: LeaderChanged, Cluster: "east"})

	for _, tt := range []struct {
		name   string
		filter EventFilter
		want   []int // seconds of the events
	}{
		{"the last three", EventFilter{}, []int{2, 3, 4}},
		{"after an event that is gone", EventFilter{After: first + 1}, []int{2, 3, 4}},
		{"after an event", EventFilter{After: third}, []int{4}},
		{"after the last", EventFilter{After: l.Last()}, nil},
		{"of a cluster", EventFilter{Clusters: []string{"east"}}, []int{3, 4}},
		{"of a type", EventFilter{Types: []EventType{LeaderChanged}}, []int{2, 4}},
		{"the newest", EventFilter{Limit: 1}, []int{4}},
		{"the newest of a type and cluster", EventFilter{Types: []EventType{LeaderChanged}, Clusters: []string{"west"}, Limit: 1}, []int{2}},
		{"of a time", EventFilter{Since: at(2), Until: at(4)}, []int{2, 3}},
	} {
		got, _ := l.List(tt.filter)
		var seconds []int
		for _, e := range got {
			seconds = append(seconds, int(e.Time.Sub(start)/time.Second))
		}
		if len(seconds) != len(tt.want) {
			t.Errorf("%s: %v, want %v", tt.name, seconds, tt.want)
			continue
		}
		for i := range seconds {
			if seconds[i] != tt.want[i] {
				t.Errorf("%s: %v, want %v", tt.name, seconds, tt.want)
			}
		}
	}
	if next := NewEvents(0, time.Now().Add(time.Second), nil); next.Last() <= l.Last() {
		t.Errorf("after a restart, IDs continue from %d, which is below %d", next.Last(), l.Last())
	}
	var none *Events
	none.Add(Event{})
	if got, _ := none.List(EventFilter{}); got != nil || none.Last() != 0 {
		t.Error("a nil *Events keeps events")
	}
}
