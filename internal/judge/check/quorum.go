package check

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Quorum groups the checks on whether the cluster as a whole is working.
const Quorum Subject = "Quorum"

// IDs of the quorum checks.
const (
	NotObserved       ID = "not_observed"
	SplitBrain        ID = "split_brain"
	ClusterIDMismatch ID = "cluster_id_mismatch"
	NotEtcd           ID = "not_etcd"
	Unreachable       ID = "unreachable"
	QuorumUnknown     ID = "quorum_unknown"
	QuorumLost        ID = "quorum_lost"
	EndpointNotMember ID = "endpoint_not_member"
	MembersUnknown    ID = "members_unknown"
	ToleranceUnknown  ID = "tolerance_unknown"
	NoFaultTolerance  ID = "no_fault_tolerance"
	TooFewMembers     ID = "too_few_members"
	StrayEndpoint     ID = "stray_endpoint"
	EvenVoters        ID = "even_voters"
)

var quorum = subject{name: Quorum, detectors: []func(*detectorRun){findSplit, findQuorum, findStrayEndpoints, findTolerance, findEvenVoters}, checks: []Check{
	{
		ID: NotObserved, Meaning: "The first round of requests has not finished.", Needs: []Source{ClientAPI},
		Steps:   fixedStep("Wait a few seconds."),
		NoAlert: onlyVisibilityGap,
	},
	{
		ID: SplitBrain, Meaning: "Two or more leaders are serving linearizable reads simultaneously.", Needs: []Source{ClientAPI},
		Traits: Consistency | StableText, Alert: "EtcdSplitBrain", Explains: []ID{DataInconsistent, MemberDataDiffers},
		Steps: fixedStep("Stop all writes to every part of the cluster, then check which leader each member follows:", showStatus),
	},
	{
		ID: ClusterIDMismatch, Meaning: "Endpoints or peers of one cluster have different cluster IDs.", Needs: []Source{ClientAPI, Log},
		Traits: Consistency | StableText, Alert: "EtcdClusterIDMismatch",
		Explains: []ID{QuorumLost, QuorumUnknown, ToleranceUnknown, MemberUnknown, PartitionSuspected, CauseUnknown, MemberWaitsForPeers},
		Steps: func(s *Situation, f Finding) []display.Step {
			find := display.Do("Find the member that was started as a new cluster, or restored on its own. "+checkPathsText+
				" This prints the ClusterID of each endpoint:",
				s.ctl("endpoint status -w fields"))
			return append(s.joinExistingCluster(f.Member), find)
		},
	},
	{
		ID: NotEtcd, Meaning: "The server only emulates etcd, as kine does.", Needs: []Source{ClientAPI},
		Runbook: "platforms#k3s-and-rke2", Steps: fixedStep("Monitor the database behind that server instead."),
	},
	{
		ID: Unreachable, Meaning: "No endpoint is responding.", Needs: []Source{ClientAPI}, Traits: Connection | StableText,
		Alert: "EtcdClusterUnreachable", Kinds: []string{"cluster_unreachable"},
		Explains: []ID{MemberDown, MemberUnknown, CauseUnknown}, Steps: investigateUnreachable,
	},
	{
		ID: QuorumUnknown, Meaning: "The responses do not show whether the cluster has a quorum.", Needs: []Source{ClientAPI},
		Traits: Outage | Connection | StableText, Runbook: "EtcdMonitorScrapeErrors", Steps: investigateQuorum,
	},
	{
		ID: QuorumLost, Meaning: "Members are responding, but no voting member can serve a linearizable read.", Needs: []Source{ClientAPI},
		Traits: Outage | Connection | StableText, Alert: "EtcdQuorumLost", Explains: []ID{WritesSlow},
		Limits: fmt.Sprintf("A read must have waited for %s.", display.Duration(cluster.MinReadWait)), Steps: regainQuorum,
	},
	{
		ID: EndpointNotMember, Meaning: "In a cluster of one or two members, a configured endpoint belongs to no member and is not responding.",
		Needs: []Source{ClientAPI}, Traits: StableText, Alert: "EtcdMemberDown", Explains: []ID{NoFaultTolerance}, Steps: addMemberOrDropEndpoint,
	},
	{
		ID: MembersUnknown, Meaning: "There is a quorum, but no member is returning the member list.",
		Needs:   []Source{ClientAPI},
		Steps:   fixedStep("Check that the endpoints point directly to the members and that our user is permitted to read this list:", showMembers),
		NoAlert: onlyVisibilityGap,
	},
	{
		ID: ToleranceUnknown, Meaning: "There is a quorum, but the state of some voting members is unknown.", Needs: []Source{ClientAPI},
		Steps:   reachAllMembers,
		NoAlert: onlyVisibilityGap,
	},
	{
		ID: NoFaultTolerance, Meaning: "The quorum will be lost if one more member fails.", Needs: []Source{ClientAPI},
		Alert: "EtcdNoFaultTolerance", Steps: protectRemainingMembers,
		AlertDiffers: "The alert excludes two-member clusters, where it would never resolve.",
	},
	{
		ID: TooFewMembers, Meaning: "Fewer voting members are responding than the configuration requires.", Needs: []Source{ClientAPI},
		Thresholds: []string{config.ThresholdMinAvailableNodes}, Alert: "EtcdNoFaultTolerance", Steps: protectRemainingMembers,
	},
	{
		ID: StrayEndpoint, Meaning: "In a larger cluster, a configured endpoint belongs to no member and is not responding.",
		Needs: []Source{ClientAPI}, Alert: "EtcdMemberDown", Kinds: []string{"endpoint_down"}, Steps: addMemberOrDropEndpoint,
	},
	{
		ID: EvenVoters, Meaning: "The number of voting members is even.", Needs: []Source{ClientAPI},
		Steps: fixedStep("Run three or five voting members."),
	},
	ruleOnlyCheck("leader_flapping", "EtcdLeaderFlapping", "The leader keeps changing."),
	ruleOnlyCheck("exporters_disagree", "EtcdNetworkPartition", "Two exporters disagree on whether there is a quorum."),
}}

