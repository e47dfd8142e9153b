package check

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// addCommand returns the command that adds a removed member again.
func (s *Situation) addCommand(label string) string {
	name, peerURLs := s.nameAndPeerURLs(label)
	return s.ctlWithout(label) + " member add " + name + " --peer-urls=" + peerURLs + " --promote"
}

// replaceCommand returns the command that replaces a member with an empty one.
func (s *Situation) replaceCommand(label string) string {
	name, peerURLs := s.nameAndPeerURLs(label)
	listed := s.memberListEntry(label)
	isNamesake := func(other cluster.ListedMember) bool { return other.Name == listed.Name && other.ID != listed.ID }

	var old string
	switch {
	case listed.ID == 0:
		old = name
	case listed.Name == "", slices.ContainsFunc(s.Verdict.List, isNamesake):
		old = listed.ID.String()
	default:
		old = display.ShellQuote(listed.Name)
	}
	return s.ctlWithout(label) + " member replace " + old + " " + name + " --peer-urls=" + peerURLs
}

// nameAndPeerURLs returns the shell-quoted name and peer URLs that a member will use at its next start, with
// placeholders for unknown values.
func (s *Situation) nameAndPeerURLs(label string) (name, peerURLs string) {
	if m := s.onThisHost(label); m != nil {
		name, peerURLs = m.Settings.Value("name"), strings.Join(host.ChosenPeerURLs(m.Settings), ",")
	}

	listed := s.memberListEntry(label)
	name = cmp.Or(name, listed.Name, s.Logs.loggedMember(label).Name, "NAME")
	peerURLs = cmp.Or(peerURLs, strings.Join(listed.PeerURLs, ","), s.Logs.loggedMember(label).PeerURLs, "URL")
	return display.ShellQuote(name), display.ShellQuote(peerURLs)
}
