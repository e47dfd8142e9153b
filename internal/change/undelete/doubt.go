package undelete

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

// Alternative is a deletion, or a series of deletions, that the user may have meant.
type Alternative struct {
	Span Span
	Text string
}

// partlyRestoredMessage is the Scope.Doubt message for a deletion that was partly undone before a compaction.
const partlyRestoredMessage = "some of the deleted keys are already back, " +
	"and the compacted history no longer shows when the others were deleted. An earlier run may have skipped them on purpose; " +
	"use --force to restore them too"

// maxLoopLookback limits the search for a deletion loop, such as a script that deletes keys one by one. A
// deletion can continue a loop from the compacted history only if it is within this many revisions of that
// history. Without the limit, every single-key deletion would be ambiguous in a cluster that compacts.
const maxLoopLookback = 10

// chooseLatest selects deletions[0], and sets Doubt and Options if the user may have meant another deletion.
// etcd records neither the time nor the client of a deletion, so the only evidence is the order and size of
// the deletions and the age of their keys.
func (c *Choice) chooseLatest(r Request, deletions []deletion) {
	latest := deletions[0]
	c.Span = latest.Span

	candidates := earlierCandidates(deletions)
	latestSeries := c.seriesOf(latest)
	plausible := withoutChurn(candidates, deletions, latestSeries)
	otherDoubt := cmp.Or(skippedDeletionAmbiguity(deletions), candidateAmbiguity(latest, plausible, latestSeries))
	c.Doubt = cmp.Or(latest.ambiguity, otherDoubt)
	if compacted := r.Live.Compacted; r.Backup == nil && compacted > 0 && allRoutineAndSettled(c.deletions) {
		c.Doubt = fmt.Sprintf("the latest deletion %s, and the mistake may be in the history up to revision %d, which is compacted",
			latest.routineReason, compacted)
		c.NeedsBackup, c.Search = true, Span{First: compacted, Last: compacted}
	}
	if hidden := r.compactedRangeBefore(latest.First); c.Doubt == "" && latest.mayEndCompactedLoop(r, hidden) {
		c.Doubt = fmt.Sprintf("the latest deletion, at %s, may be the end of a loop or a cascade whose beginning is compacted, "+
			"at revision %d or earlier", latest.describe(), hidden.Last)
		c.NeedsBackup, c.Search = true, Span{First: hidden.Last, Last: latest.Last}
	}
	if c.Doubt == "" {
		return
	}

	c.addAlternative(latest.Span)
	if otherDoubt == "" || len(candidates) == 0 {
		return
	}

	largest := slices.MaxFunc(candidates, func(a, b deletion) int { return cmp.Compare(a.pendingKeys, b.pendingKeys) })
	for i, d := range candidates {
		if !d.compacted && (i == 0 || d.Span == largest.Span || d.undated || d.undoneAt > 0) {
			c.addAlternative(d.Span)
		}
	}

	all, series := latest.union(candidates[len(candidates)-1].Span), c.seriesOf(candidates[0])
	if latest.routineReason != "" {
		all.Last = candidates[0].Last
	}
	c.addAlternative(Span{First: series.First, Last: min(series.Last, all.Last)})
	c.addAlternative(all)

	if oldest := c.deletions[len(c.deletions)-1]; r.Backup == nil && r.Live.Compacted > 0 && all.overlaps(oldest.Span) {
		c.NeedsBackup, c.Search = true, Span{First: min(all.First, r.Live.Compacted), Last: all.Last}
	}
}

// mayEndCompactedLoop reports whether d may be the last of several one-by-one deletions that began in the
// compacted revision range hidden. That is possible only if the last creation of a selected key lies within
// the range. A creation after the range would have ended the loop. If the last creation was before the range,
// the backup contains all the keys, and so shows which ones were deleted.
func (d *deletion) mayEndCompactedLoop(r Request, hidden Span) bool {
	if !d.oneOfMany || d.pendingKeys == 0 || d.undoneAt > 0 || !hidden.contains(max(d.lastCreation, 1)) {
		return false
	}

	for revision := max(d.lastCreation+1, d.First-maxLoopLookback); revision <= hidden.Last; revision++ {
		if !r.Live.compactedPuts[revision] && !r.Source().compactedPuts[revision] {
			return true
		}
	}
	return false
}

// continuesLoop reports whether d and the earlier deletion may come from the same loop, such as a script that
// deletes keys one by one. series spans the run of consecutive deletions that includes d.
func (d *deletion) continuesLoop(earlier deletion, series Span) bool {
	return earlier.overlaps(series) && (d.deletedOneItem() || !earlier.deletedOneItem())
}

