package check

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Space groups the checks on database size and alarms.
const Space Subject = "Space"

// IDs of the database size and alarm checks.
const (
	AlarmActive       ID = "alarm_active"
	DatabaseTooLarge  ID = "database_too_large"
	DatabaseNearQuota ID = "database_near_quota"
	DatabaseFillingUp ID = "database_filling_up"
	DatabaseGrowing   ID = "database_growing"
	CompactionStopped ID = "compaction_stopped"
	NeverCompacted    ID = "never_compacted"
)

const (
	// forecastHorizon is how far ahead growth is forecast. A database is reported if it will reach its quota
	// within this time.
	forecastHorizon = 4 * time.Hour
	// minFillingFraction is the fraction of the quota below which growth is not a fault, because it is typical of a
	// new cluster being loaded with data.
	minFillingFraction = 0.3
	// maxForecastFactor limits a forecast to this multiple of the observation period. The five seconds that
	// diagnose observes allow a forecast of about ten minutes.
	maxForecastFactor = 150
	// dataForecastHorizon is how far ahead the space in use is forecast. It is short because that space also
	// grows in a healthy cluster, until the next compaction.
	dataForecastHorizon = 10 * time.Minute
	// minUncompactedRevisions is the revision at which a cluster that has never been compacted is reported.
	minUncompactedRevisions = 10_000
)

var spaceChecks = subject{name: Space, detectors: []func(*detectorRun){findAlarms, eachMember(findLargeDatabase), findStoppedCompaction, findLongHistory}, checks: []Check{
	{
		ID: AlarmActive, Meaning: "An alarm is active. With NOSPACE or CORRUPT, the cluster rejects writes.", Needs: []Source{ClientAPI, Log},
		Traits: StableText, Alert: "EtcdAlarmActive", Steps: clearAlarms,
	},
	{
		ID: DatabaseTooLarge, Meaning: "A database is larger than the configured limit.", Needs: []Source{ClientAPI},
		Thresholds: []string{config.ThresholdMaxDBSize}, Alert: "EtcdDatabaseNearQuota", Steps: freeSpace,
	},
	{
		ID: DatabaseNearQuota, Meaning: "A database is close to its quota.", Needs: []Source{ClientAPI},
		Thresholds: []string{config.ThresholdDBQuotaRatioWarning, config.ThresholdMinFreeQuotaRatio, config.ThresholdDBQuotaRatioCritical},
		Alert:      "EtcdDatabaseNearQuota", Kinds: []string{"apiserver_database_near_quota"}, Steps: freeSpace,
	},
	{
		ID: DatabaseFillingUp, Meaning: "The database is growing quickly towards its quota.",
		Needs: []Source{ClientAPI},
		Limits: fmt.Sprintf("Reported if the quota would be reached within %s and at least %.0f %% of it is already used. "+
			"A single burst does not count.", display.Duration(forecastHorizon), 100*minFillingFraction),
		Alert: "EtcdDatabaseFillingUp", Kinds: []string{"apiserver_database_filling_up"}, Steps: freeSpace,
		AlertDiffers: "The alert looks a day ahead because it has six hours of history, whereas this check may have only minutes.",
	},
	{
		ID: DatabaseGrowing, Meaning: "A database is growing fast, but it is still small, still has free pages or was observed only briefly.", Needs: []Source{ClientAPI},
		Limits: "Reported if the database would reach its quota within " + display.Duration(forecastHorizon) +
			", or the space in use within " + display.Duration(dataForecastHorizon) + ".",
		Traits: AboutLoad, Runbook: "EtcdDatabaseFillingUp",
		Steps: ctlStep("If you did not expect this, find out which keys are being written:", "census --live=30s"),
	},
	{
		ID: CompactionStopped, Meaning: "Kubernetes is writing to the cluster but no longer compacting it.", Needs: []Source{MemberMetrics},
		Limits: "Reported after three of the usual compaction intervals, and at least 20 minutes.",
		Alert:  "EtcdCompactionStalled", Kinds: []string{"compaction_stalled"},
		AlertDiffers: "The alert waits two hours because it applies to all clusters and does not know how often they are compacted.",
		Explains:     []ID{DatabaseFillingUp},
		Steps: fixedStep("Find out whether the API servers are still compacting etcd: "+
			"the flag must be unset or non-zero, and the log must show no compaction errors. "+
			"If the flag is 0 on purpose, "+cluster.CompactionAdvice("it is already on"),
			"kubectl -n kube-system get pods -l component=kube-apiserver -o yaml | grep etcd-compaction-interval",
			"kubectl -n kube-system logs -l component=kube-apiserver --tail=-1 | grep -i compact"),
	},
	{
		ID: NeverCompacted, Meaning: "A cluster that Kubernetes does not use has never been compacted.", Needs: []Source{MemberMetrics},
		Limits: "Reported once there are " + display.Count(minUncompactedRevisions, "revision") + ".", Runbook: "EtcdCompactionStalled",
		Steps: startCompacting,
	},
	ruleOnlyCheck("database_fragmented", "EtcdDatabaseFragmented", "More than half of a database is free space."),
	ruleOnlyCheck("defrag_overdue", "EtcdDefragOverdue", "The scheduled defragmentation is not happening."),
	ruleOnlyCheck("database_resource_large", "EtcdDatabaseResourceLarge", "A census shows that one prefix or resource is filling the database."),
	ruleOnlyCheck("data_volume_filling_up", "EtcdDataVolumeFillingUp", "node_exporter shows that a member's disk will soon be full."),
	ruleOnlyCheck("data_volume_no_room_to_defragment", "EtcdDataVolumeNoRoomToDefragment", "A member's disk has no room for a copy of the database."),
	ruleOnlyCheck("keys_growth", "EtcdServerKeysGrowth", "The number of keys has doubled within a day."),
	ruleOnlyCheck("apiserver_resource_large", "EtcdAPIServerResourceLarge", "The API server reports that one resource is filling the database."),
	ruleOnlyCheck("apiserver_resource_growing", "EtcdAPIServerResourceGrowing", "The object count of one resource has more than doubled within a day."),
}}

