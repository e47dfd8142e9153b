package recovery

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// A plan may have been printed on the wrong side of a partition, or before the quorum returned. This file says whom a
// step asks before it stops a member.

// quorum is for the steps of a restore, and of a platform's own recovery.
func (p *planner) quorum() *step.Quorum {
	q := p.memberQuorum()
	if !platform.RecoversRemotely(p.Site) {
		return q
	}

	voters, needed := p.votersToQuery()
	q.Idle = max(needed, 1)
	for i := range q.Members {
		m := cluster.FindMember(voters, cluster.ID(q.Members[i].ID))
		q.Members[i].Counts = m.ID != 0

		if peer, err := host.ParseURL(cmp.Or(m.PeerURLs...)); err == nil && p.Site.Name == platform.Talos {
			q.Members[i].Node = peer.Host
		}
	}
	return q
}

// memberQuorum is for a step that stops the member of its own machine.
func (p *planner) memberQuorum() *step.Quorum {
	tls, known := p.Facts.Connection.TLS, p.knownMembers()
	q := &step.Quorum{
		CA: tls.CAFile, Cert: tls.CertFile, Key: tls.KeyFile, ServerName: tls.ServerName, SkipVerify: tls.InsecureSkipVerify,
		Peers: p.peerEndpoints(),
	}

	for _, m := range known {
		q.Members = append(q.Members, step.Witness{ID: step.ID(m.ID), URLs: m.ClientURLs, IsLearner: m.IsLearner})
	}
	for _, endpoint := range p.Facts.Connection.Endpoints {
		if !slices.ContainsFunc(known, func(m cluster.ListedMember) bool { return advertisesEndpoint(m, endpoint) }) {
			q.Endpoints = append(q.Endpoints, endpoint)
		}
	}
	return q
}

// knownMembers returns every member that appears in a member list or has a source, without duplicates.
func (p *planner) knownMembers() (members []cluster.ListedMember) {
	all := slices.Concat(p.Facts.List, p.members())
	for _, s := range p.Sources {
		if s.id != 0 {
			own := cluster.ListedMember{ID: s.id, IsLearner: s.Role == Learner}
			all = slices.Concat(all, s.members, []cluster.ListedMember{own})
		}
	}

	for _, m := range all {
		if !slices.ContainsFunc(members, func(other cluster.ListedMember) bool { return other.ID == m.ID }) {
			members = append(members, m)
		}
	}
	return members
}

// votersToQuery returns the voting members, and how many of them must be stopped or leaderless to rule out a
// working majority. Unless the list comes from a running member, all of them are needed, because a member
// list read from a file may be outdated.
func (p *planner) votersToQuery() (voters []cluster.ListedMember, needed int) {
	isLearner := func(m cluster.ListedMember) bool { return m.IsLearner }
	if len(p.Facts.List) == 0 {
		voters = slices.DeleteFunc(p.knownMembers(), isLearner)
		return voters, len(voters)
	}

	voters = slices.DeleteFunc(slices.Clone(p.Facts.List), isLearner)
	return voters, len(voters) - cluster.QuorumSize(len(voters)) + 1
}

// peerEndpoints returns the client URLs of the peers in the host's settings. The member list in a source may not lead
// to the working members: it may be outdated, or its member may never have joined them.
func (p *planner) peerEndpoints() []string {
	urls := lists.Map(p.Peers, func(peer cluster.UnlistedPeer) string { return peer.Endpoint })

	// A member that never reached its peers has stored its --initial-cluster, which has no client URLs. A plan
	// that is printed on another machine knows the settings only from there.
	for _, m := range p.knownMembers() {
		if len(p.Peers) == 0 && m.ID != p.chosen.id && m.Name != "" && len(m.ClientURLs) == 0 {
			urls = append(urls, usualClientURLs(m)...)
		}
	}
	return urls
}

// usualClientURLs guesses the client URLs of a member that uses etcd's default peer port.
func usualClientURLs(m cluster.ListedMember) (urls []string) {
	for _, text := range host.ClientEndpoint(m.PeerURLs) {
		peer, err := host.ParseURL(text)
		if err != nil || peer.Port != "2380" {
			continue
		}
		for _, scheme := range []string{"http", "https"} {
			urls = append(urls, host.URL{Scheme: scheme, Host: peer.Host, Port: "2379"}.String())
		}
	}
	return urls
}
