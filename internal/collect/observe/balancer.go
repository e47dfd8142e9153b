package observe

import (
	"context"
	"math"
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

// rejectsToken stands for a server that does not reveal its identity because it rejects our token. A member
// forgets a token that is only used at other members.
var rejectsToken = cluster.Identity{Cluster: math.MaxUint64}

// detectBalancers checks the configured endpoints for load balancers and reports whether it found
// any. Rounds check each candidate once; route.go has the later checks. This must happen before an
// endpoint's results are attributed to a member, or the time series would jump to another member on
// every reconnect.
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
	isOther := func(got cluster.Identity) bool { return got.Member != 0 && got.Member != id }
	otherMember := slices.ContainsFunc(r.observer.membersBehind(ctx, q.endpoint.Conn, balancerConnections, isOther), isOther)

	q.endpoint.mu.Lock()
	q.endpoint.balancerChecked = true
	if otherMember {
		q.endpoint.confirmBalancer()
	}
	q.endpoint.mu.Unlock()

	r.mu.Lock()
	defer r.mu.Unlock()
	q.answer.Balanced = q.answer.Balanced || otherMember
}

// isBalancer reports whether connections to the endpoint lead to different members.
func (e *endpoint) isBalancer() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.balanced
}

// confirmBalancer records that simultaneous connections have reached different members. The caller must hold e.mu.
func (e *endpoint) confirmBalancer() {
	e.balanced, e.balancerConfirmed, e.last = true, true, cluster.Identity{}
}

// attributeTo discards all signs of a load balancer, and records the member behind the endpoint, which may be
// the zero value. The caller must hold e.mu.
func (e *endpoint) attributeTo(id cluster.Identity) {
	e.last = id
	e.balanced, e.balancerConfirmed, e.balancerChecked = false, false, false
	e.balancedPerCall, e.multiMemberRounds = false, 0
	e.route.streak = 0
}

// membersBehind opens n simultaneous connections to the same address, and returns who responds on each. A
// failure gives rejectsToken or the zero value. Once a response is decisive, the other attempts are cancelled.
func (o *Observer) membersBehind(ctx context.Context, existing *etcd.Conn, n int, decisive func(cluster.Identity) bool) []cluster.Identity {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var wg sync.WaitGroup
	members := make([]cluster.Identity, n)
	for i := range members {
		wg.Go(func() {
			members[i] = o.memberBehind(ctx, existing)
			if decisive(members[i]) {
				cancel()
			}
		})
	}
	wg.Wait()
	return members
}

func (o *Observer) memberBehind(ctx context.Context, existing *etcd.Conn) cluster.Identity {
	conn, err := o.dialer.Dial(existing.Address)
	if err != nil {
		return cluster.Identity{}
	}
	defer conn.Close()

	id, err := conn.Identify(ctx, existing)
	if err != nil && etcd.LoginRejected(err.Error()) {
		return rejectsToken
	}
	if err != nil {
		o.opts.Logger.Debug("no member identified on a new connection", "cluster", o.opts.Cluster.Name, "endpoint", conn.URL, "err", err)
	}
	return id
}
