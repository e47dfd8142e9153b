package check

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// CatchAll is the alert for checks that have no dedicated alert, and CatchAllKind is the value of its kind label.
const (
	CatchAll     = "EtcdFindingPersists"
	CatchAllKind = "finding_persists"
)

// Values of Check.NoAlert that several checks share.
const (
	coveredByOtherAlerts = "This check covers only a few seconds. If the problem persists, the latency, " +
		"disk and stall alerts fire and report it as their cause."
	onlyVisibilityGap = "This is a gap in visibility, not a fault. There is an alert for an unknown quorum state."
)

// alertKind defines which findings are relevant to the exporter's alerts with a given kind label.
type alertKind struct {
	kind      string
	sameFault []ID // findings that report the same fault as the alert
	// directCauses lists the direct causes of the alert. The rules see more history than the checks do, so an
	// alert may fire without a matching finding.
	directCauses []ID

	perMember  bool // the alert has a member label
	perDetail  bool // there is one alert for each value of Finding.Detail
	viaLeader  bool // a problem on the leader also triggers the alert on other members
	fromProbes bool // the alert is based on our probes, so our own network can trigger it
}

var (
	overloadCauses       = []ID{SlowDisk, ShortOfCPU, LargeReads, WriteFlood, Maintenance}
	delayCauses          = slices.Concat(overloadCauses, []ID{SlowNetwork, WALFsyncSlow})
	lagCauses            = slices.Concat(delayCauses, []ID{PartitionSuspected})
	unavailabilityCauses = slices.Concat(delayCauses, []ID{QuorumLost})
)

// alertKinds lists the alerts that can be explained. Paging alerts come first, because the number of
// explanations is limited.
var alertKinds = []alertKind{
	{kind: "quorum_lost", sameFault: []ID{QuorumLost}},
	{kind: "cluster_unreachable", sameFault: []ID{Unreachable, NotEtcd}},
	{kind: "quorum_unknown", sameFault: []ID{QuorumUnknown, Unreachable}},
	{kind: "clients_locked_out", sameFault: []ID{ClientsLockedOut}},
	{kind: "split_brain", sameFault: []ID{SplitBrain}},
	{kind: "cluster_id_mismatch", sameFault: []ID{ClusterIDMismatch}},
	{kind: "data_inconsistent", sameFault: []ID{DataInconsistent}},
	{kind: "revision_went_back", sameFault: []ID{RevisionWentBack}},
	{kind: "latency_slo_burn", directCauses: slices.Concat(unavailabilityCauses, []ID{MonitorThrottled}), fromProbes: true},
	{kind: "grpc_error_budget_burn", directCauses: slices.Concat(unavailabilityCauses, []ID{AlarmActive})},
	{kind: "member_data_differs", sameFault: []ID{MemberDataDiffers}, perMember: true},
	{kind: "alarm_active", sameFault: []ID{AlarmActive}, perMember: true, perDetail: true},
	{kind: "network_partition", sameFault: []ID{PartitionSuspected}, perMember: true},
	{kind: "database_near_quota", sameFault: []ID{DatabaseNearQuota}, perMember: true},
	{kind: "wal_fsync_slow", sameFault: []ID{WALFsyncSlow}, directCauses: overloadCauses, perMember: true},
	{kind: "certificate_expiring", sameFault: []ID{CertificateExpired, CertificateExpiring}, perDetail: true},

	{kind: "member_down", sameFault: []ID{MemberDown, MemberUnknown, DefragRunning}, perMember: true},
	{kind: "connections_failing", sameFault: []ID{ConnectionsFailing}, perMember: true},
	{kind: "endpoint_down", sameFault: []ID{EndpointNotMember}},
	{kind: "member_unstarted", sameFault: []ID{MemberUnstarted}},
	{kind: "no_fault_tolerance", sameFault: []ID{NoFaultTolerance, TooFewMembers}},
	{kind: "leader_flapping", directCauses: []ID{SlowDisk, ShortOfCPU, SlowNetwork}},
	{kind: "revision_lag", directCauses: slices.Concat(lagCauses, []ID{MemberDataDiffers}), perMember: true},

	{kind: "database_too_large", sameFault: []ID{DatabaseTooLarge}, perMember: true},
	{kind: "database_filling_up", sameFault: []ID{DatabaseFillingUp}, directCauses: []ID{CompactionStopped}, perMember: true},
	{kind: "compaction_stalled", sameFault: []ID{CompactionStopped}},
	{kind: "snapshot_never_taken", sameFault: []ID{SnapshotNeverTaken}, directCauses: []ID{BackupsUnreadable}},
	{kind: "snapshot_too_old", sameFault: []ID{SnapshotTooOld}},
	{kind: "slow_watchers", sameFault: []ID{WatchersSlow}, perMember: true},

	{kind: "latency_high", sameFault: []ID{ReadsSlow}, directCauses: slices.Concat(delayCauses, []ID{MonitorThrottled}), perMember: true, viaLeader: true, fromProbes: true},
	{kind: "writes_slow", sameFault: []ID{WritesSlow}, directCauses: unavailabilityCauses},
	{kind: "member_stalling", sameFault: []ID{MemberStallsRepeatedly}, perMember: true},
	{kind: "backend_commit_slow", sameFault: []ID{BackendCommitSlow}, directCauses: overloadCauses, perMember: true},
	{kind: "peer_round_trip_slow", directCauses: []ID{SlowNetwork}, perMember: true},
	{kind: "proposals_pending", directCauses: slices.Concat(lagCauses, []ID{QuorumLost}), perMember: true, viaLeader: true},
	{kind: "proposals_failing", directCauses: lagCauses, perMember: true, viaLeader: true},
	{kind: "apply_lag", directCauses: overloadCauses, perMember: true},
	{kind: "slow_applies", directCauses: overloadCauses, perMember: true},
	{kind: "cpu_high", directCauses: []ID{LargeReads, WriteFlood}, perMember: true},
}

