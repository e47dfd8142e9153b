package fleet

// This file dates a round's events. An event gets the time of the earliest evidence for it, so that it does not lie
// before what happened. Only where that would put it out of order do inCausalOrder and store.Events.Add move it.

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// dated sets the events' times and their cluster.
func (t transition) dated(events []event) []event {
	for i, e := range events {
		events[i] = e.at(cmp.Or(e.Time, t.timeOf(&e.Event)), t.after.Cluster)
	}

	// Probes notice an outage before the round that finds its cause. Something had failed by then.
	bringForward(events, isFailure, t.progress.Onset)
	for i := range events {
		switch e := &events[i]; e.Type {
		case store.ClusterReachable:
			bringForward(events, isRepair, e.Time)
		case store.LeaderChanged:
			t.placeLeaderChange(e, events)
		default:
		}
	}
	return events
}

// timeOf dates an event that has no time of its own. One that begins or ends an outage has the time that the list
// of outages gives.
func (t transition) timeOf(e *store.Event) time.Time {
	v, p := &t.after, &t.progress
	isAboutAlarm := e.Type == store.AlarmRaised || e.Type == store.AlarmCleared
	switch {
	case e.Type == store.LeaderChanged:
		return cmp.Or(p.Recovery, v.Moment())
	case e.Type == store.ClusterReachable:
		return t.firstResponse()
	case e.Type == store.ClusterUnreachable:
		return cmp.Or(p.Onset, v.Start)
	case isAboutAlarm && p.Begun.Status != "" && p.Begun.Status != cluster.Election:
		return p.Begun.From
	case e.Severity == store.Info && e.Type != store.ClusterConnected:
		return v.Moment() // The round may have waited for the good news.
	}
	return v.Start
}

// timeOfMemberEvent returns when the member's responses showed the event, or zero if it was not asked. A request
// that was sent during a fault may be answered seconds later, at its end.
func (t transition) timeOfMemberEvent(e *event, m *cluster.Member) time.Time {
	isShownByStatus := m.Status != nil && e.Type != store.PartitionHealed
	switch {
	case !isRepair(e), isShownByStatus:
		return m.StatusAt
	case m.Read.Confirmed():
		return m.Read.Ended
	}
	return t.after.Start.Add(t.after.Took)
}

// firstResponse returns when the cluster first responded after an outage.
func (t transition) firstResponse() time.Time {
	first := cmp.Or(t.progress.Recovery, t.after.Start.Add(t.after.Took))
	for _, a := range t.answers {
		if a.Status != nil && !a.StatusAt.IsZero() && a.StatusAt.Before(first) {
			first = a.StatusAt
		}
	}
	return first
}

// bringForward moves the matching events to the given time, unless that is later or zero. It does so only if they
// concern one member, because it would otherwise be a guess which came first.
func bringForward(events []event, matches func(*event) bool, to time.Time) {
	first := lists.First(events, func(e event) bool { return matches(&e) })
	concernsAnother := func(e event) bool { return matches(&e) && e.Member != first.Member }
	if to.IsZero() || slices.ContainsFunc(events, concernsAnother) {
		return
	}

	for i := range events {
		if e := &events[i]; matches(e) && to.Before(e.Time) {
			e.Time = to.UTC()
		}
	}
}

// placeLeaderChange dates a change of the leader after the old leader's failure. A leader that is defragmented has
// handed over before that, unless reads have waited for an election.
func (t transition) placeLeaderChange(change *event, events []event) {
	wasHandedOver := t.progress.Recovery.IsZero()
	for i := range events {
		e := &events[i]
		if e.Member != change.Data["from"] {
			continue
		}

		isDefragmentation := e.Type == store.MemberDefragmenting || e.Type == store.MemberDefragmented
		switch {
		case isDefragmentation && wasHandedOver:
			e.Time = laterOf(e.Time, change.Time.Add(time.Microsecond))
		case isFailure(e):
			change.Time = laterOf(change.Time, e.Time)
		}
	}
}
