package recovery

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// The member list in a source may not lead to the working members: it may be outdated, or its member may never
// have joined them. The peers in the host's settings are therefore asked too. Their addresses may belong to another
// cluster by now, so a leader there requires a confirmation and does not rule out the recovery.

// peerGuard returns the command that demands a confirmation if one of these peers has a leader, or nil if there are none.
func (p *planner) peerGuard() []string {
	urls := lists.Map(p.Peers, func(peer cluster.UnlistedPeer) string { return peer.Endpoint })

	// A member that never reached its peers has stored its --initial-cluster, which has no client URLs. A plan
	// that is printed on another machine knows the settings only from there.
	for _, m := range p.knownMembers() {
		if len(p.Peers) == 0 && m.ID != p.chosen.id && m.Name != "" && len(m.ClientURLs) == 0 {
			urls = append(urls, usualClientURLs(m)...)
		}
	}

	if len(urls) == 0 {
		return nil
	}
	return []string{platform.Call("require_idle_peers", slices.Insert(urls, 0, p.Site.PlanID)...)}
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

// nativeRecoveryGuard returns the safety checks for a platform's own recovery. The survivor's machine checks for a
// quorum even if its member is stopped. The others must not, because they rejoin when the survivor has one.
func (p *planner) nativeRecoveryGuard() []string {
	guard := p.guardCommands(p.Site)
	if platform.RecoversRemotely(p.Site) {
		return guard
	}
	return append(guard, display.If(p.chosenDataCondition(), "require_no_quorum")...)
}
