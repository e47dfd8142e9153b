package fleet

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
)

// holdWrites returns the function that keeps the write probe from raising the alarm NOSPACE. Before
// 3.6.6, quotas come from the members' own metrics, which have been read by the time quotasDue.
func (m *monitor) holdWrites(quotasDue time.Time) func() (bool, *cluster.Failure) {
	return func() (bool, *cluster.Failure) {
		v := m.latest()
		if v.Start.IsZero() {
			return true, nil
		}
		return holdWrite(&v, m.metrics.Quotas(v.Members, m.config().QuotaBytes), time.Now().Before(quotasDue))
	}
}

// holdWrite reports whether a write must be left out, and why, unless it only waits for quotas.
// early is true while they may still become known.
func holdWrite(v *cluster.Verdict, quotas map[cluster.ID]cluster.Quota, early bool) (bool, *cluster.Failure) {
	for alarm := range v.ActiveAlarms {
		if alarm.Type == cluster.NoSpace {
			return false, nil // It can do no more harm, and its failure is what clients see.
		}
	}

	survey := space.Of(v, quotas)
	for _, d := range survey.Databases {
		// A file that is far beyond etcd's default must have a larger quota.
		nearDefault := d.Size > space.Full*cluster.DefaultQuota && space.Full*d.Size < cluster.DefaultQuota
		if d.Full() || d.Quota == 0 && nearDefault {
			return true, &cluster.Failure{Reason: cluster.ReasonNoSpace, Text: d.Usage() + ", so a write could raise the NOSPACE alarm"}
		}
	}

	survey.Unknown = nil // Waiting does not reveal a member that cannot be reached.
	return early && survey.Tight(), nil
}
