package recovery

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file says which machines the steps of a recovery are for.

// residents returns the member with the given ID, and all others.
func (p *planner) residents(id cluster.ID) (own, others []step.Member) {
	for _, m := range p.knownMembers() {
		resident := step.Member{Name: p.nameOf(m), IDs: []step.ID{step.ID(m.ID)}, PeerURLs: p.plannedPeerURLs(m)}
		if m.ID == id {
			own = append(own, resident)
		} else {
			others = append(others, resident)
		}
	}

	for _, planned := range p.Members {
		isKnown := slices.ContainsFunc(p.knownMembers(), func(m cluster.ListedMember) bool { return m.Name == planned.Name })
		if !isKnown {
			others = append(others, step.Member{Name: cluster.SafeLabel(planned.Name), PeerURLs: planned.PeerURLs})
		}
	}
	return own, others
}

// nameOf returns the name of a member as the outline has it.
func (p *planner) nameOf(m cluster.ListedMember) string {
	if i := slices.IndexFunc(p.Sources, func(s *Source) bool { return s.id == m.ID }); i >= 0 {
		return p.Sources[i].Member
	}
	return snapshot.LabelOf(m)
}

func (p *planner) plannedPeerURLs(m cluster.ListedMember) []string {
	if i := slices.IndexFunc(p.Members, func(planned backup.Member) bool { return planned.Name == m.Name }); i >= 0 {
		return p.Members[i].PeerURLs
	}
	return m.PeerURLs
}

// survivorAndRest returns the machine of the chosen member, and those of all others.
func (p *planner) survivorAndRest() step.Roles {
	survivor, rest := p.residents(p.chosen.id)
	return step.Roles{Founder: survivor, Others: rest}
}

// machineToRepair returns the machine on which the log of s is replayed.
func (p *planner) machineToRepair(s *Source) step.Machines {
	own, others := p.residents(s.id)
	for i, other := range others {
		if slices.ContainsFunc(p.sourcesToReplay(), func(damaged *Source) bool { return damaged.Member == other.Name }) {
			others[i].Step = other.Name
		}
	}
	return step.Machines{Where: "the machine of " + s.Member, Own: own, Others: others, KeepsData: true, Final: true}
}

// oldIDs returns the IDs of all members of the old cluster.
func (p *planner) oldIDs() []step.ID {
	return lists.Map(p.knownMembers(), func(m cluster.ListedMember) step.ID { return step.ID(m.ID) })
}
