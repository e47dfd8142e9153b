package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// addNote adds a step that only the operator can do.
func (p *planner) addNote(outline, text string) {
	p.Steps = append(p.Steps, step.Entry{Outline: "you: " + outline, Text: text})
}

// addCtl adds a step with ctl commands, and returns what it runs.
func (p *planner) addCtl(does, text string, commands ...string) *step.Step {
	entry := step.Ctl(step.ThisMachine+": "+does, text, commands...)
	p.Steps = append(p.Steps, entry)
	return entry.Step
}

func (p *planner) addSteps() {
	p.Voters, p.VotersFrom = p.newMembers()
	p.Listed = p.members()
	if p.replaysRestoreQuorum() {
		p.replayInPlace()
		return
	}

	if !p.Facts.HasQuorum.OK || p.Facts.QuorumIsInferred() {
		p.addNote("confirm the loss of the quorum", fmt.Sprintf("Make sure that the quorum is lost: "+
			"this cannot be confirmed from here (%s). If the cluster works, the following steps destroy data.",
			cmp.Or(p.Facts.QuorumUnknown, cluster.UnknownUnconfigured)))
	}
	p.adviseReplay()
	p.adviseRestart()

	for _, alarm := range []string{cluster.NoSpace, cluster.Corrupt} {
		if p.chosen.hasAlarm(alarm) {
			p.addNote("plan to clear the "+alarm+" alarm afterwards",
				fmt.Sprintf("The %s alarm is active in %v and carries over to the new cluster. Once the cluster is running, use ctl repair %s.",
					alarm, p.chosen, strings.ToLower(alarm)))
		}
	}

	if p.chosen.method == restoreOnAllVoters {
		p.compareWithTarget(p.Voters)
		p.Restore = &Restore{File: p.chosen.file, Members: p.Voters, Quorum: p.quorum(), Ctl: p.ctlAfterRestore()}
		return
	}

	notes := len(p.Steps)
	p.rebuildFromSurvivor() // It also settles the members.
	if platform.HasOwnProcedures(p.Site) {
		p.Steps = append(p.Steps[:notes], p.ownProcedure()...)
	}
}

// ownProcedure returns the steps for a platform that recovers the quorum in its own way.
func (p *planner) ownProcedure() (plan []step.Entry) {
	if p.chosen.replay != nil {
		plan = append(plan, p.replayEntry(p.chosen))
	}

	guards := platform.Guards{Roles: p.survivorAndRest(), OldIDs: p.oldIDs(), Quorum: p.quorum()}
	guards.Quorum.Survivor = step.ID(p.chosen.id)
	if m := p.Facts.Member(p.chosen.id); m != nil {
		guards.Size = m.DBSize().Or(0)
	}

	own := platform.OwnRecovery(p.Site, guards)
	source := fmt.Sprintf("Recover from %v, on the machine of %s. If that is a copy, first put it in place of %s/member there. ",
		p.chosen, p.chosen.Member, p.Site.DataDir)
	own.Text, own.Listed.Text = source+own.Text, source+own.Listed.Text

	expected := step.Expected{Members: snapshot.Planned(p.Voters)} // The platform may give the cluster a new ID.
	return append(plan, own, p.lastEntry(p.ctlAfterRestore(), expected))
}

// ctlAfterRestore returns the ctl command prefix for a cluster in which all members are restored, or "" if
// the operator specified no endpoints.
func (p *planner) ctlAfterRestore() string {
	if len(p.Endpoints) == 0 {
		return ""
	}
	return p.Facts.Ctl(snapshot.EndpointsAfter(p.Endpoints, snapshot.Voters(p.members()), p.Voters))
}

const diagnoseHint = " If etcd does not start, sudo etcd-monitor diagnose on its host looks for a setting, " +
	"mount or permission that needs fixing."

