package cluster

// This file answers the question "who is behind this address?" for everything that talks to etcd.

import (
	"slices"
	"time"
)

const (
	// SteadyChecks is how many checks in a row must find the same member before an address stops counting as
	// a load balancer, which may well prefer one member for a few minutes.
	SteadyChecks = 5
	// maxSightings bounds a log. Repetitions share an entry, so only a load balancer fills it.
	maxSightings = 8
)

// DestinationKind says how many members are behind an address.
type DestinationKind int

// The possible answers.
const (
	UnknownDestination DestinationKind = iota // no member has responded there, or the last one has left
	OneMember
	SeveralMembers // a load balancer or a proxy, whose responses and failures belong to no member
)

// Destination says who is behind an address.
type Destination struct {
	Kind   DestinationKind
	Member Identity // zero unless Kind is OneMember
	// PerCall is true if several members respond on a single connection.
	PerCall bool
}

// A Sighting records that a member has responded at an address. A failure is not a sighting, so no number of
// failures changes who is behind an address.
type Sighting struct {
	At time.Time
	// Member responded on the connection that is in use.
	Member Identity
	// Advertiser is the only member that advertised the address at that time, or 0.
	Advertiser ID
	Company    Company
	// Checks counts how often new connections have reached Member and nobody else.
	Checks int
	// Dedicated is true if the address is evidently meant for Member, whoever was there before. For example, each
	// member has a configured address, and no other one leads to Member.
	Dedicated bool
}

// Company says whether another member responded at the same time.
type Company int

// The places where another member may have responded.
const (
	Alone Company = iota
	OnOtherConnection
	OnSameConnection
)

// conclusive reports whether the sighting outweighs all earlier signs of a load balancer.
func (s Sighting) conclusive() bool {
	isAdvertiser := s.Member.Member == s.Advertiser && s.Company != OnSameConnection
	return isAdvertiser || s.Checks >= SteadyChecks
}

// Sightings is the log of one address, oldest first. The zero value is an empty log.
type Sightings []Sighting

// Add returns the log with the sighting, and may reuse its storage. It ignores a sighting that is older than
// the newest one, because a late response may come from a member that has since been replaced.
func (log Sightings) Add(s Sighting) Sightings {
	newest := log.Newest()
	if s.Member.Member == 0 || s.At.Before(newest.At) {
		return log
	}

	isRepetition := s.Member == newest.Member && s.Company == Alone && newest.Company == Alone
	if isRepetition {
		s.Checks += newest.Checks
		s.Dedicated = s.Dedicated || newest.Dedicated
		log = log[:len(log)-1]
	}
	if len(log) == maxSightings {
		log = slices.Delete(log, 0, 1)
	}
	return append(log, s)
}

// Newest returns the last sighting, or the zero value if there is none.
func (log Sightings) Newest() Sighting {
	if len(log) == 0 {
		return Sighting{}
	}
	return log[len(log)-1]
}

// FormerCluster returns the cluster that responded before the newest one did, or 0.
func (log Sightings) FormerCluster() ID {
	for _, s := range slices.Backward(log) {
		if s.Member.Cluster != log.Newest().Member.Cluster {
			return s.Member.Cluster
		}
	}
	return 0
}

// Listing is what the member list says about an address. The zero value stands for an unknown list.
type Listing struct {
	At         time.Time // when a member with a quorum returned the list; zero if none has
	Cluster    ID
	Members    []ID
	Advertiser ID // the only member that advertises the address, or 0
}

// mayContain reports whether the member is listed, or the list is unknown.
func (l Listing) mayContain(member ID) bool {
	return len(l.Members) == 0 || slices.Contains(l.Members, member)
}

// supersedes reports whether the list shows that the member has left the cluster or the address since the sighting.
func (l Listing) supersedes(s Sighting) bool {
	isNewer := l.Cluster == s.Member.Cluster && l.At.After(s.At)
	return isNewer && (!l.mayContain(s.Member.Member) || l.Advertiser != s.Advertiser)
}

// WhoIsBehind decides who is behind an address.
//
// It is the member that responded last, unless there is a sign of several since the last conclusive sighting. One
// sign is that two members responded at once. The other is that an earlier member is still in the cluster, although
// the address is not meant for any one of them. Where it is, the likely cause is a wrong DNS answer.
func WhoIsBehind(log Sightings, list Listing) Destination {
	newest := log.Newest()
	meantForOne := list.Advertiser != 0
	several, onSameConnection := false, 0
	for _, s := range slices.Backward(log) {
		isFellow := s.Member != newest.Member && s.Member.Cluster == newest.Member.Cluster && list.mayContain(s.Member.Member)
		several = several || isFellow && !meantForOne
		if s.conclusive() {
			break
		}

		several = several || s.Company != Alone
		meantForOne = meantForOne || s.Dedicated
		if s.Company == OnSameConnection {
			onSameConnection++
		}
	}

	switch {
	case several:
		// A reconnect can also make two members respond within one round, but hardly twice.
		return Destination{Kind: SeveralMembers, PerCall: onSameConnection > 1}
	case len(log) == 0, list.supersedes(newest):
		return Destination{}
	}
	return Destination{Kind: OneMember, Member: newest.Member}
}

// DestinationOf returns who was behind the endpoint of an answer in its round.
func DestinationOf(a Answer) Destination {
	switch {
	case a.Balanced, a.Scattered:
		return Destination{Kind: SeveralMembers, PerCall: a.Scattered}
	case a.Identity().Member != 0:
		return Destination{Kind: OneMember, Member: a.Identity()}
	case a.Last.Member != 0:
		return Destination{Kind: OneMember, Member: a.Last}
	}
	return Destination{}
}

// Advertiser returns the member that advertises the URL, or 0 if no member or several members do.
func Advertiser(list []ListedMember, url string) ID {
	advertises := func(m ListedMember) bool { return m.Advertises(url) }
	i := slices.IndexFunc(list, advertises)
	if i < 0 || slices.ContainsFunc(list[i+1:], advertises) {
		return 0
	}
	return list[i].ID
}
