package observe

// A persistent connection shows where an endpoint led when it was opened, which may be months ago. This file
// opens new connections to find out where it leads now, and replaces connections that have gone astray.

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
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
	// routeRefresh is the interval between checks of an endpoint that works, but that its member does not
	// advertise. A tunnel or a virtual IP address can be redirected without any other sign.
	routeRefresh = 5 * time.Minute
)

// rejectsToken stands for a server that does not reveal its identity because it rejects our token. A member
// forgets a token that is only used at other members.
var rejectsToken = cluster.Identity{Cluster: math.MaxUint64}

func isMember(id cluster.Identity) bool { return id.Member != 0 }

// detectBalancers checks each configured endpoint once for a load balancer, and reports whether the round has
// any. This must happen before an endpoint's results are attributed to a member, or the time series would jump
// to another member on every reconnect.
func (r *round) detectBalancers(ctx context.Context, m cluster.Membership) bool {
	ctx, cancel := context.WithTimeout(ctx, balancerTimeout)
	defer cancel()

	unchecked := r.queriesWhere(func(q *query) bool {
		return !q.answer.Balanced && q.endpoint.mayBeBalancer(q.answer.Identity(), m.List)
	})
	background.Each(unchecked, func(q *query) { r.checkBalancer(ctx, q) })

	return len(r.queriesWhere(func(q *query) bool { return q.answer.Balanced })) > 0
}

// mayBeBalancer reports whether the endpoint at which this member responded has yet to be checked. An address
// that the member advertises needs no check, unless all the other members advertise it too.
func (e *endpoint) mayBeBalancer(id cluster.Identity, list []cluster.ListedMember) bool {
	listed, newest := cluster.FindMember(list, id.Member), e.newestSighting()
	checked := newest.Member == id && newest.Checks > 0
	if e.Advertised || checked || listed.ID == 0 || len(list) < 2 {
		return false
	}
	return !listed.Advertises(e.URL) || sharedAddresses(list)[cluster.HostPort(e.URL)] > 0
}

// checkBalancer opens extra connections to the endpoint, to see whether another member responds on any of them.
func (r *round) checkBalancer(ctx context.Context, q *query) {
	id := q.answer.Identity() // All other requests of the round have ended.
	reached := r.observer.membersBehind(q.endpoint.WithToken(ctx), q.endpoint, balancerConnections)
	reached = slices.DeleteFunc(reached, func(got cluster.Identity) bool { return got.Cluster != id.Cluster }) // checkRoute deals with these.
	r.observer.recordRoute(q.endpoint, slices.Compact(append(reached, id)), id, true)

	r.mu.Lock()
	defer r.mu.Unlock()
	q.answer.Balanced = q.endpoint.destination().Kind == cluster.SeveralMembers
}

// checkRoute compares the member on the persistent connection with those on new connections, if they may differ.
func (o *Observer) checkRoute(ctx context.Context, e *endpoint) {
	o.mu.Lock()
	list, hasQuorum := o.list, o.hasQuorum
	o.mu.Unlock()
	if due := e.beginRouteCheck(list); !due {
		e.leaveWrongMember()
		return
	}

	// All requests carry the same token, so that the last one shows whether it was valid throughout.
	ctx = e.WithToken(ctx)
	current, err := e.Identify(ctx)
	if err != nil && status.Code(err) != codes.DeadlineExceeded && ctx.Err() == nil {
		e.replaceUselessConnection()
		return
	}

	reached := o.sampleRoute(ctx, e, current)
	if reached == nil {
		return
	}
	again, _ := e.Identify(ctx) // A failure gives the zero value, and rounds report it.
	if again != current || ctx.Err() != nil {
		return // A stall has begun or ended during the check, or the token has expired.
	}

	if reached.bypasses(current) {
		target := reached[0]
		nameIsWrong := isMember(current) && current.Member == cluster.Advertiser(list, e.URL) && target.Cluster == current.Cluster
		cannotLogIn := !isMember(target) && !hasQuorum
		if nameIsWrong || cannotLogIn {
			return // The old connection tells us more than a new one would.
		}

		o.opts.Logger.Info("reconnecting because the endpoint leads to another server now", "cluster", o.opts.Cluster.Name, "endpoint", e.URL)
		e.Reconnect()
	}
	o.recordRoute(e, reached, current, hasQuorum) // Without a quorum, a load balancer may have only one member left.
}

// beginRouteCheck reports whether a check is due.
func (e *endpoint) beginRouteCheck(list []cluster.ListedMember) (due bool) {
	accepts, _ := e.AcceptsConnections()
	connected, rerouted := e.Connected(), e.Rerouted()

	e.mu.Lock()
	defer e.mu.Unlock()
	member := cluster.FindMember(list, e.behind.Member.Member)
	switch {
	case !connected:
		due = e.behind.Kind == cluster.SeveralMembers // Its connection may have been closed for being idle.
	case !cluster.IsTrue(accepts): // The persistent connection could not be replaced.
	case member.ID == 0, rerouted, e.unidentified:
		due = true
	case !member.Advertises(e.URL):
		due = time.Since(e.routeChecked) >= routeRefresh
	}

	if due {
		e.routeChecked = time.Now()
	}
	return due
}

