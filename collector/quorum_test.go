package collector

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// A stuck exporter shows the reason for which EtcdMonitorScrapeErrors pages, and blames nothing on etcd.
func TestStuckExporterReportsQuorumUnknown(t *testing.T) {
	labels := labelsOf(t, nil, fleet.View{Verdict: cluster.Verdict{Cluster: "prod", QuorumUnknown: cluster.UnknownStuck}})

	if reasons := labels[quorumUnknown.name+" reason"]; !slices.Equal(reasons, []string{"stuck"}) {
		t.Errorf("the reasons are %q", reasons)
	}
	for _, f := range slices.Concat(quorumFamilies, []*family{snapshotAge, scrapeDuration}) {
		if f != quorumUnknown && f != clusterIdentity && labels[f.name+" cluster"] != nil {
			t.Errorf("%s is present", f.name)
		}
	}
}
