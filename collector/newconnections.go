package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var (
	memberAcceptsConnections = gauge("etcd_monitor_member_accepts_connections",
		"Whether etcd-monitor can open a new connection to the member, with its TLS settings and without logging in. Checked every minute. "+
			"0 means that two attempts failed while an existing connection still worked. "+
			"Absent if the member is down or the result is unknown.",
		"cluster", "member")
	memberConnectionError = gauge("etcd_monitor_member_connection_error",
		"1 while etcd_monitor_member_accepts_connections is 0; the reason label gives the cause.",
		"cluster", "member", "reason")
	clusterAcceptsConnections = gauge("etcd_monitor_cluster_accepts_connections",
		"Whether any voting member accepts new connections from etcd-monitor. "+
			"0 means that at least one is refusing them and all the others are either refusing them or down. Absent if unknown.",
		"cluster")
)

func collectNewConnections(s *sink, view *fleet.View) {
	v := &view.Verdict
	addOptionalBool(s, clusterAcceptsConnections, cluster.AcceptsConnections(v, view.NewConnections))

	for m := range v.EachMember {
		failed, known := view.NewConnections[m.ID]
		if known {
			s.add(memberAcceptsConnections, boolToFloat(failed == nil), m.Label)
		}
		if failed != nil {
			s.add(memberConnectionError, 1, m.Label, string(failed.Failure.Reason))
		}
	}
}
