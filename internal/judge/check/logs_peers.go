package check

import (
	"maps"
	"net"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// A log may show that connections to peers are failing. This file compares such findings with the members'
// live responses.

// partitionEffects lists the findings that can follow when members are running but cannot connect to each other.
var partitionEffects = []ID{MemberWaitsForPeers, PartitionSuspected, MemberUnconfirmed, QuorumLost}

// aboutPeerConnections reports whether a log has shown failed connections to a peer.
func (f Finding) aboutPeerConnections() bool {
	return f.ID == PeerDown || f.Detail == NotConnected || f.Detail == NameUnresolved
}

// withLivePeers marks logged connection failures as the cause of an outage, unless the live state of those
// peers points to another cause.
func (e *Evidence) withLivePeers(f Finding) Finding {
	// Our requests to a member that is waiting for its peers time out, so its log is the only evidence about
	// those peers.
	f.partitionsMembers = len(f.Peers) > 0 && len(e.Verdict.Members) == 0 && allFailWith(e.Verdict.Failed, cluster.ReasonTimeout)

	for id := range f.Peers {
		switch peer := e.Verdict.Member(parseID(id)); {
		case peer == nil:
		case f.ID == PeerDown: // Refused connections indicate a partition only if the peer is in fact running.
			f.partitionsMembers = f.partitionsMembers || isUp(peer) && peer.Label == f.Member
		case e.hostIsUnreachable(peer):
			f.partitionsMembers = true
			f.unreachablePeers = append(f.unreachablePeers, peer.Label)
		case isUp(peer):
			f.partitionsMembers = true
		}
	}
	return f
}

// explainsByPartition reports whether the logged connection failures in f explain the given finding.
func (f Finding) explainsByPartition(effect *Finding) bool {
	if slices.Contains([]ID{MemberDown, MemberUnknown, MemberUnstarted}, effect.ID) {
		return slices.Contains(f.unreachablePeers, effect.Member)
	}
	return f.partitionsMembers && slices.Contains(partitionEffects, effect.ID) && !effect.dueToOutage
}

// disprovesPartition reports whether the peers in f, and all other members that may be running, are confirmed to be
// in contact with the quorum. The failed connections in the log of a stopped member are then over.
func (e *Evidence) disprovesPartition(f Finding) bool {
	mayBeApart := func(m cluster.Member) bool {
		_, isFailingPeer := f.Peers[m.ID.String()]
		stopped := cluster.IsFalse(m.Up) && m.Failure != nil && m.Failure.Reason == cluster.ReasonRefused
		return !cluster.IsTrue(m.Confirmed) && (isFailingPeer || !stopped)
	}
	return len(e.Verdict.Members) > 0 && !slices.ContainsFunc(e.Verdict.Members, mayBeApart)
}

// refusesPeers reports whether the peer port of a member refuses our connections too.
func (e *Evidence) refusesPeers(m *cluster.Member) bool {
	port, closed := e.closedPeerPort(m)
	return closed && port.Failure.Reason == cluster.ReasonRefused
}

// testPeerConnection returns the steps for a peer that cannot be connected to. They test the port, because a
// firewall that blocks it often allows ping.
func testPeerConnection(f Finding) []display.Step {
	switch {
	case f.ExplainedBy != "":
		return nil
	case f.Detail == NameUnresolved:
		return singleStep("Check whether that member is running and whether its name resolves from the other members. "+
			"On Kubernetes, the headless service needs publishNotReadyAddresses:", testPeers(f, "getent hosts HOST")...)
	}
	return singleStep("Check that no firewall is blocking the peer port, and that the peer's host is up and still has that address. "+
		"Test the port from the host that logged the error:", testPeers(f, testPortCommand+"HOST PORT")...)
}

func investigateRefusingPeer(s *Situation, f Finding) []display.Step {
	switch {
	case f.ExplainedBy != "":
		return nil
	case f.partitionsMembers:
		return singleStep("Check that each peer is running and listening on its peer URL, and that no firewall is rejecting connections to it. "+
			"Test the port from the host that logged the error:", testPeers(f, testPortCommand+"HOST PORT")...)
	}
	return s.readLog("Read the log on that member's host:")
}

const testPortCommand = "nc -vz -w 3 "

// testPeers returns a test command for each failing peer address, or the generic command if the log contains
// no address.
func testPeers(f Finding, general string) (commands []string) {
	for _, address := range slices.Sorted(maps.Values(f.Peers)) {
		if name, port, err := net.SplitHostPort(address); err == nil {
			commands = append(commands, testPortCommand+display.ShellQuote(name)+" "+display.ShellQuote(port))
		} else if address != "" {
			commands = append(commands, "getent hosts "+display.ShellQuote(address))
		}
	}

	if len(commands) == 0 {
		return []string{general}
	}
	return slices.Compact(commands)
}
