package check

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Memory groups the checks on the members' memory use.
const Memory Subject = "Memory"

// The IDs of the checks on memory use.
const (
	MemoryBeyondDatabase ID = "memory_beyond_database"
	MemoryHigh           ID = "memory_high"
)

// These constants bound a member's expected memory use. Resident memory includes the memory-mapped database
// and a key index of a similar size. Go's garbage collector doubles the live heap, and an idle member needs a
// few tens of MiB.
const (
	baselineMemory        = 128 << 20
	memoryPerDatabaseByte = 5
)

var memory = subject{name: Memory, detectors: []func(*detectorRun){eachMember(findHighMemory), eachMember(findUnexplainedMemory)}, checks: []Check{
	{
		ID: MemoryBeyondDatabase, Meaning: "A member is using far more memory than its database size accounts for.",
		Needs: []Source{MemberMetrics},
		Limits: fmt.Sprintf("Reported when memory use is %s above %d times the database size.",
			display.Bytes(baselineMemory), memoryPerDatabaseByte),
		Runbook: "EtcdMemoryHigh", Steps: reduceMemoryUse,
	},
	{
		ID: MemoryHigh, Meaning: "A member is using more memory than the configured limit.", Needs: []Source{MemberMetrics},
		Traits: Remembered, Thresholds: []string{config.ThresholdMemory}, Alert: "EtcdMemoryHigh",
	},
}}

func findHighMemory(s *detectorRun, m *cluster.Member) {
	resident, measured := s.Digests[m.ID].Value(cluster.DigestResidentMemory).Get()
	if measured && s.exceeds(resident, config.ThresholdMemory) {
		s.add(MemoryHigh, cluster.Warning, m.Label, "Member %s is using %s of memory, above the limit of %s.",
			m.Label, display.Bytes(resident), display.Bytes(s.limit(config.ThresholdMemory)))
	}
}

func findUnexplainedMemory(s *detectorRun, m *cluster.Member) {
	digest := s.Digests[m.ID]
	resident, measured := digest.Value(cluster.DigestResidentMemory).Get()
	database, reported := m.DBSize().Get()
	if !measured || !reported || int64(resident) <= baselineMemory+memoryPerDatabaseByte*database {
		return
	}

	f := s.add(MemoryBeyondDatabase, cluster.Info, m.Label, "Member %s is using %s of memory for a database of %s. "+
		"The usual causes are recent large writes (which stay in its raft log), large reads and watchers.",
		m.Label, display.Bytes(resident), display.Bytes(float64(database)))
	if watchers, known := digest.Value(cluster.DigestWatchers).Get(); known {
		f.Figures = append(f.Figures, fmt.Sprintf("watchers: %.0f", watchers))
	}
	if pending, known := digest.Value(cluster.DigestPendingEvents).Get(); known {
		f.Figures = append(f.Figures, fmt.Sprintf("events pending for watchers: %.0f", pending))
	}
}

// reduceMemoryUse returns the steps that reduce a member's memory use. Up to 3.5, etcd truncates the
// in-memory Raft log only when it writes a snapshot to disk. From 3.6, it does so every 100 entries
// (server/etcdserver/server.go).
func reduceMemoryUse(s *Situation, f Finding) []display.Step {
	raftLog := "The member keeps up to 100,000 writes in memory, and never fewer than the last 5,000. " +
		"Start it with --snapshot-count=10000 or lower."
	if m := s.member(f.Member); m != nil && m.Status != nil {
		if release, ok := cluster.ParseRelease(m.Status.Version); ok && release.Compare(cluster.Release{3, 6}) >= 0 {
			raftLog = "The member keeps the last 5,000 writes in memory. Lower that number with --snapshot-catchup-entries; " +
				"--snapshot-count no longer affects it."
		}
	}

	return []display.Step{
		display.Do("If clients write large values to " + f.Member + ", neither compaction nor defragmentation frees the memory. " + raftLog),
		display.Do("For large reads and watchers, follow the runbook:", RunbookCommand("EtcdMemoryHigh")),
	}
}
