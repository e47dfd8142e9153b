package runner

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// This file finds out whose machine this is, from the member ID in the data and from the machine's addresses. It
// refuses only on evidence. A new machine behind NAT has none, and an address that two members share speaks for both.

// claimant is a member, or several, with what ties it to this machine.
type claimant struct {
	step.Member
	hasData, hasAddress bool
	// isAddressWeak is true if the name of its host leads here only by a loopback address. Debian maps a machine's own
	// name to one, and keeps doing so when another machine has taken over that name.
	isAddressWeak bool
	hosts         []string
}

func (r *run) weigh(name string, members ...step.Member) claimant {
	c := claimant{Name: name}
	if len(members) == 1 {
		c.Member = members[0]
	}
	c.hasData = slices.Contains(step.IDs(members...), ownerOfData(r.dirWithData()))

	if slices.ContainsFunc(peerHosts(slices.Concat(r.Machines.Own, r.Machines.Others)), isLoopback) { // Every machine has such an address.
		return c
	}

	c.hosts = peerHosts(members)
	addresses := slices.Concat(lists.Map(c.hosts, r.lookUp)...)

	isHere := slices.ContainsFunc(addresses, func(a netip.Addr) bool { return !a.IsLoopback() && slices.Contains(r.host.Addresses, a) })
	c.isAddressWeak = !isHere && slices.ContainsFunc(addresses, netip.Addr.IsLoopback)
	c.hasAddress = isHere || c.isAddressWeak
	return c
}

// dirWithData returns the directory whose data shows whose machine this is.
func (r *run) dirWithData() string {
	if exists(r.dir+"/member") || r.inContainer {
		return r.dir
	}
	return cmp.Or(r.etcdDir, r.dir)
}

func peerHosts(members []step.Member) (hosts []string) {
	for _, m := range members {
		for _, peer := range m.PeerURLs {
			if u, err := host.ParseURL(peer); err == nil && !u.Unix() {
				hosts = append(hosts, u.Host)
			}
		}
	}
	return hosts
}

func isLoopback(name string) bool {
	address, err := netip.ParseAddr(name)
	return name == "localhost" || (err == nil && address.IsLoopback())
}

func (r *run) points(c claimant) (points int) {
	if c.hasAddress {
		points++
	}
	if c.hasData {
		points++
	}
	if c.hasData && r.Machines.KeepsData {
		points++
	}
	return points
}

func (r *run) describe(c claimant) (seen string) {
	if c.hasData {
		seen = fmt.Sprintf(" %s has the data of %s, or a copy of it.", r.dirWithData(), c.Name)
	}
	if c.hasAddress {
		seen += fmt.Sprintf(" A peer address of %s (%s) leads to this machine.", c.Name, strings.Join(c.hosts, " "))
	}
	return seen
}

// requireMachine fails if more speaks for another member than for the step's own.
func (r *run) requireMachine() error {
	if len(r.Machines.Others) == 0 {
		return nil
	}

	own := r.weigh("a member of this step", r.Machines.Own...)
	all := []claimant{own}
	for _, other := range r.Machines.Others {
		all = append(all, r.weigh(other.Name, other))
	}

	owner, seen, claims := own, "", 0
	for _, c := range all {
		if r.points(c) > 0 {
			seen, claims = seen+r.describe(c), claims+1
		}
		if r.points(c) > r.points(owner) {
			owner = c
		}
	}
	if r.points(owner) == r.points(own) {
		return nil
	}

	// A disk may be a copy, and a name or an address may have passed to another machine. So the owner is beyond doubt
	// only if it has both the data and an address, and nothing points to another member.
	isUndisputed := claims == 1 && (len(owner.hosts) == 0 || (owner.hasAddress && !owner.isAddressWeak))
	if isUndisputed && owner.Step != "" {
		seen += " If that is right, run the step for " + owner.Step + " here." + r.scriptsFor(owner.Step)
	}

	refusal := fmt.Sprintf("This looks like the machine of %s.%s Run this step only on %s.", owner.Name, seen, r.Machines.Where)
	if r.Machines.Final || (isUndisputed && owner.hasData && owner.hasAddress) {
		return errors.New(refusal)
	}
	return r.confirmMachine(refusal)
}

func (r *run) confirmMachine(doubt string) error {
	return r.requireConfirmation(machineIsRight, r.codeFor(r.Machines.Where), doubt, "the step belongs here")
}
