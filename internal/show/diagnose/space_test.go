package diagnose

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/run/fleet"
)

// A defragmentation alone frees nothing on members that have missed the compaction of another.
func TestMissedCompactionIsRepeated(t *testing.T) {
	for _, diverged := range []bool{true, false} {
		view := working(3, "3.7.3")
		view.Endpoints, view.Quotas = map[cluster.ID]string{}, map[cluster.ID]cluster.Quota{}
		for i := range view.Verdict.Members {
			m := &view.Verdict.Members[i]
			size, compacted := int64(99<<20), 0.0
			if i == 0 {
				size, compacted = 1<<20, 63
			}
			m.Listed, m.Confirmed = true, cluster.Known(true)
			m.Status.DBSize, m.Status.DBInUse, m.Status.Revision = cluster.Known(size), cluster.Known(size), cluster.Known[int64](63)
			view.Endpoints[m.ID], view.Quotas[m.ID] = "http://"+m.Label, cluster.Quota{Bytes: 100 << 20}
			if !diverged {
				digest := cluster.Digest{Values: []cluster.DigestValue{{Name: cluster.DigestCompactRevision, Value: compacted}}}
				view.Digests = append(view.Digests, fleet.Digest{Digest: digest})
			}
		}
		if diverged {
			view.Health.Reasons = []cluster.HealthReason{{Code: "member_data_differs", Member: "m0"}}
		}

		got := fmt.Sprint(freeSpace(Input{View: view, Ctl: "ctl"}, cluster.HealthReason{}))
		if !strings.Contains(got, "ctl compaction --keep-revisions=0") {
			t.Errorf("with different revisions %t: %s", diverged, got)
		}
	}
}
