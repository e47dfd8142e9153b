package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Speed groups the checks for slow or stalling members. The reasons for slowness are grouped under Causes.
const Speed Subject = "Speed"

// IDs of the latency and stall checks.
const (
	WALFsyncSlow           ID = "wal_fsync_slow"
	BackendCommitSlow      ID = "backend_commit_slow"
	MemberStallsRepeatedly ID = "member_stalls_repeatedly"
	MemberStalled          ID = "member_stalled"
	ReadsSlow              ID = "reads_slow"
	DiskWasSlow            ID = "disk_was_slow"
)

const (
	// A 99th percentile needs 100 samples, but a slow member produces few and diagnose observes for only
	// seconds. Fewer are therefore accepted if they are conclusive: either minSlowSamples slow samples that make
	// up at least half of the total, or conclusiveSlowSamples slow samples.
	minSlowSamples, conclusiveSlowSamples = 3, 10
	// slowReadFactor is the factor by which the median read latency must exceed the limit, which is meant for the
	// 99th percentile.
	slowReadFactor = 2

	// minRepeatedStalls is the number of stalls within cluster.StallWindow that counts as repeated. The alert
	// uses the same number.
	minRepeatedStalls = 3
	// degradedAfterStall is how long a cluster stays degraded after one long stall. Clients that lost their
	// leases take minutes to restart, and the stall must still be visible when an operator investigates.
	degradedAfterStall = 5 * time.Minute
)

var syncPercentileNote = fmt.Sprintf("The percentile is a lower bound, calculated from the sum and buckets of etcd's histogram. "+
	"With fewer than 100 syncs, the check requires %d slow syncs, or %d if they make up half of the total.", conclusiveSlowSamples, minSlowSamples)

var speed = subject{name: Speed, detectors: []func(*detectorRun){eachMember(findSlowSyncs), eachMember(findStalls), eachMember(findSlowReads)}, checks: []Check{
	{
		ID: WALFsyncSlow, Meaning: "The 99th percentile of a member's WAL fsyncs is above the limit.", Needs: []Source{MemberMetrics},
		Traits: Slowness, Thresholds: []string{config.ThresholdWALFsyncWarning, config.ThresholdWALFsyncCritical},
		Limits: syncPercentileNote, Alert: "EtcdWALFsyncSlow", Explains: []ID{ReadsSlow, WritesSlow, CauseUnknown}, Steps: inspectLoad,
	},
	{
		ID: BackendCommitSlow, Meaning: "The 99th percentile of a member's backend commits is above the limit.", Needs: []Source{MemberMetrics},
		Traits: Slowness, Thresholds: []string{config.ThresholdBackendCommit},
		Limits: syncPercentileNote, Alert: "EtcdBackendCommitSlow", Explains: []ID{ReadsSlow, WritesSlow, CauseUnknown}, Steps: inspectLoad,
	},
	{
		ID: MemberStallsRepeatedly, Meaning: "A member keeps stalling for seconds at a time.", Needs: []Source{ClientAPI, MemberMetrics},
		Traits: Slowness | Remembered, Limits: fmt.Sprintf("Reported after %d stalls in %s.", minRepeatedStalls, display.Duration(cluster.StallWindow)),
		Alert: "EtcdMemberStalling", Kinds: []string{"member_stalling"}, Steps: inspectLoad,
	},
	{
		ID: MemberStalled, Meaning: "A member recently stalled long enough for clients to notice.", Needs: []Source{ClientAPI, MemberMetrics},
		Traits: Slowness | Remembered, Alert: "EtcdMemberStalling", Steps: inspectLoad,
		Limits: "A disk stall must last 2 seconds, and any other stall 4 seconds. " +
			"The finding is reported for " + display.Duration(degradedAfterStall) + ".",
		AlertDiffers: "A single stall raises no alert because it is over before anybody could act.",
	},
	{
		ID: ReadsSlow, Meaning: "Most linearizable reads through a member are slow.", Needs: []Source{ClientAPI},
		Traits: Slowness, Thresholds: []string{config.ThresholdMaxLatency}, Alert: "EtcdProbeLatencyHigh", Kinds: []string{"latency_high"},
		AlertDiffers: "The alert compares the 99th percentile with the threshold. " +
			"This check has too few reads for that, so it waits until the median is twice the threshold.",
		Steps: inspectLoad,
	},
	{
		ID: DiskWasSlow, Meaning: "There are too few writes to assess a disk now, but it has been slow since the member started.",
		Needs: []Source{MemberMetrics}, Thresholds: []string{config.ThresholdWALFsyncWarning}, Runbook: "EtcdWALFsyncSlow", Steps: inspectLoad,
	},
	ruleOnlyCheck("latency_slo_burn", "EtcdLatencySLOBurn", "Many of our probes are slow or failing."),
	ruleOnlyCheck("slow_applies", "EtcdSlowApplies", "A member is slow to apply requests."),
	ruleOnlyCheck("slow_read_index", "EtcdServerSlowReadIndex", "Linearizable reads are waiting a long time for the leader."),
	ruleOnlyCheck("apply_lag", "EtcdApplyLag", "A member cannot apply writes fast enough."),
	ruleOnlyCheck("proposals_pending", "EtcdProposalsPending", "Writes are queuing up."),
	ruleOnlyCheck("proposals_failing", "EtcdProposalsFailing", "Writes through a member are failing."),
	ruleOnlyCheck("cpu_high", "EtcdCPUHigh", "A member is using nearly all the CPU cores available to it."),
	ruleOnlyCheck("apiserver_requests_slow", "EtcdAPIServerRequestsSlow", "The API server is waiting a long time for etcd."),
}}

