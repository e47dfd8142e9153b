package undelete

import (
	"cmp"
	"slices"
)

// withoutChurn removes the candidates that look like churn, that is, routine creation and deletion of keys
// before the latest deletion. series is the series that contains the latest deletion.
func withoutChurn(candidates, deletions []deletion, series Span) []deletion {
	latest, usual := deletions[0], usualSize(deletions[1:])
	if backupFavours(candidates, latest) {
		return candidates
	}

	harmful := latest.open > 0 || latest.undoneAt > 0
	return slices.DeleteFunc(slices.Clone(candidates), func(d deletion) bool {
		switch {
		case d.undated:
			return false
		case d.shortLived && !latest.shortLived && d.keys < 2*usual:
			return harmful || latest.total
		case !harmful, latest.routine != "", latest.continues(d, series):
			return false
		case latest.total && latest.born < d.First:
			return true // d spared keys that the latest deletion then removed along with all the rest.
		}
		return d.shortLived && !latest.shortLived && d.single()
	})
}

// backupFavours reports whether the backup contains keys of an earlier candidate but no key of the latest
// deletion. The latest deletion must then be larger than all candidates combined to count as unambiguous.
func backupFavours(candidates []deletion, latest deletion) bool {
	return !latest.saved && slices.ContainsFunc(candidates, func(d deletion) bool { return d.saved })
}

// usualSize returns the number of keys in the second-largest deletion of short-lived keys, or 0 if there are
// fewer than two such deletions.
func usualSize(deletions []deletion) (second int) {
	var largest int
	for _, d := range deletions {
		if d.shortLived {
			largest, second = max(largest, d.keys), max(second, min(largest, d.keys))
		}
	}
	return second
}

// largestLoss returns the largest number of these deletions' missing keys that existed at the same time. A
// single mistake cannot have deleted more than that, no matter how many keys came and went.
func largestLoss(deletions []deletion) (largest int) {
	type step struct {
		revision int64
		keys     int
	}
	var steps []step
	for _, d := range deletions {
		steps = append(steps, step{revision: min(d.born, d.First-1), keys: d.open}, step{revision: d.First, keys: -d.open})
	}
	slices.SortFunc(steps, func(a, b step) int { return cmp.Or(cmp.Compare(a.revision, b.revision), a.keys-b.keys) })

	var existing int
	for _, s := range steps {
		existing += s.keys
		largest = max(largest, existing)
	}
	return largest
}

// withoutTemporary drops the most recent deletions if they are only churn of keys that are not in the backup.
// A user who specifies a backup is looking for keys that it contains.
func withoutTemporary(r Request, deletions []deletion) []deletion {
	i := slices.IndexFunc(deletions, func(d deletion) bool { return d.saved && (d.open > 0 || d.undoneAt > 0) })
	if i <= 0 || deletions[i].routine != "" {
		return deletions
	}

	meant, later := deletions[i], deletions[:i]
	size, usual := meant.open, usualSize(later)
	if meant.undoneAt > later[0].Last {
		size = meant.keys // The user is repeating an earlier undelete.
	}

	var unusual []deletion
	for _, d := range later {
		alike := d.single() == meant.single()
		if meant.undated {
			alike = d.lastCreation <= meant.Last // The individual requests are unknown, but a creation ends a loop.
		}

		sameLoop := alike && d.open > 0 && d.born <= meant.Last
		if sameLoop || d.undoneAt > 0 || (d.saved && !meant.undated) {
			return deletions
		}
		if !d.shortLived || d.keys > usual {
			unusual = append(unusual, d)
		}
	}

	// The intended deletion must be at least as large as the unusual later ones. If it lies within the
	// backup's own history, it must also be larger than the later churn.
	if size < max(largestLoss(unusual), 1) || (meant.First <= r.backupEnd() && size <= largestLoss(later)) {
		return deletions
	}
	return deletions[i:]
}
