package observe

import (
	"cmp"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// This file discovers members that have no configured endpoint, using the client URLs in the member
// list. Those URLs may be unreachable from here, for example behind NAT or a private load balancer.
// If the first attempt fails, the address is retried in the background, where it cannot slow down a
// scrape. Rounds use it once the member has responded there.

// memberURL is a URL that a member advertises.
type memberURL struct {
	member cluster.ID
	url    string
}

// searchInterval is the minimum time between background attempts to reach a member at its
// advertised URLs.
const searchInterval = 5 * time.Second

// searchState tracks the attempts to reach a member at an advertised address.
type searchState struct {
	found bool // the member has responded here
	// failure is the error from the last attempt. It is nil before the first attempt and once the
	// member has responded.
	failure *cluster.Failure
	down    bool      // the member did not respond to the last attempt
	astray  bool      // another member responded to it
	running bool      // a background search is in progress
	ended   time.Time // when the last background search ended
}

// record updates the state with the result of an attempt.
func (s *searchState) record(a cluster.Answer) {
	s.found = s.found || a.Answered() || a.Identity().Member != 0
	s.failure = nil
	if !s.found {
		s.failure = a.StatusFailure
	}

	f := a.StatusFailure
	s.astray = f != nil && f.Reason == cluster.ReasonWrongMember
	s.down = f != nil && (f.Reason.Down() || f.Reason.TLS() || s.astray)
}

// searchMembers starts background retries for members that have not responded at their advertised
// address. The caller must hold o.mu.
func (o *Observer) searchMembers() {
	shared := sharedAddresses(o.peers)
	for _, e := range o.endpoints {
		i := slices.IndexFunc(o.peers, func(l cluster.ListedMember) bool { return l.ID == e.expectedMember })
		if !e.Advertised || i < 0 {
			continue
		}
		urls := o.candidateURLs(o.peers[i], shared)
		e.mu.Lock()
		// If the member has stopped responding at this address, it may still respond at another of its
		// URLs.
		due := e.standby || e.search.failure != nil || e.search.down && len(urls) > 1
		if due && !e.search.running && time.Since(e.search.ended) > searchInterval {
			e.search.running = o.background.Go(func() { o.searchMember(e, urls) })
		}
		e.mu.Unlock()
	}
}

// searchMember tries the member's URLs in order and switches to the first one at which the member
// responds.
func (o *Observer) searchMember(e *endpoint, urls []string) {
	defer func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.search.running, e.search.ended = false, time.Now()
	}()

	for _, u := range urls {
		candidate := e
		if u != e.URL {
			candidate = o.dialDiscovered(u, e.expectedMember)
			if candidate == nil {
				continue
			}
		}

		st, fail := candidate.Status(o.ctx)
		a := cluster.Answer{Wanted: e.expectedMember, Status: st, StatusFailure: fail}
		checkIdentity(&a)
		if a.Answered() {
			o.adoptEndpoint(e, candidate)
			return
		}

		if candidate != e {
			candidate.Close()
			continue
		}
		e.mu.Lock()
		e.search.record(a)
		e.mu.Unlock()
	}
}

// adoptEndpoint makes rounds use the working endpoint instead of the old one. The two may be the
// same endpoint.
func (o *Observer) adoptEndpoint(old, working *endpoint) {
	working.mu.Lock()
	working.search.found, working.search.failure = true, nil
	working.mu.Unlock()
	o.mu.Lock()
	defer o.mu.Unlock()
	o.searches[memberURL{working.expectedMember, working.URL}] = searchState{found: true}
	working.standby = false
	if working == old {
		return
	}
	i := slices.Index(o.endpoints, old)
	if i < 0 { // the member was removed, or the observer was closed
		o.retire(working)
		return
	}
	o.endpoints[i] = working
	o.retire(old)
}

