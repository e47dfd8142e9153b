package observe

import (
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// Members that no configured endpoint leads to are looked for at the addresses in
// the member list. Those addresses may be unreachable from here: behind a NAT or
// a private load balancer they belong to another network. So rounds use an
// address only once it has led to its member. Until then it is tried in the
// background, where it cannot slow down a scrape.

// memberURL is a URL that a member advertises.
type memberURL struct {
	member cluster.ID
	url    string
}

// searchPause is the minimum time between two searches for one member.
const searchPause = 5 * time.Second

// search is the state of the search for the member at an advertised address.
type search struct {
	found   bool             // the member has answered here
	failure *cluster.Failure // why it was not found; nil if it was found or not yet looked for
	down    bool             // it did not answer the last time
	running bool             // in the background, outside the rounds
	ended   time.Time        // when the last background search ended
}

// record notes what a round found at the address.
func (s *search) record(a cluster.Answer) {
	s.found = s.found || a.Answered() || a.Identity().Member != 0
	s.failure = nil
	if !s.found {
		s.failure = a.StatusFailure
	}
	s.down = a.StatusFailure != nil && (a.StatusFailure.Reason.Down() || a.StatusFailure.Reason == cluster.ReasonWrongMember)
}

func (e *endpoint) searched() search {
	e.mu.Lock()
	defer e.mu.Unlock()
	return search{found: e.search.found, failure: e.search.failure}
}

// searchMembers continues the background search for members that were not found
// at their advertised address. The caller holds mu.
func (c *Observer) searchMembers() {
	names := commonNames(c.list)
	for _, e := range c.endpoints {
		i := slices.IndexFunc(c.list, func(l cluster.ListedMember) bool { return l.ID == e.wanted })
		if !e.Advertised || i < 0 {
			continue
		}
		urls := c.urlsOf(c.list[i], names)
		e.mu.Lock()
		// A member that is down at the address where it was found may answer at
		// another of its URLs.
		due := e.standby || e.search.failure != nil || e.search.down && len(urls) > 1
		if due && !e.search.running && time.Since(e.search.ended) > searchPause {
			e.search.running = c.background.Go(func() { c.searchMember(e, urls) })
		}
		e.mu.Unlock()
	}
}

// searchMember tries the URLs of a member until one leads to it. That one then
// replaces the endpoint.
func (c *Observer) searchMember(e *endpoint, urls []string) {
	defer func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.search.running, e.search.ended = false, time.Now()
	}()

	for _, u := range urls {
		at := e
		if u != e.URL {
			at = c.dialLearned(u, e.wanted)
			if at == nil {
				continue
			}
		}

		st, fail := at.Status(c.ctx)
		a := cluster.Answer{Wanted: e.wanted, Status: st, StatusFailure: fail}
		checkIdentity(&a)
		if a.Answered() {
			c.found(e, at)
			return
		}

		if at != e {
			at.Close()
			continue
		}
		e.mu.Lock()
		e.search.record(a)
		e.mu.Unlock()
	}
}

// found makes rounds use the endpoint now, where the member answers, instead of
// the endpoint before.
func (c *Observer) found(before, now *endpoint) {
	now.mu.Lock()
	now.search.found, now.search.failure = true, nil
	now.mu.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.searches[memberURL{now.wanted, now.URL}] = search{found: true}
	now.standby = false
	if now == before {
		return
	}
	i := slices.Index(c.endpoints, before)
	if i < 0 { // the member was removed, or the observer was closed
		c.retire(now)
		return
	}
	c.endpoints[i] = now
	c.retire(before)
}

// urlsOf returns the URLs that may lead to the member: those that we are willing
// to dial, without the names that the whole cluster shares. Members that serve TLS may
// advertise http by mistake, which their clients do not notice if they know the endpoints.
func (c *Observer) urlsOf(m cluster.ListedMember, names map[string]int) []string {
	urls := c.dialable(m.ClientURLs)
	if len(urls) == 0 && c.secure.Load() {
		for _, u := range m.ClientURLs {
			urls = append(urls, c.dialable([]string{strings.Replace(u, "http://", "https://", 1)})...)
		}
	}
	return slices.DeleteFunc(urls, func(u string) bool { return names[cluster.HostPort(u)] > 0 })
}

// commonNames returns the host:port pairs that all members advertise. Such a name
// stands for the cluster and leads to any of its members.
func commonNames(list []cluster.ListedMember) map[string]int {
	sharing, started := map[string]int{}, 0
	for _, m := range list {
		if !m.Started() {
			continue
		}
		started++
		own := map[string]bool{}
		for _, u := range m.ClientURLs {
			if name := cluster.HostPort(u); name != "" && !own[name] {
				own[name] = true
				sharing[name]++
			}
		}
	}
	maps.DeleteFunc(sharing, func(_ string, members int) bool { return members < max(started, 2) })
	return sharing
}