func findAlarms(s *detectorRun) {
	for alarm, label := range s.Verdict.ActiveAlarms {
		f := s.add(AlarmActive, cluster.Critical, label, "%s", describeAlarm(alarm, label, s.Verdict.Member(alarm.Member) != nil))
		f.Detail = alarm.Type
		f.alertTexts = alarmAlertTexts[alarm.Type]
	}
}

var alarmAlertTexts = map[string][]string{
	cluster.NoSpace: {"The space quota was reached."},
	cluster.Corrupt: {"etcd reports corrupt data."},
}

// describeAlarm returns the text for an active alarm. The alarm may name no member, or a member that is not
// in the member list.
func describeAlarm(alarm cluster.Alarm, label string, listed bool) string {
	kind := cluster.SafeLabel(alarm.Type)
	listed = listed && alarm.Member != cluster.NoMember
	switch {
	case listed && alarm.Type == cluster.NoSpace:
		return fmt.Sprintf("Member %s reached its space quota (%s alarm): the cluster is rejecting writes.", label, kind)
	case listed && alarm.Type == cluster.Corrupt:
		return fmt.Sprintf("etcd reports the data of member %s as corrupt (%s alarm): the cluster is rejecting writes.", label, kind)
	case listed:
		return fmt.Sprintf("The %s alarm is active on member %s.", kind, label)
	}

	named, effect := "member "+label+", which is not in the member list", ""
	if alarm.Member == cluster.NoMember {
		named = "no member"
	}
	switch {
	case alarm.Member == cluster.NoMember && alarm.Type == cluster.Corrupt:
		effect = ": the members have different data, and the cluster is rejecting writes"
	case alarm.Type == cluster.Corrupt, alarm.Type == cluster.NoSpace:
		effect = ": the cluster is rejecting writes"
	}
	return fmt.Sprintf("The %s alarm is active and refers to %s%s.", kind, named, effect)
}

func findLargeDatabase(s *detectorRun, m *cluster.Member) {
	allocated, known := m.DBSize().Get()
	if !known {
		return
	}

	size := float64(allocated)
	if s.exceeds(size, config.ThresholdMaxDBSize) {
		s.add(DatabaseTooLarge, cluster.Warning, m.Label, "The database of member %s is %s, which exceeds the limit of %s.",
			m.Label, display.Bytes(size), display.Bytes(s.limit(config.ThresholdMaxDBSize)))
	}

	quota := s.Quotas[m.ID].Bytes
	if quota <= 0 || math.IsInf(quota, 1) {
		return
	}

	used := size / quota
	nearQuota := func(severity cluster.Severity) {
		measured := fmt.Sprintf("using %d%% of its %s quota", display.Percent(used), display.Bytes(quota))
		f := s.add(DatabaseNearQuota, severity, m.Label, "The database of member %s is %s.", m.Label, measured)
		f.measurement = measured
		f.alertTexts = spaceUsageAlertTexts(m, allocated)
	}

	switch minFree := s.limit(config.ThresholdMinFreeQuotaRatio); {
	case s.exceeds(used, config.ThresholdDBQuotaRatioCritical):
		nearQuota(cluster.Critical)
	case s.exceeds(used, config.ThresholdDBQuotaRatioWarning), minFree > 0 && used > 1-minFree:
		nearQuota(cluster.Warning)
	default:
		findGrowth(s, m, allocated, quota)
	}
}

