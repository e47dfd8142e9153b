package observe

// This file logs who responds at each endpoint, and picks endpoints by the answer of cluster.WhoIsBehind.

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// destination returns who is behind the endpoint.
func (e *endpoint) destination() cluster.Destination {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.behind
}

// member returns the member behind the endpoint, or 0 if there are several or it is unknown.
func (e *endpoint) member() cluster.ID { return e.destination().Member.Member }

func (e *endpoint) newestSighting() cluster.Sighting {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.sightings.Newest()
}

// sight logs a sighting and decides anew who is behind the endpoint. Without a member in the sighting, only a
// changed member list can alter that. The caller must hold o.mu.
func (o *Observer) sight(e *endpoint, s cluster.Sighting) {
	list := cluster.Listing{At: o.listedAt, Cluster: o.peersCluster, Members: idsOf(o.peers), Advertiser: e.expectedMember}
	if !e.Advertised {
		list.Advertiser = cluster.Advertiser(o.peers, e.URL)
	}
	s.Advertiser = list.Advertiser

	e.mu.Lock()
	defer e.mu.Unlock()
	e.sightings = e.sightings.Add(s)
	e.behind = cluster.WhoIsBehind(e.sightings, list)
}

// forget empties the endpoint's log. The caller must hold o.mu.
func (o *Observer) forget(e *endpoint) {
	e.mu.Lock()
	e.sightings = nil
	e.mu.Unlock()
	o.sight(e, cluster.Sighting{})
}

// recordAnswer records an endpoint's responses in the round that began at the given time. The caller must hold o.mu.
func (o *Observer) recordAnswer(e *endpoint, a cluster.Answer, at time.Time) {
	s := cluster.Sighting{At: at, Member: a.Identity()}
	if reader := a.Read.From; reader != s.Member && reader.Cluster == s.Member.Cluster {
		s.Company = cluster.OnSameConnection
	}
	o.sight(e, s)
	f := a.StatusFailure
	if f != nil && f.Reason == cluster.ReasonWrongMember {
		o.forget(e) // Probes would measure the wrong member.
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	e.unidentified = s.Member.Member == 0
	e.blocked = f != nil && f.Unanswered()
	if a.Status != nil {
		e.learner, e.quotaMissing = a.Status.IsLearner, !a.Status.Quota.OK
	}
	e.search.record(a)
	if e.Advertised {
		o.searches[memberURL{e.expectedMember, e.URL}] = searchState{found: e.search.found, failure: e.search.failure}
	}
}

// forgetStoppedClusters forgets that a silent endpoint once led to another cluster than the main one, whose
// member list must be confirmed. The caller must hold r.mu and the observer's mu.
//
// A rival counts as stopped only if it refuses connections, since after a timeout it may still be running. Most
// of the configured endpoints must also lead to the main cluster. Otherwise, the stopped cluster might be the
// one that the user meant to monitor.
func (r *round) forgetStoppedClusters(v *cluster.Verdict) {
	configured := slices.DeleteFunc(slices.Clone(r.queries), func(q *query) bool { return q.endpoint.Advertised })
	inMainCluster := lists.Count(configured, func(q *query) bool { return q.answer.Identity().Cluster == v.MainCluster })

	for _, q := range configured {
		last, failure := q.endpoint.destination().Member.Cluster, q.answer.StatusFailure
		isSilentStranger := last != 0 && last != v.MainCluster && q.answer.Identity().Member == 0
		stopped := failure != nil && failure.Reason == cluster.ReasonRefused && 2*inMainCluster > len(configured)
		if isSilentStranger && (stopped || !slices.Contains(v.ClusterIDs, last)) {
			r.observer.forget(q.endpoint)
		}
	}
}

// memberEndpoints returns one endpoint for each member that has ever responded. Of several, it chooses the
// one where the member responded last, and the first one if all of them work.
func (o *Observer) memberEndpoints() []*endpoint {
	o.mu.Lock() // A round must not be seen half recorded.
	defer o.mu.Unlock()

	var chosen []*endpoint
	for _, e := range o.endpoints {
		behind := e.destination()
		if behind.Kind != cluster.OneMember {
			continue
		}

		switch i := slices.IndexFunc(chosen, func(other *endpoint) bool { return other.destination() == behind }); {
		case i < 0:
			chosen = append(chosen, e)
		case e.newestSighting().At.After(chosen[i].newestSighting().At):
			chosen[i] = e
		}
	}
	return chosen
}

// clusterEndpoints returns the endpoints for requests that any member can serve: those of the members, and then
// the load balancers. If there are neither, etcd may serve us without revealing who it is, so the connected
// endpoints are used while there is a quorum.
func (o *Observer) clusterEndpoints() []*endpoint {
	usable := o.memberEndpoints()

	o.mu.Lock()
	defer o.mu.Unlock()
	var anonymous []*endpoint
	for _, e := range o.endpoints {
		switch e.destination().Kind {
		case cluster.OneMember:
		case cluster.SeveralMembers:
			usable = append(usable, e)
		case cluster.UnknownDestination:
			if o.hasQuorum && !e.Advertised && e.Connected() {
				anonymous = append(anonymous, e)
			}
		}
	}

	if len(usable) == 0 {
		return anonymous
	}
	return usable
}

// configuredElsewhere reports whether a configured endpoint other than e leads to the member. The caller must
// hold o.mu.
func (o *Observer) configuredElsewhere(e *endpoint, id cluster.Identity) bool {
	return slices.ContainsFunc(o.endpoints, func(other *endpoint) bool {
		return other != e && !other.Advertised && other.destination().Member == id
	})
}

func idsOf(list []cluster.ListedMember) []cluster.ID {
	return lists.Map(list, func(m cluster.ListedMember) cluster.ID { return m.ID })
}
