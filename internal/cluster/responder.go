package cluster

import "slices"

// Responder is the member that has responded at an endpoint.
type Responder struct {
	Endpoint string // untrusted input
	Identity Identity
	// Leader is the leader that the member reported, or 0 if no linearizable read confirmed it.
	Leader ID
	// Name and LeaderName are untrusted input from the member's own list. They are empty if it returned none.
	Name, LeaderName string
	// InPlaceOf is the member that we expected at this endpoint, according to the main cluster's member list.
	// It is set only if a member of a different cluster responded instead.
	InPlaceOf ID
}

// Responders lists the member that responded at each endpoint. The list is empty unless the endpoints belong
// to several clusters.
func (v *Verdict) Responders() []Responder { return v.responders }

func (v *Verdict) recordResponders(o Observation) {
	if len(v.ClusterIDs) < 2 {
		return
	}

	for _, a := range o.Answers {
		r := Responder{Endpoint: a.Endpoint, Identity: a.Identity(), Name: nameAt(o, a, a.Identity().Member)}
		if claim, confirmed := a.Claim(); confirmed {
			r.Leader, r.LeaderName = claim.Leader, nameAt(o, a, claim.Leader)
		}

		expected := slices.IndexFunc(v.List, func(m ListedMember) bool { return m.Advertises(a.Endpoint) })
		if expected >= 0 && r.Identity.Cluster != v.MainCluster {
			r.InPlaceOf = v.List[expected].ID
		}

		if r.Identity.Cluster != 0 && !slices.Contains(v.responders, r) {
			v.responders = append(v.responders, r)
		}
	}
}

// ProxiedMembers lists the members that returned their Status through a load balancer or a proxy. Such a Status
// is not in Verdict.Members, because it may come from another member in the next round.
func (v *Verdict) ProxiedMembers() []Member { return v.proxied }

func (v *Verdict) recordProxied(o Observation, list chosenList) {
	for _, a := range o.Answers {
		if v.hasMainClusterStatus(a) && a.unattributable(list) {
			id := a.Status.MemberID
			v.proxied = append(v.proxied, Member{ID: id, Label: v.LabelOf(id), Listed: true, Started: true, Status: a.Status})
		}
	}
}