// leaveWrongMember closes a discovered endpoint's connection to another member, even if no new one can be opened.
// It would hide that the expected member is down.
func (e *endpoint) leaveWrongMember() {
	e.mu.Lock()
	astray := e.Advertised && e.search.astray
	e.mu.Unlock()

	if astray && e.Connected() {
		e.Reconnect()
	}
}

// replaceUselessConnection reconnects after the server has refused to identify itself, since it may belong to
// another cluster. A wrong password looks the same and may last for good, so this is seldom repeated unless the
// address has changed.
func (e *endpoint) replaceUselessConnection() {
	e.mu.Lock()
	useless := e.unidentified // Otherwise, the token has only just expired.
	e.mu.Unlock()

	mayLeadElsewhere := e.Rerouted() || time.Since(e.ConnectedSince()) >= routeRefresh
	if useless && mayLeadElsewhere {
		e.Reconnect()
	}
}

// routeSample lists who responded on new connections, without adjacent repetitions. A failure is rejectsToken or
// the zero value.
type routeSample []cluster.Identity

// bypasses reports whether new connections no longer lead where the persistent one does.
func (s routeSample) bypasses(current cluster.Identity) bool {
	if len(s) == 1 {
		return s[0] != current
	}
	inSameCluster := func(id cluster.Identity) bool { return id.Cluster == current.Cluster }
	return isMember(current) && slices.ContainsFunc(s, isMember) && !slices.ContainsFunc(s, inSameCluster)
}

// sampleRoute opens new connections until it is clear where they lead. It returns nil if there is nothing to learn.
func (o *Observer) sampleRoute(ctx context.Context, e *endpoint, current cluster.Identity) (reached routeSample) {
	mayEndBalancer := e.destination().Kind == cluster.SeveralMembers && isMember(current)

	// A real load balancer shows itself in the first small batch. If it picks one of two members at random, it
	// passes all three once in a million checks.
	for _, connections := range []int{2, balancerConnections, 12} {
		for range connections {
			if err := e.AwaitHandshakeTurn(ctx); err != nil {
				return nil // The context is ending.
			}
		}
		reached = slices.Compact(append(reached, o.membersBehind(ctx, e, connections)...))

		switch {
		case reached.bypasses(current):
		case len(reached) > 1:
			return reached
		case !mayEndBalancer:
			return nil
		}
	}
	return reached
}

// recordRoute logs what a check has found. A discovered endpoint needs no such evidence, because any member but
// the expected one counts as a failure there. Only a check that counts adds to cluster.Sighting.Checks.
func (o *Observer) recordRoute(e *endpoint, reached routeSample, current cluster.Identity, counts bool) {
	first := slices.IndexFunc(reached, isMember)
	if first < 0 || e.Advertised {
		return
	}

	s := cluster.Sighting{At: time.Now(), Member: reached[first]}
	isOther := func(id cluster.Identity) bool {
		return id == rejectsToken && isMember(current) || id.Cluster == s.Member.Cluster && id != s.Member
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case len(reached) == 1:
		oneForEachMember := len(o.endpoints)-o.countDiscovered() >= len(o.list) && o.list != nil
		s.Dedicated = oneForEachMember && !o.configuredElsewhere(e, s.Member)
		if counts {
			s.Checks = 1
		}
	case slices.ContainsFunc(reached, isOther):
		s.Company = cluster.OnOtherConnection
		if current.Cluster == s.Member.Cluster {
			s.Member = current
		}
	default:
		return // Failures prove nothing.
	}
	o.sight(e, s)
}

// membersBehind opens n simultaneous connections to the endpoint, and returns who responds on each.
func (o *Observer) membersBehind(ctx context.Context, e *endpoint, n int) routeSample {
	var wg sync.WaitGroup
	members := make(routeSample, n)
	for i := range members {
		wg.Go(func() { members[i] = o.memberBehind(ctx, e) })
	}
	wg.Wait()
	return members
}

func (o *Observer) memberBehind(ctx context.Context, e *endpoint) cluster.Identity {
	o.mu.Lock()
	retired := e.retired
	o.mu.Unlock()
	if retired {
		return cluster.Identity{} // The address may no longer get our token.
	}

	conn, err := o.dialer.Dial(e.Address)
	if err != nil {
		return cluster.Identity{}
	}
	defer conn.Close()

	id, err := conn.Identify(ctx)
	if err != nil && etcd.LoginRejected(err.Error()) {
		return rejectsToken
	}
	if err != nil {
		o.opts.Logger.Debug("no member identified on a new connection", "cluster", o.opts.Cluster.Name, "endpoint", conn.URL, "err", err)
	}
	return id
}
