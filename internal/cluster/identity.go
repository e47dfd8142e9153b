package cluster

import (
	"cmp"
	"slices"
)

// identifyAnswers returns the answers sorted by endpoint, with missing identities filled in. If
// neither Status nor the read identified the member (etcd may deny both), the identity comes from
// that endpoint's MemberList response.
func identifyAnswers(o Observation) []Answer {
	answers := slices.Clone(o.Answers)
	slices.SortStableFunc(answers, func(a, b Answer) int { return cmp.Compare(a.Endpoint, b.Endpoint) })
	for i, a := range answers {
		for _, l := range o.Lists {
			if a.Wanted != 0 && a.Wanted != l.From && !a.Answered() {
				continue // The list came over the connection of a configured endpoint with the same URL.
			}
			if l.From != 0 && l.Endpoint == answers[i].Endpoint && answers[i].Identity().Member == 0 {
				answers[i].Read.From = Identity{l.Cluster, l.From}
			}
		}
	}
	return answers
}

// mainCluster picks the cluster that most configured endpoints belong to, preferring the lowest ID
// on a tie. It also returns the IDs of all responding clusters. An endpoint that is not responding
// counts towards the cluster that last responded there. Discovered endpoints do not count, because
// they would always favour the cluster whose member list they came from.
//
// If a cluster stops responding entirely and another one responds, the new one becomes the main cluster,
// because a snapshot restore can change the cluster ID. This rule does not apply if the two clusters have
// previously responded at the same time (conflictingIDs), or one misconfigured endpoint could hide an outage
// of the real cluster. As a side effect, if a single member is restored while the old members are still
// running, we report a split brain until a second member joins it.
func mainCluster(answers []Answer, conflictingIDs []ID) (main ID, ids []ID) {
	votes, previousIDs := map[ID]int{}, []ID{}
	for _, a := range answers {
		id := a.Identity().Cluster
		switch {
		case id != 0:
			ids = append(ids, id)
		case a.Last.Cluster != 0:
			id = a.Last.Cluster
			previousIDs = append(previousIDs, id)
		}
		if a.Configured {
			votes[id]++
		}
	}

	if slices.ContainsFunc(ids, func(id ID) bool { return slices.Contains(conflictingIDs, id) }) {
		for _, id := range previousIDs {
			if slices.Contains(conflictingIDs, id) && votes[id] > 0 && !superseded(answers, id, votes) {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)

	candidates := ids
	if len(ids) == 0 {
		slices.Sort(previousIDs)
		candidates = previousIDs
	}
	for _, id := range candidates {
		if main == 0 || votes[id] > votes[main] {
			main = id
		}
	}
	return main, ids
}

// superseded reports whether oldCluster, which is not responding, has been replaced. The
// replacement must have taken over one of its endpoints and must now have more endpoints than
// oldCluster, so a single misconfigured endpoint is not enough. This happens at the end of a
// snapshot restore that started while old members were still running.
func superseded(answers []Answer, oldCluster ID, votes map[ID]int) bool {
	return slices.ContainsFunc(answers, func(a Answer) bool {
		now, before := a.Identity().Cluster, a.Last.Cluster
		if now == before {
			before = a.Former
		}
		return a.Configured && now != 0 && now != oldCluster && before == oldCluster && votes[now] > votes[oldCluster]
	})
}
