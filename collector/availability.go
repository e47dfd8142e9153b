package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var (
	availabilitySeconds = counter("etcd_monitor_cluster_availability_seconds_total",
		"Time that this exporter has monitored the cluster, by status: available; unavailable because of election, no_quorum, "+
			"unreachable (from here), nospace or corrupt; or unobserved.", "cluster", "status")
	availabilityLast = gauge("etcd_monitor_cluster_availability_last_timestamp_seconds",
		"When the cluster last had this status, as Unix time. Absent if it never had it.", "cluster", "status")
)

func collectAvailability(s *sink, view *fleet.View) {
	if view.Availability == (cluster.Totals{}) { // no round has finished
		return
	}

	for i, total := range view.Availability {
		status := string(cluster.Availabilities[i])
		s.add(availabilitySeconds, total.Length.Seconds(), status)
		if !total.Last.IsZero() {
			s.add(availabilityLast, unixSeconds(total.Last), status)
		}
	}
}
