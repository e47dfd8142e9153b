package undelete

import (
	"cmp"
	"slices"
)

// backupEnd returns the last cluster revision that the backup covers. It returns 0 if there is no backup, and
// also for a foreign backup, which counts as the state before the cluster's first revision.
func (r Request) backupEnd() int64 {
	if r.Backup == nil || r.Origin.Foreign != "" {
		return 0
	}
	return r.Backup.Revision
}

// backupTakenBetween reports whether the backup was taken at or after revision first and before revision second.
func (r Request) backupTakenBetween(first, second int64) bool {
	return first <= r.backupEnd() && r.backupEnd() < second
}

// timelineStart returns the earliest revision whose state is known in the timeline.
func (r Request) timelineStart() int64 {
	if r.Origin.Foreign != "" {
		return 0
	}
	return r.Source().Compacted
}

// compactedGap returns the revisions after the end of the backup that the cluster has compacted, or the zero Span if
// there are none.
func (r Request) compactedGap() Span {
	s := Span{First: r.backupEnd() + 1, Last: max(r.Live.Compacted, 1)}
	if r.Backup == nil || s.First > s.Last {
		return Span{}
	}
	return s
}

// compactedRangeBefore returns the most recent range of compacted revisions before revision that is missing from the
// timeline, or the zero Span if there is none.
func (r Request) compactedRangeBefore(revision int64) Span {
	if gap := r.compactedGap(); !gap.IsZero() && gap.Last < revision && r.Origin.Foreign == "" {
		return gap
	}
	if start := r.timelineStart(); start > 0 {
		return Span{First: 1, Last: start}
	}
	return Span{}
}

// foreignState returns the keys that exist in a foreign backup at the requested revision. Each key gets a
// single version, renumbered to revision 0.
func (r Request) foreignState(saved Keys) (state Keys) {
	for _, k := range saved {
		if v, existed := k.At(cmp.Or(r.Revision, r.Backup.Revision)); existed {
			v.Revision, v.Created = 0, 0
			state = append(state, Key{Name: k.Name, Versions: []Version{v}})
		}
	}
	return state
}

// timeline joins the backup's history with the cluster's later history. A key that vanished in the gap
// between the two gets a tombstone at the first revision of the gap.
func (r Request) timeline(saved, live Keys) Keys {
	if r.Backup == nil {
		return live
	}

	names := slices.Concat(saved, live).names()
	slices.Sort(names)

	var joined Keys
	end, gap := r.backupEnd(), r.compactedGap()
	resumes := max(end, gap.Last)
	for _, name := range slices.Compact(names) {
		k, now := saved.Find(name), live.Find(name)
		versions := slices.Clone(k.Versions)
		v, exists := now.At(resumes)
		survived := exists && (v.Created <= end || r.Origin.Foreign != "")
		// Compaction keeps the tombstones at the compaction revision itself. Such a tombstone can be the only
		// trace of a key that was created after the backup.
		unsaved := len(versions) == 0 && !gap.IsZero() && now.LastDeletion() == gap.Last
		if unsaved || (k.Exists() && !survived) {
			versions = append(versions, Version{Revision: end + 1, Deleted: true})
		}
		if exists && v.Revision > end {
			versions = append(versions, v)
		}
		joined = append(joined, Key{Name: name, Versions: append(versions, now.after(resumes)...)})
	}
	return joined
}
