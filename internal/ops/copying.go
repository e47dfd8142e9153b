package ops

import (
	"cmp"
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// copyShare is the maximum fraction of its quota that keys and their history may use for a
// snapshot that is not needed as a backup.
const copyShare = 0.9

// usualQuota is etcd's default. Before 3.6, the quota is only known from the members' own metrics,
// which k3s and RKE2 serve elsewhere.
const usualQuota = 2 << 30

// Copyable returns an error if a snapshot could fill a database. While it is sent, the member
// reuses no pages that it frees, so that the database grows by everything that is written. That is
// nothing while the alarm NOSPACE is raised.
func (f *Facts) Copyable() error {
	if f.NoSpace() {
		return nil
	}
	for i := range f.Members {
		m := &f.Members[i]
		if m.Status == nil || !m.Status.DBInUse.OK {
			continue // no snapshot can come from it
		}
		quota, size := f.Quotas[m.ID].Bytes, float64(m.Status.DBInUse.V)
		if size <= copyShare*cmp.Or(quota, usualQuota) {
			continue
		}
		if quota == 0 {
			return fmt.Errorf("keys and their history already take %s on %s, whose quota is not known and by default %s: set db_quota_bytes in the configuration of the cluster",
				cluster.Bytes(size), m.Label, cluster.Bytes(usualQuota))
		}
		return fmt.Errorf("keys and their history already take %s of a quota of %s on %s", cluster.Bytes(size), cluster.Bytes(quota), m.Label)
	}
	return nil
}
