package cluster

import (
	"cmp"
	"slices"
)

// Judge interprets an observation. It is pure: the same observation always gives the
// same verdict, whatever the order of the configured endpoints.
func Judge(o Observation) Verdict {
	o.Answers = fromVantage(o)
	o.Answers = identified(o)
	main, ids := mainCluster(o.Answers, o.Rivals)
	list := chooseList(o, main)
	r := newRoster(o, main, list)

	v := Verdict{
		Cluster: o.Cluster, Start: o.Start, Took: o.End.Sub(o.Start),
		Up:          len(ids) > 0 || slices.ContainsFunc(o.Answers, Answer.Answered) || rejected(o.Answers), // a rejected request shows no ID
		ClusterIDs:  ids,
		MainCluster: main,
		List:        list.Members,
		Truncated:   list.dropped() > 0,
	}
	v.SplitBrain = splitBrain(o, main, ids)
	v.HasQuorum, v.QuorumUnknown = quorum(o, main, r, list)
	v.countMembers(r, list)
	for _, s := range r.entries {
		v.Members = append(v.Members, memberOf(s))
	}
	v.Members = labelled(v.Members, r.name)
	v.leadership(o, main)
	v.partitions(r)
	v.lags()
	v.alarms(o.Answers)
	v.failures(o, r)
	v.recordResponders(o.Answers)
	v.blindSpots(o, list)
	return v
}

// rejected reports whether the members reject our client certificate, rather than being
// down: more endpoints do that than fail in other ways. If a server's own certificate were
// wrong, we would end the handshake.
func rejected(answers []Answer) bool {
	alive := 0
	for _, a := range answers {
		switch f := a.StatusFailure; {
		case f == nil:
		case f.Reason == ReasonTLSClientCertRejected:
			alive++
		case f.Reason.Down(), f.Reason.TLS():
			alive--
		}
	}
	return alive > 0
}

// memberOf fills in what follows from the member's own answer.
func memberOf(s rosterEntry) Member {
	m := Member{
		ID: s.id.Member, ClusterID: s.id.Cluster,
		Listed: s.listed, Started: s.started, Learner: s.learner,
		Configured: s.configured(), covered: s.covered(),
		Unreached: !s.reached(),
		Up:        s.up(),
		Status:    s.best.Status,
		Failure:   s.best.StatusFailure,
		Read:      s.best.Read,
	}
	if st := s.best.Status; st != nil {
		m.IsLeader = Known(st.Leader != 0 && st.Leader == st.MemberID)
		if !s.learner { // a learner never notices that its leader is gone
			m.HasLeader = Known(st.Leader != 0)
		}
	}
	if !s.learner {
		m.Confirmed, _ = s.confirmed()
	}
	m.Permissions = permissions(s.best)
	return m
}

// permissions lists the calls that etcd allows or denies us, as far as this answer
// shows.
func permissions(a Answer) []Permission {
	var ps []Permission
	add := func(rpc string, ok bool, f *Failure) {
		switch {
		case ok:
			ps = append(ps, Permission{rpc, true})
		case f != nil && f.Reason.refusal() && f.Login == 0:
			ps = append(ps, Permission{rpc, false})
		}
	}
	add("Status", a.Status != nil, a.StatusFailure)
	switch a.Read.Outcome {
	case ReadServed:
		add("Range", true, nil)
	case ReadDenied:
		ps = append(ps, Permission{"Range", false})
	case ReadFailed:
		add("Range", false, &a.Read.Failure)
	}
	if a.ListFailure != nil {
		add("MemberList", false, a.ListFailure)
	}
	return ps
}

