package ctl

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file compares the members of a recovery plan with this host. Members that are restored with the addresses
// of other machines start, but never find each other.

// plannedMembers is a member list that was taken from the data. A list that the user gives is never checked.
type plannedMembers struct {
	list   []backup.Member
	origin string // a noun phrase, such as "the backup"
	// survivor is the name of the member that --initial-cluster must include, if any.
	survivor string
	// fromOwnData is true if members start with their own data. They do so at any address, so the plan is not refused.
	fromOwnData bool
}

// checkMembers returns the lines about the members for a plan's outline. With --local, it returns an error if the
// plan would not work on this host. Otherwise it only warns, because the plan may be meant for other machines.
func (t *target) checkMembers(ctx context.Context, planned plannedMembers) (notes []string, _ error) {
	if len(planned.list) == 0 {
		return nil, nil
	}
	listed := snapshot.InitialCluster(planned.list)
	notes = []string{"Members, from " + planned.origin + ": " + listed + ". For other addresses, add --initial-cluster."}
	if t.ownMember == nil {
		return notes, nil
	}

	local.ReadMemberList(ctx, t.ownMember)
	fit := hostFit{member: t.ownMember, addresses: t.ownAddresses, lookUp: local.NewLookUp(ctx)}
	problem, fatal := fit.check(planned.list)
	if problem == "" {
		return notes, nil
	}

	likely := "--initial-cluster=" + display.ShellQuote(snapshot.InitialCluster(fit.likelyMembers(planned.survivor)))
	if fatal && t.local && !planned.fromOwnData {
		return nil, fmt.Errorf("%s: %s lists %s. Repeat the command with all members of the new cluster, probably %s",
			problem, planned.origin, display.ShellQuote(listed), likely)
	}
	return append(notes, t.planWarning(problem+". This host suggests "+likely)), nil
}

// planWarning returns a warning as a line for a plan's outline. JSON has no outline, so it then goes to stderr.
func (t *target) planWarning(text string) string {
	if t.output == "json" {
		fmt.Fprint(t.stderr, shellComment("etcd-monitor: warning: "+text))
	}
	return "Warning: " + text
}

// planNote is like planWarning, for a line that needs no such label.
func (t *target) planNote(text string) string {
	if t.output == "json" {
		fmt.Fprint(t.stderr, shellComment("etcd-monitor: "+text))
	}
	return text
}

// hostFit compares member lists with a member on this host.
type hostFit struct {
	member    *host.Member
	addresses []netip.Addr // of the host
	lookUp    func(name string) []netip.Addr
}

// check returns how the planned members contradict the host, or "". fatal is true if the plan cannot work.
func (h hostFit) check(planned []backup.Member) (problem string, fatal bool) {
	own := h.ownURLs()
	if len(own) == 0 {
		return "", false
	}

	likely := h.likelyMembers("")
	var moved []string
	present := 0
	for _, m := range planned {
		atAddress := func(other backup.Member) bool { return h.mayOverlap(m.PeerURLs, other.PeerURLs) }
		if h.mayBeOwn(m) || slices.ContainsFunc(likely, atAddress) {
			present++
		} else if slices.ContainsFunc(likely, func(other backup.Member) bool { return other.Name == m.Name }) {
			moved = append(moved, cluster.SafeLabel(m.Name))
		}
	}

	switch {
	case !slices.ContainsFunc(planned, h.mayBeOwn):
		// A sole member needs no peer, and a learner or a newer member can print a plan for the others.
		isAlone := len(planned) == 1 && len(likely) == 1
		isForOthers := present == len(planned)
		return "no planned member has this host's peer address " + cluster.SafeEndpoint(strings.Join(own, ",")), !isAlone && !isForOthers
	case len(moved) > 0:
		// Settings and stopped data may be older than the backup, so only a running member's list is proof.
		isCurrent := h.member.Process != nil && len(h.storedMembers()) > 0
		lacksQuorum := len(planned)-len(moved) < cluster.QuorumSize(len(planned))
		return "this host knows " + display.List(moved) + " at other peer addresses", isCurrent && lacksQuorum
	}
	return "", false
}

