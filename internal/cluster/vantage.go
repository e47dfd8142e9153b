package cluster

import (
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
	// there is no route to a peer, the peer counts as down only if the quorum appears to be lost, or if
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
// A timeout alone never counts while the cluster has a quorum, because many firewalls open the client
// port only to certain hosts.
func applyVantage(o Observation) []Answer {
	if o.Vantage == FromAnywhere {
		return o.Answers
	}
	hasQuorum := slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Read.Confirmed() })
	withoutQuorum := !hasQuorum && slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Status != nil && a.Read.suggestsQuorumLoss() })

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
			withoutQuorum && reason.suggestsQuorumLoss() && o.Vantage != OnUnverifiedMemberHost,
			connectFailed && o.Vantage == OnMemberHost:
			answers[i].Reached, answers[i].presumption = true, ByVantage
		}
	}
	return answers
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
