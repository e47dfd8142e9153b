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

// endpoint is one address with its connection, and the facts about the member
// that answers there.
type endpoint struct {
	*etcd.Conn
	wanted cluster.ID // the member that advertises this address; 0 for a configured endpoint
	queues probeQueues
	// unanswered is how long the member has been alive without returning its Status, as a time.Duration.
	unanswered atomic.Int64

	// Guarded by the observer's mu.
	rounds  int  // running rounds that use this endpoint
	retired bool // no further round will use it
	// standby is set if the member has a configured endpoint, which is dead. Rounds use this one only
	// once it has led to the member.
	standby bool

	mu              sync.Mutex       // guards the fields below
	last            cluster.Identity // the member that answered last; zero if it keeps changing
	identified      time.Time        // start of the round that last identified the member
	former          cluster.ID       // the cluster that answered before last.Cluster
	balanced        bool             // different members answer here
	balancerChecked bool             // see detectBalancers
	mixedRounds     int              // consecutive rounds in which two members answered on one connection
	// scattered is set if a proxy balances each call. A connection that breaks within a
	// round looks the same, but only once.
	scattered bool
	learner   bool
	search    search // for the member that advertises the address
	// quotaMissing is set if the member's Status does not include its quota.
	quotaMissing bool
}

func (c *Observer) dial(a etcd.Address, wanted cluster.ID) (*endpoint, error) {
	a.Loopback = c.allowLoopback.Load()
	conn, err := c.dialer.Dial(a)
	if err != nil {
		return nil, err
	}
	return &endpoint{Conn: conn, wanted: wanted}, nil
}

// SetEndpoints replaces the configured endpoints with these canonical URLs.
// Endpoints that stay keep their connections. On an error nothing changes.
func (c *Observer) SetEndpoints(urls []string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil
	}

	var next, fresh []*endpoint
	var errs []error
	for _, u := range urls {
		if i := slices.IndexFunc(c.endpoints, func(e *endpoint) bool { return !e.Advertised && e.URL == u }); i >= 0 {
			next = append(next, c.endpoints[i])
			continue
		}
		e, err := c.dial(etcd.Address{URL: u}, 0)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		next, fresh = append(next, e), append(fresh, e)
	}
	if len(errs) > 0 {
		for _, e := range fresh {
			e.Close()
		}
		return errors.Join(errs...)
	}

	c.secure.Store(!slices.ContainsFunc(urls, func(u string) bool { return !etcd.Secure(u) }))
	c.allowLoopback.Store(slices.ContainsFunc(urls, etcd.Loopback))
	for _, e := range c.endpoints {
		switch {
		case e.Advertised:
			next = append(next, e)
		case !slices.Contains(next, e):
			c.retire(e)
		}
	}
	c.endpoints = next
	return nil
}

// retire closes an endpoint that no further round will use, as soon as the
// running rounds that use it are over. The caller holds mu.
func (c *Observer) retire(e *endpoint) {
	e.retired = true
	if e.rounds == 0 {
		e.Close()
	}
}

// release ends a round's use of its endpoints.
func (c *Observer) release(asked []*question) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, q := range asked {
		q.e.rounds--
		if q.e.rounds == 0 && q.e.retired {
			q.e.Close()
		}
	}
}

// learn keeps what the next round builds on: the leader, the member list, and
// which endpoint leads to which member.
func (c *Observer) learn(r *round, v cluster.Verdict) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return
	}

	c.claim = v.Leader
	if len(v.ClusterIDs) > 1 {
		c.rivals = v.ClusterIDs
	}

	m, before := v.Membership(), c.list
	newer := m.Confirmed && !r.start.Before(c.listed) // rounds may end out of order
	if newer {
		c.list, c.listed = m.List, r.start
		for _, l := range r.lists {
			if l.Cluster == m.Main && l.Contains(l.From) {
				c.lister = l.Endpoint
			}
		}
	}
	if len(m.List) > 0 && (newer || c.list == nil) {
		c.peers = m.List
	}

	for _, q := range r.asked {
		q.e.remember(q.answer, r.start, c.list)
		if q.e.Advertised {
			c.searches[memberURL{q.e.wanted, q.e.URL}] = q.e.searched()
		}
	}

	if newer {
		c.forget(m)
		r.forgetIdentities(&v, before)
	}
	c.searchMembers()
}

// remember records which member answers at the endpoint. If the member changes
// while the previous one still belongs to the cluster, as far as we know, there
// is a load balancer behind the endpoint. When such an endpoint does not answer,
// that does not mean that any particular member is down.
func (e *endpoint) remember(a cluster.Answer, at time.Time, list []cluster.ListedMember) {
	id := a.Identity()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.search.record(a)
	if id.Member == 0 || at.Before(e.identified) {
		return // from a round that ended late: the previous member would look like a second one
	}
	e.identified = at

	if a.Status != nil && a.Read.From.Member != 0 {
		e.mixedRounds++
		if a.Read.From == id {
			e.mixedRounds = 0
		}
		e.scattered = e.scattered || e.mixedRounds == 2
	}

	e.learner = a.Status != nil && a.Status.IsLearner
	e.quotaMissing = a.Status != nil && !a.Status.Quota.OK

	switch {
	case e.balanced:
	case a.Balanced && a.Read.From.Cluster == id.Cluster:
		e.balanced, e.last = true, cluster.Identity{}
	case e.last.Member == 0 || e.last == id:
		e.last = id
	case e.last.Cluster != id.Cluster:
		e.former, e.last = e.last.Cluster, id // not a load balancer: that would have a single cluster behind it
	case len(list) == 0, slices.ContainsFunc(list, func(m cluster.ListedMember) bool { return m.ID == e.last.Member }):
		e.balanced, e.last = true, cluster.Identity{}
	default:
		e.last = id // the previous member was replaced
	}
}

// forgetIdentities forgets which member is behind a configured endpoint if the verdict, whose member
// list is confirmed, contradicts it. before is the previous list. The caller holds r.mu.
func (r *round) forgetIdentities(v *cluster.Verdict, before []cluster.ListedMember) {
	configured := slices.DeleteFunc(slices.Clone(r.asked), func(q *question) bool { return q.e.Advertised })
	ofMain := 0
	for _, q := range configured {
		if q.answer.Identity().Cluster == v.MainCluster {
			ofMain++
		}
	}
	relisted := before != nil && !reflect.DeepEqual(before, v.List)

	for _, q := range configured {
		e := q.e
		reassigned := relisted && advertiser(before, e.URL) != advertiser(v.List, e.URL)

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
			// The other side of a split brain may still run if it is only silent. If it has half of
			// the endpoints, it may be the cluster that was meant.
			stopped := failure != nil && failure.Reason == cluster.ReasonRefused && 2*ofMain > len(configured)
			outdated = stopped || !slices.Contains(v.ClusterIDs, e.last.Cluster)
		}
		if outdated {
			e.last = cluster.Identity{}
			e.balanced, e.balancerChecked = false, false
		}
		e.mu.Unlock()
	}
}

// advertiser returns the member that advertises a URL; 0 unless there is exactly one.
func advertiser(list []cluster.ListedMember, url string) cluster.ID {
	advertises := func(m cluster.ListedMember) bool { return m.Advertises(url) }
	i := slices.IndexFunc(list, advertises)
	if i < 0 || slices.ContainsFunc(list[i+1:], advertises) {
		return 0
	}
	return list[i].ID
}