// ownURLs returns the member's peer URLs at its next start, or nil if they are unknown. etcd needs the setting
// only for its first start, so it may have been removed since.
func (h hostFit) ownURLs() []string {
	const advertise = "initial-advertise-peer-urls"
	settings := h.member.Settings
	if settings.Presumed {
		settings = h.member.InUse()
	}
	if _, isSet := settings.Lookup(advertise); isSet && !settings.Presumed {
		return host.URLStrings(settings.URLs(advertise))
	}

	stored := h.member.Data.Stored.Or(host.Stored{})
	return cluster.FindMember(stored.Members, stored.ID).PeerURLs
}

// mayBeOwn reports whether peers might reach this host's member at one of m's URLs.
func (h hostFit) mayBeOwn(m backup.Member) bool {
	urls := slices.Clone(h.ownURLs())
	for _, listener := range h.member.Settings.URLs("listen-peer-urls") {
		urls = append(urls, listener.String())
		if socket, _ := listener.Socket(); !socket.Addr().IsUnspecified() {
			continue
		}
		for _, address := range h.addresses {
			listener.Host = address.String()
			urls = append(urls, listener.String())
		}
	}
	return h.mayOverlap(m.PeerURLs, urls)
}

// mayOverlap reports whether two lists might have a URL in common.
func (h hostFit) mayOverlap(these, those []string) bool {
	return slices.ContainsFunc(these, func(a string) bool {
		return slices.ContainsFunc(those, func(b string) bool { return h.mayBeSame(a, b) })
	})
}

// mayBeSame reports whether two URLs might lead to one listener. A name that does not resolve yet might lead anywhere.
func (h hostFit) mayBeSame(first, second string) bool {
	a, errA := host.ParseURL(first)
	b, errB := host.ParseURL(second)
	switch {
	case errA != nil, errB != nil, a == b:
		return true
	case a.Scheme != b.Scheme, a.Port != b.Port, a.Unix():
		return false
	}

	ofA, ofB := h.addressesOf(a.Host), h.addressesOf(b.Host)
	return len(ofA) == 0 || len(ofB) == 0 || slices.ContainsFunc(ofA, func(address netip.Addr) bool { return slices.Contains(ofB, address) })
}

// addressesOf returns the addresses at which peers may find a host. Debian maps a host's own name to a loopback
// address, which then stands for all of its addresses.
func (h hostFit) addressesOf(name string) []netip.Addr {
	if address, err := netip.ParseAddr(name); err == nil {
		return []netip.Addr{address.Unmap().WithZone("")}
	}

	addresses := h.lookUp(name)
	if name != "localhost" && slices.ContainsFunc(addresses, netip.Addr.IsLoopback) {
		return slices.Concat(addresses, h.addresses)
	}
	return addresses
}

// storedMembers returns the voters in the member's data, or nil if that data was written at another address.
func (h hostFit) storedMembers() []backup.Member {
	stored := h.member.Data.Stored.Or(host.Stored{})
	if !h.mayOverlap(cluster.FindMember(stored.Members, stored.ID).PeerURLs, h.ownURLs()) {
		return nil
	}
	return snapshot.Voters(stored.Members)
}

// likelyMembers returns the members of this host's cluster. It prefers the data, because --initial-cluster lacks the
// members that joined later. If no member is named survivor, this host's member gets that name.
func (h hostFit) likelyMembers(survivor string) (members []backup.Member) {
	urls := map[string][]string{}
	for _, m := range h.storedMembers() {
		urls[m.Name] = m.PeerURLs
	}
	if len(urls) == 0 {
		urls = h.member.Settings.InitialCluster()
	}

	name, own := h.member.Name(), h.ownURLs()
	maps.DeleteFunc(urls, func(other string, its []string) bool { return other == name || slices.Equal(its, own) })
	if survivor != "" && urls[survivor] == nil {
		name = survivor
	}
	urls[name] = own

	for _, name := range slices.Sorted(maps.Keys(urls)) {
		members = append(members, backup.Member{Name: name, PeerURLs: urls[name]})
	}
	return members
}
