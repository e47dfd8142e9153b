package check

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// matchMemberList returns the steps for a new member whose --initial-cluster differs from the member list.
func matchMemberList(s *Situation, f Finding) []display.Step {
	const setList = "set its --initial-cluster to exactly the members in this list. Their host names must resolve:"
	m, own := s.onThisHost(f.Member), s.memberListEntry(f.Member)
	unstarted := slices.IndexFunc(s.Verdict.List, func(listed cluster.ListedMember) bool { return listed.Name == "" })

	switch {
	case m.SettingsKnown() && !m.Generated && own.ID != 0 && len(s.Verdict.List) > 0:
		in := &inspection{Member: m}
		setting := in.style().Mention(initialClusterFlag, initialClusterFor(s.Verdict.List, own.ID, m.Name()))
		if !strings.HasPrefix(setting, "`") { // Backticks protect the setting from being rewritten a second time.
			setting = "`" + setting + "`"
		}
		return in.editSettingSteps(m.Settings.Get(initialClusterFlag), "The member is in the member list, whose host names must resolve. Set "+setting)
	case unstarted >= 0:
		urls := cluster.SafeEndpoint(strings.Join(s.Verdict.List[unstarted].PeerURLs, ","))
		return singleStep("A member was added with the peer URL "+urls+". Check that the new member advertises that URL, and "+setList, showMembers)
	case m.SettingsKnown() && !m.Generated && cluster.IsTrue(s.Verdict.HasQuorum):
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
