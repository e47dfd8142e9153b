package cluster

import (
	"cmp"
	"slices"
	"time"
)

// QuorumSize is the number of voters that must agree.
func QuorumSize(voters int) int { return voters/2 + 1 }

// quorum decides whether the cluster has a quorum now, as seen from here.
//
// One linearizable read served by any voter proves it. Proving the opposite takes
// more: at least one voter must respond, and for every voter in the member list, the
// read must have been refused, broken off or left unanswered for MinReadWait. Voters without an
// endpoint do not matter if they are too few to form a quorum, and no other voter has a leader.
// Counting the members that respond proves nothing: three reachable members that cannot
// reach each other have no quorum, and a single reachable member may well have one.
//
// If we have never reached a voter at its advertised address, its read also counts as failed, provided that
// some other advertised address is reachable from here. Without this rule, restarting etcd-monitor during an
// outage would change the quorum's state from lost to unknown. It also counts on a member's host if no voter
// that responds has a leader, even if a firewall hides which of the others are down.
func (v *Verdict) quorum(o Observation, main ID, r roster, list chosenList) (Opt[bool], Unknown) {
	if reads := confirmingReads(o.Answers, main); len(reads) > 0 {
		v.confirmedAt = earliest(reads...)
		return Known(true), ""
	}

	voterResponded := slices.ContainsFunc(r.entries, func(e rosterEntry) bool { return e.voter && e.responds() })
	if !voterResponded {
		return Opt[bool]{}, noVoterReason(o.Answers, r, list)
	}
	if !list.ok {
		return Opt[bool]{}, noMemberListReason(o.Answers, list)
	}

	var reasons []Unknown
	if list.DroppedVoters > 0 {
		reasons = append(reasons, UnknownUnconfigured)
	}
	silenceCounts := advertisedURLsReachable(o, list) || readsFailOnHost(o) && !anyHasLeader(o.Answers)
	voters, withoutEndpoint := 0, 0
	for _, e := range r.entries {
		if !e.listed || e.learner {
			continue
		}

		voters++
		readPresumedFailed := e.neverReached && len(e.answers) == 0 && silenceCounts
		switch confirmed, reason := e.confirmed(); {
		case confirmed.OK, readPresumedFailed:
		case reason == UnknownUnconfigured:
			withoutEndpoint++
		default:
			reasons = append(reasons, reason)
		}
	}

	// A voter that still has a leader may be part of a quorum, although its own read has failed.
	mayHaveQuorum := withoutEndpoint >= QuorumSize(voters) || withoutEndpoint > 0 && anyHasLeader(o.Answers)
	if mayHaveQuorum {
		reasons = append(reasons, UnknownUnconfigured)
	}

	// If several reasons apply, report the one that comes first in QuorumUnknownReasons.
	for _, u := range QuorumUnknownReasons {
		if slices.Contains(reasons, u) {
			return Opt[bool]{}, u
		}
	}
	v.quorumInferred = withoutEndpoint > 0
	return Known(false), ""
}

// QuorumIsInferred reports whether the quorum counts as lost although some voters could not be asked.
func (v *Verdict) QuorumIsInferred() bool { return v.quorumInferred }

// Moment returns the time for which HasQuorum holds. A read that is sent during an outage may be served when the
// quorum returns, seconds after the round began.
func (v *Verdict) Moment() time.Time { return latest(v.Start, v.confirmedAt) }

// confirmingReads returns the times at which endpoints served linearizable reads, except for endpoints that are
// known to belong to another cluster.
func confirmingReads(answers []Answer, main ID) (times []time.Time) {
	for _, a := range answers {
		// A denied read returns no cluster ID, so fall back to the ID last seen at this endpoint.
		id := cmp.Or(a.Identity().Cluster, a.Last.Cluster)
		if isOtherCluster := id != 0 && id != main; a.Read.Confirmed() && !isOtherCluster {
			times = append(times, a.Read.Ended)
		}
	}
	return times
}

// noVoterReason says why the quorum is unknown when no voter returned its Status.
func noVoterReason(answers []Answer, r roster, list chosenList) Unknown {
	learnerResponded := slices.ContainsFunc(r.entries, func(e rosterEntry) bool { return e.learner && e.best.Status != nil })
	loadBalancerResponded := slices.ContainsFunc(answers, func(a Answer) bool {
		balancesConnections := a.Balanced && !a.Scattered
		return a.Status != nil && balancesConnections
	})
	proxyResponded := slices.ContainsFunc(answers, func(a Answer) bool { return a.Status != nil && a.unattributable(list) })

	switch {
	case learnerResponded:
		return UnknownLearnerOnly
	case loadBalancerResponded && list.ok:
		return UnknownUnconfigured
	case proxyResponded:
		return UnknownProxy
	}
	return noStatusReason(answers)
}

// advertisedURLsReachable reports whether any member responds at a URL that it advertises. If one
// does, there is no NAT between us and the cluster.
func advertisedURLsReachable(o Observation, list chosenList) bool {
	return slices.ContainsFunc(o.Answers, func(a Answer) bool {
		return a.Status != nil && !a.Balanced && FindMember(list.Members, a.Identity().Member).Advertises(a.Endpoint)
	})
}

// noStatusReason says why no member returned its Status.
// A rejected login and an unanswered one share the reason auth, because the rules match that label. Only findings
// and messages tell them apart.
func noStatusReason(answers []Answer) Unknown {
	failed := func(match func(Reason) bool) bool {
		return slices.ContainsFunc(answers, func(a Answer) bool {
			return a.StatusFailure != nil && match(a.StatusFailure.Reason)
		})
	}
	anyHadEnoughTime := slices.ContainsFunc(answers, func(a Answer) bool { return !a.deadlineTooShort() })

	switch {
	case failed(Reason.isAuthError):
		return UnknownAuth
	case failed(Reason.TLS):
		return UnknownTLS
	case len(answers) > 0 && !anyHadEnoughTime:
		return UnknownDeadlineTooShort
	}
	return UnknownNoAnswer
}

// noMemberListReason says why there is no usable member list.
func noMemberListReason(answers []Answer, list chosenList) Unknown {
	if list.proxy {
		return UnknownProxy
	}
	listWasDenied := slices.ContainsFunc(answers, func(a Answer) bool {
		return a.ListFailure != nil && a.ListFailure.Reason.isAuthError()
	})
	if listWasDenied {
		return UnknownAuth
	}
	return UnknownNoMemberList
}

// determineLeader sets the leader, the term and the number of members that claim to lead. The
// leader is taken only from members that served a linearizable read. Such a read needs a leader, so
// a quorum implies HasLeader even if the Status RPC is denied and we cannot identify the leader.
func (v *Verdict) determineLeader(o Observation, main ID) {
	v.HasLeader = v.HasQuorum
	for _, a := range o.Answers {
		isInMainCluster := main != 0 && a.Identity().Cluster == main
		if !isInMainCluster || !a.confirmed() {
			continue
		}
		term := a.Read.Term
		if a.Status != nil {
			term = a.Status.Term
		}
		if term > 0 {
			v.Term = Known(max(v.Term.Or(term), term))
		}

		claim, ok := a.Claim()
		isNewestClaim := v.Leader.Leader == 0 || claim.Term > v.Leader.Term
		if ok && isNewestClaim {
			v.Leader = claim
		}
	}

	claims := 0
	for m := range v.EachMember {
		leads, known := m.IsLeader.Get()
		if leads {
			claims++
		}
		if known {
			v.LeaderClaims = Known(claims)
		}
	}
}
