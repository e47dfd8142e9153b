package cascade

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// Group is a cascading deletion, or the selected part of one.
type Group struct {
	// Cause is the object whose deletion started the cascade. If UndatedUntil is set, the order is unknown,
	// and Cause is any one of the deleted objects.
	Cause    kubernetes.Name
	CauseKey string
	// Before is the last revision before the deletion began.
	Before int64
	// Objects lists the objects as they were before the deletion, sorted by key. An object's Version is zero
	// if that state is unknown.
	Objects []Object
	// UndatedUntil is the last compacted revision if the group holds the objects that vanished at an unknown
	// time between the end of the backup and that revision. It is 0 for all other groups.
	UndatedUntil int64
	// Compacted is true if the state before the deletion is in neither database.
	Compacted bool
	// Container is true if the cause is a namespace or a CRD.
	Container bool
	// Total is true if the cascade includes the selected namespace or the CRD of the selected resource.
	Total bool
	// MaybeByController is true if the cause has a controller that may have deleted it, as a CronJob deletes its old
	// Jobs. It is always false if a resource was selected or the group is undated.
	MaybeByController bool
}

// groups groups the deletions into cascades, latest first. It returns only the cascades that deleted at least
// one object that is selected, is not routine (see isRoutine) and is accepted by the counts callback.
func (s selection) groups(h *History, all []*deletion, counts func(*deletion) bool) []Group {
	byBegin := map[int64][]*deletion{}
	for _, d := range all {
		byBegin[d.cause.began] = append(byBegin[d.cause.began], d)
	}

	var found []Group
	for began, members := range byBegin {
		g := Group{Before: began - 1, Compacted: began <= h.Compacted}
		if began == h.gap.first {
			g.UndatedUntil = h.gap.last
		}

		// Skip objects that controllers created during the deletion, because they did not exist before it.
		members = slices.DeleteFunc(members, func(d *deletion) bool {
			return d.created > max(g.Before, g.UndatedUntil, h.Compacted)
		})
		i := slices.IndexFunc(members, func(d *deletion) bool { return s.selects(d.Name) && !s.isRoutine(d.Object) && counts(d) })
		if i < 0 {
			continue
		}

		cause := members[i].cause
		g.Cause, g.CauseKey, g.Container = cause.Name, cause.Key, cause.isContainer()
		g.MaybeByController = s.Resource == "" && g.UndatedUntil == 0 && cause.controlled()
		g.Total = slices.ContainsFunc(members, func(d *deletion) bool {
			return s.isNamespace(d.Name) || d.Name == kubernetes.Name{Resource: crds, Name: s.resource.String()}
		})
		g.Objects = s.withDependents(members)
		g.rewind(h)
		found = append(found, g)
	}

	slices.SortFunc(found, func(a, b Group) int { return cmp.Compare(b.Before, a.Before) })
	return found
}

// isRoutine reports whether an object is of a kind that is created and deleted all the time, such as a Pod
// with a controller. Such deletions are ignored, because they would bury an accidental one. If the object's
// versions are compacted, it is judged by its resource alone. Nothing is routine if the user selected a
// resource.
func (s selection) isRoutine(o Object) bool {
	likely := o.Revision == 0 && shortLived(o.Resource)
	return s.Resource == "" && (o.Leased || o.replaceable() || likely)
}

func shortLived(r kubernetes.Resource) bool { return r == pods || r == events }

// withDependents returns the selected objects in a cascade, plus the objects in it that depend on them
// directly or indirectly.
func (s selection) withDependents(members []*deletion) []Object {
	var found []Object
	byParent, byOwner := map[kubernetes.Name][]Object{}, map[identity][]Object{}
	for _, d := range members {
		if s.selects(d.Name) {
			found = append(found, d.Object)
			continue
		}
		for _, name := range d.parents() {
			byParent[name] = append(byParent[name], d.Object)
		}
		for _, id := range d.owners() {
			byOwner[id] = append(byOwner[id], d.Object)
		}
	}

	seen := map[string]bool{}
	for i := 0; i < len(found); i++ {
		for _, o := range slices.Concat(byParent[found[i].Name], byOwner[found[i].identity()]) {
			if !seen[o.Key] && !o.boundToDifferentUID(found[i]) {
				seen[o.Key], found = true, append(found, o)
			}
		}
	}

	slices.SortFunc(found, func(a, b Object) int { return cmp.Compare(a.Key, b.Key) })
	return slices.CompactFunc(found, func(a, b Object) bool { return a.Key == b.Key })
}

// rewind resets each object to its version from before the deletion.
func (g *Group) rewind(h *History) {
	for i, o := range g.Objects {
		v, existed := h.At(o.Key, g.Before)
		if !existed {
			v, existed = h.At(o.Key, g.UndatedUntil) // The object was created after the backup.
		}
		if !existed || v.Terminating || g.Compacted {
			v = Version{}
		}
		g.Objects[i].Version = v
	}
}
