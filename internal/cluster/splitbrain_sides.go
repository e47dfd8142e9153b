package cluster

import "slices"

// SplitBrainSide is one side of a split brain: the members that serve reads under the same leader.
type SplitBrainSide struct {
	Leader  string    // the leader's label, even if the leader itself did not respond
	Members []*Member // the leader comes first if it has responded
}

// SplitBrainSides returns the sides of a split brain, or nil if there is no split brain.
func (v *Verdict) SplitBrainSides() []SplitBrainSide {
	if !IsTrue(v.SplitBrain.Leaders) {
		return nil
	}

	var sides []SplitBrainSide
	var followers []*Member
	for m := range v.EachMember {
		switch {
		case !IsTrue(m.Confirmed) || !IsTrue(m.HasLeader):
		case IsTrue(m.IsLeader):
			sides = append(sides, SplitBrainSide{Leader: m.Label, Members: []*Member{m}})
		default:
			followers = append(followers, m)
		}
	}

	for _, m := range followers {
		if i := sideOf(m, sides); i >= 0 {
			sides[i].Members = append(sides[i].Members, m)
			continue
		}

		leader := v.LabelOf(m.Status.Leader)
		if v.Member(m.Status.Leader) == nil && m.leaderName != "" {
			leader = SafeLabel(m.leaderName)
		}
		sides = append(sides, SplitBrainSide{Leader: leader, Members: []*Member{m}})
	}
	return sides
}

// sideOf returns the index of the side that has the same leader as the follower, or -1 if there is none. Two
// leaders share a member ID if they were started from copies of one data directory, so the term breaks the
// tie.
func sideOf(follower *Member, sides []SplitBrainSide) int {
	sameLeader := func(h SplitBrainSide) bool { return h.Members[0].Status.Leader == follower.Status.Leader }
	sameTerm := func(h SplitBrainSide) bool { return sameLeader(h) && h.Members[0].Status.Term == follower.Status.Term }

	if i := slices.IndexFunc(sides, sameTerm); i >= 0 {
		return i
	}
	return slices.IndexFunc(sides, sameLeader)
}

// LeaderOf returns the label of the confirmed leader for the given member, or "" if there is none.
// The result is the same for all members unless there is a split brain.
func (v *Verdict) LeaderOf(label string) string {
	for _, h := range v.SplitBrainSides() {
		if h.Leader == label || slices.ContainsFunc(h.Members, func(m *Member) bool { return m.Label == label }) {
			return h.Leader
		}
	}

	if v.Leader.Leader == 0 {
		return ""
	}
	return v.LabelOf(v.Leader.Leader)
}

// IsConfirmedLeader reports whether m is a confirmed leader. In a split brain, each side has one.
func (v *Verdict) IsConfirmedLeader(m *Member) bool { return v.LeaderOf(m.Label) == m.Label }
