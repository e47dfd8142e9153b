package ops

import (
	"cmp"
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxQuotaFraction is the maximum fraction of its quota that keys and their history may use for a
// snapshot that is not needed as a backup.
const maxQuotaFraction = 0.9

// CheckSnapshotSpace returns an error if a snapshot could fill a database. While it is sent, the member
// reuses no pages that it frees, so that the database grows by everything that is written. That is
// nothing while the alarm NOSPACE is raised.
func (f *Facts) CheckSnapshotSpace() error {
	if f.NoSpace() {
		return nil
	}
	for _, m := range f.Members {
		if m.Status == nil {
			continue // no snapshot can come from it
		}
		used, known := m.Status.DBInUse.Get()
		if !known { // At worst, all of the file is in use.
			used, known = m.Status.DBSize.Get()
		}
		if !known {
			return fmt.Errorf("the database size of %s is unknown", m.Label)
		}

		quota, size := f.Quotas[m.ID].Bytes, float64(used)
		// Before 3.6, only the members' own metrics have the quota, and k3s and RKE2 serve those elsewhere.
		if size <= maxQuotaFraction*cmp.Or(quota, cluster.DefaultQuota) {
			continue
		}
		if quota == 0 {
			return fmt.Errorf("keys and their history already use %s on %s, and that member's quota is unknown (default: %s): "+
				"set db_quota_bytes in the cluster's configuration",
				display.Bytes(size), m.Label, display.Bytes(cluster.DefaultQuota))
		}
		return fmt.Errorf("keys and their history already use %s of the %s quota on %s", display.Bytes(size), display.Bytes(quota), m.Label)
	}
	return nil
}
