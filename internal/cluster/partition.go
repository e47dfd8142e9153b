package cluster

// detectPartitions marks members that respond, but are probably cut off from their peers.
//
// A voter that responds is suspected if its linearizable read failed, and either
//   - another voter's read succeeded, and this voter has no leader or follows a leader from an older term, or
//   - no voter's read succeeded, although enough voters respond to form a quorum.
//
// A member that is not responding is never suspected, because it is down or unreachable from here. Nor is
// the only voter, which needs no peer to serve a read.
// A member that is merely slow keeps its leader and term. A partitioned leader steps down within an
// election timeout, so a leader that does not step down has a stalled disk instead.
func (v *Verdict) detectPartitions(r roster) {
	respondingVoters, unconfirmedVoters := 0, 0
	for _, e := range r.entries {
		if !e.voter || !e.responds() || e.cloneIndex > 0 {
			continue
		}
		respondingVoters++
		if confirmed, _ := e.confirmed(); IsFalse(confirmed) {
			unconfirmedVoters++
		}
	}

	quorumSize, quorumSizeKnown := v.QuorumSize.Get()
	for i, e := range r.entries {
		confirmed, _ := e.confirmed()
		if !e.voter || !e.responds() || !confirmed.OK {
			continue
		}
		switch p := &v.Members[i].Partition; {
		case IsTrue(confirmed), v.Voters == Known(1):
			*p = Known(false)
		case IsTrue(v.HasQuorum): // Another member served a linearizable read.
			*p = v.lacksCurrentLeader(e.best)
		case !quorumSizeKnown:
		case unconfirmedVoters >= quorumSize:
			*p = Known(true)
		case respondingVoters < quorumSize:
			*p = Known(false)
		}
	}
}

// lacksCurrentLeader reports whether the member has no leader or follows a leader from an older term. For a
// follower, the result is unknown unless a confirmed member has reported the current term.
func (v *Verdict) lacksCurrentLeader(a Answer) Opt[bool] {
	term, termKnown := v.Term.Get()
	st := a.Status
	switch {
	case st == nil:
		return Known(a.isLeaderless())
	case st.Leader == 0:
		return Known(true)
	case st.Leader == st.MemberID:
		return Known(false)
	}
	return KnownIf(st.Term < term, termKnown)
}