// candidateURLs returns the member's dialable client URLs, excluding addresses that all members share. If the
// cluster uses TLS and no URL is dialable, it rewrites the http URLs to use https. Members sometimes
// advertise http by mistake, and clients with static endpoints never notice.
func (o *Observer) candidateURLs(m cluster.ListedMember, shared map[string]int) []string {
	urls := o.dialableURLs(m.ClientURLs)
	if len(urls) == 0 && o.secure.Load() {
		for _, u := range m.ClientURLs {
			urls = append(urls, o.dialableURLs([]string{strings.Replace(u, "http://", "https://", 1)})...)
		}
	}
	urls = slices.DeleteFunc(urls, func(u string) bool { return shared[cluster.HostPort(u)] > 0 })
	if !o.opts.Cluster.DiscoverMembers {
		return o.urlsAtPeerHosts(m, urls)
	}
	return urls
}

// urlsAtPeerHosts limits a member's client URLs to the hosts that both the member list and etcd's settings name.
// Neither is enough for a password: the list is remote input, and a host in the settings may have left long ago.
func (o *Observer) urlsAtPeerHosts(m cluster.ListedMember, clientURLs []string) []string {
	isPeerHost := func(u string) bool { return slices.Contains(o.opts.Cluster.PeerHosts, etcd.HostOf(u)) }
	if urls := lists.Filter(clientURLs, isPeerHost); len(urls) > 0 {
		return urls
	}

	// The settings contain peer URLs, which may use another name or network than the client URLs. The client port is
	// often open there too.
	var urls []string
	for _, peerURL := range m.PeerURLs {
		for _, clientURL := range clientURLs {
			if u, err := url.Parse(clientURL); err == nil {
				urls = append(urls, u.Scheme+"://"+net.JoinHostPort(etcd.HostOf(peerURL), u.Port()))
			}
		}
	}
	return lists.Filter(o.dialableURLs(urls), isPeerHost)
}

// sharedAddresses returns the host:port pairs that all members advertise. Such an address can lead
// to any member.
func sharedAddresses(list []cluster.ListedMember) map[string]int {
	advertisers, started := map[string]int{}, 0
	for _, m := range list {
		if !m.Started() {
			continue
		}
		started++
		seen := map[string]bool{}
		for _, u := range m.ClientURLs {
			if name := cluster.HostPort(u); name != "" && !seen[name] {
				seen[name] = true
				advertisers[name]++
			}
		}
	}
	maps.DeleteFunc(advertisers, func(_ string, members int) bool { return members < max(started, 2) })
	return advertisers
}

// discover creates endpoints for listed members that have no configured endpoint. It returns those
// that the calling round should query and later release. The member list is untrusted input, so
// each address is validated again when it is dialled, and the responding member must be the
// expected one.
//
// A member whose configured endpoint is down may have moved, so its advertised address is tried
// too. This happens in the background, so that the attempt cannot change or delay the verdict on a
// member that really is down.
//
// If a member's configured endpoint differs from its advertised address, we also try the advertised address
// once. If the configured endpoint later turns out to be a load balancer, we need to know whether the member
// was ever directly reachable.
func (o *Observer) discover(m cluster.Membership) []*endpoint {
	// A member without a quorum may still list a host that has been removed.
	mayAskPeerHosts := len(o.opts.Cluster.PeerHosts) > 0 && m.Confirmed
	if !o.opts.Cluster.DiscoverMembers && !mayAskPeerHosts {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return nil
	}

	var found []*endpoint
	shared := sharedAddresses(m.List)
	for _, listed := range m.List {
		if o.countDiscovered() >= maxDiscovered {
			break
		}
		if slices.ContainsFunc(o.endpoints, func(e *endpoint) bool { return e.expectedMember == listed.ID }) {
			continue
		}

		advertised := o.candidateURLs(listed, shared)
		urls := slices.DeleteFunc(slices.Clone(advertised), func(u string) bool { return o.isConfiguredFor(u, listed.ID) })
		if len(urls) == 0 {
			continue
		}
		isRecalled := func(u string) bool { return o.recalled.expects(memberURL{listed.ID, u}) }
		first := cmp.Or(lists.First(urls, isRecalled), urls[0])
		_, tried := o.searches[memberURL{listed.ID, first}]
		if m.Covers(listed.ID) && (tried || len(urls) < len(advertised)) {
			continue
		}

		e := o.dialDiscovered(first, listed.ID)
		if e == nil {
			continue
		}
		prev := o.searches[memberURL{listed.ID, e.URL}]
		e.search.found, e.search.failure = prev.found || o.sightedAt(e.URL, listed.ID) || isRecalled(e.URL), prev.failure
		o.endpoints = append(o.endpoints, e)
		e.standby = m.Lost(listed.ID)
		if !e.standby && prev.failure == nil {
			e.activeRounds++
			found = append(found, e)
		}
	}
	return found
}

