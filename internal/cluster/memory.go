package cluster

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Memory is what an exporter remembers of a cluster across a restart. It says where to ask, and what the events have
// already told. Only an answer says what is true now, so nothing in it may become part of a verdict on its own.
type Memory struct {
	Cluster ID                 `json:"cluster,string"`
	Leader  ID                 `json:"leader,string"` // the last one that was confirmed, or 0
	Term    uint64             `json:"term"`
	Members []RememberedMember `json:"members"`

	// These are zero unless the fault was still going on.
	QuorumLostSince  time.Time `json:"quorum_lost_since,omitzero"`
	UnreachableSince time.Time `json:"unreachable_since,omitzero"`
}

// RememberedMember is an entry of the last member list, with the addresses at which the member has responded.
type RememberedMember struct {
	ID         ID       `json:"id,string"`
	Name       string   `json:"name"`
	IsLearner  bool     `json:"learner,omitzero"`
	ClientURLs []string `json:"client_urls"`
	PeerURLs   []string `json:"peer_urls"`

	// Configured has the addresses that came from the user or from service discovery, and Advertised those that
	// came from the member list.
	Configured []string `json:"configured,omitempty"`
	Advertised []string `json:"advertised,omitempty"`

	DownSince time.Time `json:"down_since,omitzero"` // zero unless the member was down
}

// RememberMember returns a member without any address at which it has responded.
func RememberMember(m ListedMember) RememberedMember {
	return RememberedMember{ID: m.ID, Name: m.Name, IsLearner: m.IsLearner, ClientURLs: m.ClientURLs, PeerURLs: m.PeerURLs}
}

// List returns the last member list.
func (m *Memory) List() []ListedMember {
	return lists.Map(m.Members, func(r RememberedMember) ListedMember {
		return ListedMember{ID: r.ID, Name: r.Name, IsLearner: r.IsLearner, ClientURLs: r.ClientURLs, PeerURLs: r.PeerURLs}
	})
}

// Labels returns the labels that the members had.
func (m *Memory) Labels() map[ID]string {
	members, names := make([]Member, len(m.Members)), map[ID]string{}
	for i, r := range m.Members {
		members[i].ID, names[r.ID] = r.ID, r.Name
	}
	assignLabels(members, names)

	labels := map[ID]string{}
	for i := range members {
		labels[members[i].ID] = members[i].Label
	}
	return labels
}

// Track returns a Track that finds the changes since the memory was stored.
func (m *Memory) Track() Track {
	list := m.List()
	return Track{
		leader: Claim{Leader: m.Leader, Term: m.Term}, clusterID: m.Cluster, list: list,
		LastCluster: m.Cluster, LastList: list,
	}
}
