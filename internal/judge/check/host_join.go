package check

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// hasOwnSettings reports whether in is a member whose settings we know, and which the operator can edit.
func (in *inspection) hasOwnSettings() bool { return in != nil && in.SettingsKnown() && !in.Generated }

// joinsByHand reports whether in is a stopped member whose platform leaves joining to the operator.
func (s *Situation) joinsByHand(in *inspection) bool {
	return in.hasOwnSettings() && in.Process == nil && !platform.Manages(s.site)
}

// joinAsNewMember returns the steps for a member whose data, if it has any, is of no use in this cluster.
func joinAsNewMember(s *Situation, f Finding) []display.Step {
	if own := s.useSite().Replace(); own != nil {
		return own
	}

	var id host.Identity
	in := s.inspectionOf(f.Member)
	if in != nil {
		id = in.identity
	}

	switch {
	case id.Clashes:
		return singleStep("Another member has its name or its peer URL. If this host should be an additional member, " +
			"give it a name and addresses of its own, do not start it, and run this command again. Otherwise, prevent it from starting.")
	case id.AwaitsStart():
		return s.takePlace(in)
	case id.Standing == host.AddedAgain:
		return singleStep("Member "+id.Entry.ID.String()+" has run at this peer URL since, with other data. "+checkPathsText+
			" If that data is lost, stop the member, move this data aside, and replace it:", s.moveDataAside(f.Member, s.replaceCommand(f.Member))...)
	case id.Standing == host.NeverJoined:
		return singleStep("It has no data, and is not in the member list. If it should be a member, add it before you start it:",
			s.moveDataAside(f.Member, s.addCommand(f.Member))...)
	}
	return singleStep("If it should be a member, stop it, move its data aside, and add it again. Otherwise, prevent it from starting:",
		s.moveDataAside(f.Member, s.addCommand(f.Member))...)
}

// takePlace returns the steps with which a member joins under the entry that was added for it. Only the last one
// needs the cluster lock, which the command that added the member holds for as long as it waits.
func (s *Situation) takePlace(in *inspection) []display.Step {
	s.usedSite = true
	entry := in.identity.Entry
	steps := in.joinSettingsSteps()

	stored := in.Data.Stored.Or(host.Stored{})
	switch {
	case !in.Data.HasLog:
		steps = append(steps, in.Site.Do("Start "+in.label+", which is in the member list as "+entry.ID.String()+":", platform.AfterEdit(platform.Site.Resume)))
	case stored.ID == 0 || !in.Site.Known() || in.Site.DataDir == "":
		steps = append(steps, display.Do("Stop "+in.label+", move its data aside, and start it. Do not add it again."))
	default:
		steps = append(steps, display.Do("Do not add "+in.label+" again: it is in the member list as "+entry.ID.String()+". "+
			"Move its data aside, and start it:", emptyAndStart(in.Member, stored.ID)...))
	}

	if !entry.IsLearner {
		return steps
	}
	ctl := s.ctlWithout(in.label)
	return append(steps, display.Do("If the command that added it is still waiting, that command promotes it. "+
		"Otherwise, unless it is meant to stay a learner, promote it once it has started:",
		platform.RetryLoop("{ "+ctl+" member list | grep '"+entry.ID.String()+", started'; }"), ctl+" member promote "+entry.ID.String()))
}

// emptyAndStart returns one command that moves the data of the given member aside, and one that starts etcd.
func emptyAndStart(m *host.Member, owner cluster.ID) []string {
	discard := discardData(m)
	discard.Member.IDs = []step.ID{step.ID(owner)}
	return []string{discard.Call(), startAfterStep(m.Site)}
}

// joinSettingsSteps returns the step that corrects the settings with which a listed member joins, or nil if they are
// right. With the state "new", etcd would derive the ID that the member had when the cluster was created.
func (in *inspection) joinSettingsSteps() []display.Step {
	if !in.hasOwnSettings() {
		return nil
	}

	var wrong []host.Setting
	var phrases []string
	correct := func(flag, value string) {
		// Backticks protect the setting from being rewritten a second time.
		wrong = append(wrong, in.Settings.Get(flag))
		phrases = append(phrases, "`"+strings.Trim(in.style().Mention(flag, value), "`")+"`")
	}

	list := initialClusterFor(in.identity.List, in.identity.Entry.ID, in.Name())
	discovers := slices.ContainsFunc(in.Settings.Used(), func(s host.Setting) bool { return strings.HasPrefix(s.Name, "discovery") })
	if !discovers && !sameEntries(in.Settings.Value(initialClusterFlag), list) {
		correct(initialClusterFlag, list)
	}
	if !in.Settings.Get(initialClusterStateFlag).Value.Is("existing") {
		correct(initialClusterStateFlag, "existing")
	}

	if len(wrong) == 0 {
		return nil
	}
	return in.editSettingSteps(wrong[0], "To let it join, set "+display.List(phrases))
}

// sameEntries reports whether two comma-separated lists differ at most in their order.
func sameEntries(a, b string) bool {
	return slices.Equal(slices.Sorted(strings.SplitSeq(a, ",")), slices.Sorted(strings.SplitSeq(b, ",")))
}

// matchMemberList returns the steps for a new member whose --initial-cluster differs from the member list.
func matchMemberList(s *Situation, f Finding) []display.Step {
	const setList = "set its --initial-cluster to exactly the members in this list. Their host names must resolve:"
	in := s.inspectionOf(f.Member)
	unstarted := slices.IndexFunc(s.Verdict.List, func(listed cluster.ListedMember) bool { return listed.Name == "" })

	switch {
	case in.hasOwnSettings() && in.identity.Entry.ID != 0 && len(s.Verdict.List) > 0:
		return append(singleStep("The member is in the member list, whose host names must resolve."), in.joinSettingsSteps()...)
	case unstarted >= 0:
		urls := cluster.SafeEndpoint(strings.Join(s.Verdict.List[unstarted].PeerURLs, ","))
		return singleStep("A member was added with the peer URL "+urls+". Check that the new member advertises that URL, and "+setList, showMembers)
	case in.hasOwnSettings() && cluster.IsTrue(s.Verdict.HasQuorum):
		return singleStep("The member list lacks this member's peer URL. Add the member, and give it the settings that this prints:", s.addCommand(f.Member))
	}
	return singleStep("Add the member unless it is listed, then "+setList, showMembers)
}

// initialClusterFor returns the value of --initial-cluster with which a listed member can join. etcd compares only
// the URLs, so another member that has no name yet is given its ID.
func initialClusterFor(list []cluster.ListedMember, own cluster.ID, ownName string) string {
	var entries []string
	for _, listed := range list {
		name := cmp.Or(cluster.SafeLabel(listed.Name), listed.ID.String())
		if listed.ID == own {
			name = ownName
		}
		for _, url := range listed.PeerURLs {
			entries = append(entries, name+"="+cluster.SafeEndpoint(url))
		}
	}
	return strings.Join(entries, ",")
}

// nameUnstarted adds the member's name to the findings that know only its ID, because it has not joined yet.
func (in *inspection) nameUnstarted(findings []Finding, v *cluster.Verdict) {
	entry := in.identity.Entry
	if entry.ID == 0 || entry.Started() || !in.SettingsKnown() {
		return
	}

	label := v.LabelOf(entry.ID)
	for i, f := range findings {
		if f.Member == label && strings.HasPrefix(f.Text, "Member "+label) {
			findings[i].Text = replaceWord(f.Text, label, in.Name()+" (ID "+label+")")
		}
	}
}
