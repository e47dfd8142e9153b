package check

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// inspectionOf returns the member on this host that has the given label, or nil if there is none.
func (s *Situation) inspectionOf(label string) *inspection {
	if s.Host == nil {
		return nil
	}

	for _, m := range s.Host.Members {
		// After a rename, the member list keeps the old name until the member has run with the new name.
		in := identify(s.Host, m, &s.Evidence)
		hasNewName := m.Name() == label && s.member(label) == nil
		if (in.label() == label || hasNewName) && !m.Foreign {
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