const (
	showStatus  = "etcdctl endpoint status -w table"
	showMembers = "etcdctl member list -w table"
)

func findQuorum(s *detectorRun) {
	switch v := &s.Verdict; {
	case v.QuorumUnknown == cluster.UnknownStuck:
		s.add(QuorumUnknown, cluster.SeverityUnknown, "", "It is not known whether the cluster has a quorum: etcd-monitor itself is stuck.")
	case v.Start.IsZero():
		s.add(NotObserved, cluster.SeverityUnknown, "", "The cluster has not been checked yet.")
	case !v.Up && v.Imitated():
		s.add(NotEtcd, cluster.SeverityUnknown, "", "The server is responding, but it only emulates etcd, so its health cannot be assessed.")
	case !v.Up && v.QuorumUnknown != cluster.UnknownDeadlineTooShort:
		f := s.add(Unreachable, cluster.Critical, "", "%s", whyUnreachable(v.Failed))
		f.Figures, f.notRunning = describeFailures(v.Failed), allFailWith(v.Failed, cluster.ReasonRefused)
		f.alertTexts = withReasons("All endpoints failed", v.Failed...)
	case !v.HasQuorum.OK:
		s.add(QuorumUnknown, cluster.SeverityUnknown, "",
			"It is not known whether the cluster has a quorum: %s.", cmp.Or(whyQuorumUnknown[v.QuorumUnknown], string(v.QuorumUnknown)))
	case cluster.IsFalse(v.HasQuorum):
		f := s.add(QuorumLost, cluster.Critical, "", "The quorum is lost: no voting member can serve a linearizable read, as seen from here.")
		f.alertTexts = []string{"Members respond, but our linearizable reads fail."}
		if presumesVoterDown(v, cluster.ByVantage, cluster.ByPeerMetrics) {
			f.Text += " This host may be the one that is cut off."
		}
		voters, known := v.Voters.Get()
		f.dueToOutage = known && 2*len(s.votersDown()) >= voters
		if !f.dueToOutage {
			f.Figures = s.longSyncFigures()
		}
	}
}

// hasOneVoter reports whether a single member is known to form the quorum, so that neither the network between
// members nor an election can be at fault.
func (e *Evidence) hasOneVoter() bool { return e.Verdict.Voters == cluster.Known(1) }

// presumesVoterDown reports whether a voting member that we have never reached counts as down on one of the given grounds.
func presumesVoterDown(v *cluster.Verdict, grounds ...cluster.Presumption) bool {
	return slices.ContainsFunc(v.Members, func(m cluster.Member) bool {
		return !m.Learner && slices.Contains(grounds, cluster.PresumedDown(&m))
	})
}

