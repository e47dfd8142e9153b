package fleet

// This file lists a cause before its effect. Times alone cannot do that, because probes notice that the quorum is
// lost or restored before a round finds out which member has failed or returned.

import (
	"maps"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// A fault is identified by the type of the event that begins it, and by the member unless it is the cluster's.
type fault struct {
	kind   store.EventType
	member cluster.ID
}

// faults has the faults whose beginning has been listed but whose end has not, each with its time.
type faults map[fault]time.Time

// memberFaults are the ways in which a member stops serving.
var memberFaults = []store.EventType{store.MemberDown, store.PartitionDetected, store.MemberDefragmenting}

// clusterFaults are the ways in which the cluster does.
var clusterFaults = []store.EventType{store.QuorumLost, store.ClusterUnreachable}

func isFailure(e *event) bool {
	return slices.Contains(memberFaults, e.Type) || e.Type == store.EndpointFailed
}

func isRepair(e *event) bool {
	return slices.ContainsFunc(memberFaults, e.Type.Ends) || e.Type == store.EndpointAnswers
}

// isBadEffect and isGoodEffect report whether the event is what members' failures or repairs do to the cluster.
func isBadEffect(e *event) bool { return slices.Contains(clusterFaults, e.Type) }

func isGoodEffect(e *event) bool {
	return slices.ContainsFunc(clusterFaults, e.Type.Ends) || e.Type == store.LeaderChanged
}

// note updates the faults with an event that has been listed.
func (f faults) note(e *event) {
	for _, kind := range slices.Concat(memberFaults, clusterFaults) {
		switch {
		case e.Type == kind:
			f[fault{kind, e.memberID}] = e.Time
		case e.Type.Ends(kind):
			delete(f, fault{kind, e.memberID})
		}
	}
}

// serves reports whether no fault of the member is listed.
func (f faults) serves(member cluster.ID) bool {
	return !slices.ContainsFunc(memberFaults, func(kind store.EventType) bool {
		_, listed := f[fault{kind, member}]
		return listed
	})
}

// A voter is unseen if we have never known whether it is up.
type voter struct {
	id     cluster.ID
	unseen bool
}

// explain reports whether the faults that are listed so far fit an effect. An unseen voter explains neither a loss
// nor a recovery.
func (f faults) explain(effect *event, voters []voter) bool {
	mayServe := lists.Count(voters, func(v voter) bool { return f.serves(v.id) })
	serve := lists.Count(voters, func(v voter) bool { return f.serves(v.id) && !v.unseen })
	quorum, noneIsMissing := cluster.QuorumSize(len(voters)), mayServe == len(voters)

	switch effect.Type {
	case store.QuorumLost:
		return mayServe < quorum
	case store.QuorumRestored:
		return serve >= quorum || noneIsMissing
	case store.LeaderChanged:
		return f.serves(effect.memberID) && (serve >= quorum || noneIsMissing)
	case store.ClusterReachable:
		return serve > 0 || noneIsMissing
	default: // If nothing responds, every failure is a part of the cause.
		return false
	}
}

// eventOrder is a list of events in which causes come before their effects, and whose times never decrease.
type eventOrder struct {
	events []event
	faults faults // after the last event

	// These are true if the cause of a lost quorum, or of a recovery, is not among the events.
	lossUnexplained, recoveryUnexplained bool
}

// inCausalOrder sorts events by their times, and puts before each effect the members' events that explain it. The
// effects keep their order. A failure delays its effect. A recovery instead proves that enough members had returned
// by then, which are taken to be those that responded first.
func inCausalOrder(events []event, before faults, voters []voter) eventOrder {
	isEffect := func(e event) bool { return isBadEffect(&e) || isGoodEffect(&e) }
	effects, others := lists.Filter(events, isEffect), slices.DeleteFunc(slices.Clone(events), isEffect)
	slices.SortStableFunc(others, func(a, b event) int { return a.Time.Compare(b.Time) })

	o := eventOrder{faults: faults{}}
	maps.Copy(o.faults, before)
	for i := range effects {
		effect := &effects[i]
		for len(others) > 0 && !others[0].Time.After(effect.Time) {
			o.list(others[0])
			others = others[1:]
		}

		for !o.faults.explain(effect, voters) {
			next := o.nextCause(others, effects[i:])
			if next < 0 {
				o.lossUnexplained = o.lossUnexplained || effect.Type == store.QuorumLost
				o.recoveryUnexplained = o.recoveryUnexplained || isGoodEffect(effect)
				break
			}

			cause := others[next]
			if isGoodEffect(effect) {
				cause.Time = effect.Time
			}
			o.list(cause)
			others = slices.Delete(others, next, next+1)
		}
		o.list(*effect)
	}

	for _, e := range others {
		o.list(e)
	}
	return o
}

// nextCause returns the index of the first event that may have caused the first of the effects, or -1.
func (o *eventOrder) nextCause(events, effects []event) int {
	effect := &effects[0]
	recovery := lists.First(effects, func(e event) bool { return e.Type == store.QuorumRestored }).Time
	lacksLeader := effect.Type == store.LeaderChanged && !o.faults.serves(effect.memberID)

	for i := range events {
		e := &events[i]
		overtakes := slices.ContainsFunc(events[:i], func(other event) bool {
			return other.Member == e.Member && (isFailure(&other) || isRepair(&other))
		})
		followsRecovery := !recovery.IsZero() && e.Time.After(recovery)
		concernsOtherMember := lacksLeader && e.memberID != effect.memberID

		causesBadEffect := isBadEffect(effect) && isFailure(e) && !followsRecovery
		causesGoodEffect := isGoodEffect(effect) && isRepair(e) && !concernsOtherMember
		if !overtakes && (causesBadEffect || causesGoodEffect) {
			return i
		}
	}
	return -1
}

// list appends an event and its details, no earlier than the last one.
func (o *eventOrder) list(e event) {
	if n := len(o.events); n > 0 {
		e.Time = laterOf(e.Time, o.events[n-1].Time)
	}
	o.faults.note(&e)

	o.events = append(o.events, e)
	for _, detail := range e.details {
		o.events = append(o.events, detail.at(e.Time, e.Cluster))
	}
}
