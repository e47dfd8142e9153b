package cluster

import (
	"slices"
	"testing"
	"time"
)

func TestWhoIsBehind(t *testing.T) {
	t.Parallel()
	a, b, c := Identity{Cluster: 1, Member: 1}, Identity{Cluster: 1, Member: 2}, Identity{Cluster: 1, Member: 3}
	gone, stranger := Identity{Cluster: 1, Member: 9}, Identity{Cluster: 2, Member: 7}

	seen := func(id Identity) Sighting { return Sighting{Member: id} }
	atAddressOfA := func(id Identity) Sighting { return Sighting{Member: id, Advertiser: a.Member} }
	checked := func(id Identity, times int) Sighting { return Sighting{Member: id, Checks: times} }
	dedicated := func(id Identity) Sighting { return Sighting{Member: id, Dedicated: true} }
	shared := func(id Identity) Sighting { return Sighting{Member: id, Company: OnOtherConnection} }
	perCall := func(id Identity) Sighting { return Sighting{Member: id, Company: OnSameConnection} }

	one := func(id Identity) Destination { return Destination{Kind: OneMember, Member: id} }
	several, unknown := Destination{Kind: SeveralMembers}, Destination{}

	for _, test := range []struct {
		name       string
		log        []Sighting
		advertiser ID
		noList     bool
		olderList  bool // the list is not newer than the last sighting
		want       Destination
	}{
		{name: "nobody has responded", want: unknown},
		{name: "one member", log: []Sighting{seen(a), seen(a)}, want: one(a)},
		{name: "failures change nothing", log: append([]Sighting{seen(a)}, make([]Sighting, 100)...), want: one(a)},
		{name: "failures do not end a load balancer", log: append([]Sighting{shared(a)}, make([]Sighting, 100)...), want: several},

		{name: "the member was removed", log: []Sighting{seen(gone)}, want: unknown},
		{name: "the member is newer than the list", log: []Sighting{seen(gone)}, olderList: true, want: one(gone)},
		{name: "the member was replaced", log: []Sighting{seen(gone), seen(a)}, want: one(a)},
		{name: "the member has moved", log: []Sighting{atAddressOfA(a)}, want: unknown},
		{name: "another member has taken the address", log: []Sighting{atAddressOfA(a)}, advertiser: b.Member, want: unknown},
		{name: "another cluster", log: []Sighting{seen(a), seen(stranger)}, want: one(stranger)},
		{name: "back from another cluster", log: []Sighting{seen(a), seen(stranger), seen(a)}, want: one(a)},

		{name: "two in turn", log: []Sighting{seen(a), seen(b)}, want: several},
		{name: "two in turn, without a list", log: []Sighting{seen(gone), seen(b)}, noList: true, want: several},
		{name: "rounds do not end that", log: append([]Sighting{seen(a)}, slices.Repeat([]Sighting{seen(b)}, 100)...), want: several},
		{name: "nor do four checks", log: []Sighting{seen(a), checked(b, 2), seen(b), checked(b, 2)}, want: several},
		{name: "five checks do", log: []Sighting{seen(a), checked(b, 2), seen(b), checked(b, 3)}, want: one(b)},
		{name: "unless they are not in a row", log: []Sighting{checked(b, 4), seen(a), checked(b, 4)}, want: several},
		{name: "a steady member is followed by another", log: []Sighting{checked(a, 5), seen(b)}, want: several},
		{name: "a dedicated address is corrected", log: []Sighting{seen(a), dedicated(b), seen(b)}, want: one(b)},
		{name: "its member is then replaced", log: []Sighting{seen(a), dedicated(gone), seen(c)}, want: one(c)},

		{name: "two at once", log: []Sighting{shared(a), seen(a)}, want: several},
		{name: "two at once, of which one was removed", log: []Sighting{shared(gone)}, want: several},
		{name: "a load balancer leads to another cluster", log: []Sighting{shared(a), seen(stranger)}, want: several},
		{name: "a load balancer on each host", log: []Sighting{shared(a), dedicated(a)}, want: several},
		{name: "a load balancer is gone", log: []Sighting{shared(a), checked(a, 5)}, want: one(a)},
		{name: "and does not come back", log: []Sighting{shared(a), checked(gone, 5), seen(c)}, want: one(c)},

		{name: "a reconnect during a round", log: []Sighting{perCall(a), seen(a)}, want: several},
		{name: "a proxy", log: []Sighting{perCall(a), perCall(a), seen(b)}, want: Destination{Kind: SeveralMembers, PerCall: true}},

		{name: "a wrong DNS answer", log: []Sighting{atAddressOfA(a), atAddressOfA(b)}, advertiser: a.Member, want: one(b)},
		{name: "a name for all members", log: []Sighting{shared(b), atAddressOfA(b)}, advertiser: a.Member, want: several},
		{name: "it is corrected", log: []Sighting{shared(b), atAddressOfA(a)}, advertiser: a.Member, want: one(a)},
		{name: "a proxy that one member advertises", log: []Sighting{{Member: a, Advertiser: a.Member, Company: OnSameConnection}}, advertiser: a.Member, want: several},
	} {
		var log Sightings
		now := time.Unix(1, 0)
		for _, s := range test.log {
			now = now.Add(time.Second)
			s.At = now
			log = log.Add(s)
		}

		list := Listing{At: now.Add(time.Second), Cluster: 1, Members: []ID{1, 2, 3}, Advertiser: test.advertiser}
		if test.olderList {
			list.At = now
		}
		if test.noList {
			list = Listing{}
		}
		if got := WhoIsBehind(log, list); got != test.want {
			t.Errorf("%s: %+v, want %+v", test.name, got, test.want)
		}
	}
}

// A round that ends late may still report a member that has been replaced.
func TestLateSightingIsIgnored(t *testing.T) {
	t.Parallel()
	current := Sighting{At: time.Unix(2, 0), Member: Identity{Cluster: 1, Member: 3}}
	late := Sighting{At: time.Unix(1, 0), Member: Identity{Cluster: 1, Member: 2}}

	if log := (Sightings{}).Add(current).Add(late); !slices.Equal(log, Sightings{current}) {
		t.Errorf("the log is %+v", log)
	}
}

func TestSightingsOfLoadBalancerAreBounded(t *testing.T) {
	t.Parallel()
	var log Sightings
	for i := range 100 {
		log = log.Add(Sighting{Member: Identity{Cluster: 1, Member: ID(1 + i%3)}})
	}

	if got := WhoIsBehind(log, Listing{}); len(log) != maxSightings || got.Kind != SeveralMembers {
		t.Errorf("%d sightings give %+v", len(log), got)
	}
}
