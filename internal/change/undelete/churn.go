package undelete

import (
	"cmp"
	"slices"
)

// withoutChurn returns the candidates that are not explained by keys coming and going before the latest deletion.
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
			return true // It has spared keys which the latest one took with all others.
		}
		return d.shortLived && !latest.shortLived && d.single()
	})
}

// backupFavours reports whether the backup has keys of an earlier candidate, and none of the latest deletion. That one must
// then outweigh all of them together.
func backupFavours(candidates []deletion, latest deletion) bool {
	return !latest.saved && slices.ContainsFunc(candidates, func(d deletion) bool { return d.saved })
}

// usualSize returns the number of keys that at least two short-lived deletions have reached, or 0.
func usualSize(deletions []deletion) (second int) {
	var largest int
	for _, d := range deletions {
		if d.shortLived {
			largest, second = max(largest, d.keys), max(second, min(largest, d.keys))
		}
	}
	return second
}

// largestLoss returns how many missing keys of these deletions existed at the same time. One mistake cannot have
// taken more, however many came and went.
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

// withoutTemporary drops the latest deletions if they are churn of keys that the backup lacks. An operator who
// names a backup misses keys that it has.
func withoutTemporary(r Request, deletions []deletion) []deletion {
	i := slices.IndexFunc(deletions, func(d deletion) bool { return d.saved && (d.open > 0 || d.undoneAt > 0) })
	if i <= 0 || deletions[i].routine != "" {
		return deletions
	}

	meant, later := deletions[i], deletions[:i]
	size, usual := meant.open, usualSize(later)
	if meant.undoneAt > later[0].Last {
		size = meant.keys // The run is repeated.
	}

	var unusual []deletion
	for _, d := range later {
		alike := d.single() == meant.single()
		if meant.undated {
			alike = d.lastCreation <= meant.Last // Its requests are unknown, but a creation ends a loop.
		}

		sameLoop := alike && d.open > 0 && d.born <= meant.Last
		if sameLoop || d.undoneAt > 0 || (d.saved && !meant.undated) {
			return deletions
		}
		if !d.shortLived || d.keys > usual {
			unusual = append(unusual, d)
		}
	}

	// In the history of the backup itself, a deletion must stand out from the churn.
	if size < max(largestLoss(unusual), 1) || (meant.First <= r.backupEnd() && size <= largestLoss(later)) {
		return deletions
	}
	return deletions[i:]
}
