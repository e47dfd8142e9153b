package cluster

import (
	"cmp"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Vantage describes where etcd-monitor runs relative to the cluster. It determines whether a member
// that has never responded at its advertised address counts as down.
type Vantage int

const (
	// FromAnywhere makes no assumption about our location. Advertised addresses may be in another
	// network, so failing to reach them proves nothing.
	FromAnywhere Vantage = iota
	// OnDefaultMemberHost means that a member is running on this host and listens on the default endpoint. If
	// there is no route to a peer, the peer counts as down only if the cluster has no leader, or if
	// it is in Observation.Disconnected.
	OnDefaultMemberHost
	// OnMemberHost means that a member is running on this host and listens on a non-default endpoint. Its
	// peers are expected to be reachable.
	OnMemberHost
	// OnUnverifiedMemberHost means that etcd is running on this host, but we have not confirmed that it
	// belongs to this cluster. A peer counts as down only if it refuses connections while the cluster has a
	// quorum.
	OnUnverifiedMemberHost
)

// applyVantage returns the answers with Reached set for each advertised address that should be
// reachable from our vantage point. A failure at such an address then counts against the member.
//
// Many firewalls open the client port only to certain hosts, so silence counts only if the responding
// members miss their peers too. A read that times out does not show that, because the cluster may merely be slow.
func applyVantage(o Observation) []Answer {
	if o.Vantage == FromAnywhere {
		return o.Answers
	}
	hasQuorum := slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Read.Confirmed() })
	readsFail := readsFailOnHost(o)
	peersMissed := readsFail && !anyHasLeader(o.Answers) && !behindFirewall(o.Answers, o.Connected)

	refuses := func(a Answer) bool {
		return hasQuorum && !a.Configured && refusesEverywhere(o.Answers, a.Wanted) && !advertisesOurHost(o, a.Wanted)
	}

	// A peer that refuses connections may also advertise localhost, where the local member responds
	// instead. Drop that answer so that it does not make the peer's state unknown.
	answers := slices.DeleteFunc(slices.Clone(o.Answers), func(a Answer) bool {
		return refuses(a) && a.StatusFailure.Reason == ReasonWrongMember
	})
	for i, a := range answers {
		if a.Configured || a.Reached || a.StatusFailure == nil {
			continue
		}

		reason := a.StatusFailure.Reason
		connectFailed := reason == ReasonRefused || reason == ReasonUnreachable
		switch {
		case refuses(a),
			readsFail && reason == ReasonRefused,
			peersMissed && reason.suggestsQuorumLoss(),
			connectFailed && o.Vantage == OnMemberHost:
			answers[i].Reached, answers[i].presumption = true, ByVantage
		}
	}
	return answers
}

// readsFailOnHost reports whether we are on the host of one of this cluster's members, and voters respond, but
// none of them serves a read.
func readsFailOnHost(o Observation) bool {
	onHost := o.Vantage == OnDefaultMemberHost || o.Vantage == OnMemberHost
	hasQuorum := slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Read.Confirmed() })
	return onHost && !hasQuorum && slices.ContainsFunc(o.Answers, respondsWithoutQuorum)
}

// respondsWithoutQuorum reports whether a voter returned its Status, but did not serve the read in time.
func respondsWithoutQuorum(a Answer) bool { return a.Status != nil && a.Read.SuggestsQuorumLoss() }

// anyHasLeader reports whether a voter still has a leader although its read has failed. A leader steps down
// within an election timeout of losing its majority, so such a cluster is slow rather than short of members.
func anyHasLeader(answers []Answer) bool {
	return slices.ContainsFunc(answers, func(a Answer) bool { return respondsWithoutQuorum(a) && a.Status.Leader != 0 })
}

// behindFirewall reports whether peers are connected, but none of them responds to us. At least one of them is
// then running, so silence says nothing about any of them.
func behindFirewall(answers []Answer, connected []ID) bool {
	isConnectedPeer := func(a Answer) bool {
		return a.Answered() && slices.Contains(connected, cmp.Or(a.Identity().Member, a.Wanted))
	}
	return len(connected) > 0 && !slices.ContainsFunc(answers, isConnectedPeer)
}

// refusesEverywhere reports whether the member refuses connections at all its addresses, ignoring
// those at which another member responds. A single refusal is not enough, because it may come from
// a loopback address on our own host.
func refusesEverywhere(answers []Answer, member ID) (refuses bool) {
	for _, a := range answers {
		switch {
		case a.Wanted != member:
		case a.StatusFailure == nil:
			return false
		case a.StatusFailure.Reason == ReasonRefused:
			refuses = true
		case a.StatusFailure.Reason != ReasonWrongMember:
			return false
		}
	}
	return refuses
}

// advertisesOurHost reports whether a remote member advertises only local client URLs, such as
// localhost. A refused connection then comes from our own host, not from that member.
func advertisesOurHost(o Observation, member ID) bool {
	return slices.ContainsFunc(o.Lists, func(l MemberList) bool {
		m := FindMember(l.Members, member)
		return AllLocal(m.ClientURLs) && len(m.PeerURLs) > 0 && !AllLocal(m.PeerURLs)
	})
}

// IsLocal reports whether a URL refers to the local host: localhost, a loopback or unspecified
// address, or a Unix socket.
func IsLocal(address string) bool {
	host := address
	if u, err := url.Parse(address); err == nil {
		host = u.Hostname()
	}

	ip, _ := netip.ParseAddr(host) // A host name gives the zero address, which is not local.
	return host == "localhost" || ip.IsLoopback() || ip.IsUnspecified() || strings.HasPrefix(address, "unix")
}

// AllLocal reports whether addresses is non-empty and contains only local URLs.
func AllLocal(addresses []string) bool {
	return len(addresses) > 0 && !slices.ContainsFunc(addresses, func(a string) bool { return !IsLocal(a) })
}