// countMembers counts the members by role and state. Counts that depend on a member
// that no endpoint reaches are unknown.
func (v *Verdict) countMembers(r roster, list trustedList) {
	if !list.ok {
		return
	}
	v.MembershipStale = Known(!list.confirmed)

	voters, learners, unstarted := list.DroppedVoters, list.DroppedLearners, list.DroppedUnstarted
	up, confirmed := 0, 0
	upKnown, confirmedKnown := list.DroppedVoters == 0, list.DroppedVoters == 0
	for _, s := range r.entries {
		if !s.listed || s.clone > 0 {
			continue
		}
		if !s.started {
			unstarted++
		}
		if s.learner {
			learners++
			continue
		}
		voters++
		if is := s.up(); IsTrue(is) {
			up++
		} else if !is.OK && s.started {
			upKnown = false
		}
		if is, _ := s.confirmed(); IsTrue(is) {
			confirmed++
		} else if !is.OK {
			confirmedKnown = false
		}
	}

	v.Voters, v.Learners, v.Unstarted = Known(voters), Known(learners), Known(unstarted)
	v.QuorumSize = Known(QuorumSize(voters))
	if upKnown {
		v.VotersUp = Known(up)
	}

	if confirmedKnown && v.HasQuorum.OK { // otherwise reads may have failed because of our own network
		v.VotersConfirmed = Known(confirmed)
		tolerance := confirmed - QuorumSize(voters)
		if IsTrue(v.HasQuorum) { // one read proved it, even if other reads of the round failed
			tolerance = max(tolerance, 0)
		}
		v.FailureTolerance = Known(tolerance)
	}
}

// snapshotCatchUpEntries is how many entries etcd keeps for members that are behind. One that is
// further behind gets a snapshot instead.
const snapshotCatchUpEntries = 5000

// lags compares each member's applied index with the largest raft index of any
// member. A member's own raft index would not do: it falls behind with the member.
// One that caught up from a snapshot reports its old applied index until the next
// write. That shows because it has the newest revision: index and lag are then unknown.
func (v *Verdict) lags() {
	var top uint64
	var newest int64
	for _, m := range v.Members {
		if m.Status != nil {
			top, newest = max(top, m.Status.RaftIndex.Or(top)), max(newest, m.Status.Revision.Or(newest))
		}
	}

	for i := range v.Members {
		m := &v.Members[i]
		if m.Status == nil || top == 0 {
			continue
		}
		applied, known := m.Status.Applied.Get()
		if !known {
			continue
		}

		lag := top - min(top, applied)
		if lag > snapshotCatchUpEntries && m.Status.Revision == Known(newest) {
			st := *m.Status // the answer stays as it is
			st.Applied = Opt[uint64]{}
			m.Status = &st
			continue
		}
		m.Lag = Known(lag)
	}
}

// alarms takes the alarms from confirmed answers. Every member reports all alarms,
// even without a quorum, so it does not matter which one answers, but one that is cut
// off does not learn that an alarm was disarmed. Unconfirmed answers are used only if
// none is confirmed.
func (v *Verdict) alarms(answers []Answer) {
	if !slices.ContainsFunc(answers, v.reports) {
		return
	}

	raised := map[Alarm]bool{}
	anyConfirmed := slices.ContainsFunc(answers, func(a Answer) bool { return v.reports(a) && a.confirmed() })
	for _, a := range answers {
		if !v.reports(a) || anyConfirmed && !a.confirmed() {
			continue
		}
		for _, alarm := range a.Status.Alarms {
			raised[alarm] = true
		}
	}

	for i := range v.Members {
		v.Members[i].Alarms = map[string]bool{NoSpace: false, Corrupt: false}
	}
	for a := range raised {
		stray := true
		for _, m := range v.Members {
			if m.ID == a.Member {
				m.Alarms[a.Type] = true
				stray = false
			}
		}
		if stray {
			v.StrayAlarms = append(v.StrayAlarms, a)
		}
	}

	slices.SortFunc(v.StrayAlarms, func(a, b Alarm) int {
		return cmp.Or(cmp.Compare(a.Member, b.Member), cmp.Compare(a.Type, b.Type))
	})
}

// reports reports whether a member of the main cluster returned its Status.
func (v *Verdict) reports(a Answer) bool {
	return a.Status != nil && a.Status.ClusterID == v.MainCluster
}

// failures lists the endpoints whose Status call failed, with the member they belong
// to.
func (v *Verdict) failures(o Observation, r roster) {
	for i, a := range o.Answers {
		if a.StatusFailure == nil {
			continue
		}
		f := EndpointFailure{Endpoint: a.Endpoint, Failure: *a.StatusFailure}
		if j, ok := r.owner[i]; ok {
			f.Member = v.Members[j].Label
		}
		v.Failed = append(v.Failed, f)
	}
}
