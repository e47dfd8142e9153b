package cluster

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Availability says whether clients can use a cluster, and if not, why. The values are stored, and are label values.
type Availability string

// A cluster is available while it confirms a quorum and no alarm blocks writes.
const (
	Available    Availability = "available"
	CorruptAlarm Availability = "corrupt"
	NoSpaceAlarm Availability = "nospace"
	Election     Availability = "election" // reads waited for a new leader, but too briefly to prove a lost quorum
	NoQuorum     Availability = "no_quorum"
	Unreachable  Availability = "unreachable" // from here; other clients may still reach it
	Unobserved   Availability = "unobserved"  // counts as neither available nor unavailable
)

// Availabilities lists every Availability. If two observers disagree, the one that comes first here saw more.
var Availabilities = [...]Availability{Available, CorruptAlarm, NoSpaceAlarm, Election, NoQuorum, Unreachable, Unobserved}

// Unavailable reports whether a is an outage.
func (a Availability) Unavailable() bool { return a != "" && a != Available && a != Unobserved }

// LacksQuorum reports whether a is an outage that the next served read ends.
func (a Availability) LacksQuorum() bool { return a == NoQuorum || a == Unreachable }

// Period is a span of time with one Availability.
type Period struct {
	From   time.Time    `json:"from"`
	To     time.Time    `json:"to"`
	Status Availability `json:"status"`

	// First and Last are the earliest and the latest leadership that was confirmed within the period, if any.
	// If the leadership after a gap equals the one before it, there was no election in between.
	First Leadership `json:"first,omitzero"`
	Last  Leadership `json:"last,omitzero"`
}

// Leadership says which member led which cluster in which term. The zero value means that this is unknown.
// The IDs are stored as strings, because tools that filter an export would round such large numbers.
type Leadership struct {
	Cluster ID     `json:"cluster,string"`
	Leader  ID     `json:"leader,string"`
	Term    uint64 `json:"term"`

	// NotStored is true for a period that was stored before periods had a leadership.
	NotStored bool `json:"-"`
}

// leadership returns the leadership that the round has confirmed, or the zero value.
func (v *Verdict) leadership() Leadership {
	if v.Leader.Leader == 0 {
		return Leadership{}
	}
	return Leadership{Cluster: v.MainCluster, Leader: v.Leader.Leader, Term: v.Leader.Term}
}

// Availability returns what the round shows.
func (v *Verdict) Availability() Availability {
	switch {
	case IsTrue(v.HasQuorum):
		return v.availabilityWithQuorum()
	case IsFalse(v.HasQuorum), v.QuorumUnknown == UnknownAuth && v.leaderless:
		return NoQuorum
	case v.QuorumUnknown == UnknownNoAnswer && !v.Up, v.lockedOutByExpiry, v.isEveryVoterBlocked():
		return Unreachable
	}
	return Unobserved
}

// isEveryVoterBlocked reports whether every voter has failed its read. Without a status, as while the only member
// is being defragmented, that says nothing about the quorum. But no client can be served.
func (v *Verdict) isEveryVoterBlocked() bool {
	blocked := lists.Count(v.Members, func(m Member) bool { return m.Listed && IsFalse(m.Confirmed) })
	return blocked > 0 && v.Voters == Known(blocked)
}

// noteSignsOfQuorum records what members give away although they refuse our login. etcd refuses a read only after a
// quorum has confirmed it.
func (v *Verdict) noteSignsOfQuorum(answers []Answer) {
	v.refusesRead = slices.ContainsFunc(answers, func(a Answer) bool {
		return a.Status == nil && a.Read.Failure.Reason.isAuthError() && !a.Read.Failure.Unanswered()
	})

	reportsLeader := func(has bool) bool {
		return slices.ContainsFunc(v.Members, func(m Member) bool { return m.HasLeader == Known(has) })
	}
	reportsNone := reportsLeader(false) || slices.ContainsFunc(answers, func(a Answer) bool { return a.Leaderless })
	v.leaderless = reportsNone && !reportsLeader(true) && !v.refusesRead
}

// isLockedOutByExpiry reports whether a server's certificate has expired, and no other member serves a read either.
// Every client that connects is then locked out. A failure that may be our own fault rules this out, because that
// member may serve other clients.
func isLockedOutByExpiry(answers []Answer) bool {
	hasExpired := func(a Answer) bool { return a.StatusFailure != nil && a.StatusFailure.Reason == ReasonTLSExpired }
	mayServeOthers := func(a Answer) bool {
		return !hasExpired(a) && !a.Read.SuggestsQuorumLoss() && a.Read.Outcome != ReadNotApplicable
	}
	return slices.ContainsFunc(answers, hasExpired) && !slices.ContainsFunc(answers, mayServeOthers)
}

// availabilityWithQuorum needs the alarms. They are part of Status, which some releases show only to root.
func (v *Verdict) availabilityWithQuorum() Availability {
	if !v.alarmsRead {
		return Unobserved
	}

	status := Available
	for alarm := range v.ActiveAlarms {
		switch alarm.Type {
		case Corrupt:
			return CorruptAlarm
		case NoSpace:
			status = NoSpaceAlarm
		}
	}
	return status
}
