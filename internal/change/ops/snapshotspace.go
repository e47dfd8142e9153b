package ops

import (
	"cmp"
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxQuotaFraction is the fraction of the quota in use above which a snapshot is considered too risky, unless
// it is needed as a backup.
const maxQuotaFraction = 0.9

// CheckSnapshotSpace returns an error if taking a snapshot could push a database to its quota. While a member
// is sending a snapshot, it cannot reuse the pages that it frees, so every write grows the database. There is
// no such risk while the NOSPACE alarm is active, because writes are rejected.
func (f *Facts) CheckSnapshotSpace() error {
	if f.NoSpace() {
		return nil
	}
	for _, m := range f.Members {
		if m.Status == nil {
			continue // A member that does not respond cannot serve the snapshot.
		}
		used, known := m.Status.DBInUse.Get()
		if !known { // Assume the worst case, that the whole file is in use.
			used, known = m.Status.DBSize.Get()
		}
		if !known {
			return fmt.Errorf("the database size of %s is unknown", m.Label)
		}

		quota, size := f.Quotas[m.ID].Bytes, float64(used)
		// Before etcd 3.6, only a member's metrics report its quota, and k3s and RKE2 serve those metrics at
		// a different address. Assume the default if the quota is unknown.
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