const (
	diskStatsCommand = "iostat -x 1 5"
	cpuStatsCommand  = "vmstat 1 5"
)

// findSlowSyncs reports slow WAL fsyncs and backend commits. It does not blame the disk, because a process
// that is starved of CPU time also measures slow syncs.
func findSlowSyncs(s *detectorRun, m *cluster.Member) {
	disk, few := s.Disks[m.ID], s.FewSyncs[m.ID]
	slow := func(id ID, severity cluster.Severity, threshold, what string, least float64, few cluster.DigestIncrease) bool {
		limit := s.limit(threshold)

		var measured string
		switch above := few.Above(limit); {
		case limit > 0 && least >= limit:
			measured = fmt.Sprintf("1 in 100 %s takes %s or longer", what, display.Seconds(least))
		case limit > 0 && (above >= conclusiveSlowSamples || above >= minSlowSamples && 2*uint64(above) >= few.Count):
			measured = fmt.Sprintf("%d of its last %d %s took longer than %s", above, few.Count, what, display.Seconds(limit))
		default:
			return false
		}

		f := s.add(id, severity, m.Label, "Disk syncs on member %s are slow: %s.", m.Label, measured)
		f.measurement = measured
		return true
	}

	fsync := p99LowerBound(disk.WALFsync, disk.WALFsyncFloor, disk.WALFsyncMean)
	commit := p99LowerBound(disk.BackendCommit, disk.BackendCommitFloor, disk.BackendCommitMean)

	fsyncsSlow := slow(WALFsyncSlow, cluster.Critical, config.ThresholdWALFsyncCritical, "WAL fsyncs", fsync, few.Fsyncs) ||
		slow(WALFsyncSlow, cluster.Warning, config.ThresholdWALFsyncWarning, "WAL fsyncs", fsync, few.Fsyncs)
	slow(BackendCommitSlow, cluster.Warning, config.ThresholdBackendCommit, "backend commits", commit, few.Commits)
	if fsyncsSlow || disk.WALFsync.OK {
		return
	}

	least := cluster.SyncLowerBound(s.Digests[m.ID].SinceStart(0.99, cluster.DigestWALFsync).Or(0))
	if limit := s.limit(config.ThresholdWALFsyncWarning); limit > 0 && least >= limit {
		s.add(DiskWasSlow, cluster.Info, m.Label, "Disk syncs on member %s have been slow: "+
			"since it started, 1 in 100 WAL fsyncs took %s or longer, and etcd recommends at most 10 ms. "+
			"There were too few writes just now to tell whether syncs are still slow.", m.Label, display.Seconds(least))
	}
}

// p99LowerBound returns the lower bound on the 99th percentile that the alerting rules also use, or 0 if there
// are too few syncs for a percentile.
func p99LowerBound(interpolated, floor cluster.Opt[float64], mean float64) float64 {
	p99, known := interpolated.Get()
	if !known {
		return 0
	}
	return max(cluster.SyncLowerBound(p99), floor.Or(0), min(mean, p99))
}

// findStalls reports a member that stalls repeatedly or, failing that, a single long and recent stall.
func findStalls(s *detectorRun, m *cluster.Member) {
	var all []cluster.Stall
	var recent *cluster.Stall
	for _, stall := range s.Stalls[m.ID] {
		age := s.Now.Sub(stall.Ended)
		if age < cluster.StallWindow && !stall.Continues {
			all = append(all, stall)
		}
		if age < degradedAfterStall && clientsWouldNotice(stall) {
			recent = &stall
		}
	}

	switch {
	case len(all) >= minRepeatedStalls:
		last := all[len(all)-1]
		f := s.add(MemberStallsRepeatedly, cluster.Warning, m.Label,
			"Member %s stalled %d times in the last hour, most recently for about %.1f s. %s",
			m.Label, len(all), last.Length.Seconds(), last.Why())
		f.Since = all[0].Ended
		f.diskStall = last.Cause == cluster.StallDisk
	case recent != nil:
		f := s.add(MemberStalled, cluster.Warning, m.Label, "Member %s recently stalled for about %.1f s. %s", m.Label, recent.Length.Seconds(), recent.Why())
		f.Since = recent.Ended
		f.diskStall = recent.Cause == cluster.StallDisk
	}
}

