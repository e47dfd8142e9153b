package check

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

const advertisedToPeers, listenForPeers = "initial-advertise-peer-urls", "listen-peer-urls"

// notListening is the Detail of PeerURLChanged if the running process is already out of its peers' reach.
const notListening = "not listening"

// memberList returns the ID of the member and the list: that of the cluster, or else the copy in its data.
func (in *inspection) memberList() (own cluster.ID, members []cluster.ListedMember) {
	if in.live != nil {
		return in.live.ID, in.list
	}
	stored := in.Data.Stored.Or(host.Stored{})
	return stored.ID, stored.Members
}

// asListed returns the member as its peers know it; it has no URLs if that is unknown.
func (in *inspection) asListed() cluster.ListedMember {
	own, members := in.memberList()
	return cluster.FindMember(members, own)
}

// hasMoved reports whether the settings give a member with data other peer URLs than the member list has.
func (in *inspection) hasMoved() bool {
	own, set := in.Settings.Lookup(advertisedToPeers)
	listed := slices.Sorted(slices.Values(in.asListed().PeerURLs))
	return in.Data.HasLog && set && !own.Value.Unknown() && len(listed) > 0 && !slices.Equal(listed, host.Texts(in.Settings.URLs(own.Name)))
}

// checkStoredPeerURLs compares the settings with the member list, by which alone the peers connect.
func (in *inspection) checkStoredPeerURLs() {
	listed, moved := in.asListed(), in.hasMoved()
	own, set := in.Settings.Lookup(advertisedToPeers)
	_, listens := in.Settings.Lookup(listenForPeers)
	if len(listed.PeerURLs) == 0 || (!moved && (set || !listens)) { // checkAdvertised judges a URL that is in both.
		return
	}

	urls, advertised := cluster.SafeEndpoint(strings.Join(listed.PeerURLs, ",")), "URL"
	if moved {
		advertised = strings.Join(host.Texts(in.Settings.URLs(own.Name)), ",")
	}
	update := in.updateCommand(advertised)
	reached := func(s host.Settings) bool {
		return slices.ContainsFunc(listed.PeerURLs, func(url string) bool { return in.mayListenAt(s, url, moved) })
	}

	if reached(in.Settings) {
		if moved {
			in.add(PeerURLChanged, stopsNothing, do("etcd reads that flag only at its first start. "+
				"If it was changed by mistake, revert it. If the member has moved, update the member list while the cluster has a quorum:",
				update),
				"%v is %s, but the member list has %s", own, own.Quoted(), urls)
		}
		return
	}

	does, listen := stopsPeers, in.Settings.Get(listenForPeers)
	if reached(in.InUse()) {
		does = stopsPeersAtRestart
	}
	mend := do("New settings do not change the member list. If the change is a mistake, revert it. If it is intended, update the list:", update)
	if in.live == nil {
		mend = do("The member list can only be changed with a quorum. If the other members have a quorum, "+
			"run this command on one of their hosts. Otherwise, make each member listen on its listed peer URL again, and restart it. "+
			"If the old addresses are gone, see "+RunbookURL("tasks#all-members-have-new-addresses")+". Then move one member at a time:", update)
	}
	in.add(PeerURLChanged, does, append(mend, in.finishMove()...),
		"the member list has %s, which its peers connect to, but %v is %s", urls, listen, listen.Quoted())
}

// finishMove returns the steps for settings that still have a listed address which the host has lost.
func (in *inspection) finishMove() (steps []display.Step) {
	advertised := in.Settings.URLs(advertisedToPeers)
	if len(advertised) == 0 || len(in.absentAddresses(host.ListenFlags...)) > 0 { // AddressNotOfHost names them.
		return nil
	}

	for _, text := range in.asListed().PeerURLs {
		u, _ := host.ParseURL(text) // An invalid URL has no socket.
		if old, ok := u.Socket(); ok && in.lacksAddress(old.Addr()) {
			change := replaceHost(old.Addr(), advertised[0].Host)
			steps = append(steps, in.readdress("If the member has moved, also set", change, advertisedToClients, initialCluster)...)
		}
	}
	return steps
}

// mayListenAt reports whether connections to a URL can reach a member with these settings. The port of another
// program may lead here, and so may a name or an address of another host, unless the member has moved.
func (in *inspection) mayListenAt(s host.Settings, url string, moved bool) bool {
	u, err := host.ParseURL(url)
	if err != nil || u.Unix() || in.OwnNetwork || len(in.here.Addresses) == 0 || s.Get(listenForPeers).Value.Unknown() {
		return true
	}

	socket, numeric := u.Socket()
	holder, held := in.here.Holder(socket)
	switch {
	case numeric && !in.here.Has(socket.Addr()):
		return !moved
	case !numeric && !moved:
		return true
	case held && !in.Wants(socket) && (in.Process == nil || holder.PID != in.Process.PID):
		return true
	}

	return slices.ContainsFunc(s.URLs(listenForPeers), func(l host.URL) bool {
		its, ok := l.Socket()
		return l.Scheme == u.Scheme && l.Port == u.Port && (!numeric || !ok || host.Overlap(its, socket))
	})
}

var memberID = regexp.MustCompile(`\b[0-9a-f]{8,16}\b`)

// peersIn returns the addresses of the other members that the line of a finding has only by their IDs.
func (in *inspection) peersIn(logged Finding) (figures []string) {
	if len(logged.Figures) == 0 {
		return nil
	}

	own, members := in.memberList()
	named := memberID.FindAllString(logged.Figures[0], -1)
	for _, m := range members {
		if m.ID != own && len(m.PeerURLs) > 0 && slices.Contains(named, m.ID.String()) {
			figures = append(figures, fmt.Sprintf("Member %v has the peer URL %s.", m.ID, cluster.SafeEndpoint(m.PeerURLs[0])))
		}
	}
	return figures
}
