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
	namedByEffects = "This check covers only a few seconds. If the problem persists, the latency, " +
		"disk and stall alerts fire and report it as their cause."
	onlyUnknown = "This is a gap in visibility, not a fault. There is an alert for an unknown quorum state."
)

// alertKind defines which findings are relevant to the exporter's alerts with a given kind label.
type alertKind struct {
	kind string
	own  []ID // findings that report the same fault as the alert
	// follows lists the direct causes of the alert. The rules see more history than the checks do, so an
	// alert may fire without a matching finding.
	follows []ID

	ofMember  bool // the alert has a member label
	byDetail  bool // there is one alert for each Detail
	viaLeader bool // a problem on the leader also triggers the alert on other members
	byProbes  bool // the alert is based on our probes, so our own network can trigger it
}

var (
	strained  = []ID{SlowDisk, ShortOfCPU, LargeReads, WriteFlood, Maintenance}
	delayed   = slices.Concat(strained, []ID{SlowNetwork, WALFsyncSlow})
	behind    = slices.Concat(delayed, []ID{PartitionSuspected})
	notServed = slices.Concat(delayed, []ID{QuorumLost})
)

// alertKinds lists the alerts that can be explained. Paging alerts come first, because the number of
// explanations is limited.
var alertKinds = []alertKind{
	{kind: "quorum_lost", own: []ID{QuorumLost}},
	{kind: "cluster_unreachable", own: []ID{Unreachable, NotEtcd}},
	{kind: "quorum_unknown", own: []ID{QuorumUnknown, Unreachable}},
	{kind: "clients_locked_out", own: []ID{ClientsLockedOut}},
	{kind: "split_brain", own: []ID{SplitBrain}},
	{kind: "cluster_id_mismatch", own: []ID{ClusterIDMismatch}},
	{kind: "data_inconsistent", own: []ID{DataInconsistent}},
	{kind: "revision_went_back", own: []ID{RevisionWentBack}},
	{kind: "latency_slo_burn", follows: slices.Concat(notServed, []ID{MonitorThrottled}), byProbes: true},
	{kind: "grpc_error_budget_burn", follows: slices.Concat(notServed, []ID{AlarmActive})},
	{kind: "member_data_differs", own: []ID{MemberDataDiffers}, ofMember: true},
	{kind: "alarm_active", own: []ID{AlarmActive}, ofMember: true, byDetail: true},
	{kind: "network_partition", own: []ID{PartitionSuspected}, ofMember: true},
	{kind: "database_near_quota", own: []ID{DatabaseNearQuota}, ofMember: true},
	{kind: "wal_fsync_slow", own: []ID{WALFsyncSlow}, follows: strained, ofMember: true},
	{kind: "certificate_expiring", own: []ID{CertificateExpired, CertificateExpiring}, byDetail: true},

	{kind: "member_down", own: []ID{MemberDown, MemberUnknown}, ofMember: true},
	{kind: "connections_failing", own: []ID{ConnectionsFailing}, ofMember: true},
	{kind: "endpoint_down", own: []ID{EndpointNotMember}},
	{kind: "member_unstarted", own: []ID{MemberUnstarted}},
	{kind: "no_fault_tolerance", own: []ID{NoFaultTolerance, TooFewMembers}},
	{kind: "leader_flapping", follows: []ID{SlowDisk, ShortOfCPU, SlowNetwork}},
	{kind: "revision_lag", follows: slices.Concat(behind, []ID{MemberDataDiffers}), ofMember: true},

	{kind: "database_too_large", own: []ID{DatabaseTooLarge}, ofMember: true},
	{kind: "database_filling_up", own: []ID{DatabaseFillingUp}, follows: []ID{CompactionStopped}, ofMember: true},
	{kind: "compaction_stalled", own: []ID{CompactionStopped}},
	{kind: "snapshot_never_taken", own: []ID{SnapshotNeverTaken}, follows: []ID{BackupsUnreadable}},
	{kind: "snapshot_too_old", own: []ID{SnapshotTooOld}},
	{kind: "slow_watchers", own: []ID{WatchersSlow}, ofMember: true},

	{kind: "latency_high", own: []ID{ReadsSlow}, follows: slices.Concat(delayed, []ID{MonitorThrottled}), ofMember: true, viaLeader: true, byProbes: true},
	{kind: "writes_slow", own: []ID{WritesSlow}, follows: notServed},
	{kind: "member_stalling", own: []ID{MemberStallsRepeatedly}, ofMember: true},
	{kind: "backend_commit_slow", own: []ID{BackendCommitSlow}, follows: strained, ofMember: true},
	{kind: "peer_round_trip_slow", follows: []ID{SlowNetwork}, ofMember: true},
	{kind: "proposals_pending", follows: slices.Concat(behind, []ID{QuorumLost}), ofMember: true, viaLeader: true},
	{kind: "proposals_failing", follows: behind, ofMember: true, viaLeader: true},
	{kind: "apply_lag", follows: strained, ofMember: true},
	{kind: "slow_applies", follows: strained, ofMember: true},
	{kind: "cpu_high", follows: []ID{LargeReads, WriteFlood}, ofMember: true},
}

// ExplainedKinds returns the alert kinds that Explain can explain. The value is true if alerts of that kind
// are per member.
func ExplainedKinds() map[string]bool {
	kinds := map[string]bool{CatchAllKind: true}
	for _, k := range alertKinds {
		kinds[k.kind] = k.ofMember
	}
	return kinds
}

// caught reports whether the finding raises the CatchAll alert if it persists.
func (f Finding) caught() bool {
	return f.Severity == cluster.Warning && f.ID.Check().Alert == CatchAll && !f.over()
}

// HasExplanations reports whether Explain might return anything, so that callers can skip it for a healthy cluster.
func (h Health) HasExplanations() bool {
	return slices.ContainsFunc(h.Findings, func(f Finding) bool {
		return !f.Remark || f.caught() || f.ID.Check().Subject == Backup || f.ID == MonitorThrottled
	})
}

// causes reports whether f is a direct cause of the alert for the given member. An empty member means the
// whole cluster.
func (k *alertKind) causes(s *Situation, f *Finding, member string) bool {
	switch {
	case !slices.Contains(k.follows, f.ID), f.over(), f.Detail == FromMonitor && !k.byProbes:
		return false
	case f.ID == MonitorThrottled:
		return f.throttlingExplains(s, member)
	case f.Member == "", f.Member == member, f.ID == AlarmActive:
		return true
	case k.ofMember && (!k.viaLeader || f.Detail == FromMonitor):
		return false
	}

	// A single slow follower does not delay the other members.
	m := s.member(f.Member)
	leads := m != nil && m.ID == s.Verdict.Leader.Leader && f.Detail != FromMonitor
	return leads || 2*len(s.membersWith(f.ID)) >= len(s.Verdict.Members)
}
