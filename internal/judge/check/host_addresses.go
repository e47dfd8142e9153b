package check

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

func (in *inspection) checkAddresses() {
	if !in.OwnNetwork {
		in.checkSockets()
		in.checkAbsentAddresses()
		in.checkAdvertised()
	}

	in.checkProxy()

	switch {
	case in.Data.HasLog && !in.checkStoredCluster():
	case in.Data.HasLog:
		in.checkStoredPeerURLs()
	case in.Process == nil && in.Data.Unchecked == "" && !in.Settings.Get("wal-dir").Value.Unknown():
		in.checkInitialCluster()
	}
}

// initialPeers returns the names and first URLs of the other members in --initial-cluster, sorted by name.
func (in *inspection) initialPeers() (names []string, urls []host.URL) {
	initial, own := in.Settings.InitialCluster(), in.Settings.Get("name").Value
	for _, name := range slices.Sorted(maps.Keys(initial)) {
		if u, err := host.ParseURL(initial[name][0]); err == nil && own.Differs(host.Known(name)) && len(initial) > 1 {
			names, urls = append(names, name), append(urls, u)
		}
	}
	return names, urls
}

func (in *inspection) checkProxy() {
	does := breaksPeers
	if !in.isRunning() {
		does = mayPreventStart
	}

	_, peers := in.initialPeers()
	for _, peer := range peers {
		if variable, proxied := in.Settings.ProxyFor(peer); proxied && !peer.Unix() {
			in.addFlaw(PeersThroughProxy, does, nil, "%s (%v) sends its requests for %s to a proxy because NO_PROXY does not include that address",
				variable.Text, variable.Origin, peer)
			return
		}
	}
}

// checkStoredCluster records a flaw and returns false if the member list has only one member although
// --initial-cluster lists others. This happens when installing a distribution's package starts etcd before it
// is configured.
func (in *inspection) checkStoredCluster() bool {
	others, _ := in.initialPeers()
	if len(in.identity.List) != 1 || len(others) == 0 || in.Forced != nil {
		return true
	}
	in.addFlaw(InitialClusterIgnored, noOutage, nil,
		"it forms a separate cluster, without %s. %s contains data from an earlier start, so etcd ignores %v",
		display.List(others), in.Data.OnHost, in.Settings.Get("initial-cluster"))
	return false
}

func (in *inspection) checkSockets() {
	type opened struct {
		socket netip.AddrPort
		by     host.Setting
	}
	var earlier []opened

	for _, flag := range host.ListenFlags {
		setting := in.Settings.Get(flag)
		for _, u := range in.Settings.URLs(flag) {
			socket, ok := u.Socket()
			if !ok || !in.readsSetting(setting) {
				continue
			}

			// etcd serves http and https clients on one socket if both URLs have the same address and port.
			twice := slices.IndexFunc(earlier, func(o opened) bool {
				return host.AddressesOverlap(o.socket, socket) && (o.by.Name != flag || o.socket != socket || flag != "listen-client-urls")
			})
			switch holder, held := in.localHost.Holder(socket); {
			case in.lacksAddress(socket.Addr()):
			case twice >= 0 && in.Settings.Get("socket-reuse-port").Off() && in.Process == nil:
				in.addFlaw(AddressInUse, preventsStart, in.editSettingSteps(setting,
					"Give each URL its own port, and do not combine 0.0.0.0 with another address,"),
					"%s in %v overlaps %s in %v", socket, setting, earlier[twice].socket, earlier[twice].by)
			case held && !in.isRunning() || held && in.Process != nil && holder.PID != 0 && holder.PID != in.Process.PID:
				in.addPortInUse(setting, socket, holder)
			}
			earlier = append(earlier, opened{socket, setting})
		}
	}
}

// lacksAddress reports whether the member certainly cannot listen on an address.
func (in *inspection) lacksAddress(address netip.Addr) bool {
	return !in.OwnNetwork && len(in.localHost.Addresses) > 0 && !in.localHost.AnyAddress && !in.localHost.Has(address)
}

