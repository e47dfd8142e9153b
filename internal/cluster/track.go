package cluster

import (
	"cmp"
	"slices"
	"time"
)

// Track counts a cluster's leader changes and membership changes. The zero value is ready to use.
type Track struct {
	LeaderChanges     uint64
	MembershipChanges uint64
	// LeaderSince is when the current leader and term were first seen. It is unknown until the first
	// leader change, because the leader found at startup may have been elected long before.
	LeaderSince Opt[time.Time]
	// FirstLeader is when we first saw a leader after startup. That leader may have been elected only
	// moments earlier.
	FirstLeader Opt[time.Time]

	leader    Claim
	clusterID ID // the cluster that the list field describes
	list      []ListedMember
	lastRound time.Time

	// LastCluster is the cluster that responded last, even without a quorum. It is 0 until one has.
	LastCluster ID
	// LastList is the last member list, whether or not a quorum confirmed it.
	LastList []ListedMember
}

// Leader returns the last confirmed leader and term, or the zero value if there has been none.
func (t Track) Leader() Claim { return t.leader }

// ChangeKind says what changed.
type ChangeKind string

// The kinds of changes.
const (
	LeaderChanged     ChangeKind = "leader_changed"
	MembershipChanged ChangeKind = "membership_changed"
	ClusterReplaced   ChangeKind = "cluster_replaced" // for example, by a snapshot restore
)

// Change is a difference between one round and the previous one.
type Change struct {
	At       time.Time // the start of the round that detected the change
	Kind     ChangeKind
	From, To Claim          // for LeaderChanged
	Before   []ListedMember // for MembershipChanged
	After    []ListedMember
	Old, New ID // the cluster IDs, for ClusterReplaced
}

// Next applies a round and returns the updated Track and the changes. Rounds may finish out of
// order, so a round that began before the last applied one is ignored. Several elections between
// two rounds count as one leader change, and replacing the whole cluster counts as one membership
// change. Unconfirmed leaders and member lists are ignored.
func (t Track) Next(v Verdict) (Track, []Change) {
	if v.Start.Before(t.lastRound) {
		return t, nil
	}
	t.lastRound = v.Start
	t.LastCluster = cmp.Or(v.MainCluster, t.LastCluster)
	if v.MainCluster != 0 && len(v.List) > 0 {
		t.LastList = v.List
	}

	var changes []Change
	if c := v.Leader; c.Leader != 0 {
		if t.leader.Leader != 0 && t.leader != c {
			t.LeaderSince = Known(v.Start)
			if t.list == nil || t.clusterID == v.MainCluster { // A replaced cluster is not a leader change.
				t.LeaderChanges++
				changes = append(changes, Change{At: v.Start, Kind: LeaderChanged, From: t.leader, To: c})
			}
		}
		if t.leader.Leader == 0 {
			t.FirstLeader = Known(v.Start)
		}
		t.leader = c
	}

	if IsFalse(v.MembershipStale) {
		switch {
		case t.list == nil:
		case t.clusterID != v.MainCluster:
			t.MembershipChanges++
			changes = append(changes, Change{At: v.Start, Kind: ClusterReplaced, Old: t.clusterID, New: v.MainCluster})
		case !slices.EqualFunc(t.list, v.List, sameIDAndRole):
			t.MembershipChanges++
			changes = append(changes, Change{At: v.Start, Kind: MembershipChanged, Before: t.list, After: v.List})
		}
		t.clusterID, t.list = v.MainCluster, v.List
	}
	return t, changes
}

// sameIDAndRole reports whether two entries are the same voter or learner. Names and URLs do
// not matter: they change when a member starts.
func sameIDAndRole(a, b ListedMember) bool { return a.ID == b.ID && a.IsLearner == b.IsLearner }
