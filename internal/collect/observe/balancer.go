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
	// balancerConnections is how many more connections to an endpoint are opened to find out
	// whether there is a load balancer. One that picks one of three members at random
	// leads them all to the same member in one of 2000 cases.
	balancerConnections = 7
	// balancerTimeout bounds the only round that waits for them.
	balancerTimeout = time.Second
)

// detectBalancers recognizes load balancers before any time series is assigned to a member
// behind them, and reports whether it found one. Otherwise the series would move to
// another member with each new connection. Every endpoint that its member does not
// advertise is tried once.
func (r *round) detectBalancers(ctx context.Context, m cluster.Membership) bool {
	ctx, cancel := context.WithTimeout(ctx, balancerTimeout)
	defer cancel()
	r.mu.Lock()
	asked := slices.Clone(r.asked)
	r.mu.Unlock()
	var wg sync.WaitGroup
	for _, q := range asked {
		r.mu.Lock()
		id := q.answer.Identity()
		r.mu.Unlock()
		if q.e.Advertised || !q.e.mayBeBalancer(id.Member, m.List) {
			continue
		}
		wg.Go(func() { r.checkBalancer(ctx, q, id.Member) })
	}
	wg.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(asked, func(q *question) bool { return q.answer.Balanced })
}

// mayBeBalancer reports whether other members than this one may answer at the
// endpoint, as far as it was not tried. A member's own address leads to that member, unless all
// members advertise it.
func (e *endpoint) mayBeBalancer(id cluster.ID, list []cluster.ListedMember) bool {
	i := slices.IndexFunc(list, func(l cluster.ListedMember) bool { return l.ID == id })
	if i < 0 || len(list) < 2 {
		return false
	}
	if list[i].Advertises(e.URL) && commonNames(list)[cluster.HostPort(e.URL)] == 0 {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return !e.balancerChecked && !e.balanced
}

// checkBalancer opens more connections to the endpoint until another member answers.
func (r *round) checkBalancer(ctx context.Context, q *question, id cluster.ID) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan cluster.ID, balancerConnections)
	for range balancerConnections {
		go func() { answers <- r.c.memberBehind(ctx, q.e.Conn) }()
	}
	other := false
	for range balancerConnections {
		if got := <-answers; got != 0 && got != id {
			other = true
			cancel()
		}
	}
	q.e.mu.Lock()
	q.e.balancerChecked = true
	if other {
		q.e.balanced, q.e.last = true, cluster.Identity{}
	}
	q.e.mu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	q.answer.Balanced = q.answer.Balanced || other
}

// memberBehind returns the member that answers on another connection to the same address; 0 if none
// does.
func (c *Observer) memberBehind(ctx context.Context, existing *etcd.Conn) cluster.ID {
	conn, err := c.dialer.Dial(existing.Address)
	if err != nil {
		return 0
	}
	defer conn.Close()
	return conn.Member(ctx, existing)
}
