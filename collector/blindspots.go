package collector

import "github.com/etcd-monitor/etcd-monitor/internal/fleet"

var blindSpot = gauge("etcd_monitor_cluster_blind_spot",
	"1 while something cannot be checked. The log, the page and the API have the error. The label member is empty if it is not about one known member.",
	"cluster", "subject", "member", "reason")

func collectBlindSpots(s *sink, view *fleet.View) {
	added := map[[3]string]bool{} // several places may fail for the same reason
	for _, b := range view.BlindSpots {
		labels := [3]string{string(b.Subject), b.Member, string(b.Reason)}
		if !added[labels] {
			added[labels] = true
			s.add(blindSpot, 1, labels[:]...)
		}
	}
}