// absentAddresses returns the IP addresses in the given flags that are not assigned to this host.
func (in *inspection) absentAddresses(flags ...string) (absent []netip.Addr) {
	for _, flag := range flags {
		if !in.readsSetting(in.Settings.Get(flag)) {
			continue
		}

		for _, u := range in.Settings.URLs(flag) {
			if socket, ok := u.Socket(); ok && in.lacksAddress(socket.Addr()) && !slices.Contains(absent, socket.Addr()) {
				absent = append(absent, socket.Addr())
			}
		}
	}
	return absent
}

func (in *inspection) checkAbsentAddresses() {
	does := preventsStart
	if in.Prepared && in.Site.Unit != "" && !in.Generated { // A command in the unit may add the address before etcd starts.
		does = mayPreventStart
	}

	const maxAddresses = 4 // Report only a few: if more are absent, the settings were meant for another host.
	all := in.absentAddresses(host.ListenFlags...)
	for _, absent := range all[:min(len(all), maxAddresses)] {
		mend := singleStep("If "+absent.String()+" is assigned late during boot, start etcd after the network is up. "+
			"This shows the host's addresses:", "ip -brief address")
		wrong, _ := in.corrections(replaceHost(absent, addressPlaceholder), addressFlags...)

		in.addFlaw(AddressNotOfHost, does, append(mend, in.replaceAbsentAddress(absent)...), "this host does not have the address %s used in %s; it has %s",
			absent, listOfSettings(wrong), cmp.Or(display.List(in.addressesInFamily(absent)), "none in that address family"))
	}
}

func (in *inspection) checkAdvertised() {
	for _, s := range listenerSides {
		advertised, listen := in.Settings.Get(s.advertised), in.Settings.Get(s.listen[0])
		if advertised.Origin.File == host.Default || listen.Value.Unknown() || host.MayReplaceDefaultURL(in.Settings, s.advertised) {
			continue
		}

		unserved := slices.DeleteFunc(in.Settings.URLs(s.advertised), func(u host.URL) bool { return in.mayServe(listen.Name, u) })
		if len(unserved) == 0 {
			continue
		}

		does := noOutage
		isDialled := !in.isJoining() || slices.Contains(in.Settings.InitialCluster()[in.Name()], unserved[0].String())
		if s.effect == breaksPeers && isDialled && !in.hasMoved() { // Peers dial the URL in the member list, which is still this one.
			does = breaksPeers
		}
		in.addFlaw(AdvertisedNotServed, does, in.fixUnservedURLs(s, unserved),
			"%v contains %s, but %v is %s", advertised, display.List(host.URLStrings(unserved)), listen, listen.Quoted())
	}
}

// checkStaleClientURL detects a working member that still advertises a former address of its host. NAT
// may forward such an address to this host, so it is reported only if our own connection to it failed too.
func (in *inspection) checkStaleClientURL(failed []cluster.EndpointFailure) {
	works := in.identity.Live != nil && cluster.IsTrue(in.identity.Live.Confirmed)
	reported := in.hasMoved() || len(in.absentAddresses(host.ListenFlags...)) > 0
	if !works || reported {
		return
	}

	noAnswer := []cluster.Reason{cluster.ReasonTimeout, cluster.ReasonUnreachable, cluster.ReasonRefused}
	for _, u := range in.Settings.URLs(advertiseClientURLsFlag) {
		fails := slices.ContainsFunc(failed, func(f cluster.EndpointFailure) bool {
			return cluster.SameEndpoint(f.Endpoint, u.String()) && slices.Contains(noAnswer, f.Failure.Reason)
		})
		if socket, numeric := u.Socket(); fails && numeric && in.lacksAddress(socket.Addr()) {
			unlessNAT := singleStep("If other hosts reach this one at " + socket.Addr().String() + " through NAT, change nothing: " +
				"the next step would cut them off.")
			in.addFlaw(AdvertisedNotServed, noOutage, append(unlessNAT, in.replaceAbsentAddress(socket.Addr())...),
				"%v contains %s, but this host does not have that address and gets no response there. "+
					"Unless NAT leads them here, clients that follow the member list fail", in.Settings.Get(advertiseClientURLsFlag), u)
		}
	}
}

