package cluster

import "slices"

// Half is one side of a split brain: the members that serve reads under the same leader.
type Half struct {
	Leader  string    // its label; the leader itself need not have answered us
	Members []*Member // the leader comes first if it has answered
}

// Halves returns the sides of a split brain, or nil if there is none. It is not a method,
// because those of a Verdict are part of the public API.
func Halves(v *Verdict) []Half {
	if !IsTrue(v.SplitBrain.Leaders) {
		return nil
	}

	var halves []Half
	var followers []*Member
	for i := range v.Members {
		switch m := &v.Members[i]; {
		case !IsTrue(m.Confirmed) || !IsTrue(m.HasLeader):
		case IsTrue(m.IsLeader):
			halves = append(halves, Half{Leader: m.Label, Members: []*Member{m}})
		default:
			followers = append(followers, m)
		}
	}

	for _, m := range followers {
		if i := halfOf(m, halves); i >= 0 {
			halves[i].Members = append(halves[i].Members, m)
			continue
		}
		halves = append(halves, Half{Leader: v.LabelOf(m.Status.Leader), Members: []*Member{m}})
	}
	return halves
}

// halfOf returns the index of the half whose leader a member follows, or -1. Copies of a data
// directory have the same member ID, so the term chooses between leaders with equal IDs.
func halfOf(follower *Member, halves []Half) int {
	sameLeader := func(h Half) bool { return h.Members[0].Status.Leader == follower.Status.Leader }
	sameTerm := func(h Half) bool { return sameLeader(h) && h.Members[0].Status.Term == follower.Status.Term }

	if i := slices.IndexFunc(halves, sameTerm); i >= 0 {
		return i
	}
	return slices.IndexFunc(halves, sameLeader)
}

// LeaderOf returns the label of the confirmed leader on a member's side of the cluster, or "" if
// there is none. Only in a split brain does it differ between members.
func LeaderOf(v *Verdict, label string) string {
	for _, h := range Halves(v) {
		if h.Leader == label || slices.ContainsFunc(h.Members, func(m *Member) bool { return m.Label == label }) {
			return h.Leader
		}
	}

	if v.Leader.Leader == 0 {
		return ""
	}
	return v.LabelOf(v.Leader.Leader)
}

// Leads reports whether a member is the confirmed leader, or one of those in a split brain.
func Leads(v *Verdict, m *Member) bool { return LeaderOf(v, m.Label) == m.Label }
