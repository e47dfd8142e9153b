package logs

import (
	"slices"
	"time"
)

// reason is a way in which a log can show a cause. Several may show the same kind.
type reason int

const (
	byDefragmentation reason = iota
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

// suspect is a cause, and the member on which it acts; nil for the whole cluster.
type suspect struct {
	reason reason
	member *member
}

// judge returns the causes that an episode shows. Almost every cause leaves the signs of the others
// too, so each pattern states what must be seen and what rules it out.
func judge(ep episode) []suspect {
	total := ep.total()
	if total.trouble() == 0 {
		return longMaintenance(ep)
	}

	var found []suspect
	if isFlood(total) {
		found = append(found, suspect{reason: byFlood})
	}

	var rest []*signs
	for _, m := range ep.members() {
		reasons := reasonsOf(ep[m], total)
		for _, r := range reasons {
			found = append(found, suspect{r, m})
		}
		if len(reasons) == 0 {
			rest = append(rest, ep[m])
		}
	}
	if waitForRoundTrips(rest) {
		found = append(found, suspect{reason: byRoundTrips})
	}

	// A peer that is starved or stalled still accepts connections, because its kernel does that.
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

// longMaintenance returns the maintenance that is worth naming although no slow request was logged.
func longMaintenance(ep episode) []suspect {
	var found []suspect
	for _, m := range ep.members() {
		switch s := ep[m]; {
		case s.defrags.longest >= time.Second, s.defrags.n > 0 && s.defrags.longest == 0: // The latter line was cut off.
			found = append(found, suspect{byDefragmentation, m})
		case s.compactions.longest >= 10*time.Second:
			found = append(found, suspect{byCompaction, m})
		}
	}
	return found
}

// pattern is one way in which the log of a member shows a cause. Two patterns cannot rule each other
// out, because the compiler rejects variables that depend on each other.
type pattern struct {
	reason reason
	seen   condition   // the evidence of its own
	unless []condition // each of these rules it out
}

// condition asks something about the signs of a member, beside those of all members together.
type condition func(s, total *signs) bool

func (p pattern) holds(s, total *signs) bool {
	return p.seen(s, total) && !anyOf(p.unless...)(s, total)
}

func anyOf(conditions ...condition) condition {
	return func(s, total *signs) bool {
		return slices.ContainsFunc(conditions, func(c condition) bool { return c(s, total) })
	}
}

var (
	wasDefragmented = pattern{
		reason: byDefragmentation,
		seen:   func(s, _ *signs) bool { return s.defrags.longest >= 100*time.Millisecond && s.matters(s.defrags) },
		unless: []condition{syncsOutlastDefrags},
	}
	syncedSlowly = pattern{
		reason: bySlowSyncs,
		seen:   func(s, _ *signs) bool { return s.syncs.n > 0 },
		unless: []condition{wasDefragmented.holds, floodSlowsSomeSyncs},
	}
	readMuch = pattern{
		reason: byLargeReads,
		seen:   func(s, total *signs) bool { return s.heavy(s.largeReads, total) },
		unless: []condition{wasDefragmented.holds},
	}
	wroteMuch = pattern{
		reason: byLargeWrites,
		seen:   func(s, total *signs) bool { return s.heavy(s.bigWrites, total) && s.bigWrites.n >= s.applies.n },
		unless: []condition{holdsUpAnyRequest},
	}
	wasCompacted = pattern{
		reason: byCompaction,
		seen: func(s, _ *signs) bool {
			return s.compactions.longest >= 500*time.Millisecond && s.inStore() > 0 && s.matters(s.compactions)
		},
		unless: []condition{holdsUpAnyRequest, outlastsCompactions},
	}
	lackedCPU = pattern{
		reason: byStarvation,
		seen:   func(s, _ *signs) bool { return s.starved.n >= 3 && 10*s.starved.n >= s.slow.n },
		unless: []condition{holdsUpSmallRequests},
	}
	committedSlowly = pattern{
		reason: bySlowCommits,
		seen:   anyOf(waitedForManyCommits, waitedForOneLongCommit),
		unless: []condition{holdsUpSmallRequests, lackedCPU.seen},
	}

	holdsUpAnyRequest = anyOf(wasDefragmented.holds, syncedSlowly.holds, readMuch.holds, duringFlood)
	// A line that is cut off may hide a large request or a long compaction.
	holdsUpSmallRequests = anyOf(holdsUpAnyRequest, wroteMuch.holds, wasCompacted.holds, func(s, _ *signs) bool { return s.cutOff > 0 })

	patterns = []pattern{wasDefragmented, syncedSlowly, readMuch, wroteMuch, wasCompacted, lackedCPU, committedSlowly}
)

// reasonsOf returns all causes that act on one member.
func reasonsOf(s, total *signs) (found []reason) {
	for _, p := range patterns {
		if p.holds(s, total) {
			found = append(found, p.reason)
		}
	}
	return found
}

// matters reports whether something can account for a good part of the longest delay.
func (s *signs) matters(t tally) bool { return t.n > 0 && t.sum >= s.slow.longest.Seconds()/3 }

// heavy reports whether large requests matter. Without traces, one that has waited for a disk looks like
// one that has worked.
func (s *signs) heavy(l load, total *signs) bool {
	waited := s.traced == 0 && total.syncs.longest >= l.longest/2
	return s.matters(l.tally) && !waited && (l.sum >= s.slow.sum/20 || l.longest >= s.slow.longest*3/4)
}

// inStore counts the small requests that were held up in the database.
func (s *signs) inStore() int64 { return s.applies.n + s.locked.n }

func syncsOutlastDefrags(s, _ *signs) bool { return s.syncs.sum > s.defrags.sum }

func duringFlood(_, total *signs) bool { return isFlood(total) }

func floodSlowsSomeSyncs(s, total *signs) bool {
	return isFlood(total) && s.syncs.sum < s.to.Sub(s.from).Seconds()/2
}

// outlastsCompactions is the mark of a slow disk, which makes a compaction slow too.
func outlastsCompactions(s, _ *signs) bool { return s.to.Sub(s.from).Seconds() > s.compactions.sum+1 }

// waitedForManyCommits rests on this: while the database is committed, writes cannot be applied and reads
// wait for a lock. A process that is paused at random spends only a small fraction of its delays there.
func waitedForManyCommits(s, _ *signs) bool {
	return s.applies.n >= 3 && 3*s.inStore() >= s.slow.n && 5*s.starved.n < s.inStore()
}

// waitedForOneLongCommit is a single write that is held up, and all reads behind it.
func waitedForOneLongCommit(s, _ *signs) bool {
	return s.inStore() >= 5 && 2*s.inStore() >= s.slow.n && s.starved.n == 0 && s.locked.longest >= time.Second
}

// writeRate returns the writes and their bytes a second, or 0 if the period is too short to tell.
// The revisions in the traces count all writes, also those that were fast or were not logged.
func (s *signs) writeRate() (writes, bytes float64) {
	period := s.lastRevision.at.Sub(s.firstRevision.at).Seconds()
	if period < 2 || s.writes.n == 0 {
		return 0, 0
	}
	writes = float64(s.lastRevision.revision-s.firstRevision.revision) / period
	return writes, writes * s.writes.bytes / float64(s.writes.n)
}

// isFlood reports whether many writes waited at once although the cluster wrote a lot. If a disk or
// the network holds writes up, few get through.
func isFlood(total *signs) bool {
	writes, bytes := total.writeRate()
	atOnce := (total.writes.sum + total.unloggedWrites) / max(1, total.to.Sub(total.from).Seconds())
	return atOnce >= 20 && (writes >= 2000 || writes >= 100 && bytes >= 2<<20)
}

// waitForRoundTrips reports whether the members show the pattern of a slow network: each does nothing
// but wait, always about equally long, and the followers twice as long as the leader. A write takes
// one round trip from the leader, and another one from a follower to the leader.
func waitForRoundTrips(members []*signs) bool {
	var means []float64
	for _, s := range members {
		if s.writes.n < 5 {
			continue
		}
		if s.writes.mean() < 0.6*s.writes.longest.Seconds() || 10*s.waits.n < 9*s.slow.n {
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
