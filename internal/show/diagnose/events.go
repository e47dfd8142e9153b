package diagnose

// This file shortens the exporter's events. A fault shares one entry with its end, so that neither is shown
// without the other.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// startTolerance allows for the duration of a round and for clock skew when a member's start is compared with
// the time of an event.
const startTolerance = 5 * time.Second

type faultEnd struct{ fault, end store.EventType }

// faultEnds lists the types of event that report a fault, with the types that report its end.
var faultEnds = []faultEnd{
	{fault: store.ClusterUnreachable, end: store.ClusterReachable},
	{fault: store.QuorumLost, end: store.QuorumRestored},
	{fault: store.SplitBrainDetected, end: store.SplitBrainCleared},
	{fault: store.PartitionDetected, end: store.PartitionHealed},
	{fault: store.PartitionDetected, end: store.MemberRemoved},
	{fault: store.MemberDown, end: store.MemberUp},
	{fault: store.MemberDown, end: store.MemberRemoved},
	{fault: store.AlarmRaised, end: store.AlarmCleared},
	{fault: store.EndpointFailed, end: store.EndpointAnswers},
	{fault: store.EndpointsNotFound, end: store.EndpointsFound},
	{fault: store.ConfigRejected, end: store.ConfigReloaded},
}

// ends reports whether e is the end of an earlier event.
func (e ExporterEvent) ends(earlier ExporterEvent) bool {
	return slices.Contains(faultEnds, faultEnd{fault: earlier.Type, end: e.Type}) && e.sameSubject(earlier)
}

func (e ExporterEvent) sameSubject(other ExporterEvent) bool {
	// The exporter may learn only later which member an endpoint belongs to.
	namesEndpoint := other.Type == store.EndpointFailed && other.Subject != ""
	return e.Subject == other.Subject && (namesEndpoint || e.Member == other.Member)
}

// withoutRoutineEvents returns a copy of the events without the reloads and lookups that follow no failure.
func withoutRoutineEvents(newestFirst []ExporterEvent) []ExporterEvent {
	kept := []ExporterEvent{}
	for i, e := range newestFirst {
		routine := e.Type == store.ConfigReloaded || e.Type == store.EndpointsFound
		if !routine || slices.ContainsFunc(newestFirst[i+1:], e.ends) {
			kept = append(kept, e)
		}
	}
	return kept
}

// startTimes returns when each member's process started, by label. It omits members whose metrics were not read.
func startTimes(e *check.Evidence) map[string]time.Time {
	starts := map[string]time.Time{}
	for id, d := range e.Digests {
		if seconds, known := d.Value(cluster.DigestStartTime).Get(); known {
			starts[e.Verdict.LabelOf(id)] = time.Unix(int64(seconds), 0)
		}
	}
	return starts
}

// noteRestarts adds to the messages about outages and elections that a member's process started at that time.
func noteRestarts(newestFirst []ExporterEvent, starts map[string]time.Time) {
	for i := range newestFirst {
		e, earlier := &newestFirst[i], newestFirst[i+1:]
		if e.Type == store.MemberUp && e.endsOutageAround(starts[e.Member], earlier) {
			e.Message += " after a restart"
		}
		if e.Type != store.LeaderChanged {
			continue
		}

		started := slices.DeleteFunc(slices.Sorted(maps.Keys(starts)), func(member string) bool {
			return starts[member].Sub(e.Time).Abs() > time.Minute
		})
		if len(started) > 0 {
			e.Message += ", within a minute of a start or restart of " + display.List(started)
		}
	}
}

// endsOutageAround reports whether e ends one of the earlier events, and t lies between the two.
func (e ExporterEvent) endsOutageAround(t time.Time, earlier []ExporterEvent) bool {
	i := slices.IndexFunc(earlier, e.ends)
	return i >= 0 && t.After(earlier[i].Time.Add(-startTolerance)) && t.Before(e.Time.Add(startTolerance))
}

// eventGroup summarises the events of one type about one subject. It embeds the latest of them.
type eventGroup struct {
	ExporterEvent

	count     int
	firstSeen time.Time
	end       *ExporterEvent // the end of the latest event, or nil
}

// groupEvents groups events by type and subject. The groups are sorted by severity. Within a severity,
// faults that have ended come last, and otherwise the newest group comes first.
func groupEvents(newestFirst []ExporterEvent) []eventGroup {
	var all []eventGroup
	for _, e := range slices.Backward(newestFirst) {
		all = withEvent(all, e)
	}

	groups := slices.DeleteFunc(slices.Clone(all), func(g eventGroup) bool { return slices.ContainsFunc(all, g.restates) })
	slices.SortStableFunc(groups, func(a, b eventGroup) int {
		return cmp.Or(a.Severity.Compare(b.Severity), a.endRank()-b.endRank(), b.Time.Compare(a.Time))
	})
	return groups
}

// withEvent adds the next event to the faults that it ends, or else to its own group.
func withEvent(groups []eventGroup, e ExporterEvent) []eventGroup {
	isEnd := false
	for i := range groups {
		if g := &groups[i]; g.end == nil && e.ends(g.ExporterEvent) {
			g.end, isEnd = &e, true
		}
	}
	if isEnd {
		return groups
	}

	// Elections are counted together, whichever member won them.
	election := e.Type == store.LeaderChanged
	i := slices.IndexFunc(groups, func(g eventGroup) bool { return g.Type == e.Type && (election || g.sameSubject(e)) })
	if i < 0 {
		return append(groups, eventGroup{ExporterEvent: e, count: 1, firstSeen: e.Time})
	}

	groups[i] = eventGroup{ExporterEvent: e, count: groups[i].count + 1, firstSeen: groups[i].firstSeen}
	if election && groups[i].count >= electionCautionThreshold {
		groups[i].Severity = cluster.Warning
	}
	return groups
}

// restates reports whether g is about an endpoint that failed during a past outage of its member.
func (g eventGroup) restates(outage eventGroup) bool {
	if g.Type != store.EndpointFailed || outage.Type != store.MemberDown || g.Member != outage.Member || outage.end == nil {
		return false
	}

	ended := g.end != nil || outage.end.Type == store.MemberRemoved
	return ended && !g.firstSeen.Before(outage.firstSeen) && g.Time.Before(outage.end.Time)
}

func (g eventGroup) endRank() int {
	if g.end == nil {
		return 0
	}
	return 1
}

func (g eventGroup) sentence(now time.Time) string {
	text := g.timedMessage(now)
	if g.count > 1 {
		text += fmt.Sprintf(" (%d such events since %s)", g.count, clockTime(g.firstSeen, now))
	}
	if g.end != nil {
		text += ". Then, at " + g.end.timedMessage(now)
	}
	return text + "."
}

func (e ExporterEvent) timedMessage(now time.Time) string {
	return clockTime(e.Time, now) + ": " + strings.TrimSuffix(e.Message, ".")
}
