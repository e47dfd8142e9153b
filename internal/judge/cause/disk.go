package cause

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// slowSync is the bound of one of etcd's buckets, in seconds. It is the first that is well
	// above the 10 ms which etcd recommends for the 99th percentile.
	slowSync = 0.016
	// longSync is a single sync that clients notice.
	longSync = 0.5
	// spike is the bound of another bucket. Several syncs above it make requests slow, however fast
	// the rest are.
	spike = 0.256
	// busyDisk is the fraction of the time beyond which syncs of the log limit the throughput.
	busyDisk = 0.6
	// soundThroughput is what a disk that is not slow writes in a second of syncing, in bytes.
	soundThroughput = 30 << 20
)

// slowDisk is a member most of whose WAL fsyncs are slow.
var slowDisk = sign{
	kind:   Disk,
	seen:   func(s suspect) bool { return mostlySlow(s.load.Fsyncs) },
	unless: []condition{slowedByMaintenance, slowedByVolume, queuesForCPU},
	describe: func(s suspect) Finding {
		return s.finding(s.comparedSyncs(), "The disk of member %s is slow: a WAL fsync takes %s on average.", s.Label, display.Seconds(mean(s.load.Fsyncs)))
	},
}

// stoppedDisk is one sync that took very long.
var stoppedDisk = sign{
	kind:   Disk,
	seen:   func(s suspect) bool { return s.load.longestSync() >= longSync },
	unless: []condition{maintained, mayHaveBeenPaused, queuesForCPU},
	describe: func(s suspect) Finding {
		f := s.finding(s.comparedSyncs(),
			"The disk of member %s stalled: one sync took about %s.", s.Label, display.Seconds(s.load.longestSync()))
		f.Stall = true
		return f
	},
}

// hangingDisk is a process that serves its metrics, but finishes nothing that needs its database.
var hangingDisk = sign{
	kind: Disk,
	seen: func(s suspect) bool {
		return s.Load.OK && s.Serializable.Count == 0 && s.Serializable.TimedOut > 0 && s.load.Fsyncs.Count+s.load.Commits.Count == 0
	},
	unless: []condition{maintained, sentSnapshot, works, servesClients},
	describe: func(s suspect) Finding {
		timedOut := s.figure("%s timed out, although its metrics were readable", display.Count(s.Serializable.TimedOut, "serializable read"))
		return s.finding(append([]string{timedOut}, s.comparedSyncs()...),
			"The disk of member %s seems to be hung: the process is responding but is not completing any syncs or reads.", s.Label)
	},
}

// slowSyncPercentile is a 99th percentile above the limit.
var slowSyncPercentile = sign{
	kind:   Disk,
	seen:   func(s suspect) bool { return s.load.fsyncP99Above(s.cluster.Limits.FsyncP99) },
	unless: []condition{slowsSomeSyncs},
	describe: func(s suspect) Finding {
		least := display.Seconds(s.load.fsyncP99AtLeast())
		return s.finding([]string{s.figure("WAL fsync p99 is above %s", least)},
			"The disk of member %s is slow at times: 1 in 100 WAL fsyncs takes %s or longer.", s.Label, least)
	},
}

// syncSpikes are several very slow syncs, which may be too few for a percentile.
var syncSpikes = sign{
	kind:   Disk,
	seen:   func(s suspect) bool { return s.load.spikes() >= 3 },
	unless: []condition{slowsSomeSyncs},
	describe: func(s suspect) Finding {
		return s.finding(syncFigures(s.Member), "The disk of member %s is slow at times: %d of %d syncs took more than %s.",
			s.Label, s.load.spikes(), s.load.Fsyncs.Count+s.load.Commits.Count, display.Seconds(spike))
	},
}

// saturatedDisk is a member that spends most of the time on WAL fsyncs.
var saturatedDisk = sign{
	kind:   Disk,
	seen:   func(s suspect) bool { return s.load.FsyncBusy.Or(0) > busyDisk },
	unless: []condition{slowsSomeSyncs, stoppedDisk.seen, waitsForMoreThanSyncs},
	describe: func(s suspect) Finding {
		return s.finding(syncFigures(s.Member), "The disk of member %s is limiting its writes: it spends %.0f %% of the time on WAL fsyncs.",
			s.Label, 100*s.load.FsyncBusy.Or(0))
	},
}