// longSyncFigures describes the members' long disk syncs. It covers their whole uptime, because a stalled
// disk may complete no sync while we observe it.
func (e *Evidence) longSyncFigures() (figures []string) {
	for i := range e.Verdict.Members {
		if text := e.longSyncsSinceStart(&e.Verdict.Members[i]); text != "" {
			figures = append(figures, text)
		}
	}
	return figures
}

// whyUnreachable returns the text of the Unreachable finding. The text gives the reason if all endpoints fail
// with the same TLS error.
func whyUnreachable(failed []cluster.EndpointFailure) string {
	switch {
	case allFailWith(failed, cluster.ReasonTLSExpired):
		return "The members' certificates have expired or are not valid yet: no client that verifies them can connect."
	case len(failed) > 0 && failed[0].Failure.Reason.TLS() && allFailWith(failed, failed[0].Failure.Reason):
		return "No TLS connection can be made. " + failed[0].Failure.Reason.Help()
	}
	return "No endpoint is responding."
}

func allFailWith(failed []cluster.EndpointFailure, reason cluster.Reason) bool {
	return len(failed) > 0 && !slices.ContainsFunc(failed, func(f cluster.EndpointFailure) bool { return f.Failure.Reason != reason })
}

// describeFailures describes the first few endpoints that failed. The same URL may be both configured and advertised.
func describeFailures(failed []cluster.EndpointFailure) (figures []string) {
	const shown = 3
	for _, f := range failed {
		figure := cluster.SafeEndpoint(f.Endpoint) + ": " + f.Failure.Short()
		if f.Failure.Reason == cluster.ReasonWrongMember {
			figure += " (" + cluster.SafeEndpoint(f.Failure.Text) + ")"
		}
		if len(figures) < shown && !slices.Contains(figures, figure) {
			figures = append(figures, figure)
		}
	}
	return figures
}

var whyQuorumUnknown = map[cluster.Unknown]string{
	cluster.UnknownNoAnswer:          "no member is responding",
	cluster.UnknownAuth:              "the members are rejecting our requests because we are not logged in or lack a permission",
	cluster.UnknownTLS:               "the TLS handshake is failing",
	cluster.UnknownLearnerOnly:       "only learners are responding",
	cluster.UnknownProxy:             "only a proxy is responding",
	cluster.UnknownNoMemberList:      "no member returned the member list",
	cluster.UnknownUnconfigured:      "some voting members are not reachable through any endpoint",
	cluster.UnknownDeadlineTooShort:  "we had less than two seconds for a read",
	cluster.UnknownInconclusiveReads: "reads are failing, but not in a way that proves a loss of quorum",
}

// findStrayEndpoints reports configured endpoints that belong to no member. They affect the health only if
// the cluster has fewer than three voting members. In a larger cluster, an outdated address in our
// configuration is harmless.
func findStrayEndpoints(s *detectorRun) {
	stray := display.List(s.Verdict.StrayEndpoints())
	if stray == "" {
		return
	}

	var f *Finding
	if voters, known := s.Verdict.Voters.Get(); known && voters < 3 {
		f = s.add(EndpointNotMember, cluster.Warning, "", "The cluster has only %s. Nothing is responding at %s, and no member is missing.",
			display.Count(voters, "voting member"), stray)
	} else {
		f = s.add(StrayEndpoint, cluster.Info, "", "Nothing is responding at %s, and no member is missing.", stray)
	}

	ofMember := func(f cluster.EndpointFailure) bool { return f.Member != "" }
	f.Figures = describeFailures(slices.DeleteFunc(slices.Clone(s.Verdict.Failed), ofMember))
}

