package cluster

import (
	"cmp"
	"slices"
)

// trustedList is the member list that a verdict is based on.
type trustedList struct {
	MemberList
	ok        bool     // there is one; otherwise MemberList is empty
	confirmed bool     // returned by a member that has a quorum
	proxy     bool     // some list does not contain the member that returned it
	anonymous []string // endpoints whose list does not say which member returned it
}

func (l trustedList) dropped() int {
	return l.DroppedVoters + l.DroppedLearners
}

// lacks reports that the ID does not belong to a member. An unconfirmed list counts too: without a
// quorum there is no other, and a removed member would be reported as down.
func (l trustedList) lacks(id ID) bool {
	return l.ok && l.dropped() == 0 && !l.Contains(id)
}

// chooseList prefers the list of a confirmed member, then that of the member with the
// highest applied index. It ignores a list that does not say which member returned
// it, or that does not contain that member: it comes from a proxy (etcd's grpc-proxy
// makes up a list of one member with ID 0) or from a member that was removed.
func chooseList(o Observation, main ID) trustedList {
	var chosen trustedList
	var applied uint64
	for _, l := range o.Lists {
		switch {
		case l.From == 0:
			chosen.proxy, chosen.anonymous = true, append(chosen.anonymous, l.Endpoint)
			continue
		case l.Cluster == main && !l.Contains(l.From):
			chosen.proxy = true
			continue
		case l.Cluster != main, main == 0:
			continue
		}

		confirmed, at := progressOf(o.Answers, Identity{l.Cluster, l.From})
		better := !chosen.ok || confirmed && !chosen.confirmed || confirmed == chosen.confirmed && at > applied
		if !better {
			continue
		}
		chosen = trustedList{MemberList: l, ok: true, confirmed: confirmed, proxy: chosen.proxy, anonymous: chosen.anonymous}
		applied = at
	}

	chosen.Members = slices.Clone(chosen.Members)
	slices.SortFunc(chosen.Members, func(a, b ListedMember) int { return cmp.Compare(a.ID, b.ID) })
	return chosen
}

// started reports whether the member has ever run. A cluster restored from a snapshot
// lists the names of all its members from the beginning, and each member adds its
// client URLs once it has a quorum. An unconfirmed list may predate that, so missing
// URLs count only in a confirmed one.
func (l trustedList) started(m ListedMember) bool {
	return m.Started() && (!l.confirmed || len(m.ClientURLs) > 0)
}

// unattributable reports that the answer cannot be attributed to a member, because
// the next one may come from a different member: a proxy balances connections or
// individual calls, or etcd's grpc-proxy answers and there is no list to identify the
// members by. Such an answer says something about the cluster, but not about any
// member: its time series would come and go.
func (a Answer) unattributable(l trustedList) bool {
	return a.Balanced || a.Scattered || !l.ok && slices.Contains(l.anonymous, a.Endpoint)
}

// progressOf returns whether any answer of the member was confirmed, and its highest
// applied index.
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