// spaceUsageAlertTexts returns the alert text that describes what is using the space in a database. The alert itself
// already reports how full the database is.
func spaceUsageAlertTexts(m *cluster.Member, allocated int64) []string {
	switch inUse, known := m.Status.DBInUse.Get(); {
	case !known:
		return nil
	case inUse < allocated/2:
		return []string{"The file is mostly free pages."}
	default:
		return []string{"The file is mostly keys and their history."}
	}
}

// findGrowth reports growth that would soon reach the quota. It is only a remark if the database is still
// small, if its file is not growing steadily, or if the forecast rests on too short an observation.
func findGrowth(s *detectorRun, m *cluster.Member, size int64, quota float64) {
	growth, known := s.Growth[m.ID]
	if !known {
		return
	}

	left := cluster.SecondsToQuota(size, quota, growth)
	growsSteadily := !growth.Burst && left < forecastHorizon.Seconds()
	observedEnough := left < maxForecastFactor*growth.Over.Seconds()
	large := float64(size) > minFillingFraction*quota

	// Writes fill free pages first, so the file can stand still or grow in jumps during a steady flood.
	inUse := m.Status.DBInUse.Or(0)
	dataRate := cluster.OngoingDataGrowth(growth, cluster.SizePoint{At: s.Verdict.Start, InUse: inUse})
	leftForData := cluster.SecondsToQuota(inUse, quota, cluster.Growth{Size: dataRate})

	switch {
	case growsSteadily && observedEnough && large:
		s.add(DatabaseFillingUp, cluster.Warning, m.Label,
			"The database of member %s will reach its quota in %s at the current growth rate.", m.Label, display.Seconds(left))
	case large && leftForData < dataForecastHorizon.Seconds():
		f := s.add(DatabaseGrowing, cluster.Info, m.Label,
			"The data of member %s is growing by %s per second. If that continues without a compaction, it will reach its quota in %s.",
			m.Label, display.Bytes(dataRate), display.Seconds(leftForData))
		f.needsCaution = true
	case growsSteadily:
		s.add(DatabaseGrowing, cluster.Info, m.Label,
			"The database of member %s is growing by %s per second. If that continues, it will reach its quota in %s.",
			m.Label, display.Bytes(growth.Size), display.Seconds(left))
	}
}

func findStoppedCompaction(s *detectorRun) {
	c, known := s.Compaction.Get()
	if !known || !c.Stopped(s.Now) {
		return
	}

	const format = "2006-01-02 15:04 UTC"
	last, since := "The last compaction was at "+c.Last.UTC().Format(format), c.Last
	if c.Last.IsZero() {
		last, since = "There has been no compaction since the members started at "+c.Started.UTC().Format(format), c.Started
	}
	f := s.add(CompactionStopped, cluster.Warning, "",
		"Kubernetes has stopped compacting the cluster, so old revisions are filling the database. %s.", last)
	f.Since = since.UTC()
}

// findLongHistory reports a cluster that has many revisions and has never been compacted. It skips Kubernetes
// clusters, because the API server compacts them.
func findLongHistory(s *detectorRun) {
	neverCompacted := slices.Equal(s.compactedRevisions(), []int64{0})
	if revision := s.revision(); neverCompacted && revision >= minUncompactedRevisions && !cluster.IsTrue(s.Kubernetes) {
		s.add(NeverCompacted, cluster.Info, "", "None of the %d revisions has been compacted. "+
			"Without compaction, the database grows with every write until it is full. "+
			"This is expected if auto-compaction is configured and its first retention period has not passed yet.", revision)
	}
}

// revision returns the highest revision of any member, or 0 if no member has responded.
func (e *Evidence) revision() (highest int64) {
	for i := range e.Verdict.Members {
		if st := e.Verdict.Members[i].Status; st != nil {
			highest = max(highest, st.Revision.Or(highest))
		}
	}
	return highest
}

// compactedRevisions returns the distinct revisions up to which the members are known to be compacted, lowest first.
func (e *Evidence) compactedRevisions() (all []int64) {
	for _, d := range e.Digests {
		if at, known := d.Value(cluster.DigestCompactRevision).Get(); known {
			all = lists.AppendNew(all, int64(max(at, 0)))
		}
	}
	slices.Sort(all)
	return all
}
