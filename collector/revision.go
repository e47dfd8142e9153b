package collector

import "github.com/etcd-monitor/etcd-monitor/internal/fleet"

var (
	revisionHighWaterMark = gauge("etcd_monitor_cluster_revision_mark",
		"Highest revision that the cluster has returned. It decreases only if data was lost. Absent if no revision could be read.",
		"cluster", "cluster_id")
	revisionWentBack = gauge("etcd_monitor_cluster_revision_went_back",
		"Whether the cluster's revision went backwards within the last hour, for example after a restore or total data loss. "+
			"Absent if unknown.", "cluster")
	dataDiffers = gauge("etcd_monitor_member_data_differs",
		"Whether the member's revision was inconsistent with the other members' revisions within the last hour. "+
			"Absent if it could not be compared, for example on a learner.", "cluster", "member")
)

func collectRevisionChecks(s *sink, view *fleet.View) {
	mark := &view.Mark
	if len(mark.Read) > 0 {
		s.add(revisionHighWaterMark, float64(mark.Revision), mark.Cluster.String())
	}

	addOptionalBool(s, revisionWentBack, mark.WentBack())
	for m := range view.Verdict.EachMember {
		addOptionalBool(s, dataDiffers, mark.Differs(m.ID), m.Label)
	}
}
