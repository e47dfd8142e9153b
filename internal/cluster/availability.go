package cluster

import (
	"slices"
	"time"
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
}

// Availability returns what the round shows.
func (v *Verdict) Availability() Availability {
	switch {
	case IsTrue(v.HasQuorum):
		return v.availabilityWithQuorum()
	case IsFalse(v.HasQuorum), v.QuorumUnknown == UnknownAuth && v.leaderless:
		return NoQuorum
	case v.QuorumUnknown == UnknownNoAnswer && !v.Up:
		return Unreachable
	}
	return Unobserved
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
