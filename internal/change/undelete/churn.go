package undelete

import (
	"cmp"
	"slices"
)

// withoutChurn removes the candidates that look like churn: keys that an application routinely creates and
// deletes. candidates are the deletions before the latest one that the user may have meant. series spans the
// run of consecutive deletions that includes the latest one; see [Choice.seriesOf].
func withoutChurn(candidates, deletions []deletion, series Span) []deletion {
	latest, usual := deletions[0], usualChurnSize(deletions[1:])
	if backupFavoursEarlier(candidates, latest) {
		return candidates
	}

	harmful := latest.pendingKeys > 0 || latest.undoneAt > 0
	return slices.DeleteFunc(slices.Clone(candidates), func(d deletion) bool {
		switch {
		case d.undated:
			return false
		case d.shortLived && !latest.shortLived && d.keyCount < 2*usual:
			return harmful || latest.deletedAll
		case !harmful, latest.routineReason != "", latest.continuesLoop(d, series):
			return false
		case latest.deletedAll && latest.firstCreateRev < d.First:
			return true // d was selective: it left keys that the latest deletion then wiped out.
		}
		return d.shortLived && !latest.shortLived && d.deletedOneItem()
	})
}

// backupFavoursEarlier reports whether the backup contains keys of an earlier candidate but no key of the
// latest deletion, which suggests that the user means the earlier one. In that case, the latest deletion is
// chosen without asking only if it is larger than all candidates combined.
func backupFavoursEarlier(candidates []deletion, latest deletion) bool {
	return !latest.inBackup && slices.ContainsFunc(candidates, func(d deletion) bool { return d.inBackup })
}

// usualChurnSize estimates how many keys a routine deletion removes. It returns the size of the
// second-largest deletion of short-lived keys, so that one outlier does not count, or 0 if there are fewer
// than two such deletions.
func usualChurnSize(deletions []deletion) (second int) {
	var largest int
	for _, d := range deletions {
		if d.shortLived {
			largest, second = max(largest, d.keyCount), max(second, min(largest, d.keyCount))
		}
	}
	return second
}

// maxSimultaneousLoss returns the peak number of keys that existed at the same time, among the keys that
// these deletions removed and that are still to be restored. It is an upper bound on what a single mistake
// can have deleted.
func maxSimultaneousLoss(deletions []deletion) (largest int) {
	type step struct {
		revision int64
		keys     int
	}
	var steps []step
	for _, d := range deletions {
		steps = append(steps, step{revision: min(d.firstCreateRev, d.First-1), keys: d.pendingKeys}, step{revision: d.First, keys: -d.pendingKeys})
	}
	slices.SortFunc(steps, func(a, b step) int { return cmp.Or(cmp.Compare(a.revision, b.revision), a.keys-b.keys) })

	var existing int
	for _, s := range steps {
		existing += s.keys
		largest = max(largest, existing)
	}
	return largest
}

// withoutTrailingChurn drops the most recent deletions if they are only churn of keys that are not in the backup.
// A user who specifies a backup is looking for keys that it contains.
func withoutTrailingChurn(r Request, deletions []deletion) []deletion {
	i := slices.IndexFunc(deletions, func(d deletion) bool { return d.inBackup && (d.pendingKeys > 0 || d.undoneAt > 0) })
	if i <= 0 || deletions[i].routineReason != "" {
		return deletions
	}

	meant, later := deletions[i], deletions[:i]
	size, usual := meant.pendingKeys, usualChurnSize(later)
	if meant.undoneAt > later[0].Last {
		size = meant.keyCount // The user is repeating an earlier undelete.
	}

	var unusual []deletion
	for _, d := range later {
		alike := d.deletedOneItem() == meant.deletedOneItem()
		if meant.undated {
			alike = d.lastCreation <= meant.Last // An undated deletion has no known size. Any creation ends a loop.
		}

		sameLoop := alike && d.pendingKeys > 0 && d.firstCreateRev <= meant.Last
		if sameLoop || d.undoneAt > 0 || (d.inBackup && !meant.undated) {
			return deletions
		}
		if !d.shortLived || d.keyCount > usual {
			unusual = append(unusual, d)
		}
	}

	// Choose the earlier deletion only if it is at least as large as the later deletions that are not churn.
	// If it happened before the backup was taken, it must also be larger than all later deletions, including
	// churn.
	if size < max(maxSimultaneousLoss(unusual), 1) || (meant.First <= r.backupEnd() && size <= maxSimultaneousLoss(later)) {
		return deletions
	}
	return deletions[i:]
}
