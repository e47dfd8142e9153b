package host

import (
	"maps"
	"slices"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// UnlistedPeers returns the peers that appear in a local member's --initial-cluster but not in the member
// list. They may have been removed long ago, or may be running as a separate cluster.
func (h *Host) UnlistedPeers(list []cluster.ListedMember) (peers []cluster.UnlistedPeer) {
	for _, m := range h.Members {
		if m.namesakeIn(list).ID == 0 || m.Foreign || !m.Quotable() {
			continue
		}

		initial := m.InUse().InitialCluster()
		for _, name := range slices.Sorted(maps.Keys(initial)) {
			// Skip this member's own entry in the list. If it was restored with another host's flags, that
			// entry has the other host's peer URL and would hide that peer.
			isMember := slices.ContainsFunc(list, func(l cluster.ListedMember) bool {
				return l.Name == name || l.Name != m.Name() && slices.Contains(l.PeerURLs, initial[name][0])
			})
			seen := slices.ContainsFunc(peers, func(p cluster.UnlistedPeer) bool { return p.Name == name })

			if peer, ok := m.locatePeer(name, initial[name][0]); ok && len(initial) > 1 && !isMember && !seen {
				peers = append(peers, peer)
			}
		}
	}
	return peers
}

// locatePeer guesses a peer's client URL, because the settings contain only its peer URL. It assumes the same
// scheme as this member's, and the same offset between the client and peer ports.
func (m *Member) locatePeer(name, peerURL string) (_ cluster.UnlistedPeer, ok bool) {
	settings := m.InUse()
	peer, peerErr := ParseURL(peerURL)
	client, clientErr := ParseURL(append(ClientEndpoint(URLStrings(settings.URLs("advertise-client-urls"))), m.Connection.Endpoint)[0])
	if peerErr != nil || clientErr != nil || peer.Unix() || client.Unix() {
		return cluster.UnlistedPeer{}, false
	}

	guess, loopback := URL{Scheme: client.Scheme, Host: peer.Host, Port: client.Port}, false
	if own := settings.URLs("initial-advertise-peer-urls"); len(own) > 0 {
		socket, _ := own[0].Socket()
		loopback = socket.Addr().IsLoopback() && !m.OwnNetwork
		guess.Port = strconv.Itoa(peer.portNumber() + client.portNumber() - own[0].portNumber())
	}
	return cluster.UnlistedPeer{Name: name, Loopback: loopback, Endpoint: guess.String()}, true
}

// portNumber returns 0 if the URL has no numeric port.
func (u URL) portNumber() int {
	port, _ := strconv.Atoi(u.Port)
	return port
}

// PeersInSettings returns the other members in m's --initial-cluster, whether or not a member list has them.
func PeersInSettings(m *Member) (peers []cluster.UnlistedPeer) {
	if m.Foreign || !m.Quotable() {
		return nil
	}

	for _, settings := range []Settings{m.InUse(), m.Settings} {
		initial, own := settings.InitialCluster(), URLStrings(settings.URLs("initial-advertise-peer-urls"))
		for _, name := range slices.Sorted(maps.Keys(initial)) {
			if name == settings.Value("name") || slices.Contains(own, initial[name][0]) {
				continue
			}

			peer, located := m.locatePeer(name, initial[name][0])
			isUsable := located && ClientEndpoint([]string{peer.Endpoint}) != nil
			seen := slices.ContainsFunc(peers, func(p cluster.UnlistedPeer) bool { return p.Endpoint == peer.Endpoint })
			if isUsable && !seen {
				peers = append(peers, peer)
			}
		}
	}
	return peers
}

// NeverReachedPeers reports whether m's data lists other members, but none of their client URLs. The list is then
// only a copy of --initial-cluster.
func NeverReachedPeers(m *Member) bool {
	return m.Voters().Or(0) > 1 && len(m.peerEndpoints()) == 0
}
