package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Judge interprets an observation. It is pure: the same observation always gives the
// same verdict, whatever the order of the configured endpoints.
func Judge(o Observation) Verdict {
	o.Answers = applyVantage(o)
	o.Answers = applyDisconnected(o)
	o.Answers = identifyAnswers(o)
	main, ids := mainCluster(o.Answers, o.Rivals)
	list := chooseList(o, main).orRemembered(o)

	// Rejected requests return no cluster ID, but they still show that etcd is up.
	endpointIsUp := len(ids) > 0 || slices.ContainsFunc(o.Answers, Answer.Answered) || clientCertRejected(o.Answers)
	o.Answers = withDropped(o, main, list)
	r := newRoster(o, main, list)

	v := Verdict{
		Cluster: o.Cluster, Start: o.Start, Took: o.End.Sub(o.Start),
		ClusterIDs:  ids,
		MainCluster: main,
		List:        list.Members,
		Truncated:   list.dropped() > 0,
	}
	v.SplitBrain = splitBrain(o, main, ids)
	v.HasQuorum, v.QuorumUnknown = v.quorum(o, main, r, list)
	v.Up = endpointIsUp || IsFalse(v.HasQuorum) // A response at a last address must not replace a page with nothing.
	v.countMembers(r, list)
	v.Members = lists.Map(r.entries, memberOf)
	v.takeOwnNames(o, r)
	assignLabels(v.Members, r.names)
	v.determineLeader(o, main)
	v.noteSignsOfQuorum(o.Answers)
	v.lockedOutByExpiry = isLockedOutByExpiry(o.Answers)
	v.detectPartitions(r)
	v.computeLags()
	v.collectAlarms(o.Answers)
	v.collectFailures(o, r)
	v.recordResponders(o)
	v.recordProxied(o, list)
	v.findBlindSpots(o, list)
	return v
}

// clientCertRejected reports whether the endpoints that reject our client certificate outnumber those that
// are down or have other TLS errors. A rejection shows that the member is running. It also shows that the
// server's certificate is valid, because otherwise we would have aborted the handshake first.
func clientCertRejected(answers []Answer) bool {
	netRejections := 0
	for _, a := range answers {
		switch f := a.StatusFailure; {
		case f == nil:
		case f.Reason == ReasonTLSClientCertRejected:
			netRejections++
		case f.Reason.Down(), f.Reason.TLS():
			netRejections--
		}
	}
	return netRejections > 0
}

// memberOf builds a Member with the fields that depend only on that member's responses.
func memberOf(e rosterEntry) Member {
	m := Member{
		ID: e.id.Member, ClusterID: e.id.Cluster,
		Listed: e.listed, Started: e.started, Learner: e.learner,
		Configured: e.configured(), covered: e.covered(),
		Unreached: !e.reached(),
		Up:        e.up(),
		Status:    e.best.Status,
		Failure:   e.best.StatusFailure,
		StatusAt:  e.best.StatusAt,
		Read:      e.best.Read,

		presumption: e.best.presumption,
	}
	if st := e.best.Status; st != nil {
		m.IsLeader = Known(st.Leader != 0 && st.Leader == st.MemberID)
		if !e.learner { // a learner never notices that its leader is gone
			m.HasLeader = Known(st.Leader != 0)
		}
	}
	if !e.learner {
		m.Confirmed, _ = e.confirmed()
	}
	if e.best.isLeaderless() {
		m.HasLeader = Known(false)
	}
	m.Permissions = permissions(e.best)
	return m
}

