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

// startNormally adds the step that starts the chosen member normally, which suffices if it is already the only voter.
func (p *planner) startNormally() {
	text := "On " + p.chosen.Member + ", keep a copy of the data, and start etcd as usual: it is the only voting member. " +
		"Do not use --force-new-cluster, which can drop the last writes in its log."
	p.Steps = append(p.Steps, p.survivorEntry(step.StartAsUsual, "copies the data, starts etcd normally", text))
}

// forceNewCluster adds the step that starts the chosen member with --force-new-cluster.
func (p *planner) forceNewCluster() {
	text := "On " + p.chosen.Member + ", keep a copy of the data, and start etcd once with --force-new-cluster, so that it forms a cluster of one."
	entry := p.survivorEntry(step.ForceNewCluster, "copies the data, forces a new cluster of one member", text)

	if entry.After = p.Site.ForceByHand(); entry.After != "" {
		entry.Text += " Remove the flag even if the start fails: at a later start, it would split the cluster."
	}
	p.Steps = append(p.Steps, entry)
}

// restoreNewCluster adds the step that restores the chosen member's own database as a single-member cluster.
func (p *planner) restoreNewCluster(self backup.Member) {
	why := "the database is ahead of the log, so etcd before 3.5.22 and 3.6.1 would skip new writes, " +
		"and send different data to the members that join"
	if p.chosen.Role != Voter {
		why = "etcd panics if the member does not vote"
	}
	text := "On " + p.chosen.Member + ", restore the member's own database with etcdutl, as a cluster of one with new IDs. " +
		"Do not use --force-new-cluster: " + why + "."

	entry := p.survivorEntry(step.RestoreDatabase, "moves the data aside, starts a new cluster from its database", text)
	s := entry.Step
	s.Backup.Copied, s.Restore = true, p.ownRestore(self).Arguments()
	s.Machines.Own[0].Name, s.Machines.Own[0].PeerURLs = self.Name, self.PeerURLs
	p.Steps = append(p.Steps, entry)
}

// ownRestore describes the restore of the chosen member's own database.
func (p *planner) ownRestore(self backup.Member) snapshot.Restore {
	return snapshot.Restore{
		Members: []backup.Member{self}, Token: fmt.Sprintf("recovered-%s-%d", p.chosen.id, *p.chosen.Index),
		RaiseTo: p.RaiseTo, WithoutBump: p.WithoutBump, // The database can change until the member is stopped.
	}
}

// raisesRevision reports whether the survivor's step raises the revision.
func (p *planner) raisesRevision() bool {
	return p.chosen.method == restoreOwnDatabase && p.RaiseTo > 0
}

// checkEtcdutlFirst adds a step that checks the survivor's etcdutl, whose own step comes only after the other members
// have been stopped.
func (p *planner) checkEtcdutlFirst() {
	if !p.raisesRevision() {
		return
	}

	name := p.chosen.Member
	p.Steps = append(p.Steps, step.Entry{
		Outline: name + ": tests etcdutl; changes nothing",
		Text:    "Before anything is stopped, make sure on " + name + " that etcdutl can raise the revision.",
		Step:    &step.Step{Do: step.CheckEtcdutl, Restore: step.Restore{RaiseTo: p.RaiseTo, WithoutBump: p.WithoutBump}},
	})
}

// stopOthers adds the step that stops every member except the chosen one, and moves its data aside.
func (p *planner) stopOthers() {
	name, s := p.chosen.Member, p.Site.Step(step.Empty)
	s.Machines, s.Member.IDs, s.Quorum = p.survivorAndRest().Rest(name), p.oldIDs(), p.memberQuorum()

	p.Steps = append(p.Steps, step.Entry{
		Outline: p.otherMachines() + ": stops etcd, moves the data aside",
		Text: "On every other machine of the cluster (NOT on " + name + "), stop etcd and move any data aside. " +
			"Lost machines must never start etcd again with their old data.",
		Step: &s, Before: p.Site.StopByHand(),
	})
}

// otherMachines describes the machines of [planner.stopOthers]. The member list may be outdated, so the names are
// given only as examples.
func (p *planner) otherMachines() string {
	others := lists.Filter(p.members(), func(m cluster.ListedMember) bool { return m.ID != p.chosen.id })
	names := lists.Map(others, labelOf)
	slices.Sort(names)

	text := p.allExceptChosen()
	if len(names) > 0 {
		text += " (" + strings.Join(names, ", ") + ")"
	}
	return text
}

func (p *planner) allExceptChosen() string { return "all except " + p.chosen.Member }

// survivorEntry returns the step that makes the chosen member a cluster of one. does summarises that for the outline.
func (p *planner) survivorEntry(method step.Method, does, text string) step.Entry {
	chosen, s := p.chosen, p.Site.Step(step.Found)
	s.Survivor = step.Survivor{Method: method, Index: *chosen.Index}
	s.Machines, s.Quorum = p.survivorAndRest().Survivor(p.allExceptChosen()), p.memberQuorum()

	if chosen.dir != nil {
		s.Survivor.Source = chosen.dir.Path
	}
	if p.chosenIsOutsideDataDir() {
		does = "puts " + chosen.Name + " in place, " + does
		text += fmt.Sprintf(" If that machine has %s, that replaces its own data, which is moved aside even if it is newer. "+
			"Otherwise, copy it to that path, unless it was copied from that machine.", display.ShellQuote(chosen.dir.Path))
	}
	if chosen.replay != nil && method != step.RestoreDatabase {
		s.Replay = chosen.replay
		does += " (after a repair of the data)"
		text += " " + chosen.replay.String()
	}

	return step.Entry{
		Outline: chosen.Member + ": stops etcd, " + does, Text: text,
		Step: &s, Before: p.Site.StopByHand(), After: p.Site.StartByHand(),
	}
}

// chosenIsOutsideDataDir reports whether the chosen source is a directory other than the data directory that etcd
// starts from.
func (p *planner) chosenIsOutsideDataDir() bool {
	return p.chosen.dir != nil && p.chosen.dir.Path != p.Site.DataDir+"/member"
}
