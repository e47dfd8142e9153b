package cascade

import (
	"cmp"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// Group is a cascade, or the part of it that was selected.
type Group struct {
	// Cause is the object that was deleted first, or any of them if the group is undated.
	Cause    kubernetes.Name
	CauseKey string
	// Before is the last revision before the deletion began.
	Before int64
	// Objects are sorted by key, and are as they were before. Their Version is zero if that is unknown.
	Objects []Object
	// UndatedUntil is not 0 for the group of all that vanished after the end of a backup and up to this
	// revision, which the cluster has compacted.
	UndatedUntil int64
	// Compacted is true if the state before the deletion is in neither database.
	Compacted bool
	// Container is true if the cause is a namespace or a CRD.
	Container bool
	// Total is true if the cascade has the selected namespace, or the CRD of the selected resource.
	Total bool
	// Pruned is true if the cause has a controller and was not selected by its resource, like the Job of a CronJob.
	Pruned bool
}

// groups returns the cascades that have a selected object for which counts is true, the latest first.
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

		// What controllers created during the deletion was not there before it.
		members = slices.DeleteFunc(members, func(d *deletion) bool {
			return d.created > max(g.Before, g.UndatedUntil, h.Compacted)
		})
		i := slices.IndexFunc(members, func(d *deletion) bool { return s.selects(d.Name) && !s.routine(d.Object) && counts(d) })
		if i < 0 {
			continue
		}

		cause := members[i].cause
		g.Cause, g.CauseKey, g.Container = cause.Name, cause.Key, cause.isContainer()
		g.Pruned = s.Resource == "" && g.UndatedUntil == 0 && cause.controlled()
		g.Total = slices.ContainsFunc(members, func(d *deletion) bool {
			return s.isNamespace(d.Name) || d.Name == kubernetes.Name{Resource: definitions, Name: s.resource.String()}
		})
		g.Objects = s.withDependents(members)
		g.rewind(h)
		found = append(found, g)
	}

	slices.SortFunc(found, func(a, b Group) int { return cmp.Compare(b.Before, a.Before) })
	return found
}

// routine reports whether an object is of those that come and go all the time, which would hide a mistake.
// Of one whose versions are compacted, only the resource is known.
func (s selection) routine(o Object) bool {
	likely := o.Revision == 0 && shortLived(o.Resource)
	return s.Resource == "" && (o.Leased || o.replaceable() || likely)
}

func shortLived(r kubernetes.Resource) bool { return r == pods || r == events }

// withDependents returns the selected objects of a cascade, and all of it that depends on them.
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
			if !seen[o.Key] && !o.boundToNamesake(found[i]) {
				seen[o.Key], found = true, append(found, o)
			}
		}
	}

	slices.SortFunc(found, func(a, b Object) int { return cmp.Compare(a.Key, b.Key) })
	return slices.CompactFunc(found, func(a, b Object) bool { return a.Key == b.Key })
}

// rewind gives the objects the versions that they had before the deletion.
func (g *Group) rewind(h *History) {
	for i, o := range g.Objects {
		v, existed := h.At(o.Key, g.Before)
		if !existed {
			v, existed = h.At(o.Key, g.UndatedUntil) // It is newer than the backup.
		}
		if !existed || v.Terminating || g.Compacted {
			v = Version{}
		}
		g.Objects[i].Version = v
	}
}
