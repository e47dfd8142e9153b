package collector

import "github.com/etcd-monitor/etcd-monitor/internal/run/fleet"

// The label is not called id, because a cluster or a site may already have a label of that name.
var finding = gauge("etcd_monitor_cluster_finding",
	"1 while a check finds something. The label code is its ID, and member is empty if it is not about one member. The page and the API have the text and the steps.",
	"cluster", "code", "member", "severity")

func collectFindings(s *sink, view *fleet.View) {
	added := map[[3]string]bool{} // Several certificates may expire, and a release may have several bugs.
	for i := range view.Health.Findings {
		f := &view.Health.Findings[i]
		labels := [3]string{string(f.ID), f.Member, string(f.Severity)}
		if f.Ended.IsZero() && !added[labels] {
			added[labels] = true
			s.add(finding, 1, labels[:]...)
		}
	}
}
