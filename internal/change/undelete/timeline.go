package undelete

import (
	"cmp"
	"slices"
)

// backupEnd returns the revision of the cluster up to which the backup has its history. A foreign backup counts
// as the state before the cluster's first revision.
func (r Request) backupEnd() int64 {
	if r.Backup == nil || r.Origin.Foreign != "" {
		return 0
	}
	return r.Backup.Revision
}

// savedBetween reports whether the backup has the first of two revisions, and not the second.
func (r Request) savedBetween(first, second int64) bool {
	return first <= r.backupEnd() && r.backupEnd() < second
}

// timelineStart returns the earliest revision whose state the timeline has.
func (r Request) timelineStart() int64 {
	if r.Origin.Foreign != "" {
		return 0
	}
	return r.Source().Compacted
}

// gap returns the revisions after the end of the backup that the cluster has compacted; zero if there are none.
func (r Request) gap() Span {
	s := Span{First: r.backupEnd() + 1, Last: max(r.Live.Compacted, 1)}
	if r.Backup == nil || s.First > s.Last {
		return Span{}
	}
	return s
}

// hiddenBefore returns the last compacted revisions before this one that the timeline lacks; zero if there are none.
func (r Request) hiddenBefore(revision int64) Span {
	if gap := r.gap(); !gap.IsZero() && gap.Last < revision && r.Origin.Foreign == "" {
		return gap
	}
	if start := r.timelineStart(); start > 0 {
		return Span{First: 1, Last: start}
	}
	return Span{}
}

// foreignState returns the keys of a foreign backup at the requested revision, as versions of revision 0.
func (r Request) foreignState(saved Keys) (state Keys) {
	for _, k := range saved {
		if v, existed := k.At(cmp.Or(r.Revision, r.Backup.Revision)); existed {
			v.Revision, v.Created = 0, 0
			state = append(state, Key{Name: k.Name, Versions: []Version{v}})
		}
	}
	return state
}

// timeline returns the history of the backup, continued by that of the cluster. What has vanished in the gap
// between them gets a tombstone at its first revision.
func (r Request) timeline(saved, live Keys) Keys {
	if r.Backup == nil {
		return live
	}

	var names []string
	for _, k := range slices.Concat(saved, live) {
		names = append(names, k.Name)
	}
	slices.Sort(names)

	var joined Keys
	end, gap := r.backupEnd(), r.gap()
	resumes := max(end, gap.Last)
	for _, name := range slices.Compact(names) {
		k, now := saved.Find(name), live.Find(name)
		versions := slices.Clone(k.Versions)
		v, exists := now.At(resumes)
		survived := exists && (v.Created <= end || r.Origin.Foreign != "")
		// A compaction keeps the tombstones of its own revision, which name keys that are newer than the backup.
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
