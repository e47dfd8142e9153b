package observe

import (
	"errors"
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

	mu        sync.Mutex // guards the fields below
	sightings cluster.Sightings
	// behind is what the sightings and the member list add up to. Only Observer.sight writes these two fields.
	behind       cluster.Destination
	routeChecked time.Time // when checkRoute last opened new connections
	unidentified bool      // no member was identified in the last round
	blocked      bool      // the last Status, or the login before it, was not answered in time
	learner      bool
	search       searchState // progress in reaching expectedMember at this address
	// quotaMissing is set if the member's Status does not include its quota.
	quotaMissing bool
}

func (o *Observer) dial(a etcd.Address, expectedMember cluster.ID) (*endpoint, error) {
	a.Loopback = o.allowLoopback.Load()
	conn, err := o.dialer.Dial(a)
	if err != nil {
		return nil, err
	}
	return &endpoint{Conn: conn, expectedMember: expectedMember, routeChecked: time.Now()}, nil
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

	o.allowAddressesLike(urls)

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
	return nil
}

// allowAddressesLike decides from the given URLs whether advertised ones may be without TLS, or on this host.
func (o *Observer) allowAddressesLike(urls []string) {
	o.secure.Store(!slices.ContainsFunc(urls, func(u string) bool { return !etcd.Secure(u) }))
	o.allowLoopback.Store(slices.ContainsFunc(urls, etcd.Loopback))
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

	o.leader, o.hasQuorum, o.leaderless = v.Leader, cluster.IsTrue(v.HasQuorum), isLeaderless(v.Members)
	if len(v.ClusterIDs) > 1 {
		o.conflictingIDs = v.ClusterIDs
	}

	m := v.Membership()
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
		o.peers, o.peersCluster = m.List, m.Main
	}

	for _, q := range r.queries {
		o.recordAnswer(q.endpoint, q.answer, r.start)
		o.rememberAddress(q.endpoint, q.answer, r.start)
	}

	o.updateRecollection(r, m)

	if hasNewerList {
		o.pruneDiscovered(m)
		o.forgetLastAddresses()
		r.forgetStoppedClusters(&v)
	}
	o.searchMembers()
	o.checkDroppedAddresses()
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
