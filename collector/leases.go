package collector

import "github.com/etcd-monitor/etcd-monitor/internal/fleet"

var leases = gauge("etcd_monitor_cluster_leases",
	"Number of leases. They are listed at the start and after a member's restart, at most hourly, and followed through the members' counters. "+
		"Absent if etcd refuses to list them, if no member's own metrics are read, "+
		"or until the next listing if all that are read have loaded a raft snapshot.", "cluster")

func collectLeases(s *sink, view *fleet.View) {
	if count, known := view.Leases.Get(); known {
		s.add(leases, count)
	}
}
