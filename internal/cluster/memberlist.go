package cluster

import (
	"cmp"
	"slices"
)

// chosenList is the member list that a verdict is based on.
type chosenList struct {
	MemberList
	ok                 bool     // a usable list was found; otherwise MemberList is empty
	confirmed          bool     // returned by a member that has a quorum
	proxy              bool     // at least one list appears to come from a proxy
	anonymousEndpoints []string // endpoints whose list does not say which member returned it
}

func (l chosenList) dropped() int {
	return l.DroppedVoters + l.DroppedLearners
}

// excludes reports whether the member list is complete and does not contain id. The list may come from a
// member without a quorum. No better list is available during an outage, and ignoring it would make a removed
// member appear to be down.
func (l chosenList) excludes(id ID) bool {
	return l.ok && l.dropped() == 0 && !l.Contains(id)
}

// chooseList picks the most reliable member list. It prefers lists from confirmed members, then the
// highest applied index.
//
// A list is ignored if its sender is unknown or is not in the list. Such a list comes from a
// removed member or from a proxy. For example, etcd's grpc-proxy returns a synthetic list with a
// single member whose ID is 0.
func chooseList(o Observation, main ID) chosenList {
	var chosen chosenList
	var applied uint64
	for _, l := range o.Lists {
		switch {
		case l.From == 0:
			chosen.proxy, chosen.anonymousEndpoints = true, append(chosen.anonymousEndpoints, l.Endpoint)
			continue
		case l.Cluster == main && !l.Contains(l.From):
			chosen.proxy = true
			continue
		case l.Cluster != main, main == 0:
			continue
		}

		confirmed, index := progressOf(o.Answers, Identity{l.Cluster, l.From})
		better := !chosen.ok || confirmed && !chosen.confirmed || confirmed == chosen.confirmed && index > applied
		if !better {
			continue
		}
		chosen = chosenList{MemberList: l, ok: true, confirmed: confirmed, proxy: chosen.proxy, anonymousEndpoints: chosen.anonymousEndpoints}
		applied = index
	}

	chosen.Members = slices.Clone(chosen.Members)
	slices.SortFunc(chosen.Members, func(a, b ListedMember) int { return cmp.Compare(a.ID, b.ID) })
	return chosen
}

// started reports whether the member has ever run. After a snapshot restore, all members are listed
// by name from the start, but each publishes its client URLs only once it has a quorum. Missing
// URLs therefore mean "not started", unless the list is unconfirmed and so may be outdated.
func (l chosenList) started(m ListedMember) bool {
	return m.Started() && (!l.confirmed || len(m.ClientURLs) > 0)
}

// unattributable reports whether the answer came through a proxy and so cannot be attributed to one
// member. This applies to load balancers, and to etcd's grpc-proxy if there is no usable member
// list. Such an answer is used only for cluster-level results, because per-member time series would
// appear and disappear as the backend changes.
func (a Answer) unattributable(l chosenList) bool {
	return a.Balanced || a.Scattered || !l.ok && slices.Contains(l.anonymousEndpoints, a.Endpoint)
}

// progressOf returns whether the member served a linearizable read at any endpoint, and the highest
// applied index that it reported.
func progressOf(answers []Answer, id Identity) (confirmed bool, applied uint64) {
	for _, a := range answers {
		if a.Identity() != id {
			continue
		}
		confirmed = confirmed || a.confirmed()
		if a.Status != nil {
			applied = max(applied, a.Status.Applied.Or(applied))
		}
	}
	return confirmed, applied
}
