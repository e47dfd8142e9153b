package collector

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

func TestCompactRevisionFromHashIsZeroBeforeTheFirstCompaction(t *testing.T) {
	s := newSink()
	collectCompactRevisions(s, &fleet.View{Hash: &fleet.HashReport{Hashes: []cluster.Hash{{Label: "m1", CompactRevision: -1}}}})
	if got := s.families[compactRevision].Metric[0].GetGauge().GetValue(); got != 0 {
		t.Errorf("the compact revision is %v", got)
	}
}
