package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var (
	memberStalls = counter("etcd_monitor_member_stalls_total",
		"Number of times the member stalled, doing no work for seconds at a time. "+
			"The cause label is disk, other (a paused process, the CPU or the network) or unknown. "+
			"Absent if both the probes and digest collectors are disabled.", "cluster", "member", "cause")
	memberLastStall = gauge("etcd_monitor_member_last_stall_duration_seconds",
		"Estimated length of the member's last stall. Absent until the first stall.", "cluster", "member")
)

func collectStalls(s *sink, view *fleet.View) {
	for m := range view.Verdict.EachMember {
		stalls, tracked := view.Stalls[m.ID]
		if !tracked {
			continue
		}

		for _, cause := range cluster.StallCauses {
			s.add(memberStalls, float64(stalls.Total[cause]), m.Label, string(cause))
		}
		if stalls.Last.Length > 0 {
			s.add(memberLastStall, stalls.Last.Length.Seconds(), m.Label)
		}
	}
}
