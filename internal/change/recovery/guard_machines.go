package recovery

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file says which machines the steps of a recovery are for, and how they recognise that their work is done.

// residents returns the member with the given ID, and all others.
func (p *planner) residents(id cluster.ID) (own, others []platform.Resident) {
	for _, m := range p.knownMembers() {
		resident := platform.Resident{Name: p.nameOf(m), IDs: []uint64{uint64(m.ID)}, PeerURLs: p.plannedPeerURLs(m)}
		if m.ID == id {
			own = append(own, resident)
		} else {
			others = append(others, resident)
		}
	}

	for _, planned := range p.Members {
		isKnown := slices.ContainsFunc(p.knownMembers(), func(m cluster.ListedMember) bool { return m.Name == planned.Name })
		if !isKnown {
			others = append(others, platform.Resident{Name: cluster.SafeLabel(planned.Name), PeerURLs: planned.PeerURLs})
		}
	}
	return own, others
}

// nameOf returns the name of a member as the outline has it.
func (p *planner) nameOf(m cluster.ListedMember) string {
	if i := slices.IndexFunc(p.Sources, func(s *Source) bool { return s.id == m.ID }); i >= 0 {
		return p.Sources[i].Member
	}
	return cmp.Or(cluster.SafeLabel(m.Name), m.ID.String())
}

func (p *planner) plannedPeerURLs(m cluster.ListedMember) []string {
	if i := slices.IndexFunc(p.Members, func(planned backup.Member) bool { return planned.Name == m.Name }); i >= 0 {
		return p.Members[i].PeerURLs
	}
	return m.PeerURLs
}

// survivorAndRest returns the machine of the chosen member, and those of all others.
func (p *planner) survivorAndRest() platform.Roles {
	survivor, rest := p.residents(p.chosen.id)
	return platform.Roles{DataDir: p.DataDir, Founder: survivor, Others: rest}
}

// machineToRepair returns the machine on which the log of s is replayed.
func (p *planner) machineToRepair(s *Source) platform.Machines {
	own, others := p.residents(s.id)
	for i, other := range others {
		if slices.ContainsFunc(p.sourcesToReplay(), func(damaged *Source) bool { return damaged.Member == other.Name }) {
			others[i].Step = other.Name
		}
	}
	return platform.Machines{DataDir: p.DataDir, Where: "the machine of " + s.Member, Own: own, Others: others, KeepsData: true}
}

// change returns what a step does to the data directory.
func (p *planner) change(name, result string) platform.Change {
	return platform.Change{Mark: p.doneMarker(), DataDir: p.DataDir, Name: name, Result: result}
}

func (p *planner) doneMarker() platform.Mark { return platform.MarkOf(p.DataDir, p.Site.PlanID) }

// skipIfJoined returns the script lines that end a step if the member has joined the new cluster as a voter. An entry
// with an old ID belongs to the old cluster. The lines cannot ask for a password, and then verify nothing.
func (p *planner) skipIfJoined(ctl, name string) []string {
	old := lists.Map(p.knownMembers(), func(m cluster.ListedMember) string { return m.ID.String() })

	hasJoined := strings.Join([]string{
		ctl + " member list </dev/null 2>/dev/null",
		platform.Call("grep -F", ", started, "+name+", "),
		platform.Call("grep -Ev", "^[ 0]*("+strings.Join(old, "|")+"),"),
		"grep -q " + display.ShellQuote(", false$"),
	}, " | ")
	return platform.SkipIf(hasJoined, cluster.SafeLabel(name)+" is a voting member of the new cluster.")
}
