package cluster

import (
	"slices"
	"strconv"
	"time"
)

// MinPeerSilence is how long a member must have received nothing before its peers count as silent. etcd
// sends a heartbeat on each peer connection every 1.7 seconds, even without a leader or with a stalled disk.
const MinPeerSilence = 2 * time.Second

// DisconnectedPeers returns the peers that a member has lost, according to its own metrics. The earlier
// digest must be empty or at least MinPeerSilence older. A peer without a series is never returned.
//
// Since 3.5, etcd still lists a peer as active long after it has frozen or lost power, so silence counts too.
// Followers exchange no messages, and etcd does not count their connections' heartbeats by peer. Only a leader
// can therefore tell that one peer is silent, and only if the replies of another show that it is sending.
//
// A peer whose port is closed inbound is listed as inactive, although it works over the connections that it opens.
// Its messages show that.
func DisconnectedPeers(before, after Digest) (peers []ID) {
	hearsNothing := after.Increase(before, DigestPeerReceivedBytes) == Known(0.0)
	leads := before.Value(DigestIsLeader) == Known(1.0) && after.Value(DigestIsLeader) == Known(1.0)

	earlier := before.byPeer(DigestBytesFromPeer)
	silent, heard, getsReplies := map[ID]bool{}, map[ID]bool{}, false
	for peer, bytes := range after.byPeer(DigestBytesFromPeer) {
		increase := CounterIncrease(earlier[peer], bytes)
		silent[peer], heard[peer] = increase == Known(0.0), increase.Or(0) > 0
		getsReplies = getsReplies || heard[peer]
	}

	for peer, active := range after.byPeer(DigestPeerActive) {
		ignoresLeader := leads && getsReplies && silent[peer]
		if active == Known(0.0) && !heard[peer] || hearsNothing || ignoresLeader {
			peers = append(peers, peer)
		}
	}
	slices.Sort(peers)
	return peers
}

// ConnectedPeers returns the peers that a member has not lost, provided that it has heard from at least one of them
// between the two digests. etcd does not say from which, so only one of these peers is certain to be running.
func ConnectedPeers(before, after Digest) (peers []ID) {
	if after.Increase(before, DigestPeerReceivedBytes).Or(0) == 0 {
		return nil
	}

	lost := DisconnectedPeers(before, after)
	for peer := range after.byPeer(DigestPeerActive) {
		if !slices.Contains(lost, peer) {
			peers = append(peers, peer)
		}
	}
	slices.Sort(peers)
	return peers
}

// HeardFrom reports whether a member has received messages from the peer between two digests. A leader hears all
// running members. So does every member while there is no leader, because they all ask for votes.
func HeardFrom(before, after Digest, peer ID) Opt[bool] {
	bytes, known := CounterIncrease(before.byPeer(DigestBytesFromPeer)[peer], after.byPeer(DigestBytesFromPeer)[peer]).Get()
	return KnownIf(bytes > 0, known)
}

// PeerLinksOf returns the small part of a digest that the functions in this file read.
func PeerLinksOf(d Digest) Digest {
	links := Digest{At: d.At}
	for _, v := range d.Values {
		switch v.Name {
		case DigestPeerReceivedBytes, DigestIsLeader, DigestBytesFromPeer, DigestPeerActive:
			links.Values = append(links.Values, v)
		}
	}
	return links
}

// byPeer returns the values of a metric whose only label is a member ID. It omits the ID 0, under which etcd
// counts the heartbeats of all connections.
func (d Digest) byPeer(name string) map[ID]Opt[float64] {
	values := map[ID]Opt[float64]{}
	for _, v := range d.Values {
		if v.Name != name || len(v.Labels) != 1 {
			continue
		}
		if id, err := strconv.ParseUint(v.Labels[0], 16, 64); err == nil && id != 0 {
			values[ID(id)] = Known(v.Value)
		}
	}
	return values
}

// applyDisconnected returns the answers with Reached set for each member that neither we nor one of its
// peers can reach. Our failure alone would prove nothing, because the address may be in another network.
func applyDisconnected(o Observation) []Answer {
	if len(o.Disconnected) == 0 {
		return o.Answers
	}

	answers := slices.Clone(o.Answers)
	for i, a := range answers {
		unreachable := a.uninformative() && a.StatusFailure != nil && a.StatusFailure.Reason.suggestsQuorumLoss()
		if unreachable && slices.Contains(o.Disconnected, a.Wanted) {
			answers[i].Reached, answers[i].presumption = true, ByPeerMetrics
		}
	}
	return answers
}

// Presumption is the reason why a member counts as down although it has never responded to us.
type Presumption int

// The grounds for presuming that a member is down.
const (
	NotPresumed   Presumption = iota
	ByVantage                 // its address should be reachable from a member's host
	ByPeerMetrics             // a peer has lost it too
)

// PresumedDown returns why the member is presumed to be down, if it is.
func PresumedDown(m *Member) Presumption {
	if !IsFalse(m.Up) {
		return NotPresumed
	}
	return m.presumption
}
