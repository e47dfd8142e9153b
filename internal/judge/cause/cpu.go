package cause

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// saturatedCPUFraction is the fraction of its cores above which a process counts as saturated.
	saturatedCPUFraction = 0.85
	// minActiveCores is a CPU usage, in cores, that an idle member does not reach.
	minActiveCores = 0.2
	// minConclusiveSyncs is the number of syncs that must all be fast to rule out CPU starvation. A frequently
	// descheduled process would measure at least one of that many as slow.
	minConclusiveSyncs = 100
)

// starvedProcess matches a member whose process is often descheduled, because its container is throttled or
// because other processes or virtual machines are using the CPU. etcd has no metric for time spent
// descheduled.
var starvedProcess = pattern{
	kind:     CPU,
	requires: suspect.isCPUStarved,
	unless:   []condition{underMaintenance, isDelayedByDisk, servesLargeReads, othersAreDelayedToo, measuredNoDelay, isBusySingleMember},
	buildFinding: func(s suspect) Finding {
		p := s.Serializable
		delayed := s.formatFigure("%d of %d serializable reads waited for %s or longer", p.Delayed, p.Count, display.Seconds(noticeableDelay))
		return s.finding(slices.Concat([]string{delayed}, workFigures(s.Member), syncFigures(s.Member)),
			"Member %s is slow because it is not getting enough CPU time: "+
				"1 in 10 reads that it answers alone, without waiting for its disk, takes %s or longer, instead of %s.",
			s.Label, display.Seconds(p.P90), display.Seconds(p.Min))
	},
}

// saturatedCPU matches a member that is using all its cores for work that no other pattern explains.
var saturatedCPU = pattern{
	kind: CPU,
	requires: func(s suspect) bool {
		return s.load.Cores.OK && s.load.CPU.Or(0) > saturatedCPUFraction*s.load.Cores.Or(0)
	},
	unless: []condition{underMaintenance, servesLargeReads, writeFlood.matches},
	buildFinding: func(s suspect) Finding {
		return s.finding(workFigures(s.Member), "Member %s has no CPU time to spare: it is keeping %.1f of its %.0f cores busy.",
			s.Label, s.load.CPU.Or(0), s.load.Cores.Or(0))
	},
}

// isCPUStarved reports whether many serializable reads were delayed by something other than the disk. Such reads
// wait for a backend commit, but not for any other sync. Network latency delays all reads equally, so it does
// not affect the result.
func (s suspect) isCPUStarved() bool {
	p := s.Serializable
	if !s.Load.OK || p.Delayed < minProbes || p.delayedFraction() < 0.25 {
		return false
	}

	// A descheduled process also measures long commits. If the disk were the cause, either WAL fsyncs would
	// be slow too, or the time spent in commits would account for the delayed reads.
	return !mostlySlow(s.load.Fsyncs) && (s.load.Fsyncs.Count >= minProbes || p.delayedFraction() > 2*s.load.CommitBusy.Or(1))
}

// othersAreDelayedToo reports whether no other member responded much faster. In that case, the delay may be
// in etcd-monitor or its network.
func othersAreDelayedToo(s suspect) bool {
	own := s.Serializable
	return !s.isOnlyMember() && !slices.ContainsFunc(s.others(), func(other Member) bool {
		p := other.Serializable
		return p.Count >= minProbes && 3*p.delayedFraction() < own.delayedFraction() && 3*(p.P90-p.Min) < own.P90-own.Min
	})
}

// measuredNoDelay reports whether the member is idle and its own metrics show no delay. If our probes are
// slow anyway, the reason may be packet loss between etcd-monitor and the member.
func measuredNoDelay(s suspect) bool {
	l := s.load
	prompt := l.Fsyncs.Above(slowSyncSeconds)+l.Commits.Above(slowSyncSeconds) == 0 && l.SlowRequests == cluster.Known(0.0)
	return prompt && l.Fsyncs.Count+l.Commits.Count >= minConclusiveSyncs && !isUsingCPU(s)
}

// isBusySingleMember reports whether the only member of a cluster is so busy that its reads may have waited for a
// lock held by writes or watches. In a larger cluster, the other members would show the same delay.
func isBusySingleMember(s suspect) bool {
	return s.isOnlyMember() && (hasHeavyRaftTraffic(s) || sendsManyEvents(s))
}

// queuesForCPU reports whether a busy process delays its reads for about as long as its syncs take. A sync's
// measured duration includes the wait for its goroutine to be scheduled again, so a fast disk then appears
// slow.
func queuesForCPU(s suspect) bool {
	delay := s.Serializable.typicalDelay()

	// On a shared host, a process may be busy while using few of its nominal cores. It therefore also counts
	// as busy if its reads are delayed far longer than any backend commit could explain.
	busy := s.load.CPU.Or(0) >= 2*minActiveCores*s.load.Cores.Or(1) || (isUsingCPU(s) && delay > 2*s.load.Commits.Longest())
	return busy && delay >= max(noticeableDelay/2, mean(s.load.Fsyncs)/4)
}

func isUsingCPU(s suspect) bool { return s.load.CPU.Or(0) >= minActiveCores }
