package cluster

import "slices"

// Membership is the cluster's membership according to the responses received so far. A round uses
// it to decide where to send follow-up requests.
type Membership struct {
	Main ID             // the cluster that most endpoints belong to
	List []ListedMember // the member list in use
	// Confirmed is true if the list came from a member that has a quorum.
	Confirmed bool

	covered, configured []ID
}

// Membership returns the part of the verdict that is about membership.
func (v Verdict) Membership() Membership {
	m := Membership{Main: v.MainCluster, List: v.List, Confirmed: IsFalse(v.MembershipStale)}
	for i := range v.Members {
		if v.Members[i].covered {
			m.covered = append(m.covered, v.Members[i].ID)
		}
		if v.Members[i].Configured {
			m.configured = append(m.configured, v.Members[i].ID)
		}
	}
	return m
}

// Covers reports whether a working configured endpoint leads directly to the member. A load
// balancer does not count, because it may pick another member next time. An endpoint that is down
// does not count either, because the member may have moved.
func (m Membership) Covers(id ID) bool { return slices.Contains(m.covered, id) }

// Lost reports whether all configured endpoints that lead directly to the member are down. It
// returns false if there are no such endpoints.
func (m Membership) Lost(id ID) bool {
	return slices.Contains(m.configured, id) && !m.Covers(id)
}

// reached reports whether any of the member's endpoints is configured or has ever responded. Load-balanced
// endpoints do not count.
func (e rosterEntry) reached() bool {
	return slices.ContainsFunc(e.answers, func(a Answer) bool {
		return !a.Balanced && (a.Configured || a.Reached || a.Answered())
	})
}

// covered reports whether a working configured endpoint leads directly to the member. See
// [Membership.Covers].
func (e rosterEntry) covered() bool {
	return slices.ContainsFunc(e.answers, func(a Answer) bool {
		return a.Configured && !a.Balanced && (a.StatusFailure == nil || !a.StatusFailure.Reason.Down())
	})
}

// configured reports whether a configured endpoint leads directly to the member, without a load
// balancer.
func (e rosterEntry) configured() bool {
	return slices.ContainsFunc(e.answers, func(a Answer) bool { return a.Configured && !a.Balanced })
}