// clientsWouldNotice reports whether a single stall is long enough for clients with Kubernetes' timeouts to notice.
// Shorter stalls are only recorded as events.
func clientsWouldNotice(s cluster.Stall) bool {
	if s.Cause == cluster.StallDisk {
		return s.Length >= 2*time.Second || s.Fsyncs.Or(0) > 1 || s.Continues
	}
	return s.Length >= 4*time.Second
}

// findSlowReads reports a member whose linearizable reads are slow. It skips followers while reads through
// the leader are slow too, because every linearizable read waits for the leader.
func findSlowReads(s *detectorRun, m *cluster.Member) {
	limit, leader := s.limit(config.ThresholdMaxLatency), s.Verdict.Leader.Leader
	typical, slow := s.slowReads(m.ID, limit)
	_, slowLeader := s.slowReads(leader, limit)
	if !slow || slowLeader && m.ID != leader {
		return
	}

	through := "member " + m.Label
	if m.ID == leader {
		through = "the leader, " + m.Label + ","
	}
	s.add(ReadsSlow, cluster.Warning, m.Label, "Linearizable reads through %s are slow: at least half take %s or longer, and the limit is %s.",
		through, display.Seconds(typical), display.Seconds(limit))
}

// slowReads applies typicalReadLatency to a member's reads, but only if its latest reads are still slow. An outage
// or one long stall also raises the median for minutes afterwards.
func (s *detectorRun) slowReads(member cluster.ID, limit float64) (typical float64, slow bool) {
	if lastReads, known := s.LastReads[member]; known {
		if _, stillSlow := typicalReadLatency(lastReads, limit); !stillSlow {
			return 0, false
		}
	}
	return typicalReadLatency(cluster.RecentLatency(s.Reads[member]), limit)
}

// typicalReadLatency returns the median latency and whether it is far above limit. If there are too few samples
// for a median, it uses the minimum instead.
func typicalReadLatency(l cluster.Latency, limit float64) (typical float64, slow bool) {
	if median, ok := l.Quantiles[0.5]; ok {
		return median, limit > 0 && median > slowReadFactor*limit
	}

	enough := l.Count >= conclusiveSlowSamples/2 || l.Count >= minSlowSamples && l.Min > 5*limit
	return l.Min, limit > 0 && enough && l.Min > slowReadFactor*limit
}

// inspectLoad suggests measuring the disk and, unless that is known to be the cause, the CPU: a member that waits
// for CPU time also measures slow syncs. It returns the same step for all slow members, so that a plan lists it once.
func inspectLoad(s *Situation, f Finding) []display.Step {
	slow := lists.Filter(s.findings, func(other Finding) bool {
		return other.Remark == f.Remark && (other.ID == SlowDisk || other.ID.Check().Subject == Speed)
	})
	where := onHostsPhrase(append(lists.Map(slow, Finding.Holder), f.Member))

	mayBeCPU := func(f Finding) bool { return f.ID != SlowDisk && f.ID != DiskWasSlow && f.ExplainedBy != SlowDisk }
	if !slices.ContainsFunc(slow, mayBeCPU) {
		return singleStep(where+", check whether other programs are keeping the disk busy or the disk itself is slow:", diskStatsCommand)
	}
	return singleStep(where+", check whether the disk is slow or kept busy by other programs, "+
		"and whether etcd is waiting for CPU time. If neither is the case, check the network:", diskStatsCommand, cpuStatsCommand)
}

// onHostsPhrase is like onHostPhrase for one or more members, among which "" stands for all.
func onHostsPhrase(members []string) string {
	members = slices.Compact(slices.Sorted(slices.Values(members)))
	if len(members) == 1 || members[0] == "" {
		return onHostPhrase(members[0])
	}
	return "On the hosts of " + display.List(members)
}

// CallsForCause returns the worst finding that warrants a search for the cause of slowness, and whether there is one.
func (h Health) CallsForCause() (Finding, bool) {
	return lists.Find(h.Reasons(), func(f Finding) bool {
		return slices.Contains([]ID{QuorumLost, PartitionSuspected, MemberUnconfirmed, WALFsyncSlow, BackendCommitSlow, ReadsSlow}, f.ID)
	})
}