// isConfiguredFor reports whether u is already a configured endpoint for the member. The caller
// must hold mu.
func (o *Observer) isConfiguredFor(u string, id cluster.ID) bool {
	return slices.ContainsFunc(o.endpoints, func(e *endpoint) bool {
		behind := e.destination()
		otherMember := behind.Kind != cluster.UnknownDestination && behind.Member.Member != id
		return !e.Advertised && !otherMember && cluster.SameEndpoint(e.URL, u)
	})
}

// sightedAt reports whether the member has responded at a configured endpoint with the URL that only it
// advertises. Its failures there then count, even if a wrong DNS answer has since led that endpoint elsewhere.
// The caller must hold mu.
func (o *Observer) sightedAt(u string, id cluster.ID) bool {
	isMember := func(s cluster.Sighting) bool { return s.Member.Member == id && s.Advertiser == id }
	return slices.ContainsFunc(o.endpoints, func(e *endpoint) bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		return e.URL == u && slices.ContainsFunc(e.sightings, isMember)
	})
}

// countDiscovered counts the endpoints that come from a member list. The caller must hold mu.
func (o *Observer) countDiscovered() int {
	return lists.Count(o.endpoints, func(e *endpoint) bool { return e.Advertised })
}

// dialDiscovered returns an endpoint for a member at a URL that it advertises, or
// nil if the URL cannot be used.
func (o *Observer) dialDiscovered(u string, id cluster.ID) *endpoint {
	e, err := o.dial(etcd.Address{URL: u, Advertised: true}, id)
	if err != nil {
		o.opts.Logger.Debug("advertised endpoint cannot be used", "cluster", o.opts.Cluster.Name, "endpoint", u, "err", err)
		return nil
	}
	return e
}

// dialableURLs filters advertised URLs down to those that are safe to dial, preserving their order.
// Loopback addresses are included only if there are no others.
func (o *Observer) dialableURLs(urls []string) []string {
	var remote, loopback []string
	for _, raw := range urls {
		u, err := url.Parse(raw)
		if err != nil || u.User != nil || u.Port() == "" || u.Scheme != "http" && u.Scheme != "https" {
			continue
		}
		if o.secure.Load() && u.Scheme != "https" {
			continue // a cluster configured with TLS is never contacted without it
		}
		if strings.Contains(u.Hostname(), "%") {
			continue // Either an IPv6 zone or an invalid host name.
		}

		canonical := u.Scheme + "://" + strings.ToLower(u.Host)
		if net.ParseIP(u.Hostname()) != nil && etcd.Dialable(u.Host, o.allowLoopback.Load()) != nil {
			continue
		}
		switch {
		case !etcd.Loopback(canonical):
			remote = append(remote, canonical)
		case o.allowLoopback.Load():
			loopback = append(loopback, canonical)
		}
	}

	if len(remote) > 0 {
		return remote
	}
	return loopback
}

// pruneDiscovered closes the discovered endpoints that are no longer needed, because the member was
// removed, changed its address or is reachable through a configured endpoint.
func (o *Observer) pruneDiscovered(m cluster.Membership) {
	urls, shared := map[cluster.ID][]string{}, sharedAddresses(m.List)
	for _, l := range m.List {
		urls[l.ID] = o.candidateURLs(l, shared)
	}
	maps.DeleteFunc(o.searches, func(key memberURL, _ searchState) bool { return !slices.Contains(urls[key.member], key.url) })
	o.endpoints = slices.DeleteFunc(o.endpoints, func(e *endpoint) bool {
		if !e.Advertised || slices.Contains(urls[e.expectedMember], e.URL) && !m.Covers(e.expectedMember) {
			return false
		}
		o.retire(e)
		return true
	})
}
