package snapshot

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file says which machines the steps of a restore are for.

// machineOf returns the machine of planned member i.
func (r Restore) machineOf(i int) platform.Machines {
	machines := platform.Machines{DataDir: r.DataDir, Where: "the machine of " + r.Members[i].Name, PlanID: r.PlanID}
	for j, m := range r.Members {
		resident := platform.Resident{Name: m.Name, IDs: r.oldIDsOf(m), PeerURLs: m.PeerURLs, Step: m.Name}
		if j == i {
			machines.Own = append(machines.Own, resident)
		} else {
			machines.Others = append(machines.Others, resident)
		}
	}

	// A member that moves may take over the machine of one that leaves, so those count only if none moves.
	hasMoved := func(m backup.Member) bool { return r.oldIDsAt(m) == nil }
	if !slices.ContainsFunc(r.Members, hasMoved) {
		machines.Others = append(machines.Others, r.leaving()...)
	}
	return machines
}

// formerMachines returns the machines that the restored cluster leaves behind. Only its address shows that a machine
// stays, because a member that moves leaves its data on the old one.
func (r Restore) formerMachines() platform.Machines {
	machines := platform.Machines{DataDir: r.DataDir, Where: "machines that leave the cluster", Own: r.leaving(), PlanID: r.PlanID}
	for _, m := range r.Members {
		machines.Others = append(machines.Others, platform.Resident{Name: m.Name, PeerURLs: m.PeerURLs, Step: m.Name})
	}
	return machines
}

// formerMembers names the machines of [Restore.retireStep].
const formerMembers = "former members and learners"

// leaving returns the old members whose addresses the restored cluster does not use.
func (r Restore) leaving() (members []platform.Resident) {
	for _, old := range r.Listed {
		if slices.ContainsFunc(r.Members, func(m backup.Member) bool { return sharesPeerURL(m, old) }) {
			continue
		}

		name := cmp.Or(cluster.SafeLabel(old.Name), old.ID.String())
		members = append(members, platform.Resident{Name: name, IDs: []uint64{uint64(old.ID)}, PeerURLs: old.PeerURLs, Step: formerMembers})
	}
	return members
}

// isRetired returns a shell condition that is true if the machine has the data of a member that leaves, and is stopped.
func (r Restore) isRetired() string {
	var ids []uint64
	for _, m := range r.leaving() {
		ids = append(ids, m.IDs...)
	}
	return platform.BelongsToCondition(r.DataDir, ids...) + " && " + platform.Call("is_unused", r.DataDir)
}

// oldIDsOf returns the IDs that the members had in the old cluster. A member may have got another name or address.
func (r Restore) oldIDsOf(members ...backup.Member) (ids []uint64) {
	for _, old := range r.Listed {
		if slices.ContainsFunc(members, func(m backup.Member) bool { return m.Name == old.Name || sharesPeerURL(m, old) }) {
			ids = append(ids, uint64(old.ID))
		}
	}
	return ids
}

// oldIDsAt returns the ID of the old member at the address of m, if any. Unlike a name, an address cannot also
// belong to a second cluster on the machine.
func (r Restore) oldIDsAt(m backup.Member) []uint64 {
	i := slices.IndexFunc(r.Listed, func(old cluster.ListedMember) bool { return sharesPeerURL(m, old) })
	if i < 0 {
		return nil
	}
	return []uint64{uint64(r.Listed[i].ID)}
}

func sharesPeerURL(m backup.Member, old cluster.ListedMember) bool {
	return slices.ContainsFunc(m.PeerURLs, func(url string) bool { return slices.Contains(old.PeerURLs, url) })
}
