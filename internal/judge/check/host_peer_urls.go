package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

const advertisePeerURLsFlag, listenPeerURLsFlag = "initial-advertise-peer-urls", "listen-peer-urls"

// detailNotListening is the Detail of a PeerURLChanged finding if the peers already cannot reach the running process.
const detailNotListening = "not listening"

func (in *inspection) hasMoved() bool { return in.identity.Standing == host.Moved }

// checkStoredPeerURLs compares the configured peer URLs with the member list, which is all that peers use to connect.
func (in *inspection) checkStoredPeerURLs() {
	listed, moved := in.identity.Entry, in.hasMoved()
	own := in.Settings.Get(advertisePeerURLsFlag)
	set := len(host.ChosenPeerURLs(in.Settings)) > 0 || own.Value.Unknown()
	_, listens := in.Settings.Lookup(listenPeerURLsFlag)
	if len(listed.PeerURLs) == 0 || (!moved && (set || !listens)) { // checkAdvertised covers a URL that is both configured and listed.
		return
	}

	urls, advertised := cluster.SafeEndpoint(strings.Join(listed.PeerURLs, ",")), "URL"
	if moved {
		advertised = strings.Join(host.URLStrings(in.Settings.URLs(own.Name)), ",")
	}
	update := in.updateCommand(advertised)
	reached := func(s host.Settings) bool {
		return slices.ContainsFunc(listed.PeerURLs, func(url string) bool { return in.mayListenAt(s, url, moved) })
	}

	if reached(in.Settings) {
		if moved {
			in.addFlaw(PeerURLChanged, noOutage, singleStep("etcd reads that flag only at its first start. "+
				"If it was changed by mistake, revert it. If the member has moved, update the member list while the cluster has a quorum:",
				update),
				"%v is %s, but the member list has %s", own, own.Quoted(), urls)
		}
		return
	}

	does, listen := breaksPeers, in.Settings.Get(listenPeerURLsFlag)
	if reached(in.InUse()) {
		does = breaksPeersAtRestart
	}
	mend := singleStep("New settings do not change the member list. If the change is a mistake, revert it. If it is intended, update the list:", update)
	if in.identity.Live == nil {
		mend = singleStep("The member list can only be changed with a quorum. If the other members have a quorum, "+
			"run this command on one of their hosts. Otherwise, make each member listen on its listed peer URL again, and restart it. "+
			"If the old addresses are gone, see "+RunbookURL("tasks#all-members-have-new-addresses")+". Then move one member at a time:", update)
	}
	in.addFlaw(PeerURLChanged, does, append(mend, in.finishMove()...),
		"the member list has %s, which its peers connect to, but %v is %s", urls, listen, listen.Quoted())
}

// finishMove returns the steps for settings that still contain a peer address from the member list that the
// host no longer has.
func (in *inspection) finishMove() (steps []display.Step) {
	advertised := in.Settings.URLs(advertisePeerURLsFlag)
	if len(advertised) == 0 || len(in.absentAddresses(host.ListenFlags...)) > 0 { // AddressNotOfHost already reports these settings.
		return nil
	}

	for _, text := range in.identity.Entry.PeerURLs {
		u, _ := host.ParseURL(text) // An invalid URL has no socket.
		if old, ok := u.Socket(); ok && in.lacksAddress(old.Addr()) {
			change := replaceHost(old.Addr(), advertised[0].Host)
			steps = append(steps, in.changeURLSteps("If the member has moved, also set", change, advertiseClientURLsFlag, initialClusterFlag)...)
		}
	}
	return steps
}

// mayListenAt reports whether connections to url may reach a member with the given settings. A port held by
// another program may forward to the member. So may a host name or another host's address, unless the member
// has moved.
func (in *inspection) mayListenAt(s host.Settings, url string, moved bool) bool {
	u, err := host.ParseURL(url)
	if err != nil || u.Unix() || in.OwnNetwork || len(in.localHost.Addresses) == 0 || s.Get(listenPeerURLsFlag).Value.Unknown() {
		return true
	}

	socket, numeric := u.Socket()
	holder, held := in.localHost.Holder(socket)
	switch {
	case numeric && !in.localHost.Has(socket.Addr()):
		return !moved
	case !numeric && !moved:
		return true
	case held && !in.Wants(socket) && (in.Process == nil || holder.PID != in.Process.PID):
		return true
	}

	return slices.ContainsFunc(s.URLs(listenPeerURLsFlag), func(l host.URL) bool {
		its, ok := l.Socket()
		return l.Scheme == u.Scheme && l.Port == u.Port && (!numeric || !ok || host.AddressesOverlap(its, socket))
	})
}

var memberID = lazyregexp.New(`\b[0-9a-f]{8,16}\b`)

// peerURLFigures returns a figure with the peer URL of each other member whose ID appears in the finding's log line.
func (in *inspection) peerURLFigures(logged Finding) (figures []string) {
	if len(logged.Figures) == 0 {
		return nil
	}

	named := memberID.FindAllString(logged.Figures[0], -1)
	for _, m := range in.identity.List {
		if m.ID != in.identity.Entry.ID && len(m.PeerURLs) > 0 && slices.Contains(named, m.ID.String()) {
			figures = append(figures, fmt.Sprintf("Member %v has the peer URL %s.", m.ID, cluster.SafeEndpoint(m.PeerURLs[0])))
		}
	}
	return figures
}
