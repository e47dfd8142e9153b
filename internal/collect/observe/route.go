package observe

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// A persistent connection shows where an endpoint led when it was opened, which may be months ago. This file
// finds out where the endpoint leads now. It replaces connections that have gone astray, and takes back the
// conclusion that an endpoint is a load balancer.

const (
	// routeRefresh is the interval between checks of an endpoint that works, but that its member does not
	// advertise. A tunnel or a virtual IP address can be redirected without any other sign.
	routeRefresh = 5 * time.Minute
	// steadyChecks is how many checks in a row must find the same member behind a load balancer, which may
	// well prefer one member for a few minutes.
	steadyChecks = 5
)

// routeState holds the results of checkRoute.
type routeState struct {
	checked time.Time
	member  cluster.Identity // the one that all new connections reached in the last check
	streak  int              // how many checks in a row have found that member behind a load balancer
}

// checkRoute compares the member on the persistent connection with those on new connections, if they may differ.
func (o *Observer) checkRoute(ctx context.Context, e *endpoint) {
	o.mu.Lock()
	list, hasQuorum := o.list, o.hasQuorum
	o.mu.Unlock()
	due, balanced := e.beginRouteCheck(list)
	if !due {
		e.leaveWrongMember()
		return
	}

	current, err := e.Identify(ctx, e.Conn)
	if err != nil && status.Code(err) != codes.DeadlineExceeded && ctx.Err() == nil {
		e.replaceUselessConnection()
		return
	}

	// A real load balancer shows itself in the first small batch. If it picks one of two members at random, it
	// passes all three once in a million checks.
	var reached []cluster.Identity
	for _, connections := range []int{2, balancerConnections, 12} {
		reached = slices.Compact(append(reached, o.sampleRoute(ctx, e, connections)...))
		switch {
		case ctx.Err() != nil:
			return
		case len(reached) > 1 && !onlyOtherClusters(reached, current):
			e.recordMixedRoute(reached, list)
			return
		case reached[0] == current && (!balanced || current.Member == 0):
			return
		}
	}

	target := reached[0]
	if target != current {
		owner := advertiser(list, e.URL)
		nameIsWrong := owner != 0 && current.Member == owner && target.Cluster == current.Cluster
		cannotLogIn := target.Member == 0 && !hasQuorum
		if nameIsWrong || cannotLogIn {
			return // The old connection tells us more than a new one would.
		}

		again, _ := e.Identify(ctx, e.Conn) // A failure gives the zero value, and rounds report it.
		if again != current {
			return // The difference may come from a stall that began or ended during the check.
		}
		o.opts.Logger.Info("reconnecting because the endpoint leads to another server now", "cluster", o.opts.Cluster.Name, "endpoint", e.URL)
		e.Reconnect()
	}

	switch dedicated := o.isDedicated(e, target); {
	case len(reached) > 1:
		e.recordMixedRoute(reached, list)
	case dedicated, hasQuorum: // Without a quorum, a load balancer may have only one member left.
		e.recordSteadyRoute(target, dedicated)
	}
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

// onlyOtherClusters reports whether new connections have reached members, but none in the cluster of the current one.
func onlyOtherClusters(reached []cluster.Identity, current cluster.Identity) bool {
	isMember := func(id cluster.Identity) bool { return id.Member != 0 }
	inSameCluster := func(id cluster.Identity) bool { return id.Cluster == current.Cluster }
	return isMember(current) && slices.ContainsFunc(reached, isMember) && !slices.ContainsFunc(reached, inSameCluster)
}

// beginRouteCheck reports whether a check is due, and whether the endpoint counts as a load balancer.
func (e *endpoint) beginRouteCheck(list []cluster.ListedMember) (due, balanced bool) {
	accepts, _ := e.AcceptsConnections()
	connected, rerouted := e.Connected(), e.Rerouted()

	e.mu.Lock()
	defer e.mu.Unlock()
	balanced = e.balanced || e.balancedPerCall
	member := cluster.FindMember(list, e.last.Member)
	switch {
	case !connected:
		due = balanced // Its connection may have been closed for being idle.
	case !cluster.IsTrue(accepts): // The persistent connection could not be replaced.
	case balanced, rerouted, e.unidentified, member.ID == 0:
		due = true
	case !member.Advertises(e.URL):
		due = time.Since(e.route.checked) >= routeRefresh
	}

	if due {
		e.route.checked = time.Now()
	}
	return due, balanced
}

// sampleRoute returns who responds on n new connections, within the limit on handshakes.
func (o *Observer) sampleRoute(ctx context.Context, e *endpoint, n int) []cluster.Identity {
	for range n {
		if err := e.AwaitHandshakeTurn(ctx); err != nil {
			return make([]cluster.Identity, n) // The context is ending.
		}
	}
	return o.membersBehind(ctx, e.Conn, n, func(cluster.Identity) bool { return false })
}

// recordMixedRoute records a check in which the new connections had different results.
func (e *endpoint) recordMixedRoute(reached []cluster.Identity, list []cluster.ListedMember) {
	rejected := slices.Contains(reached, rejectsToken)
	reached = slices.DeleteFunc(reached, func(id cluster.Identity) bool { return id.Member == 0 })
	severalMembers := slices.ContainsFunc(reached, func(id cluster.Identity) bool {
		return rejected || id.Cluster == reached[0].Cluster && id.Member != reached[0].Member
	})

	e.mu.Lock()
	defer e.mu.Unlock()
	e.route.streak = 0
	connectedToOwner := e.last.Member != 0 && e.last.Member == advertiser(list, e.URL)
	if severalMembers && !connectedToOwner && !e.Advertised {
		e.confirmBalancer()
	}
}

// recordSteadyRoute records a check in which all new connections reached the same member.
func (e *endpoint) recordSteadyRoute(id cluster.Identity, dedicated bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if id != e.route.member {
		e.route.member, e.route.streak = id, 0
	}

	unexpected := e.Advertised && id.Member != e.expectedMember
	otherCluster := e.last.Member != 0 && e.last.Cluster != id.Cluster
	if id.Member == 0 || unexpected || otherCluster {
		return // The next round deals with these.
	}

	e.route.streak++
	if dedicated || e.route.streak >= steadyChecks {
		e.attributeTo(id)
		e.identifiedAt = time.Now() // A running round may still have responses from the old connection.
	}
}

// isDedicated reports whether the endpoint is evidently meant for that member. Either the member advertises
// it, or there is a configured endpoint for each voter, and no other one leads to the member. The latter
// says nothing about a confirmed load balancer, because there may be one on each voter's host.
func (o *Observer) isDedicated(e *endpoint, id cluster.Identity) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if owner := advertiser(o.list, e.URL); owner != 0 {
		return owner == id.Member
	}

	e.mu.Lock()
	isBalancer := e.balancerConfirmed || e.balancedPerCall
	e.mu.Unlock()
	if isBalancer {
		return false
	}

	voters := 0
	for _, m := range o.list {
		if !m.IsLearner {
			voters++
		}
	}
	configured := len(o.endpoints) - o.countDiscovered()
	return configured >= voters && !o.configuredElsewhere(e, id)
}

