package logs

import (
	"slices"
	"time"
)

// causeReason identifies the log pattern that indicates a cause. Several reasons can map to the same check.
type causeReason int

const (
	byDefragmentation causeReason = iota
	byCompaction
	bySlowSyncs
	bySlowCommits
	byLargeReads
	byLargeWrites
	byFlood
	byStarvation
	byRoundTrips
	byTimeouts
	byRefusals
	unexplained
)

// suspect is a suspected cause and the member that it affects. member is nil if the whole cluster is affected.
type suspect struct {
	reason causeReason
	member *member
}

// findCauses returns the likely causes of an episode. Almost every cause also produces the symptoms of other
// causes, so each pattern defines both the evidence that it requires and what rules it out.
func findCauses(ep episode) []suspect {
	total := ep.total()
	if total.symptomCount() == 0 {
		return longMaintenance(ep)
	}

	var found []suspect
	if isFlood(total) {
		found = append(found, suspect{reason: byFlood})
	}

	var rest []*symptoms
	for _, m := range ep.members() {
		reasons := reasonsOf(ep[m], total)
		for _, r := range reasons {
			found = append(found, suspect{r, m})
		}
		if len(reasons) == 0 {
			rest = append(rest, ep[m])
		}
	}
	if suggestsSlowNetwork(rest) {
		found = append(found, suspect{reason: byRoundTrips})
	}

	// A timeout points to the network: the kernel accepts connections even for a peer that is stalled or
	// starved of CPU.
	if total.timeouts.n > 0 {
		found = append(found, suspect{reason: byTimeouts})
	}
	if total.refusals.n > 1 && !total.justRestarted() {
		found = append(found, suspect{reason: byRefusals})
	}

	if len(found) == 0 {
		return []suspect{{reason: unexplained}}
	}
	return found
}

// longMaintenance returns the defragmentations and compactions that took long enough to report even though no
// slow request was logged.
func longMaintenance(ep episode) []suspect {
	var found []suspect
	for _, m := range ep.members() {
		switch s := ep[m]; {
		case s.defrags.longest >= time.Second, s.defrags.n > 0 && s.defrags.longest == 0: // A duration of 0 means that the line was truncated.
			found = append(found, suspect{byDefragmentation, m})
		case s.compactions.longest >= 10*time.Second:
			found = append(found, suspect{byCompaction, m})
		}
	}
	return found
}

// pattern recognises one cause in a member's log. Two patterns cannot rule each other out, because the
// compiler rejects initialisation cycles.
type pattern struct {
	reason   causeReason
	requires condition   // the evidence that the pattern requires
	unless   []condition // any of these rules the pattern out
}

// condition is a predicate on the symptoms of one member (s) and of the whole cluster (total).
type condition func(s, total *symptoms) bool

func (p pattern) matches(s, total *symptoms) bool {
	return p.requires(s, total) && !anyOf(p.unless...)(s, total)
}

func anyOf(conditions ...condition) condition {
	return func(s, total *symptoms) bool {
		return slices.ContainsFunc(conditions, func(c condition) bool { return c(s, total) })
	}
}

var (
	defragPattern = pattern{
		reason: byDefragmentation,
		requires: func(s, _ *symptoms) bool {
			return s.defrags.longest >= 100*time.Millisecond && s.isSignificant(s.defrags)
		},
		unless: []condition{syncsOutlastDefrags},
	}
	slowSyncPattern = pattern{
		reason:   bySlowSyncs,
		requires: func(s, _ *symptoms) bool { return s.syncs.n > 0 },
		unless:   []condition{defragPattern.matches, floodSlowsSomeSyncs},
	}
	largeReadPattern = pattern{
		reason:   byLargeReads,
		requires: func(s, total *symptoms) bool { return s.isHeavyLoad(s.largeReads, total) },
		unless:   []condition{defragPattern.matches},
	}
	largeWritePattern = pattern{
		reason: byLargeWrites,
		requires: func(s, total *symptoms) bool {
			return s.isHeavyLoad(s.bigWrites, total) && s.bigWrites.n >= s.slowApplies.n
		},
		unless: []condition{delaysAllRequests},
	}
	compactionPattern = pattern{
		reason: byCompaction,
		requires: func(s, _ *symptoms) bool {
			return s.compactions.longest >= 500*time.Millisecond && s.delayedInStore() > 0 && s.isSignificant(s.compactions)
		},
		unless: []condition{delaysAllRequests, outlastsCompactions},
	}
	cpuStarvationPattern = pattern{
		reason:   byStarvation,
		requires: func(s, _ *symptoms) bool { return s.cpuWaits.n >= 3 && 10*s.cpuWaits.n >= s.slowRequests.n },
		unless:   []condition{delaysSmallRequests},
	}
	slowCommitPattern = pattern{
		reason:   bySlowCommits,
		requires: anyOf(waitedForManyCommits, waitedForOneLongCommit),
		unless:   []condition{delaysSmallRequests, cpuStarvationPattern.requires},
	}

	delaysAllRequests = anyOf(defragPattern.matches, slowSyncPattern.matches, largeReadPattern.matches, duringFlood)
	// A truncated line may hide a large request or a long compaction.
	delaysSmallRequests = anyOf(delaysAllRequests, largeWritePattern.matches, compactionPattern.matches, func(s, _ *symptoms) bool { return s.truncated > 0 })

	patterns = []pattern{defragPattern, slowSyncPattern, largeReadPattern, largeWritePattern, compactionPattern, cpuStarvationPattern, slowCommitPattern}
)

