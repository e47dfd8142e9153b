package cluster

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// EndpointsToRecheck returns the endpoints that need a second pass before a split brain can be
// reported, or nil if nothing is suspicious. Endpoints are suspicious if they confirmed different
// leaders or terms, or if they report the same member ID but different revisions or names. The second
// pass must not begin until the first has finished.
//
// One pass is not enough. If an election happens between two reads, even a healthy cluster reports
// two different leaders or terms.
func EndpointsToRecheck(o Observation) []string {
	main, _ := mainCluster(o.Answers, o.Rivals)
	claims := map[Claim]bool{}
	revisions := map[Identity]map[int64]bool{}
	var claimEndpoints, cloneEndpoints []string
	for _, a := range o.Answers {
		if a.Identity().Cluster != main || main == 0 {
			continue
		}
		if c, ok := a.Claim(); ok {
			claims[c] = true
			claimEndpoints = append(claimEndpoints, a.Endpoint)
		}
		if revision, known := a.Read.Revision.Get(); known && a.Read.Outcome == ReadServed {
			id := a.Identity()
			if revisions[id] == nil {
				revisions[id] = map[int64]bool{}
			}
			revisions[id][revision] = true
		}
	}

	if len(claims) > 1 {
		return claimEndpoints
	}
	for _, a := range o.Answers {
		hasOtherName := func(b Answer) bool { return namedDifferently(o, a, b) }
		if len(revisions[a.Identity()]) > 1 || slices.ContainsFunc(o.Answers, hasOtherName) {
			cloneEndpoints = append(cloneEndpoints, a.Endpoint)
		}
	}
	return cloneEndpoints
}

// splitBrain checks for two kinds of split brain. In the first, the endpoints report different
// cluster IDs. In the second, they share a cluster ID but serve reads under different leaders or
// from forked data, which raft rules out within one cluster.
//
// Comparing terms would not work. A deposed leader may still report the current term, and two
// halves created with --force-new-cluster have different terms.
func splitBrain(o Observation, main ID, ids []ID) SplitBrain {
	if len(ids) == 0 {
		return SplitBrain{}
	}
	return SplitBrain{
		ClusterID: Known(len(ids) > 1),
		Leaders:   Known(twoLeaderships(o, main) || historyForked(o, main)),
	}
}

// twoLeaderships reports whether both passes confirmed that the cluster has more than one leader. The leaders
// either have different member IDs, or share an ID but claim to lead in different terms or under different names.
// Followers' terms are ignored, because a follower that caught up from a snapshot reports an old term until the
// next write.
func twoLeaderships(o Observation, main ID) bool {
	leaders, selfClaims, names := map[ID]bool{}, map[Claim]bool{}, map[string]bool{}
	for _, a := range o.Answers {
		if c, ok := stableClaim(o, a); ok && a.Identity().Cluster == main {
			leaders[c.Leader] = true
			if a.Identity().Member == c.Leader {
				selfClaims[c], names[nameAt(o, a, c.Leader)] = true, true
			}
		}
	}

	delete(names, "")
	return len(leaders) > 1 || len(selfClaims) > 1 || len(names) > 1
}

// stableClaim returns the endpoint's leader and term, and whether linearizable reads confirmed the
// same values in both passes.
func stableClaim(o Observation, first Answer) (Claim, bool) {
	second := recheckOf(o, first.Endpoint)
	before, claimedBefore := first.Claim()
	after, claimedAfter := second.Claim()
	return before, claimedBefore && claimedAfter && before == after && second.Identity() == first.Identity()
}

// recheckOf returns the endpoint's answer in the second pass, which is empty if it was not asked again.
func recheckOf(o Observation, endpoint string) Answer {
	return lists.First(o.Second, func(a Answer) bool { return a.Endpoint == endpoint })
}

// historyForked reports whether a linearizable read in the second pass returned an older revision than a read
// in the first pass. That is impossible unless the data has forked. Members that were started from copies of
// one data directory can share a cluster ID, member ID and term, and then only this check can tell them
// apart.
func historyForked(o Observation, main ID) bool {
	if len(o.Second) == 0 {
		return false
	}
	for i := range o.Answers {
		for j := range o.Answers {
			if o.Answers[i].Identity().Cluster == main && servedOlderRevision(o, o.Answers[i], o.Answers[j]) {
				return true
			}
		}
	}
	return false
}

// servedOlderRevision reports whether b's revision in the second pass is older than a's revision in the first
// pass.
func servedOlderRevision(o Observation, a, b Answer) bool {
	if a.Endpoint == b.Endpoint || a.Identity().Cluster != b.Identity().Cluster {
		return false
	}
	second := recheckOf(o, b.Endpoint)
	if second.Identity() != b.Identity() || a.Read.Outcome != ReadServed || second.Read.Outcome != ReadServed {
		return false
	}

	earlier, earlierKnown := a.Read.Revision.Get()
	later, laterKnown := second.Read.Revision.Get()
	return earlierKnown && laterKnown && later < earlier
}

// cloneIndexes returns a clone index for each answer. Answers with the same identity but different
// histories get different indexes, which happens if a data directory was copied and both copies are
// running. All other answers get 0.
func cloneIndexes(o Observation) []int {
	clone := make([]int, len(o.Answers))
	clashes := func(i int) bool {
		a := o.Answers[i]
		for j, b := range o.Answers[:i] {
			if clone[j] == clone[i] && b.Identity() == a.Identity() && areDistinctMembers(o, a, b) {
				return true
			}
		}
		return false
	}
	for i := range clone {
		for len(o.Second) > 0 && clashes(i) {
			clone[i]++
		}
	}
	return clone
}

// areDistinctMembers reports whether two answers with the same identity come from two members.
func areDistinctMembers(o Observation, a, b Answer) bool {
	claimA, hasClaimA := stableClaim(o, a)
	claimB, hasClaimB := stableClaim(o, b)
	if hasClaimA && hasClaimB && (claimA != claimB || namedDifferently(o, a, b)) {
		return true
	}
	return servedOlderRevision(o, a, b) || servedOlderRevision(o, b, a)
}
