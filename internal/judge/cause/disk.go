package cause

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// slowSyncSeconds is the threshold for a slow sync, in seconds. It is the first of etcd's histogram bucket
	// boundaries that is well above the 10 ms recommended for the 99th percentile.
	slowSyncSeconds = 0.016
	// longSyncSeconds is the minimum duration, in seconds, of a single sync that clients notice.
	longSyncSeconds = 0.5
	// syncSpikeThreshold is the threshold for a very slow sync, in seconds, and is also a bucket boundary. A few syncs
	// above it make requests slow, however fast the rest are.
	syncSpikeThreshold = 0.256
	// saturatedDiskFraction is the fraction of time spent in WAL fsyncs above which they limit the throughput.
	saturatedDiskFraction = 0.6
	// healthyDiskThroughput is the number of bytes that a healthy disk writes per second of sync time.
	healthyDiskThroughput = 30 << 20
)

// slowDisk matches a member whose WAL fsyncs are mostly slow.
var slowDisk = pattern{
	kind:     Disk,
	requires: func(s suspect) bool { return mostlySlow(s.load.Fsyncs) },
	unless:   []condition{slowedByMaintenance, slowedByWriteVolume, queuesForCPU},
	buildFinding: func(s suspect) Finding {
		return s.finding(s.syncComparison(), "The disk of member %s is slow: a WAL fsync takes %s on average.", s.Label, display.Seconds(mean(s.load.Fsyncs)))
	},
}

// stalledDisk matches a member with at least one very long sync.
var stalledDisk = pattern{
	kind:     Disk,
	requires: func(s suspect) bool { return s.load.longestSync() >= longSyncSeconds },
	unless:   []condition{underMaintenance, mayHaveBeenPaused, queuesForCPU},
	buildFinding: func(s suspect) Finding {
		f := s.finding(s.syncComparison(),
			"The disk of member %s stalled: one sync took about %s.", s.Label, display.Seconds(s.load.longestSync()))
		f.Stall = true
		return f
	},
}

// hangingDisk matches a member that serves its metrics but completes nothing that needs its database.
var hangingDisk = pattern{
	kind: Disk,
	requires: func(s suspect) bool {
		return s.Load.OK && s.Serializable.Count == 0 && s.Serializable.TimedOut > 0 && s.load.Fsyncs.Count+s.load.Commits.Count == 0
	},
	unless: []condition{underMaintenance, sentSnapshot, isUsingCPU, servesClients},
	buildFinding: func(s suspect) Finding {
		timedOut := s.formatFigure("%s timed out, although its metrics were readable", display.Count(s.Serializable.TimedOut, "serializable read"))
		return s.finding(append([]string{timedOut}, s.syncComparison()...),
			"The disk of member %s seems to be hung: the process is responding but is not completing any syncs or reads.", s.Label)
	},
}

// slowSyncPercentile matches a member whose 99th percentile of WAL fsync latency is above the limit.
var slowSyncPercentile = pattern{
	kind:     Disk,
	requires: func(s suspect) bool { return s.load.fsyncP99Above(s.cluster.Limits.FsyncP99) },
	unless:   []condition{mayInflateSyncTimes},
	buildFinding: func(s suspect) Finding {
		least := display.Seconds(s.load.fsyncP99LowerBound())
		return s.finding([]string{s.formatFigure("WAL fsync p99 is above %s", least)},
			"The disk of member %s is slow at times: 1 in 100 WAL fsyncs takes %s or longer.", s.Label, least)
	},
}

// syncSpikes matches a member with several very slow syncs, even if there are too few syncs for a percentile.
var syncSpikes = pattern{
	kind:     Disk,
	requires: func(s suspect) bool { return s.load.syncSpikeCount() >= 3 },
	unless:   []condition{mayInflateSyncTimes},
	buildFinding: func(s suspect) Finding {
		return s.finding(syncFigures(s.Member), "The disk of member %s is slow at times: %d of %d syncs took more than %s.",
			s.Label, s.load.syncSpikeCount(), s.load.Fsyncs.Count+s.load.Commits.Count, display.Seconds(syncSpikeThreshold))
	},
}

// saturatedDisk matches a member that spends most of its time in WAL fsyncs.
var saturatedDisk = pattern{
	kind:     Disk,
	requires: func(s suspect) bool { return s.load.FsyncBusy.Or(0) > saturatedDiskFraction },
	unless:   []condition{mayInflateSyncTimes, stalledDisk.requires, waitsForMoreThanSyncs},
	buildFinding: func(s suspect) Finding {
		return s.finding(syncFigures(s.Member), "The disk of member %s is limiting its writes: it spends %.0f %% of the time on WAL fsyncs.",
			s.Label, 100*s.load.FsyncBusy.Or(0))
	},
}

var (
	// isDelayedByDisk reports whether the disk is delaying everything that the member does.
	isDelayedByDisk = anyOf(slowDisk.matches, stalledDisk.matches, hangingDisk.matches)
	// mayInflateSyncTimes reports whether something could make the process measure slow syncs on a healthy disk.
	mayInflateSyncTimes = anyOf(underMaintenance, hasHeavyRaftTraffic, servesLargeReads, suspect.isCPUStarved, saturatedCPU.requires, queuesForCPU, stallOutlastsSyncs)
)