// ExplainedKinds returns the alert kinds that Explain can explain. The value is true if alerts of that kind
// are per member.
func ExplainedKinds() map[string]bool {
	kinds := map[string]bool{CatchAllKind: true}
	for _, k := range alertKinds {
		kinds[k.kind] = k.perMember
	}
	return kinds
}

// raisesCatchAll reports whether the finding raises the CatchAll alert if it persists.
func (f Finding) raisesCatchAll() bool {
	return f.Severity == cluster.Warning && f.ID.Check().Alert == CatchAll && !f.hasEnded()
}

// HasExplanations reports whether Explain might return anything, so that callers can skip it for a healthy cluster.
func (h Health) HasExplanations() bool {
	return slices.ContainsFunc(h.Findings, func(f Finding) bool {
		return !f.Remark || f.raisesCatchAll() || f.ID == MonitorThrottled
	})
}

// isCausedBy reports whether f is a direct cause of the alert for the given member. An empty member means the
// whole cluster.
func (k *alertKind) isCausedBy(s *Situation, f *Finding, member string) bool {
	switch {
	case !slices.Contains(k.directCauses, f.ID), f.hasEnded(), f.Detail == FromMonitor && !k.fromProbes:
		return false
	case f.ID == MonitorThrottled:
		return f.throttlingExplains(s, member)
	case f.Member == "", f.Member == member, f.ID == AlarmActive:
		return true
	case k.perMember && (!k.viaLeader || f.Detail == FromMonitor):
		return false
	}

	// A problem on another member counts only if it affects the leader or at least half of the members,
	// because a single slow follower does not delay the others.
	m := s.member(f.Member)
	leads := m != nil && m.ID == s.Verdict.Leader.Leader && f.Detail != FromMonitor
	return leads || 2*len(s.membersWith(f.ID)) >= len(s.Verdict.Members)
}
