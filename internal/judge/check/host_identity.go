package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// identify returns an inspection that knows which listed member m is, and has not looked for flaws.
func identify(here *host.Host, m *host.Member, e *Evidence) *inspection {
	in := &inspection{Member: m, identity: here.Identify(m, &e.Verdict), label: m.Name(), localHost: here, localCtl: e.connection.Local().Ctl(), now: e.Now}
	switch {
	case in.identity.Live != nil:
		in.label = in.identity.Live.Label
	case in.identity.Clashes && isUp(e.member(m.Name())): // Its faults must not count against the member that has its name.
		in.label += "-local"
	}
	return in
}

// finding returns a finding about the member.
func (in *inspection) finding(id ID, severity cluster.Severity, text string, fixSteps ...display.Step) Finding {
	return Finding{ID: id, Severity: severity, Source: Host, Member: in.label, Text: text, fixSteps: fixSteps}
}

// inspectionOf returns the member on this host that has the given label, or nil if there is none.
func (s *Situation) inspectionOf(label string) *inspection {
	if s.Host == nil {
		return nil
	}

	for _, m := range s.Host.Members {
		// After a rename, the member list keeps the old name until the member has run with the new name.
		in := identify(s.Host, m, &s.Evidence)
		hasNewName := m.Name() == label && s.member(label) == nil
		if (in.label == label || hasNewName) && !m.Foreign {
			return in
		}
	}
	return nil
}

// onThisHost is like inspectionOf, for callers that need only the member's files and settings.
func (s *Situation) onThisHost(label string) *host.Member {
	if in := s.inspectionOf(label); in != nil {
		return in.Member
	}
	return nil
}

// quotedDataDir returns the data directory of a member on this host for a command, or else a placeholder.
func (s *Situation) quotedDataDir(label string) string {
	if m := s.onThisHost(label); m != nil && m.Data.OnHost != "" {
		return display.ShellQuote(m.Data.OnHost)
	}
	return "DIR"
}

// memberListEntry returns the entry of a member on any host, or the zero value.
func (s *Situation) memberListEntry(label string) cluster.ListedMember {
	if live := s.member(label); live != nil {
		return cluster.FindMember(s.Verdict.List, live.ID)
	}
	if in := s.inspectionOf(label); in != nil {
		return in.identity.Entry
	}
	return cluster.ListedMember{}
}

// joinsFromHere reports whether a stopped member on this host has yet to join, under the given entry or, for 0, under
// none. Its own steps then say how, and other findings must not advise removing the entry or adding it twice.
func (s *Situation) joinsFromHere(entry cluster.ID) bool {
	return s.Host != nil && slices.ContainsFunc(s.Host.Members, func(m *host.Member) bool {
		in := identify(s.Host, m, &s.Evidence)
		return s.joinsByHand(in) && in.identity.MustJoin() && in.identity.Entry.ID == entry
	})
}

// wrongIdentity returns the finding for a stopped member that etcd would start as another member.
func (in *inspection) wrongIdentity(e *Evidence) (_ Finding, found bool) {
	stored, original := in.Data.Stored.Or(host.Stored{}), in.identity.Original
	f := in.finding(WrongIdentity, cluster.Warning, "")

	switch {
	case in.identity.Standing == host.Copy:
		copied := "the name"
		if stored.ID == original.ID {
			copied = "a copy of the data"
		}
		f.Text = fmt.Sprintf("Member %s must not be started: it has %s of member %s, which is running at %s.",
			in.label, copied, e.Verdict.LabelOf(original.ID), cluster.SafeEndpoint(strings.Join(original.PeerURLs, ",")))
	case in.identity.Standing == host.AddedAgain && !stored.Removed && !slices.Contains(e.Verdict.ClusterIDs, stored.ClusterID):
		f.Text = fmt.Sprintf("Member %s was added, but cannot join: the data in %s belongs to another cluster, with the ID %v.",
			in.label, in.Data.OnHost, stored.ClusterID)
	}
	return f, f.Text != ""
}
