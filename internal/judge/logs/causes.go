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
// too, so each member gets the one that explains the rest, and only if its signs are strong.
func judge(ep episode) []suspect {
	total := ep.total()
	if total.trouble() == 0 {
		return longMaintenance(ep)
	}

	var found []suspect
	flooded := isFlood(total)
	if flooded {
		found = append(found, suspect{reason: byFlood})
	}

	var rest []*signs
	for _, m := range ep.members() {
		reasons := reasonsOf(ep[m], total, flooded)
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

// reasonsOf returns the causes that act on one member.
func reasonsOf(s, total *signs, flooded bool) []reason {
	// A cause must be able to account for a good part of the longest delay.
	matters := func(t tally) bool { return t.n > 0 && t.sum >= s.slow.longest.Seconds()/3 }

	if s.defrags.longest >= 100*time.Millisecond && matters(s.defrags) && s.defrags.sum >= s.syncs.sum {
		return []reason{byDefragmentation}
	}

	var found []reason
	if s.syncs.n > 0 && (!flooded || s.syncs.sum >= s.to.Sub(s.from).Seconds()/2) {
		found = append(found, bySlowSyncs)
	}

	// Without traces, a large request that has waited for a disk looks like one that has worked.
	heavy := func(l load) bool {
		waited := s.traced == 0 && total.syncs.longest >= l.longest/2
		return matters(l.tally) && !waited && (l.sum >= s.slow.sum/20 || l.longest >= s.slow.longest*3/4)
	}
	if heavy(s.largeReads) {
		found = append(found, byLargeReads)
	}
	if len(found) > 0 || flooded {
		return found
	}

	inStore := s.applies.n + s.locked.n
	switch {
	case heavy(s.bigWrites) && s.bigWrites.n >= s.applies.n:
		return []reason{byLargeWrites}

	// A slow disk makes a compaction slow too, but then requests are slow for longer than it lasts.
	case s.compactions.longest >= 500*time.Millisecond && inStore > 0 && matters(s.compactions) && s.to.Sub(s.from).Seconds() <= s.compactions.sum+1:
		return []reason{byCompaction}

	// The rest holds only if requests were small and compactions short, which a line that is cut off does not show.
	case s.cutOff > 0:
		return nil

	case s.starved.n >= 3 && 10*s.starved.n >= s.slow.n:
		return []reason{byStarvation}

	// While the database is committed, writes cannot be applied and reads wait for a lock. A process
	// that is paused at random spends only a small fraction of its delays there.
	case s.applies.n >= 3 && 3*inStore >= s.slow.n && 5*s.starved.n < inStore:
		return []reason{bySlowCommits}

	// One long commit holds up a single write, and all reads behind it.
	case inStore >= 5 && 2*inStore >= s.slow.n && s.starved.n == 0 && s.locked.longest >= time.Second:
		return []reason{bySlowCommits}
	}
	return nil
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
