package collector

import "github.com/etcd-monitor/etcd-monitor/internal/fleet"

var threshold = gauge("etcd_monitor_threshold",
	"A limit that the alerting rules use, in base units.", "cluster", "name")

var thresholdFamilies = []*family{threshold}

func collectThresholds(s *sink, view *fleet.View) {
	for _, t := range view.Thresholds {
		s.add(threshold, t.Value, t.Name)
	}
}
