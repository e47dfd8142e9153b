package fleet

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// lastState remembers what we last knew about split brains, alarms and members, since a round cannot always
// determine these. This prevents duplicate events: a member that goes from down to unknown and back to down
// is reported once. A lastState is immutable, and its zero value is empty.
type lastState struct {
	up      cluster.Opt[bool] // whether any endpoint responded
	split   cluster.SplitBrain
	alarms  map[cluster.Alarm]string // raised alarms, with the label of the member
	members map[cluster.ID]memberState
}

type memberState struct {
	label     string
	started   bool
	up        cluster.Opt[bool]
	partition cluster.Opt[bool]
	version   string // "" until it is known

	size             cluster.Opt[int64] // of its database
	defragmentations defragmentations
}

// has reports whether the member has the fault that an event of the given type begins.
func (m memberState) has(kind store.EventType) bool {
	switch kind {
	case store.MemberDown:
		return cluster.IsFalse(m.up)
	case store.PartitionDetected:
		return cluster.IsTrue(m.partition)
	default:
		return kind == store.MemberDefragmenting && m.defragmentations.running
	}
}

// isDown reports whether the member with the given label was last known to be down.
func (s lastState) isDown(label string) bool {
	for _, m := range s.members {
		if m.label == label && cluster.IsFalse(m.up) {
			return true
		}
	}
	return false
}

// next returns the state after one more round. An unknown value is the zero Opt, so cmp.Or keeps the last known one.
func (s lastState) next(v cluster.Verdict, digests map[cluster.ID]cluster.Digest) lastState {
	s.up = cmp.Or(isResponding(&v), s.up)
	s.split.ClusterID = cmp.Or(v.SplitBrain.ClusterID, s.split.ClusterID)
	s.split.Leaders = cmp.Or(v.SplitBrain.Leaders, s.split.Leaders)
	if alarms, reported := alarmsOf(v); reported {
		s.alarms = alarms
	}

	members := make(map[cluster.ID]memberState, len(v.Members))
	for m := range v.EachMember {
		before := s.members[m.ID]
		current := memberState{
			label: m.Label, started: before.started || m.Started, version: before.version,
			up: cmp.Or(m.Up, before.up), partition: cmp.Or(m.Partition, before.partition),
			size: cmp.Or(m.DBSize(), before.size), defragmentations: before.defragmentations.next(digests[m.ID]),
		}
		if m.Status != nil {
			current.version = cmp.Or(m.Status.Version, current.version)
		}
		members[m.ID] = current
	}

	if confirmed := cluster.IsFalse(v.MembershipStale); !confirmed && len(members)+len(s.members) <= maxLabels {
		// The member list may be outdated, so keep the members that are missing from it.
		for id, m := range s.members {
			if _, ok := members[id]; !ok {
				members[id] = m
			}
		}
	}
	s.members = members
	return s
}

// isResponding reports whether any endpoint responded. That is unknown if a short deadline or a pause of this
// process left them too little time. Survivors at their last addresses are no sign of recovery either.
func isResponding(v *cluster.Verdict) cluster.Opt[bool] {
	onlyAtLastAddresses := cluster.IsFalse(v.HasQuorum) && len(v.ClusterIDs) == 0
	tooLittleTime := !v.Up && v.QuorumUnknown == cluster.UnknownDeadlineTooShort
	return cluster.KnownIf(v.Up, !onlyAtLastAddresses && !tooLittleTime)
}

// alarmsOf returns the active alarms. The second result is false if no member returned its alarm
// state.
func alarmsOf(v cluster.Verdict) (raised map[cluster.Alarm]string, reported bool) {
	reported = slices.ContainsFunc(v.Members, func(m cluster.Member) bool { return m.Alarms != nil })
	return maps.Collect(v.ActiveAlarms), reported
}

// stateEvents returns an event for each state that differs from the last known
// one.
func (t transition) stateEvents() []event {
	return slices.Concat(t.splitEvents(), t.memberEvents(), t.alarmEvents())
}

