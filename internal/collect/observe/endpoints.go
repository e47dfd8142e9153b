package observe

import (
	"errors"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// endpoint holds the connection to one address and what we know about the member behind it.
type endpoint struct {
	*etcd.Conn
	expectedMember cluster.ID // the member that advertises this address; 0 for a configured endpoint
	queues         probeQueues
	// statusWait is the total time.Duration spent waiting for Status from a member that is alive but
	// slow. See recordStatusWait.
	statusWait atomic.Int64

	// Guarded by the observer's mu.
	activeRounds int  // running rounds that use this endpoint
	retired      bool // no further round will use it
	// standby is true if this is a fallback for a member whose configured endpoint is down. Rounds
	// skip it until a background search has reached the member here.
	standby bool

	mu sync.Mutex // guards the fields below
	// last is the member that last responded at this endpoint. It is zero if the endpoint is a load
	// balancer.
	last              cluster.Identity
	identifiedAt      time.Time  // start of the round that last identified the member
	prevCluster       cluster.ID // the cluster that responded before last.Cluster
	balanced          bool       // the endpoint is a load balancer
	balancerConfirmed bool       // see confirmBalancer
	balancerChecked   bool       // see detectBalancers
	multiMemberRounds int        // consecutive rounds in which two members responded on one connection
	// balancedPerCall is true if a proxy balances individual RPCs across members. It is set when
	// multiMemberRounds reaches 2, because a reconnect can also make two members respond within a single
	// round.
	balancedPerCall bool
	route           routeState
	unidentified    bool // no member was identified in the last round
	learner         bool
	search          searchState // progress in reaching expectedMember at this address
	// quotaMissing is set if the member's Status does not include its quota.
	quotaMissing bool
}

func (o *Observer) dial(a etcd.Address, expectedMember cluster.ID) (*endpoint, error) {
	a.Loopback = o.allowLoopback.Load()
	conn, err := o.dialer.Dial(a)
	if err != nil {
		return nil, err
	}
	return &endpoint{Conn: conn, expectedMember: expectedMember, route: routeState{checked: time.Now()}}, nil
}

// SetEndpoints replaces the configured endpoints with the given URLs, which must be in canonical
// form. Unchanged endpoints keep their connections. If it returns an error, nothing has changed.
func (o *Observer) SetEndpoints(urls []string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return nil
	}

	var next, added []*endpoint
	var errs []error
	for _, u := range urls {
		if i := slices.IndexFunc(o.endpoints, func(e *endpoint) bool { return !e.Advertised && e.URL == u }); i >= 0 {
			next = append(next, o.endpoints[i])
			continue
		}
		e, err := o.dial(etcd.Address{URL: u}, 0)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		next, added = append(next, e), append(added, e)
	}
	if len(errs) > 0 {
		for _, e := range added {
			e.Close()
		}
		return errors.Join(errs...)
	}

	o.secure.Store(!slices.ContainsFunc(urls, func(u string) bool { return !etcd.Secure(u) }))
	o.allowLoopback.Store(slices.ContainsFunc(urls, etcd.Loopback))

	// All-new endpoints may lead to another cluster, beside which the old members would look like a split brain.
	keepsAnEndpoint := len(added) < len(urls)
	for _, e := range o.endpoints {
		switch {
		case e.Advertised && keepsAnEndpoint:
			next = append(next, e)
		case !slices.Contains(next, e):
			o.retire(e)
		}
	}
	o.endpoints = next
	o.forgetUnconfigured(urls)
	return nil
}

// retire takes an endpoint out of service. The connection is closed once no running round is using
// it. The caller must hold mu.
func (o *Observer) retire(e *endpoint) {
	e.retired = true
	if e.activeRounds == 0 {
		e.Close()
	}
}

// release marks a round's endpoints as no longer used by that round, and closes any retired
// endpoints that are now idle.
func (o *Observer) release(queries []*query) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, q := range queries {
		q.endpoint.activeRounds--
		if q.endpoint.activeRounds == 0 && q.endpoint.retired {
			q.endpoint.Close()
		}
	}
}

// updateFromRound saves the state that the next round needs: the leader, the member list, and which
// endpoint leads to which member.
func (o *Observer) updateFromRound(r *round, v cluster.Verdict) {
	r.mu.Lock()
	defer r.mu.Unlock()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return
	}

	o.leader, o.hasQuorum = v.Leader, cluster.IsTrue(v.HasQuorum)
	if len(v.ClusterIDs) > 1 {
		o.conflictingIDs = v.ClusterIDs
	}

	m, before := v.Membership(), o.list
	hasNewerList := m.Confirmed && !r.start.Before(o.listedAt) // rounds may end out of order
	if hasNewerList {
		o.list, o.listedAt = m.List, r.start
		for _, l := range r.lists {
			if l.Cluster == m.Main && l.Contains(l.From) {
				o.memberListURL = l.Endpoint
			}
		}
	}
	if len(r.lists) == 0 {
		o.memberListURL = r.respondingURL() // A member that hangs would use up every short round.
	}
	if len(m.List) > 0 && (hasNewerList || o.list == nil) {
		o.peers = m.List
	}

	for _, q := range r.queries {
		q.endpoint.recordIdentity(q.answer, r.start, o.list)
		o.returnToAdvertiser(q.endpoint, q.answer, r.start)
		if q.endpoint.Advertised {
			o.searches[memberURL{q.endpoint.expectedMember, q.endpoint.URL}] = q.endpoint.searchResult()
		} else {
			o.recordReachable(q.endpoint, q.answer.Identity().Member)
		}
	}

	if hasNewerList {
		o.pruneDiscovered(m)
		r.resetStaleIdentities(&v, before)
	}
	o.searchMembers()
}