var (
	// diskHoldsUp reports whether the disk delays all that a member does.
	diskHoldsUp = anyOf(slowDisk.holds, stoppedDisk.holds, hangingDisk.holds)
	// slowsSomeSyncs is what makes a process measure slow syncs on a sound disk.
	slowsSomeSyncs = anyOf(maintained, manyProposals, servesLargeReads, suspect.starved, saturatedCPU.seen, queuesForCPU, waitedLongerThanSyncs)
)

// mostlySlow reports whether most syncs were slow. A process that is short of CPU time measures some
// slow syncs too, but only those during which it was descheduled.
func mostlySlow(syncs cluster.DigestIncrease) bool {
	slow := syncs.Above(slowSync)
	return slow >= 3 && 4*uint64(slow) >= 3*syncs.Count
}

// slowedByMaintenance reports whether the syncs are no slower than they are beside a defragmentation.
func slowedByMaintenance(s suspect) bool {
	return maintained(s) && !s.alone() && mean(s.load.Fsyncs) <= 4*slowSync
}

// slowedByVolume reports whether the disk is no slower than so many written bytes make any disk.
func slowedByVolume(s suspect) bool {
	written := s.load.WrittenBytes.Or(0)
	if !manyProposals(s) || written < manyWrittenBytes/5 {
		return false
	}
	if s.alone() {
		return written >= soundThroughput*s.load.FsyncBusy.Or(1)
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

// mayHaveBeenPaused reports whether the whole process may have stood still during its longest sync.
// An fsync of the log holds up no serializable read, so if those waited as long, the process was
// paused, unless they waited for a commit.
func mayHaveBeenPaused(s suspect) bool {
	longest, reads := s.load.longestSync(), s.Serializable
	if s.load.Commits.Longest() >= longest/2 {
		return reads.Max > 2*s.load.Commits.Sum || s.starved()
	}
	return reads.Count == 0 || reads.TimedOut > 0 || reads.Max >= longest/2
}

// waitedLongerThanSyncs reports whether something held up the process for longer than any sync took.
func waitedLongerThanSyncs(s suspect) bool {
	return s.Serializable.TimedOut > 0 || (s.load.longestSync() > 0 && s.Serializable.Max > 4*s.load.longestSync())
}

// waitsForMoreThanSyncs reports whether reads take far longer than syncs. Steady writes keep even a fast
// disk busy, because the next sync begins when one has ended.
func waitsForMoreThanSyncs(s suspect) bool { return s.Linearizable.P90 > 10*s.load.longestSync() }

// servesClients reports whether the member finished reads, so that only ours were lost or given up too early.
func servesClients(s suspect) bool { return s.load.RangeBusy.Or(0) > 0 }

// fsyncP99Above is false for a limit of 0.
func (l Load) fsyncP99Above(limit float64) bool {
	return limit > 0 && l.fsyncP99AtLeast() >= limit
}

// fsyncP99AtLeast is 0 if there are too few syncs for a percentile.
func (l Load) fsyncP99AtLeast() float64 {
	p99, known := l.FsyncP99.Get()
	if !known {
		return 0
	}
	return max(cluster.SyncLowerBound(p99), l.FsyncFloor.Or(0))
}

func (l Load) longestSync() float64 { return max(l.Fsyncs.Longest(), l.Commits.Longest()) }

func (l Load) spikes() int { return l.Fsyncs.Above(spike) + l.Commits.Above(spike) }

// comparedSyncs describes the syncs of the suspect, and then those of the others.
func (s suspect) comparedSyncs() []string {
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
	return []string{m.figure("%s", display.List(parts))}
}

// mean is 0 without observations.
func mean(i cluster.DigestIncrease) float64 { return i.Sum / float64(max(i.Count, 1)) }