// reasonsOf returns all causes that affect one member.
func reasonsOf(s, total *symptoms) (found []causeReason) {
	for _, p := range patterns {
		if p.matches(s, total) {
			found = append(found, p.reason)
		}
	}
	return found
}

// isSignificant reports whether the total time in t is at least a third of the slowest request's duration.
func (s *symptoms) isSignificant(t tally) bool {
	return t.n > 0 && t.sum >= s.slowRequests.longest.Seconds()/3
}

// isHeavyLoad reports whether large requests account for a significant part of the delay. Without traces, a request
// that waited for the disk looks the same as an expensive one, so long syncs rule this out.
func (s *symptoms) isHeavyLoad(l requestLoad, total *symptoms) bool {
	waited := s.traced == 0 && total.syncs.longest >= l.longest/2
	return s.isSignificant(l.tally) && !waited && (l.sum >= s.slowRequests.sum/20 || l.longest >= s.slowRequests.longest*3/4)
}

// delayedInStore counts the small requests that were held up in the database.
func (s *symptoms) delayedInStore() int64 { return s.slowApplies.n + s.storeWaits.n }

func syncsOutlastDefrags(s, _ *symptoms) bool { return s.syncs.sum > s.defrags.sum }

func duringFlood(_, total *symptoms) bool { return isFlood(total) }

func floodSlowsSomeSyncs(s, total *symptoms) bool {
	return isFlood(total) && s.syncs.sum < s.to.Sub(s.from).Seconds()/2
}

// outlastsCompactions reports whether the slowness lasted longer than the compactions. That points to a slow
// disk, which also slows compactions down.
func outlastsCompactions(s, _ *symptoms) bool {
	return s.to.Sub(s.from).Seconds() > s.compactions.sum+1
}

// waitedForManyCommits reports whether many small requests were delayed by backend commits. During a commit,
// writes cannot be applied and reads wait for a lock. In contrast, a process that is paused at random incurs
// fewer of its delays in those steps. On real members, that share was at most 37 % with a throttled process,
// and 38 to 78 % with syncs that took 70 to 600 ms.
func waitedForManyCommits(s, _ *symptoms) bool {
	const minShare = 0.4
	share := float64(s.delayedInStore()) / float64(s.slowRequests.n)
	return s.slowApplies.n >= 3 && share >= minShare && 5*s.cpuWaits.n < s.delayedInStore()
}

// waitedForOneLongCommit reports whether a single delayed write blocked all the reads behind it.
func waitedForOneLongCommit(s, _ *symptoms) bool {
	return s.delayedInStore() >= 5 && 2*s.delayedInStore() >= s.slowRequests.n && s.cpuWaits.n == 0 && s.storeWaits.longest >= time.Second
}

// writeRate returns the writes and bytes per second, or zeros if the period is too short. It uses the
// revisions in the traces, which also account for writes that were fast or were not logged.
func (s *symptoms) writeRate() (writes, bytes float64) {
	period := s.lastRevision.at.Sub(s.firstRevision.at).Seconds()
	if period < 2 || s.writes.n == 0 {
		return 0, 0
	}
	writes = float64(s.lastRevision.revision-s.firstRevision.revision) / period
	return writes, writes * s.writes.bytes / float64(s.writes.n)
}

// isFlood reports whether many writes were waiting concurrently despite high write throughput. A slow disk or
// network also makes writes wait, but keeps the throughput low.
func isFlood(total *symptoms) bool {
	writes, bytes := total.writeRate()
	atOnce := (total.writes.sum + total.unloggedWrites) / max(1, total.to.Sub(total.from).Seconds())
	return atOnce >= 20 && (writes >= 2000 || writes >= 100 && bytes >= 2<<20)
}

// suggestsSlowNetwork reports whether the members show the pattern of a slow network: their requests only wait
// for raft, the waits are nearly constant, and followers wait twice as long as the leader. A write needs one
// round trip from the leader, plus another if it is sent to a follower.
func suggestsSlowNetwork(members []*symptoms) bool {
	var means []float64
	for _, s := range members {
		if s.writes.n < 5 {
			continue
		}
		if s.writes.mean() < 0.6*s.writes.longest.Seconds() || 10*s.raftWaits.n < 9*s.slowRequests.n {
			return false
		}
		means = append(means, s.writes.mean())
	}
	if len(means) < 2 {
		return false
	}

	slices.Sort(means)
	return means[1] >= 1.6*means[0] && means[len(means)-1] <= 2.5*means[0]
}