// adviseRestart adds a step that suggests a normal restart of the members, if that might make the recovery
// unnecessary.
func (p *planner) adviseRestart() {
	const outline = "try restarting the missing members instead, which loses nothing"
	intact, others := p.partitionVoters((*Source).isIntactVoter)
	voters := len(intact) + len(others)

	switch quorum := cluster.QuorumSize(voters); {
	case len(intact) >= quorum && p.votersAreCurrent():
		p.addNote(outline, fmt.Sprintf("The data of %s is intact, which is enough for a quorum. First try to start etcd there as usual, "+
			"at the old peer addresses: that also keeps what is only in the logs. Continue only if that is impossible."+diagnoseHint,
			english.WordSeries(intact, "and")))
	case len(intact) < quorum && voters > 1:
		p.addNote(outline, fmt.Sprintf("First try to bring back members: as soon as %d of %d voting members run with the data that they last had, "+
			"the cluster works again with every acknowledged write. Continue only if that is impossible."+diagnoseHint, quorum, voters))
	}
}

// newMembers returns the voting members of the new cluster, and their source. A backup may be outdated or belong to
// another cluster, so a member's own member list takes precedence unless the backup is known to be newer.
func (p *planner) newMembers() ([]backup.Member, *Source) {
	if len(p.Members) > 0 {
		return p.Members, nil
	}

	isOfMember := func(s *Source) bool { return s.isMemberState() && len(s.members) > 0 }
	lists := p.relatedSources
	if i := slices.IndexFunc(p.Sources, isOfMember); i >= 0 && p.chosen.dir == nil && !slices.ContainsFunc(p.relatedSources, isOfMember) {
		lists = p.Sources[i:]
	}

	for _, s := range lists {
		if voters := snapshot.Voters(s.members); len(voters) > 0 {
			return voters, s
		}
	}
	return nil, nil
}

// rebuildFromSurvivor adds the steps that restore the chosen member as a single-member cluster and then add the other
// members back.
func (p *planner) rebuildFromSurvivor() {
	s, members := p.chosen, p.Voters
	listed := cluster.FindMember(p.members(), s.id)
	if listed.ID == 0 && s.dir != nil {
		listed = cluster.FindMember(s.dir.Log.Members, s.id)
	}

	self := backup.Member{Name: listed.Name, PeerURLs: listed.PeerURLs}
	if self.Name == "" && len(p.Members) > 0 { // No source has the member's name, so use the first in --initial-cluster.
		self.Name = p.Members[0].Name
	}
	if i := slices.IndexFunc(members, func(m backup.Member) bool { return m.Name == self.Name }); i >= 0 {
		self, members = members[i], slices.Delete(slices.Clone(members), i, i+1)
	} else if len(p.Members) > 0 {
		p.refuse(fmt.Sprintf("--initial-cluster must include %s, the member that the new cluster is created from", s.Member))
	}
	if len(self.PeerURLs) == 0 && !platform.HasOwnProcedures(p.Site) {
		p.refuse(fmt.Sprintf("cannot restore %s because it is not in any source's member list: "+
			"pass its data directory with --data-dir, even if it is running, or list it first in --initial-cluster", s.Member))
	}

	// The survivor's data comes from the old cluster, so that is no bystander even if all addresses change.
	p.compareWithTarget(append([]backup.Member{self}, members...))
	if p.Target.IsBystander() {
		p.Target, p.TargetFrom = nil, nil
	}

	if hasOthers := len(p.members()) != 1 || len(members) > 0 || len(p.Target.Witnesses()) > 0; hasOthers {
		p.stopOthers()
	}

	endpoints, note := p.endpointsAfterMove(listed, self)
	ctl := p.Facts.Ctl(endpoints)
	self.Name = cmp.Or(self.Name, s.Member)
	p.restoreSurvivor(self)
	p.checkData(ctl, note)
	p.rejoinOtherVoters(ctl, members)

	// The survivor votes in the new cluster even if it was a learner.
	p.Founder = self.Name
	if len(p.Voters) > 0 {
		p.Voters = append([]backup.Member{self}, members...)
	}

	expected := p.expected(p.ownRestore(self).ClusterID())
	expected.Revision = max(expected.Revision, p.RaiseTo)
	expected.Former = p.Target.Witnesses()
	p.Steps = append(p.Steps, p.lastEntry(ctl, expected))
}

// expected describes a cluster whose members have started with the chosen source's data.
func (p *planner) expected(clusterID string) step.Expected {
	expected := step.Expected{Members: snapshot.Planned(p.Voters), ClusterID: clusterID}
	if revision := p.chosen.Revision; revision != nil {
		expected.Revision = *revision
	}
	return expected
}

