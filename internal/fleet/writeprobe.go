package fleet

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/space"
)

// writeProbeGuard returns a callback that suspends the write probe if a write could raise the NOSPACE alarm.
// Before etcd 3.6.6, quotas are available only from the members' metrics. The callback may therefore also
// suspend the probe while a quota is still unknown, but only until the quotasDue deadline.
func (m *monitor) writeProbeGuard(quotasDue time.Time) func() (bool, *cluster.Failure) {
	return func() (bool, *cluster.Failure) {
		v := m.latestVerdict()
		if v.Start.IsZero() {
			return true, nil
		}
		v.Members = slices.Concat(v.Members, v.ProxiedMembers())
		return shouldSkipWrite(&v, m.metrics.Quotas(v.Members, m.config().QuotaBytes), time.Now().Before(quotasDue))
	}
}

// shouldSkipWrite reports whether to skip a write probe, and why. The failure is nil if the probe
// is only waiting for the quotas, which can happen while quotasPending is true.
func shouldSkipWrite(v *cluster.Verdict, quotas map[cluster.ID]cluster.Quota, quotasPending bool) (bool, *cluster.Failure) {
	for alarm := range v.ActiveAlarms {
		if alarm.Type == cluster.NoSpace {
			return false, nil // The alarm is already raised, and the probe should fail as clients' writes do.
		}
	}

	survey := space.Of(v, quotas)
	for _, d := range survey.Databases {
		// If the quota is unknown, assume etcd's default, unless the database is already much larger than
		// that.
		nearDefault := d.Size > space.Full*cluster.DefaultQuota && space.Full*d.Size < cluster.DefaultQuota
		if d.Full() || d.Quota == 0 && nearDefault {
			return true, &cluster.Failure{Reason: cluster.ReasonNoSpace, Text: d.Usage() + ", so a write could raise the NOSPACE alarm"}
		}
	}

	survey.Unknown = nil // Do not wait for unreachable members.
	return quotasPending && survey.MayBeNearQuota(), nil
}
