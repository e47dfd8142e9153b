package cluster

import (
	"slices"
	"testing"
)

// Each row pairs a naive formula with a real etcd observation that the formula gets wrong and Judge
// gets right.
func TestJudgeAvoidsErrorsOfNaiveHealthFormulas(t *testing.T) {
	for _, tt := range naive {
		t.Run(tt.formula+"/"+tt.seen, func(t *testing.T) {
			v := Judge(tt.round.Observation)
			checkInvariants(t, tt.round.Observation, v)
			if got := tt.truth(v); got != (Opt[bool]{V: !tt.says, OK: true}) && (!tt.unknown || got != Opt[bool]{}) {
				t.Errorf("the verdict is %v, although %t is wrong", got, tt.says)
			}
			if got := tt.naive(tt.round.Observation); got != tt.says {
				t.Errorf("the formula returns %t, so this is not a counterexample", got)
			}
		})
	}
}

type naiveRow struct {
	formula string
	naive   func(Observation) bool
	truth   func(Verdict) Opt[bool]
	seen    string
	round   round
	says    bool // the wrong result of the formula
	unknown bool // the right result is unknown
}

var naive = []naiveRow{
	{
		"leaders > 1 is a split brain", leadersOver1, splitAtAll,
		"the leader is isolated and has not noticed yet", isolatedLeader, true, false,
	},
	{
		"leaders > 1 is a split brain", leadersOver1, splitAtAll,
		"a frozen leader is thawed", three.round(up(m1).leads(2).hangs(), up(m2).leads(3), up(m3).follows(m2, 3)), true, false,
	},
	{
		"leaders > 1 is a split brain", leadersOver1, splitAtAll,
		"two clusters, one without a leader", started(m1, m2).round(
			up(m1).leads(2), up(m2).follows(m1, 2), up(m4).in(c2).leaderless(2)), false, false,
	},
	{
		"leaders > 1 is a split brain", leadersOver1, splitAtAll,
		"a clone has the ID of the original", cloned.repeated(), false, false,
	},
	{
		"two leaders in one term are a split brain", leadersInOneTerm, splitAtAll,
		"the new leader has not applied an entry of its term", three.round(
			up(m1).leads(2).hangs(), up(m2).leads(2), up(m3).follows(m2, 2)), true, false,
	},
	{
		"two leaders in one term are a split brain", leadersInOneTerm, splitAtAll,
		"force-new-cluster", forced.repeated(), false, false,
	},
	{
		"two leaderships are a split brain", moreThanOneLeadership, splitAtAll,
		"a member caught up from a raft snapshot", three.round(
			up(m1).leads(5), up(m2).follows(m1, 5), up(m3).follows(m1, 2)).repeated(), true, false,
	},
	{
		"two leaders in one term are a split brain", leadersInOneTerm, splitAtAll,
		"a clone", cloned.repeated(), false, false,
	},
	{
		"distinct cluster IDs are the split brain", clusterIDs, splitAtAll,
		"force-new-cluster", forced.repeated(), false, false,
	},

	{
		"healthy < quorum is a partition", healthyUnderQuorum, partitioned,
		"two of three are killed", three.round(up(m1).leaderless(2), killed(m2), killed(m3)), true, false,
	},
	{
		"healthy < quorum is a partition", healthyUnderQuorum, partitioned,
		"we are in the minority", three.round(up(m1).leaderless(2), frozen(m2), frozen(m3)), true, false,
	},
	{
		"healthy < quorum is a partition", healthyUnderQuorum, partitioned,
		"our certificate is rejected", noList.round(
			down(m1, ReasonTLSClientCertRejected), down(m2, ReasonTLSClientCertRejected), down(m3, ReasonTLSClientCertRejected)), true, true,
	},
	{
		"healthy < quorum is a partition", healthyUnderQuorum, partitioned,
		"a follower is isolated, and reachable", three.round(up(m1).leads(2), up(m2).leaderless(2), up(m3).follows(m1, 2)), false, false,
	},
	{
		"healthy < quorum is a partition", healthyUnderQuorum, partitioned,
		"all three apart, and reachable", allApart, false, false,
	},

	{
		"a quorum is a majority of endpoints", majorityOfEndpoints, quorate,
		"all three apart, and reachable", allApart, true, false,
	},
	{
		"a quorum is a majority of endpoints", majorityOfEndpoints, quorate,
		"one of three behind a load balancer", three.round(up(m1).leaderless(2).on(lb).neverSeen()), true, true,
	},
	{
		"a quorum is a majority of endpoints", majorityOfEndpoints, quorate,
		"the survivor at three addresses", three.round(up(m1).leaderless(2), up(m1).leaderless(2).on("http://10.0.0.1:2379"),
			up(m1).leaderless(2).on("http://localhost:2379"), killed(m2), killed(m3)), true, false,
	},
	{
		"a quorum is a majority of endpoints", majorityOfEndpoints, quorate,
		"an unstarted voter, and one of three killed", three.unstarted(m4).round(
			up(m1).leaderless(2), up(m2).leaderless(2), killed(m3)), true, false,
	},
	{
		"a quorum is a majority of endpoints", majorityOfEndpoints, quorate,
		"a learner among them", started(m1, m2).learners(m3).round(
			up(m1).leaderless(2), killed(m2), learner(m3).follows(m2, 2)), true, false,
	},
	{
		"a quorum is a majority of endpoints", majorityOfEndpoints, quorate,
		"two of three are unreachable from here only", three.round(up(m1).leads(2), frozen(m2), frozen(m3)), false, false,
	},

	{
		"a quorum is any member that answers", anyAnswers, quorate,
		"two of three are killed", three.round(up(m1).leads(2).hangs(), killed(m2), killed(m3)), true, false,
	},
	{
		"a leader is one that any member names", anyNamesLeader, hasLeader,
		"two of three were just killed", three.round(up(m1).leads(2).hangs(), killed(m2), killed(m3)), true, false,
	},
	{
		"a leader is one that any member names", anyNamesLeader, hasLeader,
		"a learner still names the dead leader", three.learners(m4).round(
			up(m1).leaderless(2), killed(m2), killed(m3), learner(m4).follows(m2, 2)), true, false,
	},
	{
		"tolerance is voters up - quorum", upBeyondQuorum, tolerant,
		"a follower is isolated, and reachable", three.round(up(m1).leads(2), up(m2).leaderless(2), up(m3).follows(m1, 2)), true, false,
	},
}

