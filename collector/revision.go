package collector

import "github.com/etcd-monitor/etcd-monitor/internal/fleet"

var (
	revisionMark = gauge("etcd_monitor_cluster_revision_mark",
		"Highest revision that the cluster has returned. It falls only if data was lost. Absent if no revision could be read.", "cluster", "cluster_id")
	revisionWentBack = gauge("etcd_monitor_cluster_revision_went_back",
		"Whether the cluster's revision fell within the last hour, as after a restore or a loss of all data. Absent if that is unknown.", "cluster")
	dataDiffers = gauge("etcd_monitor_member_data_differs",
		"Whether the member's revision contradicted that of the others within the last hour. Absent if it could not be compared, as for a learner.", "cluster", "member")
)

func collectRevisionMark(s *sink, view *fleet.View) {
	mark := &view.Mark
	if len(mark.Read) > 0 {
		s.add(revisionMark, float64(mark.Revision), mark.Cluster.String())
	}

	flag(s, revisionWentBack, mark.WentBack())
	for i := range view.Verdict.Members {
		m := &view.Verdict.Members[i]
		flag(s, dataDiffers, mark.Differs(m.ID), m.Label)
	}
}