// mayServe reports whether connections to u may reach one of the URLs in listenFlag. That includes addresses
// of other hosts and ports held by a proxy, because either may forward to the member.
func (in *inspection) mayServe(listenFlag string, u host.URL) bool {
	socket, numeric := u.Socket()
	if !numeric {
		return !in.requiresTLS(listenFlag, u)
	}

	_, held := in.localHost.Holder(socket)
	if !in.localHost.Has(socket.Addr()) || held && !in.Wants(socket) {
		return true
	}

	return slices.ContainsFunc(in.Settings.URLs(listenFlag), func(l host.URL) bool {
		its, _ := l.Socket()
		return l.Scheme == u.Scheme && host.AddressesOverlap(its, socket)
	})
}

// requiresTLS reports whether u uses http although the member serves that port only over https.
func (in *inspection) requiresTLS(listenFlag string, u host.URL) bool {
	serves := func(scheme string) bool {
		return slices.ContainsFunc(in.Settings.URLs(listenFlag), func(l host.URL) bool { return l.Port == u.Port && l.Scheme == scheme })
	}
	return u.Scheme == "http" && serves("https") && !serves("http")
}

// fixUnservedURLs returns the steps for advertised URLs at which the member is not listening. Either setting may be wrong.
func (in *inspection) fixUnservedURLs(s listenerSide, unserved []host.URL) []display.Step {
	listen := in.Settings.Get(s.listen[0])
	serve := "Make the member listen on that URL with " + listen.String()
	if !unserved[0].TLS() {
		serve += " only if others may connect without TLS"
	} else if cert := in.Settings.Get(s.prefix + "cert-file"); cert.Value.Absent() {
		serve += ", " + cert.Written + " and " + in.Settings.Get(s.prefix+"key-file").Written
	}

	flags := []string{s.advertised}
	if s.effect == breaksPeers {
		flags = append(flags, initialClusterFlag)
	}

	served, listens := in.servedURL(listen.Name)
	change := func(u host.URL) host.URL {
		encrypted := host.URL{Scheme: "https", Host: u.Host, Port: u.Port}
		switch {
		case !slices.Contains(unserved, u):
		case in.mayServe(listen.Name, encrypted) && (!listens || !cluster.IsLocal(u.String())):
			return encrypted
		case listens:
			return served
		}
		return u
	}

	// The advice must neither drop TLS nor advertise another wrong address.
	isSafe := (served.TLS() || !unserved[0].TLS()) && len(in.absentAddresses(listen.Name)) == 0
	if steps := in.changeURLSteps(serve+". Otherwise, set", change, flags...); steps != nil && isSafe {
		return steps
	}

	others := in.Settings.Get(s.advertised).String()
	if s.effect == breaksPeers {
		others += ", " + in.Settings.Get(initialClusterFlag).Written + " and the member list"
	}
	return in.editAndRestart(strings.TrimSpace(serve+". Otherwise, correct "+others+". "+in.style().Where()), nil)
}

// addressesInFamily returns up to four of this host's addresses that other hosts may be able to reach, in the
// same address family as other.
func (in *inspection) addressesInFamily(other netip.Addr) (like []string) {
	for _, a := range in.localHost.Addresses {
		if a.Is4() == other.Is4() && !a.IsLoopback() && !a.IsLinkLocalUnicast() && len(like) < 4 {
			like = append(like, a.String())
		}
	}
	return like
}

