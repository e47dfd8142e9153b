package check

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Members groups the checks on the state of individual members.
const Members Subject = "Members"

// IDs of the member checks.
const (
	MemberUnstarted    ID = "member_unstarted"
	MemberDown         ID = "member_down"
	DefragRunning      ID = "defrag_running"
	PartitionSuspected ID = "partition_suspected"
	MemberUnknown      ID = "member_unknown"
	MemberUnconfirmed  ID = "member_unconfirmed"
	Learner            ID = "learner"
)

var (
	// missingVoterEffects lists the findings that can follow when a voting member is not participating.
	missingVoterEffects = []ID{QuorumLost, NoFaultTolerance, TooFewMembers}
	// voterOnlyEffects lists the findings that only a voting member can cause, never a learner.
	voterOnlyEffects = slices.Concat(missingVoterEffects, []ID{QuorumUnknown, ToleranceUnknown, ClientsLockedOut})
)

var members = subject{name: Members, detectors: []func(*detectorRun){findDefragmentations, eachMember(findMemberState), eachMember(findLearner), eachMember(findCrashLoop), eachMember(findFewFileDescriptors)}, checks: []Check{
	{
		ID: MemberUnstarted, Meaning: "A member was added but has never joined.", Needs: []Source{ClientAPI},
		Traits: Outage | Connection | StableText | AboutJoining, Alert: "EtcdMemberUnstarted",
		Explains: slices.Concat(missingVoterEffects, []ID{QuorumUnknown, CauseUnknown}), Steps: startOrRemove,
	},
	{
		ID: MemberDown, Meaning: "A member that should be reachable, or that a peer has lost too, is not responding.", Needs: []Source{ClientAPI},
		Traits: Outage | Connection | StableText, Alert: "EtcdMemberDown",
		Explains: slices.Concat(missingVoterEffects, []ID{CauseUnknown, PeerDown}), Steps: investigateMemberDown,
	},
	{
		ID: DefragRunning, Meaning: "A member is not responding, because it is being defragmented.", Needs: []Source{MemberMetrics},
		Traits: StableText, Alert: "EtcdDefragRunning",
		Explains: slices.Concat(missingVoterEffects, []ID{Unreachable, QuorumUnknown, ToleranceUnknown, CauseUnknown}),
		Steps:    fixedStep("Wait until it responds again. Do not restart it, and do not defragment another member."),
	},
	{
		ID: PartitionSuspected, Meaning: "A member is responding but is not part of the quorum.", Needs: []Source{ClientAPI},
		Traits: Connection | StableText, Alert: "EtcdNetworkPartition", Kinds: []string{"network_partition"},
		Explains: slices.Concat(missingVoterEffects, []ID{WritesSlow, CauseUnknown}),
		Steps: fixedStep("Check which leader the member follows, then test the connections between the peers (port 2380) in both directions:",
			showStatus),
	},
	{
		ID: MemberUnknown, Meaning: "A member is not returning its status, but there is no proof that it is down.", Needs: []Source{ClientAPI},
		Traits: Outage | Connection | StableText, Explains: []ID{QuorumUnknown, ToleranceUnknown}, Steps: reachAllMembers,
		NoAlert: onlyVisibilityGap,
	},
	{
		ID: MemberUnconfirmed, Meaning: "A member is responding and has a leader but cannot serve linearizable reads.",
		Needs:  []Source{ClientAPI},
		Traits: Connection | StableText, Explains: []ID{NoFaultTolerance, ToleranceUnknown},
		Steps: fixedStep("Check which leader the member follows:", showStatus),
		Alert: CatchAll,
	},
	{
		ID: Learner, Meaning: "A member is a learner.", Needs: []Source{ClientAPI}, Alert: "EtcdLearnerStuck", Kinds: []string{"learner_stuck"},
		Limits: fmt.Sprintf("A learner has caught up if it is at most %d raft entries behind.", cluster.MaxCaughtUpLag), Steps: promoteIfCaughtUp,
	},
	memberRestarting,
	ruleOnlyCheck("membership_changed", "EtcdMembershipChanged", "A member was added, removed or promoted."),
	ruleOnlyCheck("revision_lag", "EtcdRevisionLag", "A member is falling behind the others."),
	fileDescriptorsNearLimit,
}}

// blockedByDefragmentation reports whether a defragmentation is why a member returns no status. The metrics may be
// older than the verdict, so they explain only a request that was not answered in time.
func (e *Evidence) blockedByDefragmentation(id cluster.ID) bool {
	failed := e.Verdict.Failed
	if m := e.Verdict.Member(id); m != nil {
		if m.Status != nil {
			return false
		}
		failed = e.failedEndpointsOf(m)
	}

	unanswered := func(f cluster.EndpointFailure) bool { return f.Failure.Unanswered() }
	return slices.Contains(e.Defragmenting, id) && slices.ContainsFunc(failed, unanswered)
}

