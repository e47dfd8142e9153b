package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var (
	hasLeader = gauge("etcd_monitor_cluster_has_leader",
		"Whether the cluster has a leader, confirmed by a linearizable read. For what members report themselves, see etcd_monitor_member_has_leader.", "cluster")
	leaderClaims = gauge("etcd_monitor_cluster_leader_claims",
		"Number of members that claim to be the leader. "+
			"After an election, the value is 2 until the old leader notices, which takes about half a second, or longer if its disk hangs. "+
			"This is not a split brain.", "cluster")
	leaderChanges = counter("etcd_monitor_cluster_leader_changes_total",
		"Observed changes of the confirmed leader or its term. Several elections between two observations count as one change.", "cluster")
	leaderSince = gauge("etcd_monitor_cluster_leader_since_timestamp_seconds",
		"When the current leader was first observed, as Unix time. Absent until the first observed change.", "cluster")
	clusterTerm = gauge("etcd_monitor_cluster_raft_term",
		"Raft term of the confirmed leader.", "cluster")
)

var leaderFamilies = []*family{hasLeader, leaderClaims, leaderChanges, leaderSince, clusterTerm}

func collectLeader(s *sink, view *fleet.View) {
	v := &view.Verdict
	addOptionalBool(s, hasLeader, v.HasLeader)
	addOptionalNumber(s, leaderClaims, v.LeaderClaims)
	s.add(leaderChanges, float64(view.Track.LeaderChanges))
	addOptionalNumber(s, leaderSince, cluster.Map(view.Track.LeaderSince, unixSeconds))
	addOptionalNumber(s, clusterTerm, v.Term)
}