// respondingURL returns an endpoint at which a voter has returned its status, or "". The caller must hold r.mu.
func (r *round) respondingURL() string {
	for _, q := range r.queries {
		if st := q.answer.Status; st != nil && !st.IsLearner {
			return q.endpoint.URL
		}
	}
	return ""
}

// recordIdentity records which member responded at the endpoint. If a different member responds
// while the previous one is still in the cluster, the endpoint is marked as a load balancer. Its
// failures are then no longer attributed to any member, until returnToAdvertiser or checkRoute
// takes the mark back.
func (e *endpoint) recordIdentity(a cluster.Answer, at time.Time, list []cluster.ListedMember) {
	id := a.Identity()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.search.record(a)
	e.unidentified = id.Member == 0
	if f := a.StatusFailure; f != nil && f.Reason == cluster.ReasonWrongMember {
		e.last = cluster.Identity{} // Probes would measure the wrong member.
	}
	if id.Member == 0 || at.Before(e.identifiedAt) {
		// Ignore unidentified and outdated responses. An outdated one may come from the member that
		// used to be at this address, which would make the endpoint look like a load balancer.
		return
	}
	e.identifiedAt = at

	if a.Status != nil && a.Read.From.Member != 0 {
		e.multiMemberRounds++
		if a.Read.From == id {
			e.multiMemberRounds = 0
		}
		e.balancedPerCall = e.balancedPerCall || e.multiMemberRounds == 2
	}

	e.learner = a.Status != nil && a.Status.IsLearner
	e.quotaMissing = a.Status != nil && !a.Status.Quota.OK

	switch {
	case e.balanced:
	case a.Read.From != id && a.Read.From.Cluster == id.Cluster:
		e.balanced, e.last = true, cluster.Identity{}
	case e.last.Member == 0 || e.last == id:
		e.last = id
	case e.last.Cluster != id.Cluster:
		e.prevCluster, e.last = e.last.Cluster, id // A different cluster does not indicate a load balancer.
	case len(list) == 0, slices.ContainsFunc(list, func(m cluster.ListedMember) bool { return m.ID == e.last.Member }):
		e.balanced, e.last = true, cluster.Identity{}
	default:
		e.last = id // the previous member was replaced
	}
}

// resetStaleIdentities forgets which member is behind a configured endpoint if the verdict
// contradicts that mapping. The verdict's member list must come from a member with a quorum. The
// before argument is the previous member list. The caller must hold r.mu.
func (r *round) resetStaleIdentities(v *cluster.Verdict, before []cluster.ListedMember) {
	configured := slices.DeleteFunc(slices.Clone(r.queries), func(q *query) bool { return q.endpoint.Advertised })
	inMainCluster := 0
	for _, q := range configured {
		if q.answer.Identity().Cluster == v.MainCluster {
			inMainCluster++
		}
	}
	listChanged := before != nil && !reflect.DeepEqual(before, v.List)

	for _, q := range configured {
		e := q.endpoint
		reassigned := listChanged && advertiser(before, e.URL) != advertiser(v.List, e.URL)

		e.mu.Lock()
		var outdated bool
		switch failure := q.answer.StatusFailure; {
		case e.balanced: // Members that swap their addresses look like a load balancer.
			outdated = reassigned
		case e.last.Member == 0, q.answer.Identity().Member != 0:
		case e.last.Cluster == v.MainCluster:
			removed := v.Member(e.last.Member) == nil
			outdated = removed || reassigned
		default:
			// The endpoint last led to a different cluster. Treat that cluster as stopped only if the
			// connection is refused, since after a timeout it may still be running. Most of the configured
			// endpoints must also lead to the main cluster. Otherwise, the stopped cluster might be the one
			// that the user meant to monitor.
			stopped := failure != nil && failure.Reason == cluster.ReasonRefused && 2*inMainCluster > len(configured)
			outdated = stopped || !slices.Contains(v.ClusterIDs, e.last.Cluster)
		}
		if outdated {
			e.attributeTo(cluster.Identity{})
		}
		e.mu.Unlock()
	}
}

// advertiser returns the member that advertises the URL, or 0 if no member or several members do.
func advertiser(list []cluster.ListedMember, url string) cluster.ID {
	advertises := func(m cluster.ListedMember) bool { return m.Advertises(url) }
	i := slices.IndexFunc(list, advertises)
	if i < 0 || slices.ContainsFunc(list[i+1:], advertises) {
		return 0
	}
	return list[i].ID
}
