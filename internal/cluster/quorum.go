package cluster

import "slices"

// QuorumSize is the number of voters that must agree.
func QuorumSize(voters int) int { return voters/2 + 1 }

// quorum decides whether the cluster has a quorum now, as seen from here.
//
// One linearizable read served by any voter proves it. Proving the opposite takes
// more: at least one voter must respond, and for every voter in the member list, the
// read must have been refused, broken off or left unanswered for MinReadWait.
// Counting the members that respond proves nothing: three reachable members that cannot
// reach each other have no quorum, and a single reachable member may well have one.
//
// If we have never reached a voter at its advertised address, its read also counts as failed, provided that
// some other advertised address is reachable from here. Without this rule, restarting etcd-monitor during an
// outage would change the quorum's state from lost to unknown.
func quorum(o Observation, main ID, r roster, list chosenList) (Opt[bool], Unknown) {
	for _, a := range o.Answers {
		id := a.Identity().Cluster
		if id == 0 {
			// A denied read returns no cluster ID, so use the ID last seen at this endpoint.
			id = a.Last.Cluster
		}
		if a.Read.Confirmed() && (id == main || id == 0) {
			return Known(true), ""
		}
	}

	answered := func(match func(rosterEntry) bool) bool {
		return slices.ContainsFunc(r.entries, func(e rosterEntry) bool { return e.best.Status != nil && match(e) })
	}
	switch {
	case answered(func(e rosterEntry) bool { return e.voter }): // A voter responded, so the reads are examined below.
	case answered(func(e rosterEntry) bool { return e.learner }):
		return Opt[bool]{}, UnknownLearnerOnly
	case list.ok && slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Status != nil && a.Balanced && !a.Scattered }):
		return Opt[bool]{}, UnknownUnconfigured
	case slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Status != nil && a.unattributable(list) }):
		return Opt[bool]{}, UnknownProxy
	default:
		return Opt[bool]{}, noStatusReason(o.Answers)
	}
	if !list.ok {
		return Opt[bool]{}, noMemberListReason(o.Answers, list)
	}

	var reasons []Unknown
	if list.DroppedVoters > 0 {
		reasons = append(reasons, UnknownUnconfigured)
	}
	routable := advertisedURLsReachable(o, list)
	for _, e := range r.entries {
		if !e.listed || e.learner || e.neverReached && len(e.answers) == 0 && routable {
			continue
		}
		if confirmed, reason := e.confirmed(); !confirmed.OK {
			reasons = append(reasons, reason)
		}
	}

	// If several reasons apply, report the one that comes first in QuorumUnknownReasons.
	for _, u := range QuorumUnknownReasons {
		if slices.Contains(reasons, u) {
			return Opt[bool]{}, u
		}
	}
	return Known(false), ""
}

// advertisedURLsReachable reports whether any member responds at a URL that it advertises. If one
// does, there is no NAT between us and the cluster.
func advertisedURLsReachable(o Observation, list chosenList) bool {
	return slices.ContainsFunc(o.Answers, func(a Answer) bool {
		return a.Status != nil && !a.Balanced && FindMember(list.Members, a.Identity().Member).Advertises(a.Endpoint)
	})
}

// noStatusReason says why no member returned its Status.
func noStatusReason(answers []Answer) Unknown {
	failed := func(match func(Reason) bool) bool {
		return slices.ContainsFunc(answers, func(a Answer) bool {
			return a.StatusFailure != nil && match(a.StatusFailure.Reason)
		})
	}
	switch {
	case failed(Reason.isAuthError):
		return UnknownAuth
	case failed(Reason.TLS):
		return UnknownTLS
	case len(answers) > 0 && !slices.ContainsFunc(answers, func(a Answer) bool { return !a.deadlineTooShort() }):
		return UnknownDeadlineTooShort
	}
	return UnknownNoAnswer
}

// noMemberListReason says why there is no usable member list.
func noMemberListReason(answers []Answer, list chosenList) Unknown {
	if list.proxy {
		return UnknownProxy
	}
	if slices.ContainsFunc(answers, func(a Answer) bool {
		return a.ListFailure != nil && a.ListFailure.Reason.isAuthError()
	}) {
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
		if !a.confirmed() || a.Identity().Cluster != main || main == 0 {
			continue
		}
		term := a.Read.Term
		if a.Status != nil {
			term = a.Status.Term
		}
		if term > 0 {
			v.Term = Known(max(v.Term.Or(term), term))
		}
		if c, ok := a.Claim(); ok && (v.Leader.Leader == 0 || c.Term > v.Leader.Term) {
			v.Leader = c
		}
	}

	claims := 0
	for i := range v.Members {
		leads, known := v.Members[i].IsLeader.Get()
		if leads {
			claims++
		}
		if known {
			v.LeaderClaims = Known(claims)
		}
	}
}
