package cascade

import (
	"cmp"
	"math"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// never is the revision assigned to an event that has not happened. It is later than every real revision.
const never = math.MaxInt64

// deletion describes the deletion of one object. A key that was recreated can have several deletions.
type deletion struct {
	Object // the last version; only Key and Name are set if that version is compacted

	// These fields are revisions, or never if the event has not happened:
	//   - created: the object's first known version.
	//   - began: its first version with a deletionTimestamp, or otherwise its tombstone.
	//   - ended: its tombstone.
	//   - replaced: the next creation of the same key.
	//   - restored: the same as replaced, but only if the new object has the same UID.
	created, began, ended, replaced, restored int64

	// cause is the deletion that started the cascade, which may be this deletion itself.
	cause *deletion
}

// deletions returns the deletions up to revision, each with its cause, in the order in which they began. If
// final is true, objects that still exist at revision are treated as deleted immediately after it.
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

	c := causeIndex{byName: map[kubernetes.Name]*deletion{}, byIdentity: map[identity]*deletion{}}
	for _, d := range all {
		c.add(d)
	}
	return all
}

func deletionsOf(o Object, versions []Version, revision int64, final bool) []*deletion {
	var found []*deletion
	var d *deletion // tracks the key's current object; nil while the key is deleted
	for _, v := range versions {
		if v.Revision > revision {
			break
		}
		if d == nil {
			d = &deletion{Object: o, created: v.Revision, began: never, ended: never, replaced: never, restored: never}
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
		d.restored = next.Revision
	}
}

// cascadesTo reports whether d, the deletion of a parent object, can have caused the later deletion.
func (d *deletion) cascadesTo(later *deletion) bool {
	return later.created <= d.ended && later.began < d.replaced && !later.boundToDifferentUID(d.Object)
}

// causeIndex indexes each object's latest deletion, among the deletions added so far.
type causeIndex struct {
	byName     map[kubernetes.Name]*deletion
	byIdentity map[identity]*deletion
}

// add sets d.cause and adds d to the index. The possible causes are the cascades that deleted d's parents
// (such as its namespace) and its last remaining owner, and the earliest one wins. So an object that was
// already waiting for garbage collection is not attributed to a later deletion of its namespace.
func (c causeIndex) add(d *deletion) {
	var parents []*deletion
	for _, name := range d.parents() {
		if parent := c.byName[name]; parent != nil && parent.cascadesTo(d) {
			parents = append(parents, parent)
		}
	}

	var lastOwner *deletion
	for _, id := range d.owners() {
		owner := c.byIdentity[id]
		if owner != nil && d.began < owner.restored && (lastOwner == nil || owner.began > lastOwner.began) {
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