func (t transition) splitEvents() []event {
	before, current := t.lastState.split, t.lastState.next(t.after, nil).split
	wasSplit := cluster.IsTrue(before.ClusterID) || cluster.IsTrue(before.Leaders)
	split := cluster.IsTrue(current.ClusterID) || cluster.IsTrue(current.Leaders)
	attrs := []slog.Attr{slog.Int("cluster_ids", len(t.after.ClusterIDs)), optAttr("leaders", current.Leaders)}
	switch {
	case cluster.IsTrue(current.Leaders) && !cluster.IsTrue(before.Leaders):
		return []event{newEvent(store.SplitBrainDetected, "", "Split brain: two or more leaders are confirmed at the same time", attrs...)}
	case split && !wasSplit:
		return []event{newEvent(store.SplitBrainDetected, "", "Split brain: the endpoints belong to different clusters", attrs...)}
	case wasSplit && !split:
		return []event{newEvent(store.SplitBrainCleared, "", "The split brain is resolved")}
	}
	return nil
}

func (t transition) memberEvents() []event {
	var events []event
	for m := range t.after.EachMember {
		before, seen := t.lastState.members[m.ID]
		addEvent := func(e event) {
			e.memberID = m.ID
			events = append(events, e.at(t.timeOfMemberEvent(&e, m), t.after.Cluster))
		}
		add := func(kind store.EventType, message string, attrs ...slog.Attr) {
			addEvent(newEvent(kind, m.Label, message, attrs...))
		}

		if m.Started && seen && !before.started {
			add(store.MemberStarted, m.Label+" has started")
		}
		switch wasUp := before.up.Or(true); { // The first verdict produces an event only if the member is down.
		case cluster.IsFalse(m.Up) && wasUp && m.Started:
			why := t.downReason(m.Label)
			add(store.MemberDown, m.Label+" is down: "+string(why), slog.String("reason", string(why)))
		case cluster.IsTrue(m.Up) && !wasUp:
			add(store.MemberUp, m.Label+" is up again")
		}

		for _, e := range defragmentationEvents(m, before, t.digests[m.ID]) {
			addEvent(e)
		}

		switch wasPartitioned := cluster.IsTrue(before.partition); {
		case cluster.IsTrue(m.Partition) && !wasPartitioned:
			add(store.PartitionDetected, m.Label+" is responding, but appears to be cut off from the other members")
		case cluster.IsFalse(m.Partition) && wasPartitioned:
			add(store.PartitionHealed, m.Label+" is no longer cut off")
		}

		if m.Status != nil && m.Status.Version != "" && before.version != "" && m.Status.Version != before.version {
			add(store.VersionChanged, m.Label+" is now running "+m.Status.Version+" (previously "+before.version+")",
				slog.String("from", before.version), slog.String("to", m.Status.Version))
		}
	}
	return events
}

// downReason returns the failure reason of the member's first failed endpoint. Without one, the leader cannot reach it.
func (t transition) downReason(label string) cluster.Reason {
	failed := lists.First(t.after.Failed, func(f cluster.EndpointFailure) bool { return f.Member == label })
	return cmp.Or(failed.Failure.Reason, cluster.ReasonUnreachable)
}

func (t transition) alarmEvents() []event {
	current, reported := alarmsOf(t.after)
	if !reported {
		return nil
	}

	var events []event
	sorted := func(alarms map[cluster.Alarm]string) []cluster.Alarm {
		return slices.SortedFunc(maps.Keys(alarms), func(a, b cluster.Alarm) int {
			return cmp.Or(cmp.Compare(alarms[a], alarms[b]), cmp.Compare(a.Type, b.Type))
		})
	}

	for _, a := range sorted(current) {
		if _, known := t.lastState.alarms[a]; !known {
			text := current[a] + " raised the " + a.Type + " alarm"
			if a.Member == cluster.NoMember {
				text = "The " + a.Type + " alarm was raised without naming a member"
			}
			events = append(events, newEvent(store.AlarmRaised, current[a], text, slog.String("alarm", a.Type)))
		}
	}

	for _, a := range sorted(t.lastState.alarms) {
		if _, active := current[a]; !active {
			label := t.lastState.alarms[a]
			text := "The " + a.Type + " alarm on " + label + " was cleared"
			if a.Member == cluster.NoMember {
				text = "The " + a.Type + " alarm was cleared"
			}
			events = append(events, newEvent(store.AlarmCleared, label, text, slog.String("alarm", a.Type)))
		}
	}
	return events
}