// findDefragmentations also finds a member that is not in the verdict, because it is the only endpoint.
func findDefragmentations(s *detectorRun) {
	for _, id := range s.Defragmenting {
		if !s.blockedByDefragmentation(id) {
			continue
		}

		f := s.add(DefragRunning, cluster.Warning, "", "Member %s is being defragmented, and does not respond until that has ended.", s.Verdict.LabelOf(id))
		f.alertTexts = []string{"A defragmentation is running."}
		if m := s.Verdict.Member(id); m != nil {
			f.Member, f.learner = m.Label, m.Learner
		}
	}
}

func findMemberState(s *detectorRun, m *cluster.Member) {
	hasQuorum, before := cluster.IsTrue(s.Verdict.HasQuorum), len(s.found)
	switch {
	case s.blockedByDefragmentation(m.ID):
	case !m.Started && s.peerPortOpen(m):
		f := s.add(MemberUnstarted, cluster.Warning, m.Label,
			"Member %s was added but has not finished joining. Its peer port accepts connections.", m.Label)
		f.Figures, f.mayBeRunning = s.peerPortFigures(m), true
		f.alertTexts = []string{"A new member has not finished joining, although its peer port is open."}
	case !m.Started:
		s.add(MemberUnstarted, cluster.Warning, m.Label,
			"Member %s was added but has never started, or failed before it joined.", m.Label).Figures = s.peerPortFigures(m)
	case cluster.IsFalse(m.Up):
		addDown(s, m)
	case cluster.IsTrue(m.Partition) && !hasQuorum: // Without a quorum, reads cannot distinguish a partition from stalled disks.
		f := s.add(PartitionSuspected, cluster.Warning, m.Label,
			"Member %s is responding but appears to be cut off from its peers, unless their disks are stalled.", m.Label)
		f.alertTexts = []string{"Peers seem unreachable, or their disks are stalled."}
	case cluster.IsTrue(m.Partition):
		f := s.add(PartitionSuspected, cluster.Warning, m.Label, "Member %s is responding but appears to be cut off from its peers.", m.Label)
		f.alertTexts = []string{"The client URL responds, but peers seem unreachable."}
	case !m.Up.OK && !cluster.IsTrue(m.Confirmed):
		f := s.add(MemberUnknown, cluster.SeverityUnknown, m.Label, "It is not known whether member %s is up: %s.", m.Label, s.whyUnknown(m))
		f.Figures = slices.Concat(describeFailures(s.failedEndpointsOf(m)), s.peerPortFigures(m))
		f.alertTexts = withReasons("Member health is unknown because "+s.whyUnknown(m), s.failedEndpointsOf(m)...)
	case m.Alarms == nil && m.Failure != nil && m.Failure.Reason == cluster.ReasonTimeout: // Any member's status would have listed all alarms.
		s.add(MemberUnknown, cluster.SeverityUnknown, m.Label,
			"Member %s is running, but its status did not arrive in time, so it is not known whether an alarm is active.", m.Label)
	case m.Learner || !hasQuorum: // Reads are expected to fail on a learner or without a quorum.
	case !m.Confirmed.OK:
		f := s.add(MemberUnconfirmed, cluster.SeverityUnknown, m.Label,
			"Member %s is responding, but it is not known whether it can serve linearizable reads.", m.Label)
		f.alertTexts = []string{"It is unknown whether linearizable reads work."}
	case cluster.IsFalse(m.Confirmed):
		s.add(MemberUnconfirmed, cluster.Warning, m.Label, "Member %s is responding but cannot serve linearizable reads.", m.Label)
	}

	if len(s.found) > before {
		s.found[before].learner, s.found[before].hostUnreachable = m.Learner, s.hostIsUnreachable(m)
	}
}

// whyUnknown explains why a member's state is unknown, based on how our requests failed.
func (e *Evidence) whyUnknown(m *cluster.Member) string {
	switch failed := e.failedEndpointsOf(m); {
	case e.addressTakenOver(m):
		return "another cluster is responding at its address"
	case allFailWith(failed, cluster.ReasonWrongMember):
		return "another member is responding at its address"
	case len(failed) > 0:
		return "our requests to it are failing"
	}
	return "no working endpoint was found"
}

// addressTakenOver reports whether another cluster answers at the address of a member.
func (e *Evidence) addressTakenOver(m *cluster.Member) bool {
	return slices.ContainsFunc(e.Verdict.Responders(), func(r cluster.Responder) bool { return r.InPlaceOf == m.ID })
}