// permissions lists the RPCs that etcd allowed or denied when this endpoint was polled.
func permissions(a Answer) []Permission {
	var ps []Permission
	add := func(rpc string, ok bool, f *Failure) {
		switch {
		case ok:
			ps = append(ps, Permission{rpc, true})
		case f != nil && f.Reason.isAuthError() && f.Login == 0:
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

// countMembers counts the members by role and state. A count stays unknown if it depends on a
// member whose state is unknown.
func (v *Verdict) countMembers(r roster, list chosenList) {
	if !list.ok {
		return
	}
	v.MembershipStale = Known(!list.confirmed)

	voters, learners, unstarted := list.DroppedVoters, list.DroppedLearners, list.DroppedUnstarted
	up, confirmed := 0, 0
	upKnown, confirmedKnown := list.DroppedVoters == 0, list.DroppedVoters == 0
	for _, e := range r.entries {
		if !e.listed || e.cloneIndex > 0 {
			continue
		}
		if !e.started {
			unstarted++
		}
		if e.learner {
			learners++
			continue
		}
		voters++
		if isUp := e.up(); IsTrue(isUp) {
			up++
		} else if !isUp.OK && e.started {
			upKnown = false
		}
		if isConfirmed, _ := e.confirmed(); IsTrue(isConfirmed) {
			confirmed++
		} else if !isConfirmed.OK {
			confirmedKnown = false
		}
	}

	v.Voters, v.Learners, v.Unstarted = Known(voters), Known(learners), Known(unstarted)
	v.QuorumSize = Known(QuorumSize(voters))
	v.VotersUp = KnownIf(up, upKnown)

	// Leave these counts unknown if the quorum is unknown, because the reads may have failed due to a
	// network problem on our side.
	if confirmedKnown && v.HasQuorum.OK {
		v.VotersConfirmed = Known(confirmed)
		tolerance := confirmed - QuorumSize(voters)
		if IsTrue(v.HasQuorum) { // One successful read proves a quorum, even if other reads failed.
			tolerance = max(tolerance, 0)
		}
		v.FailureTolerance = Known(tolerance)
	}
}

// snapshotCatchUpEntries is the number of raft entries that etcd retains for slow followers. A
// follower that is further behind receives a snapshot instead.
const snapshotCatchUpEntries = 5000

// computeLags sets each member's lag: the highest raft index in the cluster minus the member's
// applied index. The member's own raft index is no use here, because it lags too.
//
// A member that has caught up from a snapshot keeps reporting its old applied index until the next
// write. We recognise this by a large lag combined with the latest revision, and treat both the
// applied index and the lag as unknown.
func (v *Verdict) computeLags() {
	promptIndex := v.promptRaftIndex()
	var maxIndex uint64
	var maxRevision int64
	for _, m := range v.Members {
		if m.Status != nil {
			maxIndex, maxRevision = max(maxIndex, m.Status.RaftIndex.Or(maxIndex)), max(maxRevision, m.Status.Revision.Or(maxRevision))
		}
	}

	for m := range v.EachMember {
		if m.Status == nil || maxIndex == 0 {
			continue
		}
		applied, known := m.Status.Applied.Get()
		if !known {
			continue
		}

		target := maxIndex
		if respondedPromptly(m) && promptIndex > 0 {
			target = max(promptIndex, m.Status.RaftIndex.Or(0))
		}
		lag := target - min(target, applied)
		if lag > snapshotCatchUpEntries && m.Status.Revision == Known(maxRevision) {
			st := *m.Status // Copy the Status, because the Observation is immutable.
			st.Applied = Opt[uint64]{}
			m.Status = &st
			continue
		}
		m.Lag = Known(lag)
	}
}

// promptRaftIndex returns the highest raft index among the confirmed members that responded promptly, or 0.
// A slow member's index may be seconds newer, so the others would seem to lack all writes of those seconds.
// The price is that two lagging followers beside a slow leader measure each other.
func (v *Verdict) promptRaftIndex() (index uint64) {
	var witnesses []*Member
	for m := range v.EachMember {
		if respondedPromptly(m) && m.Read.Confirmed() {
			index = max(index, m.Status.RaftIndex.Or(index))
			witnesses = append(witnesses, m)
		}
	}

	// A follower whose read had to wait may be far behind, so it cannot be its own measure.
	if len(witnesses) == 1 && !IsTrue(witnesses[0].IsLeader) && witnesses[0].Read.Took >= time.Second {
		return 0
	}
	return index
}

// respondedPromptly reports whether the member's Status is from the start of the round. After a failed
// read, it is requested again.
func respondedPromptly(m *Member) bool {
	return m.Status != nil && m.Status.Took < time.Second && m.Read.Outcome != ReadFailed
}

// collectAlarms records the active alarms. Every member reports all of the cluster's alarms, even
// without a quorum, but a partitioned member does not learn that an alarm was disarmed. If any
// members served a linearizable read, we therefore use only their reports.
func (v *Verdict) collectAlarms(answers []Answer) {
	if !slices.ContainsFunc(answers, v.hasMainClusterStatus) {
		return
	}

	v.alarmsRead = true
	activeAlarms := map[Alarm]bool{}
	anyConfirmed := slices.ContainsFunc(answers, func(a Answer) bool { return v.hasMainClusterStatus(a) && a.confirmed() })
	for _, a := range answers {
		if !v.hasMainClusterStatus(a) || anyConfirmed && !a.confirmed() {
			continue
		}
		for _, alarm := range a.Status.Alarms {
			activeAlarms[alarm] = true
		}
	}

	for m := range v.EachMember {
		m.Alarms = map[string]bool{NoSpace: false, Corrupt: false}
	}
	for a := range activeAlarms {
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

// hasMainClusterStatus reports whether a member of the main cluster returned its Status.
func (v *Verdict) hasMainClusterStatus(a Answer) bool {
	return a.Status != nil && a.Status.ClusterID == v.MainCluster
}

// collectFailures lists the endpoints whose Status call failed, with the member they belong
// to.
func (v *Verdict) collectFailures(o Observation, r roster) {
	for i, a := range o.Answers {
		if a.StatusFailure == nil {
			continue
		}
		f := EndpointFailure{Endpoint: a.Endpoint, Failure: *a.StatusFailure, At: a.StatusAt}
		if j, ok := r.entryOfAnswer[i]; ok {
			f.Member = v.Members[j].Label
		}
		v.Failed = append(v.Failed, f)
	}
}
