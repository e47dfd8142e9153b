package snapshot

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// A backup knows its cluster only as it was. The cluster that a plan replaces may have grown since, or be another one.
// So a plan is compared with its target: the cluster that runs now, or the one in a host's data.

// Target is the result of that comparison.
type Target struct {
	// Members is the target's member list.
	Members []cluster.ListedMember
	// IsReplaced is true if the plan restores one of them. Otherwise, the plan may be a rehearsal or a copy, and must
	// leave the target alone.
	IsReplaced bool
	// Former are the members that the plan does not restore. They keep the old data, and may form a majority with it.
	// There are none unless IsReplaced.
	Former []cluster.ListedMember
}

// CompareMembers compares a target's member list with the planned members. lookUp resolves a host's name.
func CompareMembers(listed []cluster.ListedMember, planned []step.Member, lookUp func(string) []netip.Addr) *Target {
	var listeners []host.URL
	for _, m := range planned {
		listeners = append(listeners, networkURLs(m.PeerURLs)...)
	}

	// A plan may change the scheme, or give a name for an address, and still mean the same member.
	isPlannedListener := func(old host.URL) bool {
		return slices.ContainsFunc(listeners, func(u host.URL) bool {
			return u.Port == old.Port && (u.Host == old.Host || overlap(lookUp(u.Host), lookUp(old.Host)))
		})
	}
	isRestored := func(old cluster.ListedMember) bool {
		hasSameURL := slices.ContainsFunc(planned, func(m step.Member) bool { return overlap(m.PeerURLs, old.PeerURLs) })
		return hasSameURL || slices.ContainsFunc(networkURLs(old.PeerURLs), isPlannedListener)
	}

	former := slices.DeleteFunc(slices.Clone(listed), isRestored)
	if len(former) == len(listed) {
		return &Target{Members: listed}
	}
	slices.SortFunc(former, func(a, b cluster.ListedMember) int { return cmp.Compare(LabelOf(a), LabelOf(b)) })
	return &Target{Members: listed, IsReplaced: true, Former: former}
}

func overlap[T comparable](these, those []T) bool {
	return slices.ContainsFunc(these, func(element T) bool { return slices.Contains(those, element) })
}

// IsBystander reports whether there is a target, and the plan must leave it alone.
func (t *Target) IsBystander() bool { return t != nil && !t.IsReplaced }

// Witnesses returns the former members, for the last step to ask. t may be nil.
func (t *Target) Witnesses() (former []step.Witness) {
	if t == nil {
		return nil
	}

	for _, m := range t.Former {
		former = append(former, step.Witness{ID: step.ID(m.ID), Name: LabelOf(m), URLs: m.ClientURLs, IsLearner: m.IsLearner})
	}
	return former
}

// LabelOf returns the name of a member as plans print it. A member that has never started has only its ID.
func LabelOf(m cluster.ListedMember) string { return cmp.Or(cluster.SafeLabel(m.Name), m.ID.String()) }
