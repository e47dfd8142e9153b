package cluster

import "slices"

// nameAt returns a member's name in the list that the answer's own endpoint returned, or "" if there is none.
// Members that were restored separately can share an ID, so another endpoint's list may name another member.
func nameAt(o Observation, a Answer, member ID) string {
	for _, lists := range [][]MemberList{o.Lists, o.PartLists} {
		for _, l := range lists {
			if l.Endpoint == a.Endpoint && l.From != 0 && a.Identity() == (Identity{l.Cluster, l.From}) {
				return FindMember(l.Members, member).Name
			}
		}
	}
	return ""
}

// namedDifferently reports whether two endpoints have the same identity, but call themselves by different names.
func namedDifferently(o Observation, a, b Answer) bool {
	id := a.Identity()
	if id != b.Identity() {
		return false
	}

	nameA, nameB := nameAt(o, a, id.Member), nameAt(o, b, id.Member)
	return nameA != "" && nameB != "" && nameA != nameB
}

// EndpointsToName returns the endpoints whose own member list is needed and still missing. In a split
// brain, each part has its own list. So may several endpoints that all seem to be a cluster's only member:
// after separate restores of one backup, they differ in nothing but their names until somebody writes.
func EndpointsToName(o Observation) (endpoints []string) {
	main, ids := mainCluster(o.Answers, o.Rivals)
	split := len(ids) > 1 || IsTrue(splitBrain(o, main, ids).Leaders)
	alone := slices.ContainsFunc(o.Lists, func(l MemberList) bool { return len(l.Members) == 1 && l.From != 0 })
	if !split && !alone {
		return nil
	}

	for _, a := range o.Answers {
		isTwin := func(b Answer) bool { return b.Endpoint != a.Endpoint && b.Identity() == a.Identity() }
		isOwn := func(l MemberList) bool { return l.Endpoint == a.Endpoint }

		needed := a.confirmed() && (split || slices.ContainsFunc(o.Answers, isTwin))
		asked := a.ListFailure != nil || slices.ContainsFunc(o.Lists, isOwn) || slices.ContainsFunc(o.PartLists, isOwn)
		if needed && !asked {
			endpoints = append(endpoints, a.Endpoint)
		}
	}
	return endpoints
}

// takeOwnNames notes what each member of a split brain calls itself and its leader.
func (v *Verdict) takeOwnNames(o Observation, r roster) {
	if !IsTrue(v.SplitBrain.Leaders) {
		return
	}

	for i, e := range r.entries {
		m := &v.Members[i]
		m.ownName = nameAt(o, e.best, m.ID)
		if m.Status != nil {
			m.leaderName = nameAt(o, e.best, m.Status.Leader)
		}
	}
}

// IsShared reports whether several running members have this ID. Measurements are kept by ID, so it is
// then unknown which of the members they describe.
func (v *Verdict) IsShared(id ID) bool {
	hasID := func(m Member) bool { return m.ID == id }
	first := slices.IndexFunc(v.Members, hasID)
	return first >= 0 && slices.ContainsFunc(v.Members[first+1:], hasID)
}
