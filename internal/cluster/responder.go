package cluster

import "slices"

// Responder is the member that has answered at an endpoint.
type Responder struct {
	Endpoint string // remote input
	Identity Identity
	Leader   ID // confirmed by a read; 0 if it is unknown
	// InPlaceOf is the member of the main cluster that was expected there, if one of another cluster has answered.
	InPlaceOf ID
}

// Responders returns who has answered where, by endpoint. It is empty unless there are several clusters.
// It is not a method, because those of a Verdict are part of the public API.
func Responders(v *Verdict) []Responder { return v.responders }

func (v *Verdict) recordResponders(answers []Answer) {
	if len(v.ClusterIDs) < 2 {
		return
	}

	for _, a := range answers {
		r := Responder{Endpoint: a.Endpoint, Identity: a.Identity()}
		if claim, confirmed := a.Claim(); confirmed {
			r.Leader = claim.Leader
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
