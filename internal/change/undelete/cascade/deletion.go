package cascade

import (
	"cmp"
	"math"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// never is the revision of what has not happened.
const never = math.MaxInt64

// deletion is the end of one object. A key has several if it was created again.
type deletion struct {
	Object // its last version; only the key and the name if that is compacted

	// These are the revisions of its first version, of the first with a deletionTimestamp or else
	// of the tombstone, of the tombstone, of the next creation of its key, and of that if it has the same UID.
	created, began, ended, replaced, returned int64

	// cause is the deletion that has set off the cascade, which can be this one.
	cause *deletion
}

// deletions returns the deletions up to a revision, each with its cause, in the order in which they
// began. If final is true, what exists at that revision counts as deleted directly after it.
func (h *History) deletions(plane kubernetes.ControlPlane, revision int64, final bool) []*deletion {
	var all []*deletion
	for key, versions := range h.Keys {
		if name, isObject := plane.Name(key); isObject {
			all = append(all, deletionsOf(Object{Key: key, Name: name}, versions, revision, final)...)
		}
	}
	for _, d := range all {
		if h.gap.contains(d.began) {
			d.began = h.gap.first // An earlier version with a deletionTimestamp may be compacted.
		}
	}
	slices.SortFunc(all, func(a, b *deletion) int { return cmp.Or(cmp.Compare(a.began, b.began), cmp.Compare(a.Key, b.Key)) })

	c := causes{byName: map[kubernetes.Name]*deletion{}, byIdentity: map[identity]*deletion{}}
	for _, d := range all {
		c.add(d)
	}
	return all
}

func deletionsOf(o Object, versions []Version, revision int64, final bool) []*deletion {
	var found []*deletion
	var d *deletion // of the object that exists
	for _, v := range versions {
		if v.Revision > revision {
			break
		}
		if d == nil {
			d = &deletion{Object: o, created: v.Revision, began: never, ended: never, replaced: never, returned: never}
			if len(found) > 0 {
				found[len(found)-1].replaceWith(v)
			}
		}

		switch {
		case v.Deleted:
			d.began, d.ended = min(d.began, v.Revision), v.Revision
			found, d = append(found, d), nil
		case v.Terminating:
			d.began, d.Version = min(d.began, v.Revision), v
		default:
			d.Version = v
		}
	}

	if d != nil && (final || d.began != never) {
		d.began = min(d.began, revision+1)
		found = append(found, d)
	}
	return found
}

func (d *deletion) replaceWith(next Version) {
	d.replaced = next.Revision
	if next.UID == d.UID {
		d.returned = next.Revision
	}
}

// takesAlong reports whether the deletion of a parent explains one that began later.
func (d *deletion) takesAlong(later *deletion) bool {
	return later.created <= d.ended && later.began < d.replaced && !later.boundToNamesake(d.Object)
}

// causes has the latest deletion of each object, of those that began so far.
type causes struct {
	byName     map[kubernetes.Name]*deletion
	byIdentity map[identity]*deletion
}

// add sets the cause of the next deletion: the earliest among those of its parents and
// its last owner. So what the garbage collector was about to delete anyway is no part of the
// deletion of its namespace.
func (c causes) add(d *deletion) {
	var parents []*deletion
	for _, name := range d.parents() {
		if parent := c.byName[name]; parent != nil && parent.takesAlong(d) {
			parents = append(parents, parent)
		}
	}

	var lastOwner *deletion
	for _, id := range d.owners() {
		owner := c.byIdentity[id]
		if owner != nil && d.began < owner.returned && (lastOwner == nil || owner.began > lastOwner.began) {
			lastOwner = owner
		}
	}
	if lastOwner != nil {
		parents = append(parents, lastOwner)
	}

	d.cause = d
	for _, parent := range parents {
		if parent.cause.began < d.cause.began {
			d.cause = parent.cause
		}
	}
	c.byName[d.Name], c.byIdentity[d.identity()] = d, d
}