func (p *planner) lastEntry(ctl string, expected step.Expected) step.Entry {
	s := p.Site.Step(step.Verify)
	s.Ctl, expected.WasCompared = ctl, true // These plans rest on a member's own list.
	return step.LastEntry(s, expected, false)
}

// endpointsOf returns the endpoints at which the printed commands reach the survivor, or nil to keep the
// endpoints that the operator gave. If the result is a guess, note explains it to the operator.
func (p *planner) endpointsOf(survivor cluster.ListedMember) (endpoints []string, note string) {
	if m := p.Facts.Member(p.chosen.id); m != nil && m.Status != nil && m.Configured {
		return nil, ""
	}

	for _, e := range p.Endpoints {
		if advertisesEndpoint(survivor, e) {
			return []string{e}, ""
		}
		if !slices.ContainsFunc(p.members(), func(m cluster.ListedMember) bool { return advertisesEndpoint(m, e) }) {
			endpoints = append(endpoints, e)
		}
	}

	name := p.chosen.Member
	switch {
	case len(survivor.ClientURLs) == 0:
		return nil, " One of the endpoints in the commands must lead to " + name + "."
	case len(endpoints) == 0 || p.chosen.Kind == RunningMember:
		return survivor.ClientURLs, " If " + name + " has a new client address, replace the old one in all commands."
	}
	return endpoints, fmt.Sprintf(" The commands use the new endpoints that you gave, of which one must lead to %s. Its old address is %s.",
		name, strings.Join(survivor.ClientURLs, ","))
}

// endpointsAfterMove is like [planner.endpointsOf] for a survivor that the plan may put on another host. Its old
// address stays among the endpoints, because only its peer address may have moved.
func (p *planner) endpointsAfterMove(survivor cluster.ListedMember, planned backup.Member) (endpoints []string, note string) {
	endpoints, note = p.endpointsOf(survivor)
	known := endpoints
	if known == nil {
		known = p.Facts.Connection.Endpoints
	}

	isInPlace := len(p.Members) == 0 || snapshot.IsOnHostOf(survivor.PeerURLs, planned)
	if isInPlace || snapshot.IsOnHostOf(known, planned) {
		return endpoints, note
	}

	old := survivor.ClientURLs
	if len(old) == 0 {
		old = known
	}
	endpoints = append(snapshot.OnHostsOf(old, planned), known...)
	return endpoints, fmt.Sprintf(" The commands look for %s at %s. If it has another client address, replace these in all commands.",
		p.chosen.Member, strings.Join(endpoints, ","))
}

// checkData adds the step in which the operator verifies the new cluster's data.
func (p *planner) checkData(ctl, note string) {
	text := "Check that the data is there"
	if revision := p.chosen.Revision; revision != nil {
		text += fmt.Sprintf(": the revision must be at least %d", *revision)
	}
	if !p.losesNothing() && p.RaiseTo == 0 {
		text += ". Then restart programs that watch keys, such as those of Kubernetes, because they may have seen later revisions"
	}

	p.addCtl("shows the keys and the revision; changes nothing", text+"."+note,
		ctl+` get "" --prefix --keys-only --limit=20`, ctl+` get "" --prefix --count-only -w fields`)
}

// rejoinOtherVoters adds the steps that rejoin the other voting members one at a time, each with an empty data directory.
func (p *planner) rejoinOtherVoters(ctl string, members []backup.Member) {
	if len(p.members())+len(p.Members) == 0 {
		p.addCtl("adds the other members, which you start without data",
			"Add the other members again, one at a time, with their names and peer URLs. No source has the member list. "+
				"If a data directory has a file named member, remove that just before the start.",
			ctl+" member add NAME --peer-urls=URL --promote")
	}

	for _, m := range members {
		name := cluster.SafeLabel(m.Name)
		s := p.addCtl("adds "+name+" to the cluster; you start etcd on "+name+", without data",
			"Add "+name+" again. When the command says that it waits for you, "+platform.RejoinInstructions(p.Site),
			fmt.Sprintf("%s member add %s --peer-urls=%s --promote", ctl, display.ShellQuote(m.Name), peerURLs(m)))
		s.Do, s.Ctl, s.Member = step.Join, ctl, step.Member{Name: m.Name, IDs: p.oldIDs()}
	}
}

func peerURLs(m backup.Member) string { return display.ShellQuote(strings.Join(m.PeerURLs, ",")) }