// allRoutineAndSettled reports whether every deletion is routine, has no keys left to restore and was never undone.
func allRoutineAndSettled(deletions []deletion) bool {
	return !slices.ContainsFunc(deletions, func(d deletion) bool { return d.routineReason == "" || d.pendingKeys > 0 || d.undoneAt > 0 })
}

// earlierCandidates returns the deletions before the latest one that the user may want to undo. If the user
// already undid one of them before the latest deletion happened, any older deletions are assumed to be
// intentional, and are excluded unless they are partly undone.
func earlierCandidates(deletions []deletion) (candidates []deletion) {
	latest, settled := deletions[0], false
	for _, d := range deletions[1:] {
		plausible := !settled && (d.routineReason == "" || latest.routineReason != "")
		if d.pendingKeys > 0 && (plausible || d.undoneAt > 0) {
			candidates = append(candidates, d)
		}
		settled = settled || (d.undoneAt > 0 && d.undoneAt < latest.First)
	}
	return candidates
}

// skippedDeletionAmbiguity returns a Scope.Doubt message if an earlier undelete skipped the latest deletion and
// undid an older one, and "" otherwise.
func skippedDeletionAmbiguity(deletions []deletion) string {
	latest := deletions[0]
	i := slices.IndexFunc(deletions, func(d deletion) bool { return d.undoneAt > latest.Last })
	if i <= 0 || latest.pendingKeys == 0 {
		return ""
	}
	return fmt.Sprintf("an earlier run restored the keys deleted at %s but skipped the latest deletion, at %s",
		deletions[i].describe(), latest.describe())
}

// candidateAmbiguity explains why the user may have meant one of the earlier candidates instead of the latest
// deletion, or returns "". series spans the run of consecutive deletions that includes the latest one.
func candidateAmbiguity(latest deletion, candidates []deletion, series Span) string {
	if len(candidates) == 0 {
		return ""
	}

	var keys, open int
	var loop, deliberate bool
	for _, d := range candidates {
		switch {
		case d.undoneAt > 0:
			return fmt.Sprintf("the deletion at %s is only partly undone, and it is not the latest", d.describe())
		case d.undated:
			return fmt.Sprintf("the history does not show when the cluster lost %s found in the backup; "+
				"this may be part of the same mistake as the deletion at %s", display.Count(d.pendingKeys, "key"), latest.describe())
		}
		keys, open = keys+d.keyCount, open+d.pendingKeys
		loop = loop || latest.continuesLoop(d, series)
		deliberate = deliberate || d.routineReason == ""
	}

	loss := maxSimultaneousLoss(candidates)
	outweighed := loss >= latest.keyCount || (latest.undoneAt == 0 && loss > latest.pendingKeys)
	if backupFavoursEarlier(candidates, latest) {
		outweighed = keys >= latest.keyCount || (latest.undoneAt == 0 && open >= latest.pendingKeys)
	}

	var what string
	switch {
	case latest.routineReason != "" && (deliberate || latest.pendingKeys == 0):
		what = latest.routineReason
	case len(latest.missing) == 0 && latest.undoneAt == 0:
		what = "has no missing keys"
	case loop || outweighed:
		what = "has " + display.Count(latest.keyCount, "key") + " and may be the end of a deletion loop, or may have happened after the mistake"
	default:
		return ""
	}
	return fmt.Sprintf("the latest deletion, at %s, %s; the cluster is missing %s from %s",
		latest.describe(), what, display.Count(open, "key"), display.Count(len(candidates), "earlier deletion"))
}

// seriesOf returns the revision range of the series that includes the given deletion. A series is a run of
// consecutive deletions during which no selected key was created and no backup was taken.
func (c *Choice) seriesOf(member deletion) Span {
	var s Span
	for _, d := range c.deletions {
		s = Span{First: d.First, Last: cmp.Or(s.Last, d.Last)}
		if d.continuesSeries {
			continue
		}
		if s.overlaps(member.Span) {
			break
		}
		s = Span{}
	}
	return s
}

// addAlternative offers the user an Alternative that covers the deletions within a span that have keys left
// to restore. It does not add duplicates.
func (c *Choice) addAlternative(within Span) {
	var s Span
	var open, count int
	var example string
	for _, d := range c.deletions {
		if d.overlaps(within) && d.pendingKeys > 0 {
			s = Span{First: d.First, Last: cmp.Or(s.Last, d.Last)}
			open, count, example = open+d.pendingKeys, count+1, d.firstKey
		}
	}
	if count == 0 || slices.ContainsFunc(c.Options, func(o Alternative) bool { return o.Span == s }) {
		return
	}

	text := fmt.Sprintf("%s from %s (first key %s)", display.Count(open, "missing key"), s.describe(), ops.FormatKey(example))
	c.Options = append(c.Options, Alternative{Span: s, Text: text})
}