// hostIsUnreachable reports whether a member's host is completely unresponsive, on both its peer port and its
// client endpoints.
func (e *Evidence) hostIsUnreachable(m *cluster.Member) bool {
	silence := []cluster.Reason{cluster.ReasonTimeout, cluster.ReasonUnreachable, cluster.ReasonDNS}
	answered := func(f cluster.EndpointFailure) bool { return !slices.Contains(silence, f.Failure.Reason) }

	port, closed := e.closedPeerPort(m)
	return closed && slices.Contains(silence, port.Failure.Reason) && !cluster.IsTrue(m.Up) && !slices.ContainsFunc(e.failedEndpointsOf(m), answered)
}

// addDown adds the MemberDown finding, including what the connection failures reveal about the member's process.
func addDown(s *detectorRun, m *cluster.Member) {
	failed := s.failedEndpointsOf(m)
	refused, peerPortOpen := allFailWith(failed, cluster.ReasonRefused), s.peerPortOpen(m)
	leads := s.Verdict.Leader.Leader == m.ID

	var claim, seen string
	briefs := withReasons("Our requests are failing", failed...)
	switch {
	case leads:
		claim = StillLeads
		briefs = slices.Insert(briefs, 0, "It is still leader, but we cannot reach its client port.")
	case m.Unreached:
		seen = " The leader receives nothing from it. No endpoint reaches it, so it may be running but cut off."
		briefs = []string{"The leader receives nothing from it. It may be cut off."}
	case refused && peerPortOpen:
		seen = " Nothing is listening at its client URL, although its peer port is open."
		briefs = slices.Insert(briefs, 0, "Nothing is listening on the client port, but the peer port is open.")
	case refused:
		claim = NothingListens
		briefs = slices.Insert(briefs, 0, "Nothing is listening on the client port.")
	case peerPortOpen:
		seen = " Its peer port accepts connections."
		briefs = slices.Insert(briefs, 0, "Our requests are failing, but the peer port is open.")
	case allFailWith(failed, cluster.ReasonTimeout):
		seen = " Our requests to it are timing out."
		briefs = slices.Insert(briefs, 0, "Our requests are timing out.")
	}

	f := s.add(MemberDown, cluster.Warning, m.Label, "Member %s is not responding.%s", m.Label, claimPhrases[claim]+seen)
	f.Claim = claim
	f.alertTexts = briefs
	f.notRunning = claim == NothingListens
	f.mayBeRunning = peerPortOpen || leads || m.Unreached
	if s.Verdict.Up { // If no member is up, the cluster-wide finding already shows these figures.
		f.Figures = slices.Concat(describeFailures(failed), s.peerPortFigures(m))
	}
	if cluster.PresumedDown(m) == cluster.ByPeerMetrics {
		f.Figures = append(f.Figures, "The metrics of another member show that it has lost contact with "+m.Label+" too.")
	}
}

// failedEndpointsOf returns the endpoints of the member that failed.
func (e *Evidence) failedEndpointsOf(m *cluster.Member) []cluster.EndpointFailure {
	return slices.DeleteFunc(slices.Clone(e.Verdict.Failed), func(f cluster.EndpointFailure) bool { return f.Member != m.Label })
}

func findLearner(s *detectorRun, m *cluster.Member) {
	if m.Learner && cluster.IsTrue(m.Up) && cluster.IsTrue(s.Verdict.HasQuorum) {
		s.add(Learner, cluster.Info, m.Label, "Member %s is a learner. It does not vote, its clients cannot write, "+
			"and by default etcd accepts no more learners until it is promoted or removed.", m.Label)
	}
}

// investigateMemberDown returns the same steps for all members that are down, so that a plan lists them once. It
// returns nil if the cause is known.
func investigateMemberDown(s *Situation, f Finding) []display.Step {
	down := slices.DeleteFunc(s.membersWith(MemberDown), s.stopCauseKnown)
	switch {
	case !slices.Contains(down, f.Member):
		return nil
	case s.has(Unreachable):
		return investigateUnreachable(s, f)
	}

	caution, hosts := "While "+down[0]+" is down and has not been removed, etcd may refuse new members.", "its host"
	if len(down) > 1 {
		caution, hosts = "While members are down and have not been removed, etcd may refuse new members.", "the hosts of "+display.List(down)
	}
	if s.has(QuorumLost) {
		caution = "Do not remove members. Bring back " + display.List(down) + "."
	}
	steps := []display.Step{s.inspectMember(caution+" On "+hosts+", check whether the process has stopped, and why:", "df -h")}

	// Check the listen addresses only after the process. An open peer port does not prove that the member is
	// running, because a proxy such as Docker's keeps the port open.
	if f.mayBeRunning && allFailWith(s.failedEndpointsOf(s.member(f.Member)), cluster.ReasonRefused) {
		steps = append(steps, display.Do("If it is running, compare its listen addresses (--listen-client-urls) with the endpoint, "+
			"and check the firewall:", "ss -ltnp"))
	}
	return steps
}

