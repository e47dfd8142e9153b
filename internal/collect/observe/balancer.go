package observe

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

const (
	// balancerConnections is the number of extra connections opened to detect a load balancer. A
	// balancer that picks one of three members at random escapes detection about once in 2000
	// attempts.
	balancerConnections = 7
	// balancerTimeout limits how long load balancer detection can delay a round.
	balancerTimeout = time.Second
)

// detectBalancers checks the configured endpoints for load balancers and reports whether it found
// any. Each candidate is checked once. This must happen before an endpoint's results are attributed
// to a member, or the time series would jump to another member on every reconnect.
func (r *round) detectBalancers(ctx context.Context, m cluster.Membership) bool {
	ctx, cancel := context.WithTimeout(ctx, balancerTimeout)
	defer cancel()
	r.mu.Lock()
	queries := slices.Clone(r.queries)
	r.mu.Unlock()
	var wg sync.WaitGroup
	for _, q := range queries {
		r.mu.Lock()
		id := q.answer.Identity()
		r.mu.Unlock()
		if q.endpoint.Advertised || !q.endpoint.mayBeBalancer(id.Member, m.List) {
			continue
		}
		wg.Go(func() { r.checkBalancer(ctx, q, id.Member) })
	}
	wg.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(queries, func(q *query) bool { return q.answer.Balanced })
}

// mayBeBalancer reports whether the endpoint still needs to be checked for a load balancer. If the member
// that responded advertises this address, we assume that there is no load balancer, unless all the other
// members advertise it too.
func (e *endpoint) mayBeBalancer(id cluster.ID, list []cluster.ListedMember) bool {
	i := slices.IndexFunc(list, func(l cluster.ListedMember) bool { return l.ID == id })
	if i < 0 || len(list) < 2 {
		return false
	}
	if list[i].Advertises(e.URL) && sharedAddresses(list)[cluster.HostPort(e.URL)] == 0 {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return !e.balancerChecked && !e.balanced
}

// checkBalancer opens extra connections to the endpoint and marks it as load-balanced if a
// different member responds on any of them.
func (r *round) checkBalancer(ctx context.Context, q *query, id cluster.ID) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan cluster.ID, balancerConnections)
	for range balancerConnections {
		go func() { answers <- r.observer.memberBehind(ctx, q.endpoint.Conn) }()
	}
	otherMember := false
	for range balancerConnections {
		if got := <-answers; got != 0 && got != id {
			otherMember = true
			cancel()
		}
	}
	q.endpoint.mu.Lock()
	q.endpoint.balancerChecked = true
	if otherMember {
		q.endpoint.balanced, q.endpoint.last = true, cluster.Identity{}
	}
	q.endpoint.mu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	q.answer.Balanced = q.answer.Balanced || otherMember
}

// memberBehind opens a new connection to the same address and returns the ID of the member that
// responds, or 0 on failure.
func (o *Observer) memberBehind(ctx context.Context, existing *etcd.Conn) cluster.ID {
	conn, err := o.dialer.Dial(existing.Address)
	if err != nil {
		return 0
	}
	defer conn.Close()
	return conn.Member(ctx, existing)
}
