package collector

import "github.com/etcd-monitor/etcd-monitor/internal/fleet"

var keyCountDrop = gauge("etcd_monitor_cluster_keys_fell",
	"Number of keys lost in the latest sharp drop in the key count. Reported for 15 minutes after the drop; otherwise 0. "+
		"Absent if the members' own metrics are not read.", "cluster")

func collectKeyCountDrop(s *sink, view *fleet.View) {
	if lost, known := view.KeysLost.Get(); known {
		s.add(keyCountDrop, float64(lost))
	}
}