var (
	isolatedLeader = three.round(up(m1).leads(2).hangs(), up(m2).leads(3), up(m3).follows(m2, 3))
	allApart       = three.round(up(m1).leaderless(2), up(m2).leaderless(2), up(m3).leaderless(2))
)

// The correct results, from the verdict.

func splitAtAll(v Verdict) Opt[bool] {
	return Known(v.SplitBrain.ClusterID.V || v.SplitBrain.Leaders.V)
}

func partitioned(v Verdict) Opt[bool] {
	is := Opt[bool]{}
	for _, m := range v.Members {
		if m.Partition.OK {
			is = Known(is.V || m.Partition.V)
		}
	}
	return is
}

func quorate(v Verdict) Opt[bool]   { return v.HasQuorum }
func hasLeader(v Verdict) Opt[bool] { return v.HasLeader }
func tolerant(v Verdict) Opt[bool]  { return Known(v.FailureTolerance.V > 0) }

// The naive formulas.

func leaders(o Observation) map[Claim]bool {
	found := map[Claim]bool{}
	for _, a := range o.Answers {
		if st := a.Status; st != nil && st.Leader == st.MemberID {
			found[Claim{st.Leader, st.Term}] = true
		}
	}
	return found
}

func leadersOver1(o Observation) bool {
	ids := map[ID]bool{}
	for c := range leaders(o) {
		ids[c.Leader] = true
	}
	return len(ids) > 1
}

func moreThanOneLeadership(o Observation) bool {
	named := map[Claim]bool{}
	for _, a := range o.Answers {
		if c, ok := a.Claim(); ok {
			named[c] = true
		}
	}
	return len(named) > 1
}

func leadersInOneTerm(o Observation) bool {
	terms := map[uint64]int{}
	for c := range leaders(o) {
		terms[c.Term]++
	}
	for _, n := range terms {
		if n > 1 {
			return true
		}
	}
	return false
}

func clusterIDs(o Observation) bool {
	_, ids := mainCluster(o.Answers, o.Rivals)
	return len(ids) > 1
}

func healthy(o Observation) int {
	n := 0
	for _, a := range o.Answers {
		if a.Status != nil {
			n++
		}
	}
	return n
}

func majorityOfEndpoints(o Observation) bool { return healthy(o) >= QuorumSize(len(o.Answers)) }
func healthyUnderQuorum(o Observation) bool  { return !majorityOfEndpoints(o) }
func upBeyondQuorum(o Observation) bool      { return healthy(o) > QuorumSize(len(o.Answers)) }
func anyAnswers(o Observation) bool          { return healthy(o) > 0 }

func anyNamesLeader(o Observation) bool {
	return slices.ContainsFunc(o.Answers, func(a Answer) bool { return a.Status != nil && a.Status.Leader != 0 })
}
