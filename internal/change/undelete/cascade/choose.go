package cascade

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// Request asks what to bring back.
type Request struct {
	Selector
	Plane kubernetes.ControlPlane
	// Cluster is the history of the running cluster. Backup is nil to take the objects from there.
	Cluster, Backup *History
	// Foreign is true if the revisions of the backup mean nothing in the cluster.
	Foreign bool
	// Revision selects the state at that revision. With 0, each object has the state before its deletion.
	Revision int64
	// Force overrides what is only likely to go wrong.
	Force bool
	// Ctl is the start of a command line of ctl for the cluster.
	Ctl string
}

// Found has the deletions of the selected objects.
type Found struct {
	// Groups are the deletions, the latest first.
	Groups []Group
	// State has the selected objects at the requested revision, or else at the end of the backup. If their
	// deletion had begun by then, they are as they were before it. It is nil if there are none.
	State *Group
	// LastDeletion has for each key the revision at which the cascade began that deleted it last.
	LastDeletion map[string]int64
	// Creations has the revisions that created selected objects, except routine ones, in no order.
	Creations []int64

	request   Request
	selection selection
	timeline  *History
	all       []*deletion
}

// Choice is what to bring back.
type Choice struct {
	// Stages are to be written in order, with a pause between them.
	Stages [][]Object
	// Existing has the chosen objects whose keys exist.
	Existing []Object
	// LeftOut has the objects that cannot come back, and the Pods that their controllers replace.
	LeftOut []Object
	// Sensitive has the Secrets and RBAC objects in Stages.
	Sensitive []Object
	// Deleted has for each key the revision of its version before the deletion. A backup may have an older one.
	Deleted          map[string]int64
	Advice, Refusals []string
}

// Find returns the deletions that the cluster and the backup show together.
func Find(r Request) (*Found, error) {
	h := r.timeline()
	s, err := r.resolve(h, r.Plane)
	if err != nil {
		return nil, err
	}

	f := &Found{request: r, selection: s, timeline: h, LastDeletion: map[string]int64{}}
	f.all = h.deletions(r.Plane, h.Revision, false)
	f.Groups = s.groups(h, f.all, func(d *deletion) bool { return d.ended >= h.Compacted })
	f.State = f.state()
	for _, d := range f.all {
		f.LastDeletion[d.Key] = d.cause.began
	}

	for key, versions := range h.Keys {
		name, isObject := r.Plane.Name(key)
		for i, v := range versions {
			first := !v.Deleted && (i == 0 || v.Created != versions[i-1].Created) // The creation itself may be compacted.
			if isObject && first && s.selects(name) && !s.routine(Object{Name: name, Version: v}) {
				f.Creations = append(f.Creations, v.Created)
			}
		}
	}
	return f, nil
}

func (f *Found) state() *Group {
	r, revision := f.request, min(f.request.Revision, f.timeline.Revision)
	inGap := f.timeline.gap.contains(revision) && (r.Foreign || revision < r.Cluster.Compacted)
	if r.Backup != nil && (revision == 0 || inGap) {
		revision = r.Backup.Revision
	}

	all := f.timeline.deletions(r.Plane, revision, true)
	groups := f.selection.groups(f.timeline, all, func(d *deletion) bool { return d.ended == never })
	if len(groups) == 0 {
		return nil
	}
	return &groups[0]
}

// Replaced reports whether an object stays deleted because its controller creates a new one.
func (f *Found) Replaced(o Object) bool { return f.selection.replaced(o) }

// Choose returns the objects of the deletions that began between two revisions, both included. Those that
// were deleted once more afterwards are no part of it.
func (f *Found) Choose(first, last int64) Choice {
	r := f.request
	groups := slices.DeleteFunc(slices.Clone(f.Groups), func(g Group) bool { return g.Before+1 < first || g.Before >= last })
	if r.Revision != 0 && f.State != nil {
		groups = []Group{*f.State}
	}

	c := Choice{Deleted: map[string]int64{}}
	var members []Object
	for _, g := range groups {
		for _, o := range g.Objects {
			_, exists := r.Cluster.At(o.Key, never)
			deleted := f.LastDeletion[o.Key]
			if o.Revision == 0 || c.Deleted[o.Key] != 0 || deleted < max(first, 1) || (deleted > last && !exists) {
				continue
			}
			c.Deleted[o.Key], members = o.Revision, append(members, r.fromBackup(o))
		}
	}
	slices.SortFunc(members, func(a, b Object) int { return cmp.Compare(a.Key, b.Key) })

	if r.Revision == 0 {
		c.Refusals = f.unreadableCauses(members, first)
	}
	newPlanner(r, f.selection, members).plan(&c, first-1)
	return c
}

// fromBackup returns an object as the backup has it, or unchanged if the backup lacks it.
func (r Request) fromBackup(o Object) Object {
	if r.Backup == nil {
		return o
	}
	if v, saved := r.Backup.At(o.Key, o.Revision); saved && !v.Terminating {
		o.Version = v
	}
	return o
}

// ReturnedBeforeCompaction reports whether an object of a group came back from the backup, and the cluster was
// compacted since. Only this command creates an object with its old UID.
func (f *Found) ReturnedBeforeCompaction(g Group) bool {
	cluster := f.request.Cluster
	return slices.ContainsFunc(g.Objects, func(o Object) bool {
		now, exists := cluster.At(o.Key, never)
		return exists && o.UID != "" && now.UID == o.UID && now.Created > o.Revision && now.Created <= cluster.Compacted
	})
}

// unreadableCauses refuses namespaces and CRDs that are encrypted. Their last versions always have a
// deletionTimestamp, and it is unknown which of them is the first.
func (f *Found) unreadableCauses(members []Object, first int64) []string {
	isMember := keysOf(members)
	var refusals []string
	for _, d := range f.all {
		if !d.isContainer() || d.EncryptionKey == "" || d.cause != d || !isMember[d.Key] {
			continue
		}
		if d.began < first || f.timeline.gap.contains(d.began) {
			continue // It is not chosen, or the backup is from before it.
		}

		var earlier []int64
		for _, v := range f.timeline.Keys[d.Key] {
			if v.Revision > d.created && v.Revision < d.ended {
				earlier = append(earlier, v.Revision-1)
			}
		}
		refusals = append(refusals, fmt.Sprintf("%s is encrypted, so it is unknown when its deletion began: choose a revision with --rev; "+
			"the revisions just before each of its changes are %v", d.Name, earlier))
	}
	return refusals
}

func keysOf(objects []Object) map[string]bool {
	keys := map[string]bool{}
	for _, o := range objects {
		keys[o.Key] = true
	}
	return keys
}
