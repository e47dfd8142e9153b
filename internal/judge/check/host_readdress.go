package check

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// A member's address appears in up to seven settings, in its certificates and in the member list. etcd starts
// as soon as the listen URLs are right, but clients and peers rely on the rest, so the steps in this file
// correct all of them.

const (
	advertiseClientURLsFlag = "advertise-client-urls"
	listenClientURLsFlag    = "listen-client-urls"
	initialClusterFlag      = "initial-cluster"
	initialClusterStateFlag = "initial-cluster-state"

	// addressPlaceholder is the placeholder for an address that the operator has to choose.
	addressPlaceholder = "ADDRESS"
)

var addressFlags = slices.Concat(host.ListenFlags, []string{advertiseClientURLsFlag, advertisePeerURLsFlag, initialClusterFlag})

// urlChange maps one of the member's URLs to its corrected form, which may be unchanged.
type urlChange func(host.URL) host.URL

// replaceHost returns a urlChange that replaces the address old with another host.
func replaceHost(old netip.Addr, with string) urlChange {
	return func(u host.URL) host.URL {
		if socket, ok := u.Socket(); ok && socket.Addr() == old {
			u.Host = with
		}
		return u
	}
}

// apply rewrites each entry of a comma-separated list that consists of prefix followed by a URL.
func (change urlChange) apply(list, prefix string) (_ string, changed bool) {
	var entries []string
	for entry := range strings.SplitSeq(list, ",") {
		text, own := strings.CutPrefix(entry, prefix)
		if u, err := host.ParseURL(text); own && err == nil && change(u) != u {
			entry, changed = prefix+change(u).String(), true
		}
		entries = lists.AppendNew(entries, entry)
	}
	return strings.Join(entries, ","), changed
}

// corrections returns the settings that a change affects, and a phrase with the new value of each.
func (in *inspection) corrections(change urlChange, flags ...string) (wrong []host.Setting, phrases []string) {
	for _, flag := range flags {
		prefix := ""
		if flag == initialClusterFlag {
			prefix = in.Settings.Value("name") + "="
		}

		setting := in.Settings.Get(flag)
		value, changed := change.apply(in.Settings.Value(flag), prefix)
		if !changed || !in.readsSetting(setting) {
			continue
		}

		phrase := in.style().Mention(flag, value)
		if setting.Origin.Line > 0 && !in.Generated {
			phrase += " in " + setting.Origin.String()
		}
		wrong, phrases = append(wrong, setting), append(phrases, phrase)
	}
	return wrong, phrases
}

// changeURLSteps returns the step that applies a URL change to the given flags and puts it into effect, or nil if
// no flag is affected. The step's text begins with lead, such as "If the host has moved, set".
func (in *inspection) changeURLSteps(lead string, change urlChange, flags ...string) []display.Step {
	wrong, phrases := in.corrections(change, flags...)
	if len(wrong) == 0 {
		return nil
	}

	sentences := []string{lead + " " + display.List(phrases) + "."}
	hasNoLine := slices.ContainsFunc(wrong, func(s host.Setting) bool { return s.Origin.Line == 0 })
	if where := in.style().Where(); where != "" && (hasNoLine || in.Site.Name != platform.Systemd) {
		sentences = append(sentences, where)
	}
	install, issue := in.certificatesToReissue(change, flags)
	sentences = append(sentences, install...)

	var update []string
	if slices.Contains(flags, advertisePeerURLsFlag) {
		update = in.updateMemberList(change)
	}

	for i := range issue {
		issue[i].Text = "Skip this step unless you change the address as described below. " + issue[i].Text
	}
	return append(issue, in.editAndRestart(strings.Join(sentences, " "), update)...)
}

// editAndRestart returns a step that consists of an edit, a restart and an optional update of the member list.
// Starting a stopped member is left to the MemberStopped step, unless the update needs the member's vote.
func (in *inspection) editAndRestart(edit string, update []string) []display.Step {
	verb, start := "start", slices.Concat(in.Site.Reload(), in.Site.Resume())
	if in.isRunning() {
		verb, start = "restart", slices.Concat(in.Site.Reload(), in.Site.Restart())
	}

	switch {
	case update == nil && !in.isRunning():
		return singleStep(edit)
	case update == nil:
		return singleStep(edit+" Then restart the member while any others are healthy:", start...)
	case !in.isRunning() && in.Voters().Or(0) > 2:
		// Update the list without waiting for this member: if it needs a snapshot, it cannot serve until the
		// leader has its new URL.
		return singleStep(edit+" Then update the member list, for which the other members need a quorum:", update...)
	}

	responds := platform.RetryLoop(in.localCtl + " member list")
	return singleStep(edit+" Then "+verb+" the member and, once it is responding, update the member list:", slices.Concat(start, []string{responds}, update)...)
}

// updateMemberList returns the command that applies a URL change to the member list, or nil if no update is needed.
func (in *inspection) updateMemberList(change urlChange) []string {
	listed := in.identity.Entry
	urls, changed := change.apply(strings.Join(listed.PeerURLs, ","), "")

	// If the member is running elsewhere, this host may have a clone of its disk, which must not take its
	// place. If the member has moved, the PeerURLChanged finding already suggests the command.
	runsElsewhere := in.Process == nil && isUp(in.identity.Live)
	if !changed || runsElsewhere || in.hasMoved() {
		return nil
	}

	if strings.Contains(urls, addressPlaceholder) {
		urls = "URL" // Make the command fail if pasted unedited: etcd would accept ADDRESS as a host name.
	}
	return []string{in.updateCommand(urls)}
}

