package cascade

import (
	"maps"
	"slices"
)

// compactedGap is the range of revisions after the end of a backup that the cluster has compacted. It is zero if there
// are none.
type compactedGap struct{ first, last int64 }

func (g compactedGap) contains(revision int64) bool { return g.first <= revision && revision <= g.last }

// timeline joins the backup's history with the cluster's later history. An object that vanished in the
// compacted gap between the two gets a tombstone at the first revision of the gap. If the backup is from
// another cluster, the revisions are unrelated, so the result is the backup's history plus a one-revision
// gap.
func (r Request) timeline() *History {
	if r.Backup == nil {
		return r.Cluster
	}

	end := r.Backup.Revision
	h := &History{Keys: map[string][]Version{}, Revision: r.Cluster.Revision, Compacted: r.Backup.Compacted}
	maps.Copy(h.Keys, r.Backup.Keys)
	add := func(key string, v Version) { h.Keys[key] = append(slices.Clip(h.Keys[key]), v) }

	resumes := max(end, r.Cluster.Compacted)
	switch {
	case r.Foreign:
		h.Revision, h.gap, resumes = end+1, compactedGap{first: end + 1, last: end + 1}, never
	case resumes > end:
		h.gap = compactedGap{first: end + 1, last: resumes}
	}

	for key := range r.Backup.Keys {
		_, saved := r.Backup.At(key, end)
		v, exists := r.Cluster.At(key, resumes)
		if survived := exists && (r.Foreign || v.Created <= end); saved && !survived {
			add(key, Version{Revision: end + 1, Deleted: true})
		}
	}
	if r.Foreign {
		return h
	}

	for key, versions := range r.Cluster.Keys {
		// Compaction keeps the tombstones at the compaction revision itself. Such a tombstone can be the only
		// trace of an object that was created after the backup.
		v, exists := r.Cluster.At(key, resumes)
		name, _ := r.Plane.Name(key)
		unsaved := v.Revision == h.gap.last && len(h.Keys[key]) == 0 && !shortLived(name.Resource)
		if v.Revision > end && (exists || unsaved) {
			add(key, v)
		}
		if i := slices.IndexFunc(versions, func(v Version) bool { return v.Revision > resumes }); i >= 0 {
			h.Keys[key] = slices.Concat(h.Keys[key], versions[i:])
		}
	}
	return h
}
