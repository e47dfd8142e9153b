package check

import (
	"cmp"
	"net/url"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Peers groups the checks on the members' addresses and the network between them.
const Peers Subject = "Peers"

// IDs of the peer checks.
const (
	PeerPortClosed ID = "peer_port_closed"
	PeerURLLocal   ID = "peer_url_local"
	PeerURLOdd     ID = "peer_url_odd"
	ClientURLLocal ID = "client_url_local"
)

const newAddressRunbook = "tasks#a-member-has-a-new-address"

var peers = subject{name: Peers, detectors: []func(*detectorRun){eachMember(findClosedPeerPort), eachMember(findLocalURLs), findOutdatedPeerURL}, checks: []Check{
	{
		ID: PeerPortClosed, Meaning: "A member is not down, but connections to its peer URL are failing.", Needs: []Source{PeerPorts},
		Limits: "Firewalls often block clients from all peer ports, " +
			"so a member is reported only if it has a problem or another member's peer port is open. " +
			"It affects the health status only if it is seen from a member's host.",
		Explains: []ID{MemberUnstarted, PartitionSuspected, MemberUnconfirmed, SlowNetwork, PeerDown}, Runbook: newAddressRunbook, Steps: openPeerPort,
		Traits: StableText, Alert: CatchAll,
	},
	{
		ID: PeerURLLocal, Meaning: "A member serves clients on the network, but its peer URL is reachable only from its own host.",
		Needs:  []Source{ClientAPI},
		Traits: StableText, Explains: []ID{PeerPortClosed}, Runbook: newAddressRunbook, Steps: updatePeerURL("Before you add a member on another host"),
	},
	{
		ID: PeerURLOdd, Meaning: "Only one member has its peer URL on a different host from its client URLs.", Needs: []Source{ClientAPI},
		Traits: StableText, Explains: []ID{PeerPortClosed}, Runbook: newAddressRunbook, Steps: updatePeerURL("If it has moved"),
	},
	{
		ID: ClientURLLocal, Meaning: "A member that serves clients on the network advertises only addresses that point to each client's own host.",
		Needs: []Source{ClientAPI}, Steps: fixedStep("Set --advertise-client-urls to an address that clients can reach, " +
			"make sure that --listen-client-urls covers it, and restart the member."),
	},
	ruleOnlyCheck("peer_round_trip_slow", "EtcdPeerRoundTripSlow", "Round trips between two members are slow."),
	ruleOnlyCheck("heartbeat_send_failures", "EtcdServerHeartbeatSendFailures", "The leader is sending heartbeats late."),
	ruleOnlyCheck("snapshot_send_failing", "EtcdServerSnapshotSendFailing", "The leader cannot send a snapshot to a member."),
}}

// peerPortOpen reports whether one of the member's peer URLs accepts our connections.
func (e *Evidence) peerPortOpen(m *cluster.Member) bool {
	return slices.ContainsFunc(e.PeerPorts, func(p cluster.PeerPort) bool { return p.Member == m.ID && p.Failure == nil })
}

// closedPeerPort returns the member's first peer port and true if connections to all of its peer ports fail.
func (e *Evidence) closedPeerPort(m *cluster.Member) (cluster.PeerPort, bool) {
	port, tried := lists.Find(e.PeerPorts, func(p cluster.PeerPort) bool { return p.Member == m.ID })
	return port, tried && !e.peerPortOpen(m)
}

// peerPortFigures describes the result of connecting to each of a member's peer URLs.
func (e *Evidence) peerPortFigures(m *cluster.Member) (figures []string) {
	for _, p := range e.PeerPorts {
		if p.Member != m.ID {
			continue
		}

		state := "accepts connections"
		if p.Failure != nil {
			state = p.Failure.Reason.Short()
		}
		figures = append(figures, cluster.SafeEndpoint(p.URL)+", its peer URL: "+state)
	}
	return figures
}

var peerPortFailureTexts = map[cluster.Reason]string{
	cluster.ReasonRefused:     "nothing is listening at its peer URL",
	cluster.ReasonUnreachable: "there is no route to its peer URL",
	cluster.ReasonDNS:         "the host name does not resolve in its peer URL",
}

// findClosedPeerPort reports a member whose peer port does not accept connections. It skips members that are
// down, because their finding already includes the state of the port, and the only member, whose port nobody needs.
func findClosedPeerPort(s *detectorRun, m *cluster.Member) {
	port, closed := s.closedPeerPort(m)
	if !closed || m.Started && !cluster.IsTrue(m.Up) || len(s.Verdict.List) == 1 {
		return
	}

	// Compare with the other members: a firewall that blocks us from all peer ports causes the same failure
	// everywhere, even for members that are down.
	othersOpen, othersClosed := false, false
	for i := range s.Verdict.Members {
		if other := &s.Verdict.Members[i]; other != m && other.Started {
			theirs, closed := s.closedPeerPort(other)
			othersClosed = othersClosed || (closed && theirs.Failure.Reason == port.Failure.Reason)
			othersOpen = othersOpen || (cluster.IsTrue(other.Up) && s.peerPortOpen(other))
		}
	}
	if !othersOpen && (othersClosed || !m.Troubled()) {
		return
	}

	state := "is responding to clients, but"
	if !m.Started {
		state = "has not joined, and"
	}
	f := s.add(PeerPortClosed, cluster.Warning, m.Label, "Member %s %s %s %s, as seen from here.",
		m.Label, state, cmp.Or(peerPortFailureTexts[port.Failure.Reason], "nothing is responding at its peer URL"), cluster.SafeEndpoint(port.URL))
	f.Figures, f.Detail = []string{cluster.SafeEndpoint(port.Failure.Text)}, string(port.Failure.Reason)
	f.mayBeHarmless = true // A firewall may let the members through, and not us.
	f.alertTexts = withReasons("We cannot connect to the peer URL", cluster.EndpointFailure{Failure: *port.Failure})
}

func findLocalURLs(s *detectorRun, m *cluster.Member) {
	listed := cluster.FindMember(s.Verdict.List, m.ID)
	if len(listed.ClientURLs) == 0 {
		return
	}

	remote := len(s.Configured) > 0 && !slices.ContainsFunc(s.Configured, cluster.IsLocal)
	switch added := slices.IndexFunc(s.Verdict.List, func(other cluster.ListedMember) bool { return keepsOut(listed, other) }); {
	case added >= 0 && s.Verdict.Voters == cluster.Known(2) && cluster.IsFalse(s.Verdict.HasQuorum): // A third voter would offer another URL.
		f := s.add(PeerURLLocal, cluster.Warning, m.Label, "Member %s has the peer URL %s, so the added member cannot join from another machine.",
			m.Label, cluster.SafeEndpoint(listed.PeerURLs[0]))
		f.unreachablePeers = []string{s.Verdict.LabelOf(s.Verdict.List[added].ID)}
	case cluster.AllLocal(listed.ClientURLs) && remote:
		findLocalClientURL(s, m)
	case cluster.AllLocal(listed.PeerURLs) && !cluster.AllLocal(listed.ClientURLs):
		s.add(PeerURLLocal, cluster.Info, m.Label, "Member %s has the peer URL %s, which other machines cannot reach. "+
			"No member can join from another machine, and adding a voting member there would lose the quorum. "+
			"New flags do not change the member list.", m.Label, cluster.SafeEndpoint(listed.PeerURLs[0]))
	}
}

// keepsOut reports whether m has only local peer URLs, although a voting member has yet to join from another host.
func keepsOut(m, added cluster.ListedMember) bool {
	onSameHost := cluster.AllLocal(added.PeerURLs) || usesSameHostForBoth(cluster.ListedMember{ClientURLs: m.ClientURLs, PeerURLs: added.PeerURLs})
	return cluster.AllLocal(m.PeerURLs) && len(added.ClientURLs) == 0 && !added.IsLearner && !onSameHost
}

// findLocalClientURL reports a member that advertises only local client URLs. Call it only for a cluster that
// is known to serve other hosts.
func findLocalClientURL(s *detectorRun, m *cluster.Member) {
	if listed := cluster.FindMember(s.Verdict.List, m.ID); cluster.AllLocal(listed.ClientURLs) {
		s.add(ClientURLLocal, cluster.Info, m.Label, "Member %s advertises only %s, which points each client to its own host. "+
			"Clients that take their endpoints from the member list, as Patroni and Milvus do, then fail or report the member as unhealthy.",
			m.Label, cluster.SafeEndpoint(listed.ClientURLs[0]))
	}
}

// findOutdatedPeerURL detects a member that may have moved. Such a member publishes its new client URLs
// automatically but keeps its old peer URL. It continues to work over its outgoing connections until it needs
// a snapshot, for which the leader must connect to it.
func findOutdatedPeerURL(s *detectorRun) {
	var odd []cluster.ListedMember
	usual := false
	for _, m := range s.Verdict.List {
		switch {
		case len(m.ClientURLs) == 0 || len(m.PeerURLs) == 0: // An unstarted member is no evidence either way.
		case usesSameHostForBoth(m):
			usual = true
		case !slices.ContainsFunc(m.ClientURLs, cluster.IsLocal) && !cluster.AllLocal(m.PeerURLs):
			odd = append(odd, m)
		}
	}

	if len(odd) == 1 && usual {
		label := s.Verdict.LabelOf(odd[0].ID)
		s.add(PeerURLOdd, cluster.Info, label, "Member %s has the peer URL %s and serves clients at %s. "+
			"It is the only member whose two addresses differ. If it has moved, the others cannot connect to it, "+
			"and it will not catch up once it falls behind.",
			label, cluster.SafeEndpoint(odd[0].PeerURLs[0]), cluster.SafeEndpoint(odd[0].ClientURLs[0]))
	}
}

// usesSameHostForBoth reports whether a member serves its clients and its peers at the same host.
func usesSameHostForBoth(m cluster.ListedMember) bool {
	return slices.ContainsFunc(m.ClientURLs, func(client string) bool {
		return slices.ContainsFunc(m.PeerURLs, func(peer string) bool { return hostOf(peer) == hostOf(client) })
	})
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	return u.Hostname()
}

func openPeerPort(s *Situation, f Finding) []display.Step {
	m := s.member(f.Member)
	switch reason := cluster.Reason(f.Detail); {
	case reason == cluster.ReasonDNS:
		return singleStep("Make that name resolve on every member's host. If it is wrong, correct the peer URL in the member list.")
	case reason != cluster.ReasonRefused:
		return singleStep(onHostPhrase(f.Member)+", check that the host has this address and that no firewall there or on the way is blocking the peer port:",
			"ip -brief address", "nft list ruleset")
	case m != nil && s.joinsFromHere(m.ID):
		return nil
	case m != nil && !m.Started:
		return []display.Step{s.inspectMember(onHostPhrase(f.Member) + ", check whether etcd is running and whether --listen-peer-urls " +
			"includes this address:")}
	}
	return singleStep(onHostPhrase(f.Member)+", compare etcd's listen addresses with its peer URL. If they match, a firewall is rejecting our connections:",
		"ss -ltnp")
}

// updatePeerURL returns the steps that change a member's peer URL. Their text begins with the given
// condition, because the current URL may work and a wrong URL would cut the member off.
func updatePeerURL(when string) stepsFunc {
	return func(s *Situation, f Finding) []display.Step {
		if len(f.unreachablePeers) > 0 {
			return singleStep("Choose a peer URL that other machines can reach, and make this member listen on it. "+
				"Without a quorum, only a recovery can change the member list. This prints its steps, and changes nothing:",
				s.ctl("repair quorum --initial-cluster="+display.ShellQuote(f.Member+"=URL")))
		}

		return singleStep(when+", make this member listen on an address that the others can reach: "+
			"set it in --listen-peer-urls, --initial-advertise-peer-urls and --initial-cluster, and restart the member. "+
			"With TLS, its certificate must cover that address. Then update the member list:",
			s.ctl("member update "+display.ShellQuote(f.Member)+" --peer-urls=URL"))
	}
}
