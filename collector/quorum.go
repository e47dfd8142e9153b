package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var (
	clusterUp = gauge("etcd_monitor_cluster_up",
		"Whether any etcd server in the cluster is responding, even if only with an error such as permission denied. "+
			"Present for every configured cluster, unless the scrape timeout is too short to query it or the exporter is stuck.", "cluster")
	hasQuorum = gauge("etcd_monitor_cluster_has_quorum",
		"Whether the cluster has a quorum, confirmed by a linearizable read. "+
			"Absent if unknown; etcd_monitor_cluster_quorum_unknown gives the reason.", "cluster")
	quorumUnknown = gauge("etcd_monitor_cluster_quorum_unknown",
		"1 while the quorum state is unknown; the reason label gives the cause.", "cluster", "reason")
	voters = gauge("etcd_monitor_cluster_voters",
		"Voting members in the member list, including those that have never started.", "cluster")
	votersUp = gauge("etcd_monitor_cluster_voters_up",
		"Voting members that are responding.", "cluster")
	votersConfirmed = gauge("etcd_monitor_cluster_voters_confirmed",
		"Voting members through which a linearizable read succeeds. Absent if the quorum state is unknown.", "cluster")
	quorumSize = gauge("etcd_monitor_cluster_quorum_size",
		"Number of voting members needed for a quorum.", "cluster")
	failureTolerance = gauge("etcd_monitor_cluster_failure_tolerance",
		"How many more voting members can fail before the quorum is lost: confirmed voting members minus the quorum size. "+
			"Negative if the quorum is lost. Absent if the quorum state is unknown, "+
			"and until every voting member has been reached at least once.", "cluster")
	learners = gauge("etcd_monitor_cluster_learners",
		"Learners in the member list. They do not vote.", "cluster")
	unstartedMembers = gauge("etcd_monitor_cluster_unstarted",
		"Members that were added but have never started. Voting members among them still increase the quorum size.", "cluster")
	membershipStale = gauge("etcd_monitor_cluster_membership_stale",
		"Whether the member list may be outdated, because no quorum has confirmed it.", "cluster")
	clusterIDs = gauge("etcd_monitor_cluster_ids",
		"Number of distinct cluster IDs among this cluster's endpoints. "+
			"More than one means a split brain, or wrong endpoints in the configuration.", "cluster")
	splitBrain = gauge("etcd_monitor_cluster_split_brain",
		"Whether the cluster has split. The reason is cluster_id if its endpoints belong to different clusters, "+
			"or leaders if linearizable reads confirmed more than one leader, twice in a row.", "cluster", "reason")
	membersTruncated = gauge("etcd_monitor_cluster_members_truncated",
		"Whether the member list is so long that some members have no series.", "cluster")
)

var quorumFamilies = []*family{
	clusterUp, hasQuorum, quorumUnknown, voters, votersUp, votersConfirmed, quorumSize,
	failureTolerance, learners, unstartedMembers, membershipStale, clusterIDs, splitBrain, membersTruncated, clusterIdentity,
	availabilitySeconds, availabilityLast,
}

func collectQuorum(s *sink, view *fleet.View) {
	v := &view.Verdict
	wasQueried := v.QuorumUnknown != cluster.UnknownDeadlineTooShort && v.QuorumUnknown != cluster.UnknownStuck
	if v.Up || wasQueried {
		s.add(clusterUp, boolToFloat(v.Up))
	}
	addOptionalBool(s, hasQuorum, v.HasQuorum)
	if !v.HasQuorum.OK && v.QuorumUnknown != "" {
		s.add(quorumUnknown, 1, string(v.QuorumUnknown))
	}
	collectIdentity(s, view)
	collectAvailability(s, view)

	addOptionalNumber(s, voters, v.Voters)
	addOptionalNumber(s, votersUp, v.VotersUp)
	addOptionalNumber(s, votersConfirmed, v.VotersConfirmed)
	addOptionalNumber(s, quorumSize, v.QuorumSize)
	addOptionalNumber(s, failureTolerance, v.FailureTolerance)
	addOptionalNumber(s, learners, v.Learners)
	addOptionalNumber(s, unstartedMembers, v.Unstarted)
	addOptionalBool(s, membershipStale, v.MembershipStale)

	if len(v.ClusterIDs) > 0 {
		s.add(clusterIDs, float64(len(v.ClusterIDs)))
	}
	addOptionalBool(s, splitBrain, v.SplitBrain.ClusterID, "cluster_id")
	addOptionalBool(s, splitBrain, v.SplitBrain.Leaders, "leaders")
	if v.Voters.OK {
		s.add(membersTruncated, boolToFloat(v.Truncated))
	}
}
