package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var (
	dbSize = gauge("etcd_monitor_member_db_size_bytes",
		"Size of the member's database file. Only defragmentation shrinks it.", "cluster", "member")
	dbInUse = gauge("etcd_monitor_member_db_in_use_bytes",
		"Size of the part of the database file that is in use. The rest is free space, which etcd reuses.", "cluster", "member")
	dbQuota = gauge("etcd_monitor_member_db_quota_bytes",
		"Database size at which etcd rejects writes; +Inf for no limit. "+
			"The source label is status (etcd 3.6.6 and later), metrics (the member's own) or config.", "cluster", "member", "source")
	dbGrowth = gauge("etcd_monitor_member_db_growth_bytes_per_second",
		"Growth rate of the database file over the last two minutes, or the average rate if the file grows in regular steps. "+
			"Absent for a minute after the exporter starts or the member is defragmented.", "cluster", "member")
	dbInUseGrowth = gauge("etcd_monitor_member_db_in_use_growth_bytes_per_second",
		"Growth rate of the in-use part of the database, calculated in the same way as for the file. "+
			"With regular compactions, growth is measured from one compaction to the next.", "cluster", "member")
	dbSecondsToQuota = gauge("etcd_monitor_member_db_seconds_to_quota",
		"Time until the database file reaches its quota at the current growth rate; +Inf if it is not growing, 0 if it has reached the quota.", "cluster", "member")
	defragDue = gauge("etcd_monitor_member_defrag_due",
		"Whether the member meets the conditions in maintenance.defragment, apart from the hours. "+
			"Absent for learners, and unless the cluster has scheduled_defrag.", "cluster", "member")
)

var databaseFamilies = []*family{dbSize, dbInUse, dbQuota, dbGrowth, dbInUseGrowth, dbSecondsToQuota, defragDue}

func collectDatabase(s *sink, view *fleet.View) {
	for m := range view.Verdict.EachMember {
		if m.Status == nil {
			continue
		}
		addOptionalNumber(s, dbSize, m.Status.DBSize, m.Label)
		addOptionalNumber(s, dbInUse, m.Status.DBInUse, m.Label)
		quota, quotaKnown := view.Quotas[m.ID]
		if quotaKnown {
			s.add(dbQuota, quota.Bytes, m.Label, quota.Source)
		}
		if due, known := isDefragDue(view, m).Get(); known {
			s.add(defragDue, boolToFloat(due), m.Label)
		}

		growth, ok := view.Growth[m.ID]
		if !ok {
			continue
		}
		s.add(dbGrowth, growth.Size, m.Label)
		s.add(dbInUseGrowth, growth.InUse, m.Label)
		if size, sizeKnown := m.Status.DBSize.Get(); quotaKnown && sizeKnown {
			s.add(dbSecondsToQuota, cluster.SecondsToQuota(size, quota.Bytes, growth), m.Label)
		}
	}
}

// leastDueGain is the least free space for which a defragmentation counts as due, in bytes. A few pages are free even
// after one, so with min_gain 0 it would be due for ever.
const leastDueGain = 1 << 20

func isDefragDue(view *fleet.View, m *cluster.Member) cluster.Opt[bool] {
	size, sizeKnown := m.Status.DBSize.Get()
	used, usedKnown := m.Status.DBInUse.Get()
	if !view.Config.ScheduledDefrag || m.Learner || !sizeKnown || !usedKnown {
		return cluster.Opt[bool]{}
	}

	// If the quota is needed but unknown, the job fails, so the free space alone decides.
	conditions := view.Config.Defragment
	quota, quotaKnown := view.Quotas[m.ID]
	isSmall := quotaKnown && float64(size)/quota.Bytes < conditions.MinQuotaShare
	return cluster.Known(size-used >= max(conditions.MinGain, leastDueGain) && !isSmall)
}