// startOrRemove returns the steps for a member that has never started. The impact depends on whether it is a
// learner or a voting member.
func startOrRemove(s *Situation, f Finding) []display.Step {
	m := s.member(f.Member)
	if m == nil || s.joinsFromHere(m.ID) {
		return nil
	}

	const orReadItsLog = ", or read its log if it was started."
	remove := "etcdctl member remove " + m.ID.String()
	if voters := servingVoters(s); len(voters) > 0 {
		remove = s.etcdctlAt(voters[0], "member remove "+m.ID.String())
	}

	switch {
	case f.mayBeRunning: // A proxy, such as Docker's, keeps the port open without a member behind it.
		steps := []display.Step{s.inspectMember("If the member is running, it will join once it has received the data. " +
			"If it never joins, read its log and check that large packets can pass between the members (MTU). On its host:")}
		if cluster.IsTrue(s.Verdict.HasQuorum) {
			steps = append(steps, display.Do("If you do not need it, remove it:", remove))
		}
		return steps
	case m.Learner && cluster.IsFalse(s.Verdict.HasQuorum):
		return singleStep("Leave the learner " + m.Label + " for later: it has no vote and cannot be removed without a quorum.")
	case m.Learner:
		return singleStep("Start the learner "+m.Label+orReadItsLog+" It has no vote, but no other learner can be added while it exists. "+
			"If you do not need it, remove it:", remove)
	case cluster.IsFalse(s.Verdict.HasQuorum):
		return singleStep("Start " + m.Label + " with the settings that `member add` printed: " +
			"it counts towards the quorum and cannot be removed without one. If that is impossible, follow the EtcdQuorumLost runbook.")
	}
	return singleStep("Start "+m.Label+orReadItsLog+" Until it joins, it counts towards the quorum without contributing to it. "+
		"If you do not need it, remove it:", remove)
}

// reachAllMembers suggests fixing TLS and configuring an endpoint for each member. A lack of response from an
// address that is not configured proves nothing, because the address may be on another network.
func reachAllMembers(s *Situation, f Finding) []display.Step {
	steps := fixHandshakes(s, s.Verdict.Failed)
	if m := s.member(f.Member); m != nil && cluster.IsTrue(m.Up) {
		return append(steps, s.inspectMember(onHostPhrase(f.Member)+", find out what is blocking its database, "+
			"such as a slow disk or a defragmentation:", diskStatsCommand))
	}

	// If another cluster has taken over the member's address, adding an endpoint for that address would not help.
	displaced := slices.ContainsFunc(s.Verdict.Members, func(m cluster.Member) bool { return f.canAffect(m.Label) && s.addressTakenOver(&m) })
	if len(s.Configured) >= len(s.Verdict.List) || displaced {
		return steps
	}
	return append(steps, display.Do("A member whose state is unknown may be down, "+
		"or may advertise an address that is unreachable from here. Pass one endpoint for each of these members:", showMembers))
}

func promoteIfCaughtUp(s *Situation, f Finding) []display.Step {
	m := s.member(f.Member)
	if m == nil {
		return nil
	}

	critical := func(f Finding) bool { return f.Severity == cluster.Critical && !f.Remark }
	promote := s.ctl("member promote " + display.ShellQuote(m.ID.String()))
	switch lag, known := m.Lag.Get(); {
	case slices.ContainsFunc(s.findings, critical):
		return singleStep("Do not promote it before the cluster is repaired: it may have the same fault, such as wrong data or a full database.")
	case !known:
		return singleStep("It is not known how far behind "+m.Label+" is. This command promotes it if it has caught up:", promote)
	case lag > cluster.MaxCaughtUpLag:
		return singleStep(fmt.Sprintf("Member %s is %d entries behind. If the lag does not shrink, follow the runbook:",
			m.Label, lag), RunbookCommand("EtcdLearnerStuck"))
	}
	return singleStep("Member "+m.Label+" has caught up. Unless it is meant to stay a learner, promote it:", promote)
}

// stopCauseKnown reports whether a finding from a log or the host explains why the member is not running.
func (s *Situation) stopCauseKnown(member string) bool {
	return slices.ContainsFunc(s.findings, func(f Finding) bool { return f.Member == member && f.showsWhyItStopped() })
}
