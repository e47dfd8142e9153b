package snapshot

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file says which machines the steps of a restore are for.

func (r Restore) resident(m backup.Member) step.Member {
	ids := r.oldIDsOf(m)
	return step.Member{Name: m.Name, IDs: ids, PeerURLs: m.PeerURLs, Moves: len(ids) > 1 || (len(ids) == 1 && r.moves(m))}
}

// machineOf returns the machine of planned member i.
func (r Restore) machineOf(i int) step.Machines {
	machines := step.Machines{Where: "the machine of " + r.Members[i].Name}
	for j, m := range r.Members {
		resident := r.resident(m)
		if j == i {
			machines.Own = append(machines.Own, resident)
		} else {
			resident.Step = m.Name
			machines.Others = append(machines.Others, resident)
		}
	}

	// A member that moves may take over the machine of one that leaves, so those count only if none moves.
	if !slices.ContainsFunc(r.Members, r.moves) {
		machines.Others = append(machines.Others, r.leaving()...)
	}
	if r.Target.IsBystander() {
		machines.Others = append(machines.Others, residents(r.Target.Members, "")...)
	}
	return machines
}

// formerMachines returns the machines that the restored cluster leaves behind. Only its address shows that a machine
// stays, because a member that moves leaves its data on the old one.
func (r Restore) formerMachines() step.Machines {
	machines := step.Machines{Where: "machines that leave the cluster", Own: r.leaving()}
	for _, m := range r.Members {
		machines.Others = append(machines.Others, step.Member{Name: m.Name, PeerURLs: m.PeerURLs, Step: m.Name})
	}
	return machines
}

// FormerMembers names the machines of the step that retires old members.
const FormerMembers = "former members and learners"

// leaving returns the old members whose addresses the restored cluster does not use. The target knows them best. Of
// those in the backup, none counts that belongs to a cluster which the plan leaves alone.
func (r Restore) leaving() []step.Member {
	if r.Target != nil && r.Target.IsReplaced {
		return residents(r.Target.Former, FormerMembers)
	}

	leaves := func(m cluster.ListedMember) bool { return !r.isPlanned(m) && !r.isInTarget(m) }
	return residents(lists.Filter(r.Listed, leaves), FormerMembers)
}

// residents describes the machines of old members. itsStep names the step for them, or is "".
func residents(old []cluster.ListedMember, itsStep string) []step.Member {
	return lists.Map(old, func(m cluster.ListedMember) step.Member {
		return step.Member{Name: LabelOf(m), IDs: []step.ID{step.ID(m.ID)}, PeerURLs: m.PeerURLs, Step: itsStep}
	})
}

func (r Restore) isPlanned(old cluster.ListedMember) bool {
	return slices.ContainsFunc(r.Members, func(m backup.Member) bool { return sharesPeerURL(m, old) })
}

func (r Restore) isInTarget(old cluster.ListedMember) bool {
	return r.Target != nil && slices.ContainsFunc(r.Target.Members, func(m cluster.ListedMember) bool {
		return m.ID == old.ID || overlap(m.PeerURLs, old.PeerURLs)
	})
}

// oldIDsOf returns the IDs that the members had in the old cluster. A member may have got another name or address.
func (r Restore) oldIDsOf(members ...backup.Member) (ids []step.ID) {
	for _, old := range r.Listed {
		if slices.ContainsFunc(members, func(m backup.Member) bool { return m.Name == old.Name || sharesPeerURL(m, old) }) {
			ids = append(ids, step.ID(old.ID))
		}
	}
	return ids
}

// moves reports whether no old member had the address of m.
func (r Restore) moves(m backup.Member) bool {
	return !slices.ContainsFunc(r.Listed, func(old cluster.ListedMember) bool { return sharesPeerURL(m, old) })
}

func sharesPeerURL(m backup.Member, old cluster.ListedMember) bool {
	return overlap(m.PeerURLs, old.PeerURLs)
}
