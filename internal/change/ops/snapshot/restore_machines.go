package snapshot

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file says which machines the steps of a restore are for.

// machineOf returns the machine of planned member i.
func (r Restore) machineOf(i int) platform.Machines {
	machines := platform.Machines{DataDir: r.DataDir, Where: "the machine of " + r.Members[i].Name}
	for j, m := range r.Members {
		resident := platform.Resident{Name: m.Name, IDs: r.oldIDsOf(m), PeerURLs: m.PeerURLs, Step: m.Name}
		if j == i {
			machines.Own = append(machines.Own, resident)
		} else {
			machines.Others = append(machines.Others, resident)
		}
	}
	return machines
}

// formerMachines returns the machines that the restored cluster leaves behind. Only its address shows that a machine
// stays, because a member that moves leaves its data on the old one.
func (r Restore) formerMachines() platform.Machines {
	machines := platform.Machines{DataDir: r.DataDir, Where: "machines that leave the cluster"}
	for _, m := range r.Members {
		machines.Others = append(machines.Others, platform.Resident{Name: m.Name, PeerURLs: m.PeerURLs, Step: m.Name})
	}

	for _, old := range r.Listed {
		stays := slices.ContainsFunc(r.Members, func(m backup.Member) bool { return sharesPeerURL(m, old) })
		if !stays {
			machines.Own = append(machines.Own, platform.Resident{IDs: []uint64{uint64(old.ID)}, PeerURLs: old.PeerURLs})
		}
	}
	return machines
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