func (in *inspection) addPortInUse(setting host.Setting, socket netip.AddrPort, holder host.Listener) {
	if i := slices.IndexFunc(in.flaws, func(f flaw) bool { return f.id == AddressInUse }); i >= 0 {
		in.flaws[i].clause += fmt.Sprintf("; %s in %v is taken too", socket, setting)
		return
	}

	who, look := "another program (run as root to see which)", fmt.Sprintf("sudo ss -ltnp sport = :%d", socket.Port())
	if holder.PID != 0 {
		who, look = fmt.Sprintf("%s (process %d)", holder.Program, holder.PID), fmt.Sprintf("ps -o pid,user,unit,args -p %d", holder.PID)
	}
	mend := singleStep("Identify that program: it may be another etcd that is serving the clients. If it is not needed, stop and disable it. "+
		"Otherwise, move one of the two to a different port. The member's advertised URLs and the member list must follow its ports:", look)
	in.addFlaw(AddressInUse, preventsStart, mend, "%s is listening on %s, which the member needs for %v", who, holder.Address, setting)
}

// hasCustomInitialCluster reports whether --initial-cluster is set to something other than its default. etcd treats the
// default value as unset, even if it is given explicitly.
func hasCustomInitialCluster(initial host.Setting) bool {
	return initial.Value.Present() && !initial.Value.Is("default=http://localhost:2380")
}

// isJoining reports whether the member is about to join an existing cluster. etcd then takes its peer
// URLs from --initial-cluster, and ignores --initial-advertise-peer-urls.
func (in *inspection) isJoining() bool {
	return !in.Data.HasLog && in.Settings.Get(initialClusterStateFlag).Value.Is("existing")
}

// checkInitialCluster validates --initial-cluster in the same way as VerifyBootstrap and VerifyJoinExisting in etcd's
// server/config/config.go, which run only for a member without data.
func (in *inspection) checkInitialCluster() {
	list, name, own := in.Settings.Get("initial-cluster"), in.Settings.Get("name"), in.Settings.Get("initial-advertise-peer-urls")
	if !hasCustomInitialCluster(list) || name.Value.Unknown() || own.Value.Unknown() {
		return
	}
	wrong := func(format string, args ...any) {
		in.addFlaw(InitialClusterWrong, preventsStart, in.editSettingSteps(list, "List this member with its exact name and peer URLs"), format, args...)
	}

	var all, its []host.URL
	initial := in.Settings.InitialCluster()
	for _, member := range slices.Sorted(maps.Keys(initial)) {
		for _, text := range initial[member] {
			u, err := host.ParseURL(text)
			switch {
			case err != nil:
				wrong("the URL of %s in %v %v", config.Quote(member), list, err)
				return
			case slices.Contains(all, u):
				wrong("%v lists %s twice", list, u)
				return
			case name.Value.Is(member):
				its = append(its, u)
			}
			all = append(all, u)
		}
	}

	// etcd resolves host names before comparing URLs. We do not, so URLs with names are compared only by
	// scheme and port.
	advertised := in.Settings.URLs(own.Name)
	named := slices.ContainsFunc(slices.Concat(its, advertised), func(u host.URL) bool { _, ok := u.Socket(); return !ok || u.Host == "localhost" })
	ports := func(urls []host.URL) []string {
		return slices.Sorted(slices.Values(lists.Map(urls, func(u host.URL) string { return u.Scheme + u.Port })))
	}
	switch {
	case len(its) == 0:
		wrong("%v is %s, which is not in %v", name, name.Quoted(), list)
	case host.MayReplaceDefaultURL(in.Settings, own.Name), in.isJoining():
	case !slices.Equal(ports(its), ports(advertised)), !named && !slices.Equal(host.URLStrings(its), host.URLStrings(advertised)):
		wrong("%v lists %s for this member, but %v is %s", list, strings.Join(host.URLStrings(its), ","), own, own.Quoted())
	}
}
