package store

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// CopyWindow is the time within which matching events from two processes count as copies of one event. Their
// timestamps differ because the processes poll the cluster at different times.
const CopyWindow = 45 * time.Second

// faultEnds maps each event that begins a fault to the one that ends it.
var faultEnds = map[EventType]EventType{
	MemberDown: MemberUp, PartitionDetected: PartitionHealed, MemberDefragmenting: MemberDefragmented, EndpointFailed: EndpointAnswers,
	QuorumLost: QuorumRestored, ClusterUnreachable: ClusterReachable, SplitBrainDetected: SplitBrainCleared, AlarmRaised: AlarmCleared,
}

// Ends reports whether an event of this type ends the fault that one of the other type begins.
func (t EventType) Ends(other EventType) bool { return faultEnds[other] == t }

// OppositeSubject returns the subject of the event that undoes one with the given subject, or "" if there is none.
func OppositeSubject(subject string) string {
	kind, rest, _ := strings.Cut(subject, " ")
	for begin, end := range faultEnds {
		switch EventType(kind) {
		case begin:
			return string(end) + " " + rest
		case end:
			return string(begin) + " " + rest
		default:
		}
	}
	return ""
}

// CompareEvents orders events by their IDs, which is the order in which they were recorded.
func CompareEvents(a, b Event) int { return cmp.Compare(a.ID, b.ID) }

// HasCopy reports whether a stored event is among those in memory, perhaps as this process's own observation
// of the same change. inMemory must be an unfiltered result of Events.List.
func HasCopy(inMemory []Event, stored *Event) bool {
	i, found := slices.BinarySearchFunc(inMemory, *stored, CompareEvents)
	switch {
	case found && inMemory[i].isCopyOf(stored):
		return true
	case i == 0 && !found:
		// The event may be our own and have left the memory. A similar one is then a repetition, not a copy.
		return false
	}

	for j := range inMemory {
		if inMemory[j].isCopyOf(stored) {
			return true
		}
	}
	return false
}

func (e *Event) isCopyOf(other *Event) bool {
	if e.Type != other.Type || e.Cluster != other.Cluster || e.Member != other.Member {
		return false
	}
	if e.Cluster == "" && !e.Time.Equal(other.Time) { // Each process has its own events about itself.
		return false
	}

	differs := func(name string) bool { return !equalAsJSON(e.Data[name], other.Data[name]) }
	return e.Time.Sub(other.Time).Abs() < CopyWindow && !slices.ContainsFunc(identifyingData[e.Type], differs)
}

// equalAsJSON compares values by their encoding, because numbers and times change their types in the storage.
func equalAsJSON(a, b any) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}