// configuredElsewhere reports whether a configured endpoint other than e leads to the member. The caller must
// hold o.mu.
func (o *Observer) configuredElsewhere(e *endpoint, id cluster.Identity) bool {
	return slices.ContainsFunc(o.endpoints, func(other *endpoint) bool {
		return other != e && !other.Advertised && other.lastIdentity() == id
	})
}

// returnToAdvertiser gives an endpoint back to the one member that advertises it, as soon as that member or
// nobody responds there. If another member did so before, the likely cause is an outdated DNS record. This cannot
// wait for checkRoute, because the quorum may be lost by now. The caller must hold o.mu.
func (o *Observer) returnToAdvertiser(e *endpoint, a cluster.Answer, at time.Time) {
	last := e.lastIdentity()
	lastMember := cluster.FindMember(o.peers, last.Member)
	if lastMember.Advertises(e.URL) {
		return
	}

	owner := advertiser(o.peers, e.URL)
	down := !a.Answered() && a.StatusFailure != nil && a.StatusFailure.Reason.Down()
	ownerResponded := a.Identity().Member == owner && (a.Read.From.Member == 0 || a.Read.From.Member == owner)
	if owner == 0 || !down && !ownerResponded {
		return
	}
	duplicate := lastMember.ID != 0 && o.configuredElsewhere(e, last)

	e.mu.Lock()
	defer e.mu.Unlock()
	onlySuspected := e.balanced && !e.balancerConfirmed && !e.balancedPerCall
	if (onlySuspected || duplicate) && !at.Before(e.identifiedAt) {
		e.attributeTo(a.Identity())
	}
}
