package ops

import (
	"math"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestCheckSnapshotSpace(t *testing.T) {
	quota := func(id cluster.ID, bytes float64) change {
		return func(f *Facts) { f.Quotas[id] = cluster.Quota{Bytes: bytes} }
	}
	for want, f := range map[string]Facts{
		"":                          healthy(3),
		"the 220.0 MiB quota on m2": healthy(3, quota(2, 220<<20)),
		"on m3, and that member's quota is unknown (default: 2.0 GiB): set db_quota_bytes": healthy(3, func(f *Facts) {
			delete(f.Quotas, 3)
			f.Members[2].Status.DBInUse.V = 1900 << 20
		}),
	} {
		if err := f.CheckSnapshotSpace(); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	for name, f := range map[string]Facts{
		"no limit, and a member that is down": healthy(3, quota(1, math.Inf(1)), quota(2, 1), down(2)),
		"much of the file is free":            healthy(3, quota(2, 300<<20)),
		"the quota is unknown":                healthy(3, func(f *Facts) { delete(f.Quotas, 3) }),
		"nothing can be written":              healthy(3, quota(2, 200<<20), full),
	} {
		if err := f.CheckSnapshotSpace(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