// discover creates endpoints for the listed members that no configured endpoint
// leads to. It returns the new ones, already counted as used by the calling round.
// The member list is remote input: each address is checked again when it is dialled,
// and the member that answers must be the expected one.
//
// A member whose configured endpoint is dead may have moved to another address. That
// is tried in the background: if the member is dead, whoever answers there must not
// change the verdict or delay it.
//
// A member that was found at an endpoint which it does not advertise is also
// tried once at its own address. If the endpoint turns out to be a load balancer,
// it matters whether the member was ever reached directly.
func (c *Observer) discover(m cluster.Membership) []*endpoint {
	if !c.opts.Cluster.DiscoverMembers {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil
	}

	var found []*endpoint
	names := commonNames(m.List)
	for _, listed := range m.List {
		if c.learned() >= maxLearned {
			break
		}
		if slices.ContainsFunc(c.endpoints, func(e *endpoint) bool { return e.wanted == listed.ID }) {
			continue
		}

		advertised := c.urlsOf(listed, names)
		urls := slices.DeleteFunc(slices.Clone(advertised), func(u string) bool { return c.configured(u, listed.ID) })
		if len(urls) == 0 {
			continue
		}
		_, tried := c.searches[memberURL{listed.ID, urls[0]}]
		if m.Covers(listed.ID) && (tried || len(urls) < len(advertised)) {
			continue
		}

		e := c.dialLearned(urls[0], listed.ID)
		if e == nil {
			continue
		}
		p := c.searches[memberURL{listed.ID, e.URL}]
		e.search.found, e.search.failure = p.found, p.failure
		c.endpoints = append(c.endpoints, e)
		e.standby = m.Lost(listed.ID)
		if !e.standby && p.failure == nil {
			e.rounds++
			found = append(found, e)
		}
	}
	return found
}

// configured reports whether the member is queried at that URL anyway, because a
// configured endpoint has it. The caller holds mu.
func (c *Observer) configured(u string, id cluster.ID) bool {
	return slices.ContainsFunc(c.endpoints, func(e *endpoint) bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		other := e.balanced || e.last.Member != 0 && e.last.Member != id
		return !e.Advertised && !other && cluster.SameEndpoint(e.URL, u)
	})
}

// learned counts the endpoints that come from a member list. The caller holds mu.
func (c *Observer) learned() int {
	n := 0
	for _, e := range c.endpoints {
		if e.Advertised {
			n++
		}
	}
	return n
}

// dialLearned returns an endpoint for a member at a URL that it advertises, or
// nil if the URL cannot be used.
func (c *Observer) dialLearned(u string, id cluster.ID) *endpoint {
	e, err := c.dial(etcd.Address{URL: u, Advertised: true}, id)
	if err != nil {
		c.opts.Logger.Debug("advertised endpoint cannot be used", "cluster", c.opts.Cluster.Name, "endpoint", u, "err", err)
		return nil
	}
	return e
}

// dialable returns the advertised URLs that we are willing to dial, in their
// order. Loopback addresses are included only if there are no others.
func (c *Observer) dialable(urls []string) []string {
	var remote, loopback []string
	for _, raw := range urls {
		u, err := url.Parse(raw)
		if err != nil || u.User != nil || u.Port() == "" || u.Scheme != "http" && u.Scheme != "https" {
			continue
		}
		if c.secure.Load() && u.Scheme != "https" {
			continue // a cluster configured with TLS is never contacted without it
		}
		if strings.Contains(u.Hostname(), "%") {
			continue // the zone of a link-local address, or not a valid name
		}

		canonical := u.Scheme + "://" + strings.ToLower(u.Host)
		if net.ParseIP(u.Hostname()) != nil && etcd.Dialable(u.Host, c.allowLoopback.Load()) != nil {
			continue
		}
		switch {
		case !etcd.Loopback(canonical):
			remote = append(remote, canonical)
		case c.allowLoopback.Load():
			loopback = append(loopback, canonical)
		}
	}

	if len(remote) > 0 {
		return remote
	}
	return loopback
}

// forget closes the learned endpoints of members that were removed, that now
// advertise another address, or that a configured endpoint leads to.
func (c *Observer) forget(m cluster.Membership) {
	urls, names := map[cluster.ID][]string{}, commonNames(m.List)
	for _, l := range m.List {
		urls[l.ID] = c.urlsOf(l, names)
	}
	maps.DeleteFunc(c.searches, func(p memberURL, _ search) bool { return !slices.Contains(urls[p.member], p.url) })
	c.endpoints = slices.DeleteFunc(c.endpoints, func(e *endpoint) bool {
		if !e.Advertised || slices.Contains(urls[e.wanted], e.URL) && !m.Covers(e.wanted) {
			return false
		}
		c.retire(e)
		return true
	})
}