// findTolerance checks how many more members the cluster can lose, if it has a quorum.
func findTolerance(s *detectorRun) {
	v := &s.Verdict
	if !cluster.IsTrue(v.HasQuorum) {
		return
	}

	voters, votersKnown := v.Voters.Get()
	tolerance, toleranceKnown := v.FailureTolerance.Get()
	up, upKnown := v.VotersUp.Get()
	required := int(s.limit(config.ThresholdMinAvailableNodes))
	switch {
	case !votersKnown:
		s.add(MembersUnknown, cluster.SeverityUnknown, "",
			"The cluster has a quorum, but no member returned the member list, so it is not known how many members it can lose.")
	case !toleranceKnown:
		s.add(ToleranceUnknown, cluster.SeverityUnknown, "", "The cluster has a quorum, but it is not known how many members it can lose: "+
			"the state of some of the %d voting members is unknown.", voters)
	case tolerance < 1 && voters > 1 && s.mayHaveUnseenVoters():
		f := s.add(NoFaultTolerance, cluster.Warning, "", "The cluster has a quorum, but it may not survive the loss of another member: "+
			"it is not known which of the unresponsive members are still voting.")
		f.mayBeRunning = true
	case tolerance < 1 && voters > 1:
		s.add(NoFaultTolerance, cluster.Warning, "", "The cluster has a quorum, but cannot afford to lose another member.")
	case upKnown && up < min(required, voters):
		s.add(TooFewMembers, cluster.Warning, "",
			"%d of %d voting members are responding, but min_available_nodes requires %d.", up, voters, required)
	}
}

// mayHaveUnseenVoters reports whether members that are not responding to us may still be part of the quorum. That
// is certain if the responding members are too few to form one.
func (e *Evidence) mayHaveUnseenVoters() bool {
	v := &e.Verdict
	return v.VotersConfirmed.Or(0) < v.QuorumSize.Or(0) || slices.ContainsFunc(v.Members, func(m cluster.Member) bool {
		return cluster.IsFalse(m.Up) && !m.Learner && (e.peerPortOpen(&m) || m.ID == v.Leader.Leader)
	})
}

func findEvenVoters(s *detectorRun) {
	if voters, known := s.Verdict.Voters.Get(); known && voters > 0 && voters%2 == 0 && !s.has(EndpointNotMember) {
		s.add(EvenVoters, cluster.Info, "", "A cluster of %d voting members tolerates no more failures than one of %d.", voters, voters-1)
	}
}

func investigateUnreachable(s *Situation, _ Finding) []display.Step {
	if s.Host != nil && len(s.Configured) == 1 && slices.ContainsFunc(s.findings, func(f Finding) bool { return f.Source == Host && f.showsWhyItStopped() }) {
		return nil
	}

	steps, failed := fixHandshakes(s, s.Verdict.Failed), s.Verdict.Failed
	foreign := func(f cluster.EndpointFailure) bool {
		return f.Failure.Reason == cluster.ReasonInvalid || f.Failure.Reason == cluster.ReasonUnimplemented
	}
	silent := func(f cluster.EndpointFailure) bool { return !f.Failure.Reason.TLS() && !foreign(f) }

	if slices.ContainsFunc(failed, foreign) {
		steps = append(steps, display.Do("Check the endpoint's port, which is not serving etcd's client protocol. Clients use port 2379; "+
			"port 2380 is for peers, and 2381 often serves only metrics."))
	}
	if (len(failed) == 0 || slices.ContainsFunc(failed, silent)) && !s.logsShowWhyAllStopped() {
		steps = append(steps, s.inspectMember("Find out whether the network or etcd is down. On the members' hosts:"))
	}
	if slices.ContainsFunc(failed, func(f cluster.EndpointFailure) bool { return f.Failure.Reason == cluster.ReasonDNS }) {
		steps = append(steps, display.Do("A host name does not resolve here. Correct it in --endpoints, or use an IP address."))
	}
	return steps
}

// investigateQuorum returns the steps for QuorumUnknown. They include each member's own view, which is not
// proof but is the only information available.
func investigateQuorum(s *Situation, f Finding) (steps []display.Step) {
	if s.Verdict.QuorumUnknown == cluster.UnknownStuck {
		return []display.Step{display.Do("Restart etcd-monitor.")}
	}

	for _, m := range s.Verdict.Members {
		if m.Learner && cluster.IsTrue(m.Up) {
			steps = append(steps, display.Do("Member "+m.Label+" is a learner, which serves almost no requests until it is promoted. "+
				"Add the endpoint of a voting member."))
		}
		if cluster.IsFalse(m.HasLeader) && !s.hasOneVoter() {
			steps = append(steps, display.Do("Member "+m.Label+" reports that it has no leader: "+
				"either the quorum is lost, or it is cut off from the others."))
		}
	}
	return append(steps, reachAllMembers(s, f)...)
}

