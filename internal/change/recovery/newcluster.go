package recovery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// ownRestore describes the restore of the chosen member's data.
func (p *planner) ownRestore(self backup.Member) snapshot.Restore {
	return snapshot.Restore{
		Members: []backup.Member{self}, Token: snapshot.TokenFor(p.Site),
		RaiseTo: p.RaiseTo, // The revision can change until the member is stopped.
	}
}

// stopOthers adds the step that stops every member except the chosen one, and moves its data aside.
func (p *planner) stopOthers() {
	name, s := p.chosen.Member, p.Site.Step(step.Empty)
	s.Machines, s.Member.IDs, s.Quorum = p.survivorAndRest().Rest(name), p.oldIDs(), p.memberQuorum()

	p.Steps = append(p.Steps, step.Entry{
		Outline: p.otherMachines() + ": stops etcd, moves the data aside",
		Text: "On every other machine of the cluster (NOT on " + name + "), stop etcd, move any data aside, " +
			"and keep etcd from founding a cluster. " +
			"Lost machines must never start etcd again with their old data.",
		Step: &s, Before: p.Site.StopByHand(),
	})
}

// otherMachines describes the machines of [planner.stopOthers]. The member list may be outdated, so the names are
// given only as examples.
func (p *planner) otherMachines() string {
	others := lists.Filter(p.members(), func(m cluster.ListedMember) bool { return m.ID != p.chosen.id })
	names := lists.Map(others, snapshot.LabelOf)
	slices.Sort(names)

	text := p.allExceptChosen()
	if len(names) > 0 {
		text += " (" + strings.Join(names, ", ") + ")"
	}
	return text
}

func (p *planner) allExceptChosen() string { return "all except " + p.chosen.Member }

// restoreSurvivor adds the step that restores the chosen member's data as a cluster of one.
func (p *planner) restoreSurvivor(self backup.Member) {
	chosen, s := p.chosen, p.Site.Step(step.Found)
	s.Machines, s.Quorum = p.survivorAndRest().Survivor(p.allExceptChosen()), p.memberQuorum()
	s.Machines.Own[0].Name, s.Machines.Own[0].PeerURLs = self.Name, self.PeerURLs
	s.Survivor.Index, s.Replay = *chosen.Index, chosen.replay
	s.Backup.Copied, s.Restore = true, p.ownRestore(self).Arguments()

	from := "it"
	text := "On " + chosen.Member + ", restore the member's data as a cluster of one with new IDs, and keep the original."
	if chosen.dir != nil {
		s.Survivor.Source = chosen.dir.Path
	}
	if p.chosenIsOutsideDataDir() {
		from = chosen.Name
		text += fmt.Sprintf(" If that machine has %s, that is restored in place of its own data, even if that is newer. "+
			"Otherwise, copy it to that path, unless it was copied from that machine.", display.ShellQuote(chosen.dir.Path))
	}
	if chosen.replay != nil {
		text += " The data is damaged, so the step rebuilds it from the write-ahead log."
	}

	p.Steps = append(p.Steps, step.Entry{
		Outline: chosen.Member + ": stops etcd, moves the data aside, starts a new cluster from " + from, Text: text,
		Step: &s, Before: p.Site.StopByHand(), After: p.Site.StartByHand(),
	})
}

// chosenIsOutsideDataDir reports whether the chosen source is a directory other than the data directory that etcd
// starts from.
func (p *planner) chosenIsOutsideDataDir() bool {
	return p.chosen.dir != nil && p.chosen.dir.Path != p.Site.DataDir+"/member"
}
