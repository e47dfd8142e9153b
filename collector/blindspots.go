package collector

import "github.com/etcd-monitor/etcd-monitor/internal/fleet"

var blindSpot = gauge("etcd_monitor_cluster_blind_spot",
	"1 while something cannot be checked. The error is shown in the log, on the status page and in the API. "+
		"The member label is empty unless the blind spot concerns a single known member.",
	"cluster", "subject", "member", "reason")

func collectBlindSpots(s *sink, view *fleet.View) {
	// Several blind spots may have identical labels. The sink drops the duplicates.
	for _, b := range view.BlindSpots {
		s.add(blindSpot, 1, string(b.Subject), b.Member, string(b.Reason))
	}
}
