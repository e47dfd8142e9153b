package cluster

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Vantage is from where we look. It decides what it means if a member has never answered at the address
// that it advertises.
type Vantage int

const (
	// Anywhere means that such an address may be of another network, and proves nothing.
	Anywhere Vantage = iota
	// DefaultEndpoint is the host of a member that serves at the default endpoint. Scripts rely on exit code 5 for a
	// peer without a route there, so that counts only if there is no other way to see a lost quorum.
	DefaultEndpoint
	// BesideMember is the host of any other member. Its peers are on its network.
	BesideMember
	// SameNetwork is the host of a member that is known only from its process. Only a peer that refuses connections
	// counts, and only while there is a quorum.
	SameNetwork
)

// fromVantage returns the answers with those advertised addresses marked as reached whose silence is evidence.
//
// While there is a quorum, a timeout never is: many firewalls open the client port only to some hosts.
func fromVantage(o Observation) []Answer {
	if o.Vantage == Anywhere {
		return o.Answers
	}
	hasQuorum := slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Read.Confirmed() })
	withoutQuorum := !hasQuorum && slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Status != nil && a.Read.lost() })

	refuses := func(a Answer) bool {
		return hasQuorum && !a.Configured && refusesEverywhere(o.Answers, a.Wanted) && !advertisesOurHost(o, a.Wanted)
	}

	// A peer may also advertise localhost, where the member of this host responds. That leaves no doubt about its refusal.
	answers := slices.DeleteFunc(slices.Clone(o.Answers), func(a Answer) bool {
		return refuses(a) && a.StatusFailure.Reason == ReasonWrongMember
	})
	for i, a := range answers {
		if a.Configured || a.StatusFailure == nil {
			continue
		}

		reason := a.StatusFailure.Reason
		nothingThere := reason == ReasonRefused || reason == ReasonUnreachable
		switch {
		case refuses(a),
			withoutQuorum && reason.lost() && o.Vantage != SameNetwork,
			nothingThere && o.Vantage == BesideMember:
			answers[i].Reached = true
		}
	}
	return answers
}

// refusesEverywhere reports whether a member refuses connections at all its addresses, apart from those that lead to
// another member. One refusal is not enough, because a loopback address leads to our own host.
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

// advertisesOurHost reports whether a member on another host has only local client URLs, so that our own host refuses.
func advertisesOurHost(o Observation, member ID) bool {
	return slices.ContainsFunc(o.Lists, func(l MemberList) bool {
		m := Listed(l.Members, member)
		return AllLocal(m.ClientURLs) && len(m.PeerURLs) > 0 && !AllLocal(m.PeerURLs)
	})
}

// IsLocal reports whether a URL leads each program to its own host.
func IsLocal(address string) bool {
	host := address
	if u, err := url.Parse(address); err == nil {
		host = u.Hostname()
	}

	ip, _ := netip.ParseAddr(host) // A host name gives the zero address, which is not local.
	return host == "localhost" || ip.IsLoopback() || ip.IsUnspecified() || strings.HasPrefix(address, "unix")
}

// AllLocal reports whether there are URLs, and all of them are local.
func AllLocal(addresses []string) bool {
	return len(addresses) > 0 && !slices.ContainsFunc(addresses, func(a string) bool { return !IsLocal(a) })
}
