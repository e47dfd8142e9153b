package undelete

import (
	"cmp"
	"slices"
)

// withoutChurn removes the candidates that look like churn, that is, routine creation and deletion of keys
// before the latest deletion. series is the series that contains the latest deletion.
func withoutChurn(candidates, deletions []deletion, series Span) []deletion {
	latest, usual := deletions[0], usualChurnSize(deletions[1:])
	if backupFavoursEarlier(candidates, latest) {
		return candidates
	}

	harmful := latest.pending > 0 || latest.undoneAt > 0
	return slices.DeleteFunc(slices.Clone(candidates), func(d deletion) bool {
		switch {
		case d.undated:
			return false
		case d.shortLived && !latest.shortLived && d.keys < 2*usual:
			return harmful || latest.deletedAll
		case !harmful, latest.routineReason != "", latest.continuesLoop(d, series):
			return false
		case latest.deletedAll && latest.firstCreateRev < d.First:
			return true // d spared keys that the latest deletion then removed along with all the rest.
		}
		return d.shortLived && !latest.shortLived && d.single()
	})
}

// backupFavoursEarlier reports whether the backup contains keys of an earlier candidate but no key of the latest
// deletion. The latest deletion must then be larger than all candidates combined to count as unambiguous.
func backupFavoursEarlier(candidates []deletion, latest deletion) bool {
	return !latest.inBackup && slices.ContainsFunc(candidates, func(d deletion) bool { return d.inBackup })
}

// usualChurnSize returns the number of keys in the second-largest deletion of short-lived keys, or 0 if there are
// fewer than two such deletions.
func usualChurnSize(deletions []deletion) (second int) {
	var largest int
	for _, d := range deletions {
		if d.shortLived {
			largest, second = max(largest, d.keys), max(second, min(largest, d.keys))
		}
	}
	return second
}

// maxSimultaneousLoss returns the largest number of these deletions' missing keys that existed at the same time. A
// single mistake cannot have deleted more than that, no matter how many keys came and went.
func maxSimultaneousLoss(deletions []deletion) (largest int) {
	type step struct {
		revision int64
		keys     int
	}
	var steps []step
	for _, d := range deletions {
		steps = append(steps, step{revision: min(d.firstCreateRev, d.First-1), keys: d.pending}, step{revision: d.First, keys: -d.pending})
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
	i := slices.IndexFunc(deletions, func(d deletion) bool { return d.inBackup && (d.pending > 0 || d.undoneAt > 0) })
	if i <= 0 || deletions[i].routineReason != "" {
		return deletions
	}

	meant, later := deletions[i], deletions[:i]
	size, usual := meant.pending, usualChurnSize(later)
	if meant.undoneAt > later[0].Last {
		size = meant.keys // The user is repeating an earlier undelete.
	}

	var unusual []deletion
	for _, d := range later {
		alike := d.single() == meant.single()
		if meant.undated {
			alike = d.lastCreation <= meant.Last // The individual requests are unknown, but a creation ends a loop.
		}

		sameLoop := alike && d.pending > 0 && d.firstCreateRev <= meant.Last
		if sameLoop || d.undoneAt > 0 || (d.inBackup && !meant.undated) {
			return deletions
		}
		if !d.shortLived || d.keys > usual {
			unusual = append(unusual, d)
		}
	}

	// The intended deletion must be at least as large as the unusual later ones. If it lies within the
	// backup's own history, it must also be larger than the later churn.
	if size < max(maxSimultaneousLoss(unusual), 1) || (meant.First <= r.backupEnd() && size <= maxSimultaneousLoss(later)) {
		return deletions
	}
	return deletions[i:]
}