// mostlySlow reports whether most syncs were slow. A process that is short of CPU time measures some
// slow syncs too, but only those during which it was descheduled.
func mostlySlow(syncs cluster.DigestIncrease) bool {
	slow := syncs.Above(slowSyncSeconds)
	return slow >= 3 && 4*uint64(slow) >= 3*syncs.Count
}

// slowedByMaintenance reports whether maintenance ran and the syncs are no slower than is normal during a
// defragmentation.
func slowedByMaintenance(s suspect) bool {
	return underMaintenance(s) && !s.isOnlyMember() && mean(s.load.Fsyncs) <= 4*slowSyncSeconds
}

// slowedByWriteVolume reports whether the write volume is high enough to make any disk this slow.
func slowedByWriteVolume(s suspect) bool {
	written := s.load.WrittenBytes.Or(0)
	if !hasHeavyRaftTraffic(s) || written < highWriteByteRate/5 {
		return false
	}
	if s.isOnlyMember() {
		return written >= healthyDiskThroughput*s.load.FsyncBusy.Or(1)
	}

	compared := false
	for _, other := range s.others() {
		syncs := other.load().Fsyncs
		if syncs.Count > 0 && 3*mean(syncs) < mean(s.load.Fsyncs) {
			return false
		}
		compared = compared || syncs.Count > 0
	}
	return compared
}

// mayHaveBeenPaused reports whether the whole process may have been paused during its longest sync. A WAL
// fsync does not block serializable reads. If they waited about as long, and not for a backend commit, the
// process was paused.
func mayHaveBeenPaused(s suspect) bool {
	longest, reads := s.load.longestSync(), s.Serializable
	if s.load.Commits.Longest() >= longest/2 {
		return reads.Max > 2*s.load.Commits.Sum || s.isCPUStarved()
	}
	return reads.Count == 0 || reads.TimedOut > 0 || reads.Max >= longest/2
}

// stallOutlastsSyncs reports whether something held up the process for longer than any sync took.
func stallOutlastsSyncs(s suspect) bool {
	return s.Serializable.TimedOut > 0 || (s.load.longestSync() > 0 && s.Serializable.Max > 4*s.load.longestSync())
}

// waitsForMoreThanSyncs reports whether linearizable reads take far longer than the longest sync. If so, a
// busy disk is not the cause: steady writes keep even a fast disk busy, because each sync begins as soon as
// the previous one ends.
func waitsForMoreThanSyncs(s suspect) bool { return s.Linearizable.P90 > 10*s.load.longestSync() }

// servesClients reports whether the member completed any reads. If it did, it is not hanging, and our failed
// probes were merely lost or timed out too early.
func servesClients(s suspect) bool { return s.load.RangeBusy.Or(0) > 0 }

// fsyncP99Above reports whether the 99th percentile of WAL fsyncs has certainly reached limit. It is false if
// limit is 0.
func (l Load) fsyncP99Above(limit float64) bool {
	return limit > 0 && l.fsyncP99LowerBound() >= limit
}

// fsyncP99LowerBound returns a lower bound for the 99th percentile of WAL fsyncs, or 0 if there are too few syncs.
func (l Load) fsyncP99LowerBound() float64 {
	p99, known := l.FsyncP99.Get()
	if !known {
		return 0
	}
	return max(cluster.SyncLowerBound(p99), l.FsyncFloor.Or(0))
}

func (l Load) longestSync() float64 { return max(l.Fsyncs.Longest(), l.Commits.Longest()) }

func (l Load) syncSpikeCount() int {
	return l.Fsyncs.Above(syncSpikeThreshold) + l.Commits.Above(syncSpikeThreshold)
}

// syncComparison describes the suspect's syncs, followed by those of the other members for comparison.
func (s suspect) syncComparison() []string {
	figures := syncFigures(s.Member)
	for _, other := range s.others() {
		figures = append(figures, syncFigures(other)...)
	}
	return figures
}

// syncFigures describes the syncs of a member, if it had any.
func syncFigures(m Member) []string {
	l := m.load()
	var parts []string
	if l.Fsyncs.Count > 0 {
		parts = append(parts, fmt.Sprintf("%s averaging %s", display.Count(int(l.Fsyncs.Count), "WAL fsync"), display.Seconds(mean(l.Fsyncs))))
	}
	if l.Commits.Count > 0 {
		parts = append(parts, fmt.Sprintf("%s averaging %s", display.Count(int(l.Commits.Count),
			"backend commit"), display.Seconds(mean(l.Commits))))
	}
	if len(parts) == 0 {
		return nil
	}
	return []string{m.formatFigure("%s", display.List(parts))}
}

// mean returns the average observation in a histogram increase, or 0 if there were none.
func mean(i cluster.DigestIncrease) float64 { return i.Sum / float64(max(i.Count, 1)) }