func regainQuorum(s *Situation, _ Finding) []display.Step {
	look := display.Do("Check each member's view of the cluster. Running members still serve serializable reads, but the data is stale: "+
		"leases and keys do not expire.", showStatus)
	repair := display.Do("If members are lost for good, this prints how to continue with the remaining members. It changes nothing:",
		s.ctl("repair quorum"))

	down := slices.DeleteFunc(s.votersDown(), func(label string) bool {
		return s.hasLostData(label) || s.onThisHost(label) != nil || s.peerPortOpen(s.member(label))
	})
	switch {
	case s.tooManyWithoutData():
		return []display.Step{look} // The findings about the lost data include the recovery steps.
	case s.hasOneVoter():
		return singleStep("The only voting member is running but stalled. On its host, check the disk and the CPU:", diskStatsCommand, cpuStatsCommand)
	case presumesVoterDown(&s.Verdict, cluster.ByPeerMetrics): // The unreachable members may still have a quorum, so a repair could split the cluster.
		elsewhere := display.Do("Check on the missing members' hosts whether they still have a quorum. " +
			"If they do, repair the network. Otherwise, bring them back with their existing data. " +
			"This report alone is no reason to remove a member or force a new cluster.")
		return []display.Step{elsewhere, look}
	case len(down) == 0 && s.stallMayPreventElection():
		stalled := display.Do("Stalled disks or a lack of CPU time also prevent an election. Check both on each member's host:", diskStatsCommand, cpuStatsCommand)
		return []display.Step{stalled, look, repair}
	case len(down) == 0:
		return []display.Step{look, repair}
	}

	// Advise starting the members only if they are known to have stopped, which only a refused connection proves.
	what := "Start the missing members (" + display.List(down) + ") with their existing data."
	mayRun := func(f Finding) bool {
		return f.ID == MemberDown && slices.Contains(down, f.Member) && f.Claim != NothingListens
	}
	if slices.ContainsFunc(s.findings, mayRun) {
		what = "Bring back the missing members (" + display.List(down) + "): check their hosts and the network, " +
			"and start any stopped members with their existing data."
	}
	start := s.useSite().Do(what+" A leader is elected as soon as enough of them are back. Do not remove members, and do not use --force-new-cluster.",
		platform.Site.Resume)
	return []display.Step{start, look, repair}
}

// stallMayPreventElection reports whether all voting members may be running and no finding explains why they
// have no leader.
func (s *Situation) stallMayPreventElection() bool {
	stopped := slices.ContainsFunc(s.findings, func(f Finding) bool { return f.Claim == NothingListens || f.ID == MemberUnstarted })
	return !stopped && !s.has(SlowDisk) && !s.has(SlowNetwork)
}

// votersDown returns the labels of the voting members that have joined the cluster but are not responding.
func (e *Evidence) votersDown() []string {
	return e.labels(func(m *cluster.Member) bool { return cluster.IsFalse(m.Up) && m.Started && !m.Learner })
}

func addMemberOrDropEndpoint(s *Situation, _ Finding) []display.Step {
	if s.joinsFromHere(0) {
		return nil
	}

	return []display.Step{
		s.inspectMember("If a member should be running at that endpoint, check on its host why it is not:"),
		display.Do("Then add it to the cluster, as the runbook describes. " +
			"If no member should be there, remove the endpoint from the configuration."),
	}
}

func protectRemainingMembers(s *Situation, _ Finding) []display.Step {
	if s.Verdict.Voters == cluster.Known(2) && s.Verdict.VotersConfirmed == cluster.Known(2) {
		return singleStep("Add a third voting member. Until then, restarting either member interrupts all clients.")
	}
	return singleStep("Do not restart, upgrade or defragment a working member until all voting members are working again.")
}

// logsShowWhyAllStopped reports whether the logs and the host account for at least as many stopped members as
// there are configured endpoints.
func (s *Situation) logsShowWhyAllStopped() bool {
	stopped := map[string]bool{}
	for _, label := range s.membersWith(MemberStopped) {
		stopped[label] = true
	}
	for _, f := range s.Logs.Findings {
		if f.ID.Has(StopsMember) && f.Severity == cluster.Critical && !f.hasEnded() {
			stopped[f.Member] = true
		}
	}
	return len(stopped) >= max(len(s.Configured), 1)
}