func (in *inspection) updateCommand(urls string) string {
	return in.localCtl + " member update " + in.identity.Entry.ID.String() + " --peer-urls=" + display.ShellQuote(urls)
}

// certificatesToReissue returns a sentence for each certificate that does not cover a new advertised address,
// and any steps that issue such certificates.
func (in *inspection) certificatesToReissue(change urlChange, flags []string) (sentences []string, issue []display.Step) {
	for _, s := range listenerSides {
		file := in.Files[s.prefix+"cert-file"]
		if len(file.Certificates) == 0 || !slices.Contains(flags, s.advertised) {
			continue
		}

		for _, old := range in.Settings.URLs(s.advertised) {
			u := change(old)
			if u != old && u.TLS() && file.Certificates[0].VerifyHostname(u.Host) != nil {
				sentences = append(sentences, "Install a certificate that covers "+u.Host+" at "+file.OnHost+", with its key.")
				issue = withSteps(issue, in.issueWithKubeadm(file))
			}
		}
	}
	return slices.Compact(sentences), issue
}

// replaceAbsentAddress returns the steps that replace an address which is in the member's settings but is not
// assigned to its host.
func (in *inspection) replaceAbsentAddress(absent netip.Addr) []display.Step {
	if in.Generated {
		return singleStep("If the address has changed, correct it in the configuration of " + in.Site.Title() + ", which generates these settings.")
	}

	current := soleAddressOrPlaceholder(in.addressesInFamily(absent))
	if served, found := in.servedURL(listenPeerURLsFlag); found && slices.Contains(in.addressesInFamily(absent), served.Host) {
		current = served.Host // The operator has already chosen this address in --listen-peer-urls.
	}
	change := replaceHost(absent, current)

	steps := in.changeURLSteps("If the member is to use "+current+" instead of "+absent.String()+", set", change, addressFlags...)
	if in.Site.Manifest != "" {
		steps = append(steps, display.Do("Also replace the old address in any probes and annotations of the pod."))
	}

	if len(in.identity.List) > 1 && in.identity.Live == nil && in.updateMemberList(change) != nil {
		steps = append(steps, display.Do("If the other members have moved too, see "+RunbookURL("tasks#all-members-have-new-addresses")))
	}
	return steps
}

// soleAddressOrPlaceholder returns the address if there is exactly one, and otherwise a placeholder.
func soleAddressOrPlaceholder(addresses []string) string {
	if len(addresses) != 1 {
		return addressPlaceholder
	}
	return addresses[0]
}

// networkAddress returns the address at which other hosts are likely to reach the member.
func (in *inspection) networkAddress() string {
	for _, flag := range []string{advertiseClientURLsFlag, advertisePeerURLsFlag, listenClientURLsFlag} {
		for _, u := range in.Settings.URLs(flag) {
			if !cluster.IsLocal(u.String()) {
				return u.Host
			}
		}
	}
	return soleAddressOrPlaceholder(in.addressesInFamily(netip.IPv4Unspecified()))
}

// servedURL returns a URL at which the member is listening for other hosts.
func (in *inspection) servedURL(listenFlag string) (_ host.URL, found bool) {
	for _, u := range in.Settings.URLs(listenFlag) {
		socket, ok := u.Socket()
		if !ok || socket.Addr().IsLoopback() {
			continue
		}

		if socket.Addr().IsUnspecified() {
			u.Host = in.networkAddress()
		}
		return u, true
	}
	return host.URL{}, false
}

// replaceLoopback returns the steps that make the member's client or peer URLs reachable from other hosts.
func (in *inspection) replaceLoopback(lead, listenFlag string, flags ...string) []display.Step {
	served, listens := in.servedURL(listenFlag)
	if !listens {
		flags = append([]string{listenFlag}, flags...)
	}

	steps := in.changeURLSteps(lead, func(u host.URL) host.URL {
		switch {
		case u.Unix(), !cluster.IsLocal(u.String()):
			return u
		case listens:
			return served
		}
		return host.URL{Scheme: u.Scheme, Host: in.networkAddress(), Port: u.Port}
	}, flags...)

	if steps != nil && !listens && !in.Settings.ServesTLS(listenFlag) {
		const exposed = "The next step opens a port without TLS, through which anyone on the network can change the data. " +
			"Unless you trust that network, first see "
		steps = append(singleStep(exposed+RunbookURL("tasks#turn-on-tls")), steps...)
	}
	return steps
}

// correctURLs returns steps with exact values for a finding about the URLs of a member on this host. It
// returns nil for any other finding.
func (s *Situation) correctURLs(f Finding) []display.Step {
	m := s.onThisHost(f.Member)
	if !m.SettingsKnown() || m.OwnNetwork || m.Generated {
		return nil
	}
	in := identify(s.Host, m, &s.Evidence)

	switch {
	case f.ID == ClientURLLocal:
		return in.replaceLoopback("Set", listenClientURLsFlag, advertiseClientURLsFlag)
	case f.ID == PeerURLLocal && len(f.unreachablePeers) == 0: // These steps need a quorum.
		return in.replaceLoopback("Before you add a member on another host, set", listenPeerURLsFlag, advertisePeerURLsFlag, initialClusterFlag)
	case f.ID == PeerPortClosed && !in.hasMoved() && !s.has(AdvertisedNotServed):
		if absent := in.absentAddresses(advertisePeerURLsFlag); len(absent) > 0 {
			return append(openPeerPort(s, f), in.replaceAbsentAddress(absent[0])...)
		}
	}
	return nil
}
